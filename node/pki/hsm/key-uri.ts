/** Names of keys in tokens: `pkcs11:token=…;serial=…;id=…;type=private` (RFC 7512). */
import { HsmError } from './port.ts';

/** Not the token: a copy of it, by which it was replaced, has another serial number, and the same keys. */
export interface KeyName {
  /** `CKA_ID`. */
  readonly id?: Buffer;
  /** `CKA_LABEL`. */
  readonly object?: string;
}

/** §2.3: what may stand as it is in a path attribute; fewer than allowed, so that a URI fits anywhere. */
const PLAIN = /^[A-Za-z0-9._~-]$/;

const escaped = (octets: Buffer): string =>
  [...octets]
    .map((octet) => {
      const char = String.fromCharCode(octet);
      return PLAIN.test(char) ? char : `%${octet.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');

export const keyUri = ({ token, serial, id }: { token: string; serial: string; id: Buffer }): string =>
  `pkcs11:token=${escaped(Buffer.from(token))};serial=${escaped(Buffer.from(serial))};id=${escaped(id)};type=private`;

/** `malformed` when it is no such URI, or names no key. */
export function parseKeyUri(uri: string): KeyName {
  const wrong = (): HsmError => new HsmError('malformed', 'not a pkcs11: URI of a private key');
  const path = /^pkcs11:([^?#]*)/.exec(uri)?.[1];
  if (path === undefined) throw wrong();
  const attributes = new Map<string, Buffer>();
  for (const part of path.split(';')) {
    const [, name, value] = /^([a-z-]+)=((?:[^%]|%[0-9A-Fa-f]{2})*)$/.exec(part) ?? [];
    if (name === undefined || value === undefined || attributes.has(name)) throw wrong();
    attributes.set(name, unescaped(value));
  }
  const id = attributes.get('id');
  const object = attributes.get('object')?.toString();
  if (
    (id === undefined && object === undefined) ||
    (attributes.get('type')?.toString() ?? 'private') !== 'private'
  )
    throw wrong();
  return {
    ...(id && { id }),
    ...(object !== undefined && { object }),
  };
}

const unescaped = (text: string): Buffer =>
  Buffer.from(
    text.replace(/%([0-9A-Fa-f]{2})|[^%]/gu, (char, hex) => hex ?? Buffer.from(char).toString('hex')),
    'hex',
  );
