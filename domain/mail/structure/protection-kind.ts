/**
 * How one entity claims to be protected: S/MIME, PGP/MIME, inline PGP. Nothing is verified here, so a claim never exempts a
 * message from encryption; whole-encryption.ts decides that.
 */
import { Buffer } from 'node:buffer';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { asBuffer, concatChunks, findLine, latin1Text, readLineBatches } from '#domain/formats/mime/text.ts';
import { decodedBody, decodedPrefix } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { hasArmourMark } from './armour-mark.ts';
import { isUnencryptedArmour } from './openpgp-structure.ts';
import type { Technology } from './verdict.ts';

interface DetectedProtection {
  readonly technology: Technology;
  /** `opaque` is application/pkcs7-mime that may be either signed or encrypted; only its content shows which. */
  readonly kind: 'encrypted' | 'signed' | 'opaque' | 'compressed' | 'inline-encrypted' | 'inline-signed';
}

/** The protection of this entity itself, ignoring its children. Null for ordinary content. */
export function detectProtection(octets: Octets, entity: MimeEntity): DetectedProtection | null {
  const { value: type, parameters } = entity.contentType;
  if (type === 'multipart/signed' || type === 'multipart/encrypted') return multipartKind(entity);
  // RFC 8551 §3.2; the `x-` names are those of RFC 2311.
  if (type === 'application/pkcs7-mime' || type === 'application/x-pkcs7-mime') {
    const kind = detectCmsKind(octets, entity);
    return {
      technology: 'smime',
      kind: kind === 'opaque' ? pkcs7Kind(parameters.get('smime-type') ?? '') : kind,
    };
  }
  if (type === 'application/octet-stream' && hasPkcs7Name(entity))
    return { technology: 'smime', kind: detectCmsKind(octets, entity) };
  if (type === 'text/plain' || type === 'application/pgp') return inlineKind(octets, entity);
  return null;
}

function multipartKind(entity: MimeEntity): DetectedProtection | null {
  if (entity.contentType.value === 'multipart/encrypted') {
    const isPgp = [
      entity.contentType.parameters.get('protocol')?.toLowerCase(),
      entity.children[0]?.contentType.value,
      entity.children[1]?.contentType.value,
    ].includes('application/pgp-encrypted');
    return isPgp ? { technology: 'openpgp', kind: 'encrypted' } : null;
  }
  const technology = signatureTechnology(entity);
  return technology && { technology, kind: 'signed' };
}

/**
 * Identifies the technology of a multipart/signed by the signature part's type, then by the `protocol` parameter
 * (required by RFC 1847 §2.1 but often missing), and finally by the file name, which may be all that another gateway
 * has left.
 */
export function signatureTechnology(entity: MimeEntity): Technology | null {
  const signature = entity.children[1];
  const protocol = entity.contentType.parameters.get('protocol') ?? '';
  for (const type of [signature?.contentType.value ?? '', protocol.toLowerCase()]) {
    if (type === 'application/pgp-signature') return 'openpgp';
    if (type === 'application/pkcs7-signature' || type === 'application/x-pkcs7-signature') return 'smime';
  }
  const name = signature ? getFileName(signature) : '';
  if (/\.(?:asc|sig|pgp|gpg)$/i.test(name)) return 'openpgp';
  return /\.p7s$/i.test(name) ? 'smime' : null;
}

function pkcs7Kind(smimeType: string): DetectedProtection['kind'] {
  switch (smimeType.toLowerCase()) {
    case 'enveloped-data':
    case 'authenveloped-data':
      return 'encrypted';
    case 'signed-data':
    case 'certs-only':
      return 'signed';
    case 'compressed-data':
      return 'compressed';
    default:
      return 'opaque';
  }
}

/** Enough for the object identifier at the start of a CMS message (RFC 5652 §3), after at most two tags and their lengths. */
const CMS_HEAD_BYTES = 40;
/** By the DER encoding of the content type. */
const CMS_KINDS: readonly (readonly [string, DetectedProtection['kind']])[] = [
  ['06092a864886f70d010702', 'signed'], // id-signedData
  ['06092a864886f70d010703', 'encrypted'], // id-envelopedData
  ['060b2a864886f70d0109100117', 'encrypted'], // id-ct-authEnvelopedData
  ['060b2a864886f70d0109100109', 'compressed'], // id-ct-compressedData
];

/** Inspects the first bytes of the content, because the `smime-type` parameter can be missing or wrong. */
export function detectCmsKind(octets: Octets, entity: MimeEntity): DetectedProtection['kind'] {
  let head = Buffer.alloc(0);
  for (const chunk of decodedPrefix(octets, entity)) {
    head = Buffer.concat([head, chunk.subarray(0, CMS_HEAD_BYTES)]);
    if (head.length >= CMS_HEAD_BYTES) break;
  }
  return cmsKindFromPrefix(head);
}

/** `opaque` for anything that is not signed, encrypted or compressed CMS. */
export function cmsKindFromPrefix(bytes: Uint8Array): DetectedProtection['kind'] {
  const head = asBuffer(bytes).toString('hex', 0, CMS_HEAD_BYTES);
  return CMS_KINDS.find(([oid]) => head.includes(oid))?.[1] ?? 'opaque';
}

/** RFC 8551 §3.2.1: some gateways lose the type and keep the name. */
function hasPkcs7Name(entity: MimeEntity): boolean {
  const name = getFileName(entity).toLowerCase();
  return name.endsWith('.p7m') || name.endsWith('.p7c') || name.endsWith('.p7z');
}

const ENCRYPTED = '-----BEGIN PGP MESSAGE-----';
const SIGNED = '-----BEGIN PGP SIGNED MESSAGE-----';
const SIGNATURE = '-----BEGIN PGP SIGNATURE-----';

/** Cached, because several stages need it, and the whole text is searched. */
const inlineKindCache = new WeakMap<MimeEntity, DetectedProtection | null>();

function inlineKind(octets: Octets, entity: MimeEntity): DetectedProtection | null {
  if (!inlineKindCache.has(entity)) inlineKindCache.set(entity, findArmour(octets, entity));
  return inlineKindCache.get(entity) ?? null;
}

function findArmour(octets: Octets, entity: MimeEntity): DetectedProtection | null {
  if (!hasArmourMark(octets, entity)) return null;
  const startsLine = (text: string): boolean =>
    findLine(decodedBody(octets, entity), new RegExp(`(?:^|\\n)${text}`)) !== null;
  if (startsLine(ENCRYPTED)) return { technology: 'openpgp', kind: 'inline-encrypted' };
  return startsLine(SIGNED) ? { technology: 'openpgp', kind: 'inline-signed' } : null;
}

const CLEARTEXT_BYTES_MAX = 32 * 1024 * 1024; // The body is read into memory; real cleartext is far smaller.

/** A cleartext signature with nothing before or after it: the sender's client has signed the whole text. */
export function isWhollyClearSigned(octets: Octets, entity: MimeEntity): boolean {
  if (entity.end - entity.bodyStart > CLEARTEXT_BYTES_MAX) return false;
  const text = latin1Text(concatChunks(decodedBody(octets, entity))).trim();
  if (!text.startsWith(SIGNED)) return false;
  // RFC 9580 §7.2: no line of a signed text begins with a dash.
  const signatureStart = text.indexOf('\n-----', SIGNED.length) + 1;
  if (!text.startsWith(SIGNATURE, signatureStart)) return false;
  const end = '-----END PGP SIGNATURE-----';
  return (
    text.endsWith(end) &&
    text.indexOf('-----', signatureStart + SIGNATURE.length) === text.length - end.length
  );
}

/** Enough for the armour's header and its first packet. */
const ARMOUR_START_CHARACTERS = 65_536;

/** The text from the first armoured message on. */
function readArmourStart(octets: Octets, entity: MimeEntity): string {
  let text = '';
  for (const batch of readLineBatches(decodedBody(octets, entity))) {
    const start = text === '' ? `\n${batch}`.indexOf(`\n${ENCRYPTED}`) : 0;
    if (start >= 0) text += `${batch.slice(start)}\n`;
    if (text.length >= ARMOUR_START_CHARACTERS) break;
  }
  return text;
}

/** All protections in the message, including attached messages. Inline PGP is detected only in the first text part. */
export function findProtections(octets: Octets, entity: MimeEntity): DetectedProtection[] {
  const found: DetectedProtection[] = [];
  let textSeen = false;
  for (const part of walkEntities(entity)) {
    if (part.contentType.value === 'text/plain') {
      if (textSeen) continue;
      textSeen = true;
    }
    const protection = detectProtection(octets, part);
    if (protection?.kind === 'inline-encrypted' && isUnencryptedArmour(readArmourStart(octets, part)))
      continue;
    if (protection !== null) found.push(protection);
  }
  return found;
}
