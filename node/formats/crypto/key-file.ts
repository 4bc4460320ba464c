/**
 * What a file of keys or certificates holds, found by its content: PEM, armour, DER, P7B, PKCS#12, OpenPGP packets, or the
 * bare base64 of one of them. Names and labels are not believed: a Windows CA labels its P7B as a certificate.
 */
import { decodeArmouredBody } from './armoured-body.ts';
import { BerCursor } from './asn1/ber-reader.ts';
import { TAG } from './asn1/tags.ts';
import { foreignStore } from './foreign-stores.ts';
import { type KeyBlock, keyBlocks } from './key-text.ts';

export type KeyFilePart =
  /** DER: a certificate, or a P7B with any number of them; `pkcs12` is a PFX. `openpgp`: packets. */
  | { readonly kind: 'certificates' | 'pkcs12' | 'openpgp'; readonly octets: Uint8Array }
  /** DER, or the whole PEM block, which a password may protect. */
  | { readonly kind: 'private-key'; readonly octets: Uint8Array }
  | { readonly kind: 'unreadable'; readonly name: string; readonly reason: string };

/** Empty when there is nothing of that kind in it. */
export function readKeyFile(octets: Uint8Array): KeyFilePart[] {
  const foreign = foreignStore(octets);
  if (foreign) return [{ kind: 'unreadable', ...foreign }];
  const blocks = keyBlocks(octets);
  if (blocks.length > 0) return blocks.flatMap(partOfBlock);
  const binary = partsOfBinary(octets);
  if (binary.length > 0) return binary;
  const text = Buffer.from(octets)
    .toString('latin1')
    .replaceAll('\0', '')
    .replace(/^\u00ef\u00bb\u00bf/, '');
  const isBase64 = /^[\sA-Za-z0-9+/]{100,}={0,2}\s*$/.test(text);
  return isBase64 ? partsOfBinary(Buffer.from(text, 'base64')) : [];
}

/** Blocks that people take for a key or certificate, and what they are. */
const OTHERS: readonly (readonly [RegExp, string])[] = [
  [/CERTIFICATE REQUEST$/, 'a request for a certificate: import what the authority answered to it'],
  [/^(OPENSSH PRIVATE KEY|SSH2 .*)$/, 'a key for SSH, which mail has no use for'],
  [/^PUBLIC KEY$/, 'a public key without a certificate: nobody can tell whose it is'],
  [/^PGP (MESSAGE|SIGNED MESSAGE|SIGNATURE)/, 'a message or signature, no key'],
];

function partOfBlock({ label, text, isWhole }: KeyBlock): KeyFilePart[] {
  const unreadable = (reason: string): KeyFilePart[] => [{ kind: 'unreadable', name: label, reason }];
  const other = OTHERS.find(([labels]) => labels.test(label));
  if (other) return unreadable(other[1]);
  const isOpenPgp = /^PGP .*KEY BLOCK$/.test(label);
  if (!isOpenPgp && !/CERTIFICATE|PRIVATE KEY$|^PKCS|^CMS$|^PFX$/.test(label)) return []; // CRLs, parameters.
  if (!isWhole) return unreadable('damaged: its end is missing');
  if (label.endsWith('PRIVATE KEY')) return [{ kind: 'private-key', octets: Buffer.from(text) }];
  const body = decodeArmouredBody(text.slice(text.indexOf('\n'), text.lastIndexOf('-----END')));
  if (!body.ok) return unreadable(body.damage);
  if (isOpenPgp) return [{ kind: 'openpgp', octets: body.octets }];
  // OpenSSL's "TRUSTED CERTIFICATE" has its settings behind the certificate.
  const [part] = partsOfBinary(body.octets);
  return [part ?? { kind: 'certificates', octets: body.octets }]; // Its reader says what is wrong.
}

/** Empty for octets that begin like none of them. */
function partsOfBinary(octets: Uint8Array): KeyFilePart[] {
  // RFC 9580 §4.2: the first bit of every packet is set.
  if ((octets[0] ?? 0) >= 0x80) return isMarkedText(octets) ? [] : [{ kind: 'openpgp', octets }];
  if (octets[0] !== TAG.sequence) return [];
  const parts: KeyFilePart[] = [];
  try {
    // One behind the other, as `cat` joins them; an empty line at the end belongs to none.
    const elements = new BerCursor(octets);
    while (!elements.atEnd && elements.peek === TAG.sequence) {
      const element = elements.next();
      parts.push({ kind: kindOf(element.children()), octets: element.raw });
    }
  } catch {
    if (parts.length === 0) return [{ kind: 'certificates', octets }]; // Its reader says what is wrong.
  }
  return parts;
}

function kindOf(inside: BerCursor): 'certificates' | 'pkcs12' | 'private-key' {
  // RFC 7292 §4: version 3. Private keys begin with 0 or 1 (RFC 5958 §2, RFC 8017 §A.1.2, RFC 5915 §3).
  if (inside.atEnd || inside.peek !== TAG.integer) return 'certificates';
  return inside.next().content[0] === 3 ? 'pkcs12' : 'private-key';
}

/** Byte-order marks of UTF-16 and UTF-8: their first bits are set, too. */
const isMarkedText = ([a, b, c]: Uint8Array): boolean =>
  (a === 0xff && b === 0xfe) || (a === 0xfe && b === 0xff) || (a === 0xef && b === 0xbb && c === 0xbf);
