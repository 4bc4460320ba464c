/**
 * Serialises and parses facts. It works by type rather than by name, so a new fact needs no change here.
 *
 * Plain objects, arrays and JSON primitives are stored as they are; Sets, Maps, dates, byte arrays and big integers get
 * a type marker. A fact that is a function of a name, such as a header lookup, is stored with the results it returned
 * during recording. Once parsed, it returns those results and throws `NotRecordedError` for any other name. Pure.
 */
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';

type FactLookup = (name: string) => unknown;

/** A replayed rule needs a fact that was not recorded when the message was decided. */
export class NotRecordedError extends Error {
  readonly code = 'not-recorded';
  readonly factName: string;
  constructor(factName: string) {
    super(`'${factName}' was not recorded`);
    this.factName = factName;
  }
}

const recordedResults = new WeakMap<object, Map<string, unknown>>();

/** Returns a copy of the facts whose functions record their results. */
export function recordingFacts<Facts extends object>(facts: Facts): Facts {
  const recording = { ...facts } as Record<string, unknown>;
  for (const [name, fact] of Object.entries(facts)) {
    if (typeof fact === 'function') recording[name] = recordingLookup(fact as FactLookup);
  }
  return recording as Facts;
}

function recordingLookup(lookup: FactLookup): FactLookup {
  const results = new Map<string, unknown>();
  const recording: FactLookup = (name) => {
    if (!results.has(name)) results.set(name, lookup(name));
    return results.get(name);
  };
  recordedResults.set(recording, results);
  return recording;
}

/** Throws a TypeError for a value that cannot be serialised, such as a function that was not recorded. */
export const serialiseFacts = (value: unknown): string => JSON.stringify(encode(value));

export const parseFacts = (text: string): unknown => decode(JSON.parse(text));

function encode(value: unknown): unknown {
  if (value === null) return null;
  switch (typeof value) {
    case 'string':
    case 'boolean':
    case 'undefined':
      return value;
    case 'number':
      return Number.isFinite(value) ? value : { $number: String(value) };
    case 'bigint':
      return { $big: String(value) };
    case 'object':
      return encodeObject(value);
    default: {
      const results = recordedResults.get(value as object);
      if (!results) throw new TypeError(`cannot serialise a ${typeof value}`);
      return { $byName: [...results].map(encode) };
    }
  }
}

const isPlain = (value: unknown): boolean => typeof value === 'string' || typeof value === 'boolean';

function encodeObject(value: object): unknown {
  if (Array.isArray(value)) return value.every(isPlain) ? value : value.map(encode);
  if (value instanceof Set) return { $set: [...value].map(encode) };
  if (value instanceof Map) return { $map: [...value].map(encode) };
  if (value instanceof Date) return { $date: value.getTime() };
  if (value instanceof Uint8Array) return { $octets: toBase64Url(value) };
  const names = Object.keys(value);
  // An untrusted key that looks like a type marker must not be mistaken for one.
  if (names.some((name) => name.startsWith('$') || name === '__proto__')) {
    return { $object: Object.entries(value).map(encode) };
  }
  return encodeFields(value as Record<string, unknown>, names);
}

/** Returns the same object if no field needs a marker, which is true of nearly all facts. */
function encodeFields(value: Record<string, unknown>, names: readonly string[]): unknown {
  let copy: Record<string, unknown> | null = null;
  for (const name of names) {
    const original = value[name];
    if (isPlain(original)) continue;
    const field = encode(original);
    if (field === original) continue;
    copy ??= { ...value };
    copy[name] = field;
  }
  return copy ?? value;
}

function decode(value: unknown): unknown {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(decode);
  const fields = Object.entries(value);
  const [marker = '', content] = fields[0] ?? [];
  if (!marker.startsWith('$'))
    return Object.fromEntries(fields.map(([name, field]) => [name, decode(field)]));
  switch (marker) {
    case '$number':
      return Number(content);
    case '$big':
      return BigInt(content as string);
    case '$date':
      return new Date(content as number);
    case '$octets':
      return fromBase64Url(content as string);
    case '$set':
      return new Set(decode(content) as unknown[]);
    case '$map':
      return new Map(decode(content) as [unknown, unknown][]);
    case '$object':
      return Object.fromEntries(decode(content) as [string, unknown][]);
    case '$byName':
      return replayingLookup(new Map(decode(content) as [string, unknown][]));
    default:
      throw new TypeError(`unknown type marker: ${marker}`);
  }
}

const replayingLookup =
  (results: ReadonlyMap<string, unknown>): FactLookup =>
  (name) => {
    if (!results.has(name)) throw new NotRecordedError(name);
    return results.get(name);
  };
