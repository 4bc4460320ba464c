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

/** Returns a changed copy of one of the inputs. */
export type Mutator = (corpus: readonly Buffer[], tokens: readonly Buffer[], random: Random) => Buffer;

/** One to six changes: a bit, a byte, a token, a deletion, a repetition, or a piece of another input. */
export function splice(corpus: readonly Buffer[], tokens: readonly Buffer[], random: Random): Buffer {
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

const choose = <T>(items: readonly T[], random: Random): T => items[random(items.length)]!;

/** The extremes of sizes, counts and offsets, in both byte orders. */
const EXTREME_NUMBERS = [
  '00',
  '01',
  'ff',
  '0000',
  'ffff',
  '00000000',
  'ffffffff',
  'ffffff7f',
  '7fffffff',
].map((hex) => Buffer.from(hex, 'hex'));

/** One to three changes that move nothing, so that the offsets in a binary format still lead somewhere. */
function overwrite(corpus: readonly Buffer[], tokens: readonly Buffer[], random: Random): Buffer {
  const bytes = Buffer.from(choose(corpus, random));
  for (let count = 1 + random(3); count > 0; count--) {
    let at = random(bytes.length);
    // Much of a binary file is padding.
    for (let tries = random(8); tries > 0 && bytes[at] === bytes[at + 1]; tries--) at = random(bytes.length);
    const replacements = [
      Buffer.of(bytes[at]! ^ (1 << random(8))),
      Buffer.of(bytes[at]! + choose([-1, 1], random)),
      Buffer.of(random(256)),
      choose([...EXTREME_NUMBERS, ...tokens], random),
    ];
    choose(replacements, random).copy(bytes, at);
  }
  return bytes;
}

export function truncate(corpus: readonly Buffer[], _tokens: readonly Buffer[], random: Random): Buffer {
  const bytes = choose(corpus, random);
  return Buffer.from(bytes.subarray(0, random(bytes.length)));
}

/** Enough for quadratic work to exceed `CASE_MS_MAX`. */
const STRETCH_BYTES = 200_000;

/** Repeats a token or a short piece many times. */
export function stretch(corpus: readonly Buffer[], tokens: readonly Buffer[], random: Random): Buffer {
  const bytes = choose(corpus, random);
  const at = random(bytes.length);
  const piece = choose([bytes.subarray(at, at + 1 + random(40)), choose(tokens, random)], random);
  const run = Buffer.alloc(STRETCH_BYTES - (STRETCH_BYTES % piece.length), piece);
  return Buffer.concat([bytes.subarray(0, at), run, bytes.subarray(at)]);
}

/** For formats with offsets. */
export const BINARY_MUTATORS: readonly Mutator[] = [...Array(6).fill(overwrite), splice, truncate];
/** A stretched input takes much longer than the others. */
export const TEXT_MUTATORS: readonly Mutator[] = [
  ...Array(40).fill(splice),
  ...Array(4).fill(truncate),
  stretch,
];

/** Each character is one byte. */
export const toTokens = (...texts: string[]): Buffer[] => texts.map((text) => Buffer.from(text, 'latin1'));

/** Generous, for a loaded machine; each input takes a few milliseconds. */
const CASE_MS_MAX = 10_000;
/** How much one input may raise the peak of resident memory. */
const CASE_KB_MAX = 400 * 1024;

export interface FuzzOptions {
  /** The number of inputs; SEALGATE_FUZZ_SECONDS adds more. */
  readonly cases: number;
  /** This run's part of SEALGATE_FUZZ_SECONDS, in a file with several runs. */
  readonly share?: number;
  readonly seed: number;
  readonly corpus: readonly Buffer[];
  readonly tokens: readonly Buffer[];
  /** Each input comes from one of them. The default is `splice`. */
  readonly mutators?: readonly Mutator[];
  /** Throws or rejects on a violation. */
  readonly feed: (input: Buffer, random: Random) => Promise<void> | void;
}

/** Rejects with the seed and the first input that fails, or takes too much time or memory. */
export async function fuzz({
  cases,
  share,
  seed,
  corpus,
  tokens,
  mutators,
  feed,
}: FuzzOptions): Promise<void> {
  const random = createRandom(seed);
  for (const n of fuzzCases(cases, share)) {
    const mutate = mutators ? choose(mutators, random) : splice;
    const input = mutate(corpus, tokens, random);
    const begun = cpuMs();
    const peakKb = process.resourceUsage().maxRSS;
    try {
      await feed(input, random);
      assert.ok(cpuMs() - begun < CASE_MS_MAX, 'too slow');
      assert.ok(process.resourceUsage().maxRSS - peakKb < CASE_KB_MAX, 'too much memory');
    } catch (error) {
      throw new Error(`seed ${seed}, case ${n}: ${input.toString('base64')}`, { cause: error });
    }
  }
}

/** Case numbers from 0: `count` of them on every machine, and more until `share` of SEALGATE_FUZZ_SECONDS has passed. */
export function* fuzzCases(count: number, share = 1): Generator<number> {
  const endMs = performance.now() + 1000 * share * Number(process.env.SEALGATE_FUZZ_SECONDS ?? 0);
  for (let n = 0; n < count || performance.now() < endMs; n++) yield n;
}

export const fuzzSeed = (defaultSeed: number): number =>
  Number(process.env.SEALGATE_FUZZ_SEED ?? defaultSeed);
