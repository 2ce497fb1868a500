// SHA-256 (FIPS 180-4) for pages. Web Crypto's is asynchronous, and the libraries list the constants, which costs a page 0.8 kB more.

const PRIMES: number[] = [];
for (let number = 2; PRIMES.length < 64; number++) if (PRIMES.every((prime) => number % prime)) PRIMES.push(number);

/** The first 32 bits of the fraction of each root. A test shows that an engine's rounding cannot change them. */
function fractions(count: number, root: (prime: number) => number): Int32Array {
  return Int32Array.from(PRIMES.slice(0, count), (prime) => root(prime) * 2 ** 32);
}

const INITIAL = fractions(8, Math.sqrt);
const ROUNDS = fractions(64, Math.cbrt);
const schedule = new Int32Array(64);

export function sha256(bytes: Uint8Array): Uint8Array {
  const padded = new Uint8Array(64 * Math.ceil((bytes.length + 9) / 64));
  const view = new DataView(padded.buffer);
  padded.set(bytes);
  padded[bytes.length] = 128;
  view.setBigUint64(padded.length - 8, BigInt(8 * bytes.length));
  const state = INITIAL.slice();
  for (let at = 0; at < padded.length; at += 64) compress(state, view, at);
  state.forEach((word, index) => view.setInt32(4 * index, word));
  return padded.slice(0, 32);
}

function compress(state: Int32Array, view: DataView, start: number): void {
  let a = state[0] as number;
  let b = state[1] as number;
  let c = state[2] as number;
  let d = state[3] as number;
  let e = state[4] as number;
  let f = state[5] as number;
  let g = state[6] as number;
  let h = state[7] as number;
  for (let round = 0; round < 64; round++) {
    schedule[round] = round < 16 ? view.getInt32(start + 4 * round) : expand(round);
    const choice = (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g));
    const majority = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
    const sum = (h + choice + (ROUNDS[round] as number) + (schedule[round] as number)) | 0;
    h = g;
    g = f;
    f = e;
    e = (d + sum) | 0;
    d = c;
    c = b;
    b = a;
    a = (sum + majority) | 0;
  }
  [a, b, c, d, e, f, g, h].forEach((word, index) => (state[index] = (state[index] as number) + word));
}

function expand(round: number): number {
  const far = schedule[round - 15] as number;
  const near = schedule[round - 2] as number;
  const mixed =
    (rotate(far, 7) ^ rotate(far, 18) ^ (far >>> 3)) + (rotate(near, 17) ^ rotate(near, 19) ^ (near >>> 10));
  return (mixed + (schedule[round - 16] as number) + (schedule[round - 7] as number)) | 0;
}

function rotate(word: number, bits: number): number {
  return (word >>> bits) | (word << (32 - bits));
}
