/** PKCS#11 key URIs: `pkcs11:token=…;serial=…;id=…;type=private` (RFC 7512). */
import { HsmError } from './port.ts';

/** Omits the token, because a replacement copy has the same keys but a different serial number. */
export interface KeyName {
  /** `CKA_ID`. */
  readonly id?: Buffer;
  /** `CKA_LABEL`. */
  readonly object?: string;
}

/** §2.3: the characters left unescaped in a path attribute. Stricter than the RFC, so that a URI is safe anywhere. */
const PLAIN = /^[A-Za-z0-9._~-]$/;

const percentEncode = (octets: Buffer): string =>
  [...octets]
    .map((octet) => {
      const char = String.fromCharCode(octet);
      return PLAIN.test(char) ? char : `%${octet.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');

export const keyUri = ({ token, serial, id }: { token: string; serial: string; id: Buffer }): string =>
  `pkcs11:token=${percentEncode(Buffer.from(token))};serial=${percentEncode(Buffer.from(serial))};id=${percentEncode(id)};type=private`;

/** Throws `malformed` if this is not a PKCS#11 URI that names a private key. */
export function parseKeyUri(uri: string): KeyName {
  const malformed = (): HsmError => new HsmError('malformed', 'not a pkcs11: URI of a private key');
  const path = /^pkcs11:([^?#]*)/.exec(uri)?.[1];
  if (path === undefined) throw malformed();
  const attributes = new Map<string, Buffer>();
  for (const part of path.split(';')) {
    const [, name, value] = /^([a-z-]+)=((?:[^%]|%[0-9A-Fa-f]{2})*)$/.exec(part) ?? [];
    if (name === undefined || value === undefined || attributes.has(name)) throw malformed();
    attributes.set(name, percentDecode(value));
  }
  const id = attributes.get('id');
  const object = attributes.get('object')?.toString();
  const type = attributes.get('type')?.toString() ?? 'private';
  if ((id === undefined && object === undefined) || type !== 'private') throw malformed();
  return { ...(id && { id }), ...(object !== undefined && { object }) };
}

const percentDecode = (text: string): Buffer =>
  Buffer.from(
    text.replace(/%([0-9A-Fa-f]{2})|[^%]/gu, (char, hex) => hex ?? Buffer.from(char).toString('hex')),
    'hex',
  );
