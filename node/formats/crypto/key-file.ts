/**
 * Detects the format of a key or certificate file from its content: PEM, armour, DER, P7B, PKCS#12, OpenPGP packets, or
 * bare base64 of one of these. File names and labels are not trusted; a Windows CA labels its P7B as a certificate.
 */

import { decodeArmouredBody } from './armoured-body.ts';
import { BerCursor } from './asn1/ber-reader.ts';
import { TAG } from './asn1/tags.ts';
import { findKeyBlocks, type KeyBlock } from './key-blocks.ts';
import type { X509Certificate } from './x509/certificate.ts';
import { parseReadableCertificates } from './x509/certificate-bundle.ts';

/** An unsupported key store, recognised by its magic bytes, and how to export keys from it. */
interface UnsupportedKeyStore {
  readonly name: string;
  readonly magic: Buffer;
  readonly offset: number;
  readonly reason: string;
}

const defineStore = (
  name: string,
  magic: string | Buffer,
  reason: string,
  offset = 0,
): UnsupportedKeyStore => ({ name, magic: Buffer.from(magic), offset, reason });

const CONVERT_TO_PKCS12_HINT =
  'convert it to PKCS#12: keytool -importkeystore -srckeystore FILE -destkeystore keys.p12 -deststoretype PKCS12';

const UNSUPPORTED_STORES: readonly UnsupportedKeyStore[] = [
  defineStore('Java keystore (JKS)', Buffer.from('feedfeed', 'hex'), CONVERT_TO_PKCS12_HINT),
  defineStore('Java keystore (JCEKS)', Buffer.from('cececece', 'hex'), CONVERT_TO_PKCS12_HINT),
  defineStore('GnuPG keybox', 'KBXf', 'export the keys: gpg --export, or gpg --export-secret-keys', 8),
  defineStore('gpg-agent private key', 'Key: (', 'export it: gpg --export-secret-keys'),
  defineStore('gpg-agent private key', '(21:protected-private-key', 'export it: gpg --export-secret-keys'),
  defineStore('Windows serialised store (SST)', 'CERT', 'export as PKCS#7 (P7B) or PFX instead', 4),
  defineStore('macOS keychain', 'kych', 'export the certificate from Keychain Access as .p12'),
  defineStore('database', 'SQLite format 3', 'export the keys from the mail client that uses it'),
  defineStore('ZIP archive', 'PK\x03\x04', 'unpack it first'),
];

export type KeyFilePart =
  /** DER: a certificate, or a P7B with any number of them; `pkcs12` is a PFX. `openpgp`: packets. */
  | { readonly kind: 'certificates' | 'pkcs12' | 'openpgp'; readonly octets: Uint8Array }
  /** DER, or a whole PEM block that may be password-protected. */
  | { readonly kind: 'private-key'; readonly octets: Uint8Array }
  | { readonly kind: 'unreadable'; readonly name: string; readonly reason: string };

/** Returns an empty list if the file has no keys or certificates. */
export function readKeyFile(octets: Uint8Array): KeyFilePart[] {
  const unsupportedStore = UNSUPPORTED_STORES.find(({ magic, offset }) =>
    magic.equals(octets.subarray(offset, offset + magic.length)),
  );
  if (unsupportedStore)
    return [{ kind: 'unreadable', name: unsupportedStore.name, reason: unsupportedStore.reason }];
  const blocks = findKeyBlocks(octets);
  if (blocks.length > 0) return blocks.flatMap(parseBlock);
  const binary = parseBinary(octets);
  if (binary.length > 0) return binary;
  const text = Buffer.from(octets)
    .toString('latin1')
    .replaceAll('\0', '')
    .replace(/^\u00ef\u00bb\u00bf/, '');
  const isBase64 = /^[\sA-Za-z0-9+/]{100,}(?:={1,2}\s*)?$/.test(text);
  return isBase64 ? parseBinary(Buffer.from(text, 'base64')) : [];
}

/** Blocks that users mistake for a key or certificate, with an explanation. */
const NON_KEY_BLOCKS: readonly (readonly [RegExp, string])[] = [
  [/CERTIFICATE REQUEST$/, 'a certificate signing request: import the certificate that the CA issued for it'],
  [/^(OPENSSH PRIVATE KEY|SSH2 .*)$/, 'an SSH key, which cannot be used for email'],
  [/^PUBLIC KEY$/, 'a public key without a certificate: its owner cannot be determined'],
  [/^PGP (MESSAGE|SIGNED MESSAGE|SIGNATURE)/, 'a message or signature, not a key'],
];

function parseBlock({ label, text, isComplete }: KeyBlock): KeyFilePart[] {
  const unreadable = (reason: string): KeyFilePart[] => [{ kind: 'unreadable', name: label, reason }];
  const nonKeyBlock = NON_KEY_BLOCKS.find(([labels]) => labels.test(label));
  if (nonKeyBlock) return unreadable(nonKeyBlock[1]);
  const isOpenPgp = /^PGP .*KEY BLOCK$/.test(label);
  if (!isOpenPgp && !/CERTIFICATE|PRIVATE KEY$|^PKCS|^CMS$|^PFX$/.test(label)) return []; // CRLs, parameters.
  if (!isComplete) return unreadable('damaged: its end is missing');
  if (label.endsWith('PRIVATE KEY')) return [{ kind: 'private-key', octets: Buffer.from(text) }];
  const body = decodeArmouredBody(text.slice(text.indexOf('\n'), text.lastIndexOf('-----END')));
  if (!body.ok) return unreadable(body.error);
  if (isOpenPgp) return [{ kind: 'openpgp', octets: body.octets }];
  // OpenSSL's "TRUSTED CERTIFICATE" has trust settings after the certificate.
  const [part] = parseBinary(body.octets);
  return [part ?? { kind: 'certificates', octets: body.octets }]; // The certificate parser reports the error.
}

/** Returns an empty list if the format is not recognised. */
function parseBinary(octets: Uint8Array): KeyFilePart[] {
  // RFC 9580 §4.2: the first bit of every packet is set.
  if ((octets[0] ?? 0) >= 0x80) return hasByteOrderMark(octets) ? [] : [{ kind: 'openpgp', octets }];
  if (octets[0] !== TAG.sequence) return [];
  const parts: KeyFilePart[] = [];
  try {
    // Elements may be concatenated, as by `cat`. A trailing blank line is ignored.
    const elements = new BerCursor(octets);
    while (!elements.atEnd && elements.peek === TAG.sequence) {
      const element = elements.next();
      parts.push({ kind: detectKind(element.children()), octets: element.raw });
    }
  } catch {
    if (parts.length === 0) return [{ kind: 'certificates', octets }]; // The certificate parser reports the error.
  }
  return parts;
}

function detectKind(fields: BerCursor): 'certificates' | 'pkcs12' | 'private-key' {
  // RFC 7292 §4: version 3. Private keys begin with 0 or 1 (RFC 5958 §2, RFC 8017 §A.1.2, RFC 5915 §3).
  if (fields.atEnd || fields.peek !== TAG.integer) return 'certificates';
  return fields.next().content[0] === 3 ? 'pkcs12' : 'private-key';
}

/** UTF-16 and UTF-8 byte order marks also have their first bit set. */
const hasByteOrderMark = ([a, b, c]: Uint8Array): boolean =>
  (a === 0xff && b === 0xfe) || (a === 0xfe && b === 0xff) || (a === 0xef && b === 0xbb && c === 0xbf);

/**
 * Reads one or more certificates from a PEM, DER, base64 or P7B file, and skips anything else. Throws X509Error
 * `too-large`.
 */
export function readCertificateFile(octets: Uint8Array): X509Certificate[] {
  const parts = readKeyFile(octets);
  return parseReadableCertificates(
    parts.flatMap((part) => (part.kind === 'certificates' ? [part.octets] : [])),
  );
}
