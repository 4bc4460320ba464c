/** Seeded mutations of real input: the same seed gives the same run. */
import assert from 'node:assert/strict';
import { cpuMs } from '../cpu-clock.ts';

/** Mulberry32: integers below the given bound. */
function createRandom(seed: number): (below: number) => number {
  let state = seed | 0;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) % below;
  };
}

type Random = ReturnType<typeof createRandom>;

/** One to six changes: a bit, a byte, a token, a truncation, a repetition, or a piece of another input. */
function mutate(corpus: readonly Buffer[], tokens: readonly Buffer[], random: Random): Buffer {
  const pick = (): Buffer => corpus[random(corpus.length)] as Buffer;
  let bytes: Buffer = Buffer.from(pick());
  for (let count = 1 + random(6); count > 0 && bytes.length > 0; count--) {
    const at = random(bytes.length);
    const to = Math.min(bytes.length, at + 1 + random(40));
    const other = pick();
    const from = random(other.length);
    const middle = [
      () => Buffer.from([(bytes[at] as number) ^ (1 << random(8)), ...bytes.subarray(at + 1, to)]),
      () => Buffer.from([random(256), ...bytes.subarray(at + 1, to)]),
      () => tokens[random(tokens.length)] as Buffer,
      () => Buffer.alloc(0),
      () => Buffer.concat([bytes.subarray(at, to), bytes.subarray(at, to)]),
      () => other.subarray(from, from + random(300)),
    ][random(6)]?.() as Buffer;
    bytes = Buffer.concat([bytes.subarray(0, at), middle, bytes.subarray(to)]);
  }
  return bytes;
}

/** Generous, for a loaded machine; each input takes a few milliseconds. */
const CASE_MS_MAX = 10_000;

export interface FuzzOptions {
  /** The number of inputs; SEALGATE_FUZZ_SECONDS adds more. */
  readonly cases: number;
  readonly seed: number;
  readonly corpus: readonly Buffer[];
  readonly tokens: readonly Buffer[];
  /** Throws or rejects on a violation. */
  readonly feed: (input: Buffer, random: Random) => Promise<void> | void;
}

/** Rejects with the seed and the first input that fails or takes too long. */
export async function fuzz({ cases, seed, corpus, tokens, feed }: FuzzOptions): Promise<void> {
  const random = createRandom(seed);
  for (const n of fuzzCases(cases)) {
    const input = mutate(corpus, tokens, random);
    const named = `seed ${seed}, case ${n}: ${input.toString('base64')}`;
    const begun = cpuMs();
    try {
      await feed(input, random);
    } catch (error) {
      throw new Error(named, { cause: error });
    }
    assert.ok(cpuMs() - begun < CASE_MS_MAX, `too slow: ${named}`);
  }
}

/** Case numbers from 0: `count` of them on every machine, and more until SEALGATE_FUZZ_SECONDS have passed. */
export function* fuzzCases(count: number): Generator<number> {
  const endMs = performance.now() + 1000 * Number(process.env.SEALGATE_FUZZ_SECONDS ?? 0);
  for (let n = 0; n < count || performance.now() < endMs; n++) yield n;
}

export const fuzzSeed = (defaultSeed: number): number =>
  Number(process.env.SEALGATE_FUZZ_SEED ?? defaultSeed);
