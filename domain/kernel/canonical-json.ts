/**
 * Canonical JSON (RFC 8785 §3.2): each value has exactly one encoding, because payloads are hashed and signed.
 *
 * Keys are sorted by UTF-16 code units, there is no white space, and the output is UTF-8. `undefined` properties are
 * omitted. Binary data must be passed as base64url (`toBase64Url`). Throws for values that JSON cannot represent
 * exactly.
 */
import { Buffer } from 'node:buffer';

export function canonicalJson(value: unknown): Uint8Array {
  return Buffer.from(canonicalText(value), 'utf8');
}

/** Ignores the order of keys, which are sorted in an event that is read back from the log. */
export const isSameJson = (a: unknown, b: unknown): boolean => canonicalText(a) === canonicalText(b);

/** Throws SyntaxError for invalid JSON. Does not require canonical form, which old events may lack. */
export function parseCanonicalJson(octets: Uint8Array): unknown {
  return JSON.parse(Buffer.from(octets.buffer, octets.byteOffset, octets.byteLength).toString('utf8'));
}

function canonicalText(value: unknown): string {
  switch (typeof value) {
    case 'string':
      if (!value.isWellFormed()) throw new TypeError('a lone surrogate cannot be encoded as UTF-8');
      return JSON.stringify(value);
    case 'boolean':
      return value ? 'true' : 'false';
    case 'number':
      if (!Number.isFinite(value)) throw new TypeError('a number must be finite');
      return JSON.stringify(value);
    case 'object':
      return value === null ? 'null' : canonicalObject(value);
    default:
      throw new TypeError(`${typeof value} cannot be encoded as canonical JSON`);
  }
}

function canonicalObject(value: object): string {
  if (Array.isArray(value)) return `[${value.map(canonicalText).join(',')}]`;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    throw new TypeError('only plain objects can be encoded as canonical JSON');
  }
  const fields: string[] = [];
  for (const [name, field] of Object.entries(value).sort(byCodeUnits)) {
    if (field !== undefined) fields.push(`${JSON.stringify(name)}:${canonicalText(field)}`);
  }
  return `{${fields.join(',')}}`;
}

function byCodeUnits([a]: [string, unknown], [b]: [string, unknown]): number {
  return a < b ? -1 : 1; // Keys of one object are never equal.
}

/** Binary data inside an event. */
export type Base64Url = string;

export function toBase64Url(octets: Uint8Array): Base64Url {
  return Buffer.from(octets.buffer, octets.byteOffset, octets.byteLength).toString('base64url');
}

export function fromBase64Url(text: Base64Url): Uint8Array {
  return new Uint8Array(Buffer.from(text, 'base64url'));
}
