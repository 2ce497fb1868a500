// The words for true and false. A spreadsheet saves them in the language of its user.
const PAIRS =
  "true/false t/f yes/no y/n on/off ja/nein oui/non wahr/falsch vrai/faux verdadero/falso verdadeiro/falso vero/falso " +
  "waar/onwaar sant/falskt sand/falsk sann/usann tosi/epätosi prawda/fałsz pravda/nepravda igaz/hamis doğru/yanlış истина/ложь";

// In capitals, because the Turkish ı does not return from them.
const WORDS: ReadonlyMap<string, boolean> = /* @__PURE__ */ (() =>
  new Map(
    PAIRS.toUpperCase()
      .split(/[ /]/)
      .map((word, index) => [word, index % 2 === 0]),
  ))();

/** How forms and databases export a box. */
const CHECKED =
  /^(?:[x✓✔☑✅☒√]\ufe0f?|\[x\]|checked|ticked|selected|marked|enabled|active|done|completed?|ok|s[iíì]|sim|tak|да|是)$/i;
const UNCHECKED = /^(?:☐|\[ ?\]|un(?:checked|ticked|selected|marked)|disabled|inactive|não|nie|нет|否)$/i;

/** Undefined for any other text. */
export function readWord(cell: string): boolean | undefined {
  return WORDS.get(cell.trim().toUpperCase());
}

/** What a cell means where JavaScript would take any text for true: a word, a check mark, or a number. */
export function readTruth(cell: string): boolean | undefined {
  const text = cell.trim();
  if (/^[+-]?\d+(?:[.,]\d+)?$/.test(text)) return /[1-9]/.test(text);
  return UNCHECKED.test(text) ? false : CHECKED.test(text) || readWord(text);
}
