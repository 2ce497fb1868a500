import { h } from "./dom.js";

const JSON_BODY = { "content-type": "application/json" };
/** Behind a proxy the page may be below a path, and the rest of the site must not receive the cookie. */
const COOKIE_QUERY = `?${new URLSearchParams({ path: location.pathname })}`;

/** A link of `coppice dashboard` carries a code behind the #, which browsers send to nobody. */
export async function openLink() {
  const [, code] = /^#code=([\w-]+)$/.exec(location.hash) ?? [];
  if (code === undefined) return undefined;
  // The code is good once; a page that is loaded again, or bookmarked, must not carry it.
  history.replaceState(null, "", location.pathname);
  const body = JSON.stringify({ code });
  try {
    const response = await fetch(`v1/dashboard/links/open${COOKIE_QUERY}`, {
      method: "POST",
      headers: JSON_BODY,
      body,
    });
    return response.ok ? undefined : "This link was already used, or has expired.";
  } catch {
    return "The node does not respond.";
  }
}

export async function signOut() {
  await fetch(`v1/dashboard/sessions${COOKIE_QUERY}`, { method: "DELETE" });
}

/** What is wrong; nothing when the browser is signed in. */
async function signIn(token) {
  if (!/^[\w-]+$/.test(token)) return "the token is invalid";
  const headers = { ...JSON_BODY, authorization: `Bearer ${token}` };
  try {
    const response = await fetch(`v1/dashboard/sessions${COOKIE_QUERY}`, { method: "POST", headers, body: "{}" });
    return response.ok ? undefined : (await response.json()).detail;
  } catch {
    return "the node does not respond";
  }
}

export function signInPage(done, reason) {
  const message = h("p", { class: "error", role: "alert" }, reason ?? "");
  const input = h("input", {
    id: "token",
    type: "password",
    autocomplete: "off",
    spellcheck: "false",
    required: true,
    placeholder: "cop_…",
  });
  const form = h(
    "form",
    {
      class: "card sign-in",
      async onsubmit(event) {
        event.preventDefault();
        const trouble = await signIn(input.value.trim());
        if (trouble === undefined) {
          await done();
          return;
        }
        message.textContent = `Sign-in failed: ${trouble}.`;
        input.select();
      },
    },
    h("h1", {}, "Sign in"),
    h("label", { for: "token" }, "Token"),
    input,
    message,
    h("button", { type: "submit" }, "Sign in"),
    h(
      "p",
      { class: "hint" },
      "Or run ",
      h("code", {}, "coppice dashboard"),
      " for a link. Tokens are in the node’s data directory; ",
      h("code", {}, "coppice token create"),
      " creates a read-only token. If a program has mounted the dashboard, it has set the token. A session only reads.",
    ),
  );
  queueMicrotask(() => input.focus());
  return { element: form, close() {} };
}
