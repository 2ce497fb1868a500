// SHA-256 (FIPS 180-4). That of Web Crypto is asynchronous, and those of libraries add more to a page.

const BLOCK_BYTES = 64;
const ROUNDS = 64;

const PRIMES: number[] = [];
for (let number = 2; PRIMES.length < ROUNDS; number++) {
  if (PRIMES.every((prime) => number % prime !== 0)) PRIMES.push(number);
}

// The first 32 bits of the fractions of roots. A double has 18 more, so an engine's rounding does not reach them.
const INITIAL = Int32Array.from(PRIMES.slice(0, 8), (prime) => Math.sqrt(prime) * 2 ** 32);
const ADDENDS = Int32Array.from(PRIMES, (prime) => Math.cbrt(prime) * 2 ** 32);

const schedule = new Int32Array(ROUNDS);
/** The end of a message with its padding. */
const tail = new Uint8Array(2 * BLOCK_BYTES);
const tailView = new DataView(tail.buffer);

export function sha256(bytes: Uint8Array): Uint8Array {
  const hash = INITIAL.slice();
  const rest = bytes.length % BLOCK_BYTES;
  const end = rest < BLOCK_BYTES - 8 ? BLOCK_BYTES : 2 * BLOCK_BYTES;
  for (let at = 0; at < bytes.length - rest; at += BLOCK_BYTES) addBlock(hash, bytes, at);
  tail.fill(0).set(bytes.slice(bytes.length - rest));
  tail[rest] = 0x80;
  tailView.setBigUint64(end - 8, BigInt(8 * bytes.length));
  for (let at = 0; at < end; at += BLOCK_BYTES) addBlock(hash, tail, at);
  for (let at = 0; at < 8; at++) tailView.setInt32(4 * at, hash[at] as number);
  return tail.slice(0, 32);
}

function addBlock(hash: Int32Array, bytes: Uint8Array, start: number): void {
  let a = hash[0] as number;
  let b = hash[1] as number;
  let c = hash[2] as number;
  let d = hash[3] as number;
  let e = hash[4] as number;
  let f = hash[5] as number;
  let g = hash[6] as number;
  let h = hash[7] as number;
  for (let round = 0; round < ROUNDS; round++) {
    let word = 0;
    if (round < 16) for (let at = 0; at < 4; at++) word = (word << 8) | (bytes[start + 4 * round + at] as number);
    else {
      const far = schedule[round - 15] as number;
      const near = schedule[round - 2] as number;
      word =
        ((rotate(far, 7) ^ rotate(far, 18) ^ (far >>> 3)) +
          (rotate(near, 17) ^ rotate(near, 19) ^ (near >>> 10)) +
          (schedule[round - 7] as number) +
          (schedule[round - 16] as number)) |
        0;
    }
    schedule[round] = word;
    const sum =
      (h + word + (ADDENDS[round] as number) + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g))) |
      0;
    const next = sum + (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    h = g;
    g = f;
    f = e;
    e = (d + sum) | 0;
    d = c;
    c = b;
    b = a;
    a = next | 0;
  }
  (hash[0] as number) += a;
  (hash[1] as number) += b;
  (hash[2] as number) += c;
  (hash[3] as number) += d;
  (hash[4] as number) += e;
  (hash[5] as number) += f;
  (hash[6] as number) += g;
  (hash[7] as number) += h;
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}
