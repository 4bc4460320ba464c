/**
 * Serialises and parses facts. It works by type rather than by name, so a new fact needs no change here.
 *
 * Plain objects, arrays and JSON primitives are stored as they are; Sets, Maps, dates, byte arrays and big integers get
 * a type marker. A fact that is a function of a name, such as a header lookup, is stored with the results it returned
 * during recording. Once parsed, it returns those results and throws `NotRecorded` for any other name. Pure.
 */
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';

type ByName = (name: string) => unknown;

/** A replayed rule needs a fact that was not recorded when the message was decided. */
export class NotRecorded extends Error {
  readonly code = 'not-recorded';
  readonly asked: string;
  constructor(asked: string) {
    super(`'${asked}' was not recorded`);
    this.asked = asked;
  }
}

const answersOf = new WeakMap<object, Map<string, unknown>>();

/** Returns a copy of the facts whose functions record their results. */
export function recordingFacts<Facts extends object>(facts: Facts): Facts {
  const watched = { ...facts } as Record<string, unknown>;
  for (const [name, fact] of Object.entries(facts)) {
    if (typeof fact === 'function') watched[name] = watchedFunction(fact as ByName);
  }
  return watched as Facts;
}

function watchedFunction(ask: ByName): ByName {
  const answers = new Map<string, unknown>();
  const watched: ByName = (name) => {
    if (!answers.has(name)) answers.set(name, ask(name));
    return answers.get(name);
  };
  answersOf.set(watched, answers);
  return watched;
}

/** Throws a TypeError for a value that cannot be serialised, such as a function that was not recorded. */
export const serialiseFacts = (value: unknown): string => JSON.stringify(marked(value));

export const parseFacts = (text: string): unknown => unmarked(JSON.parse(text));

function marked(value: unknown): unknown {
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
      return markedObject(value);
    default: {
      const answers = answersOf.get(value as object);
      if (!answers) throw new TypeError(`cannot serialise a ${typeof value}`);
      return { $byName: [...answers].map(marked) };
    }
  }
}

const isPlain = (value: unknown): boolean => typeof value === 'string' || typeof value === 'boolean';

function markedObject(value: object): unknown {
  if (Array.isArray(value)) return value.every(isPlain) ? value : value.map(marked);
  if (value instanceof Set) return { $set: [...value].map(marked) };
  if (value instanceof Map) return { $map: [...value].map(marked) };
  if (value instanceof Date) return { $date: value.getTime() };
  if (value instanceof Uint8Array) return { $octets: toBase64Url(value) };
  const names = Object.keys(value);
  // An untrusted key that looks like a type marker must not be mistaken for one.
  if (names.some((name) => name.startsWith('$') || name === '__proto__')) {
    return { $object: Object.entries(value).map(marked) };
  }
  return withFieldsMarked(value as Record<string, unknown>, names);
}

/** Returns the same object if no field needs a marker, which is true of nearly all facts. */
function withFieldsMarked(value: Record<string, unknown>, names: readonly string[]): unknown {
  let copy: Record<string, unknown> | null = null;
  for (const name of names) {
    const given = value[name];
    if (isPlain(given)) continue;
    const field = marked(given);
    if (field === given) continue;
    copy ??= { ...value };
    copy[name] = field;
  }
  return copy ?? value;
}

function unmarked(value: unknown): unknown {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(unmarked);
  const fields = Object.entries(value);
  const [mark = '', content] = fields[0] ?? [];
  if (!mark.startsWith('$'))
    return Object.fromEntries(fields.map(([name, field]) => [name, unmarked(field)]));
  switch (mark) {
    case '$number':
      return Number(content);
    case '$big':
      return BigInt(content as string);
    case '$date':
      return new Date(content as number);
    case '$octets':
      return fromBase64Url(content as string);
    case '$set':
      return new Set(unmarked(content) as unknown[]);
    case '$map':
      return new Map(unmarked(content) as [unknown, unknown][]);
    case '$object':
      return Object.fromEntries(unmarked(content) as [string, unknown][]);
    case '$byName':
      return recordedFunction(new Map(unmarked(content) as [string, unknown][]));
    default:
      throw new TypeError(`unknown type marker: ${mark}`);
  }
}

const recordedFunction =
  (answers: ReadonlyMap<string, unknown>): ByName =>
  (name) => {
    if (!answers.has(name)) throw new NotRecorded(name);
    return answers.get(name);
  };
