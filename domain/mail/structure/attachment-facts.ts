/**
 * The attachments of a message as rules see them: everything that a mail client would show as a file, however it is wrapped.
 * A wrapper that cannot be inspected is marked as opaque. Ciphertext and archives are not inspected.
 */

import { Buffer } from 'node:buffer';
import { getDisposition, getFileName, isWinmail } from '#domain/formats/mime/attachment.ts';
import { decodeEncodedWords, decodeLeniently } from '#domain/formats/mime/encoded-word.ts';
import { fieldsNamed, firstValue } from '#domain/formats/mime/header.ts';
import { type Octets, toOctets } from '#domain/formats/mime/octets.ts';
import { parseParameterised } from '#domain/formats/mime/parameters.ts';
import { findUnindentedParameters, hasPartInEpilogue } from '#domain/formats/mime/stray-text.ts';
import { concatChunks, readLineBatches } from '#domain/formats/mime/text.ts';
import { decodedBody, isUuencode } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, parseMime } from '#domain/formats/mime/tree.ts';
import type { AttachmentFacts } from '#domain/policy/facts.ts';
import { embedsFile, isCalendarPart, readCalendarLines } from './calendar-object.ts';
import { extractSignedCmsContent } from './cms-structure.ts';
import { findFilesInText } from './files-in-text.ts';
import { detectCmsKind } from './protection-kind.ts';

const DOCUMENT_TYPES = new Map([
  ['.pdf', 'application/pdf'],
  ['.zip', 'application/zip'],
  ['.csv', 'text/csv'],
  ['.doc', 'application/msword'],
  ['.xls', 'application/vnd.ms-excel'],
  ['.ppt', 'application/vnd.ms-powerpoint'],
  ['.docx', 'application/vnd.openxmlformats-officedocument.wordprocessingml.document'],
  ['.xlsx', 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'],
  ['.pptx', 'application/vnd.openxmlformats-officedocument.presentationml.presentation'],
  ['.odt', 'application/vnd.oasis.opendocument.text'],
  ['.ods', 'application/vnd.oasis.opendocument.spreadsheet'],
  ['.odp', 'application/vnd.oasis.opendocument.presentation'],
]);
const DOCUMENT_EXTENSIONS = new Map([...DOCUMENT_TYPES].map(([extension, type]) => [type, extension]));

/** Limits for the wrappers of one message that have to be decoded in memory. Anything beyond them is opaque. */
const UNWRAPPED_BYTES_MAX = 50_000_000;
const UNWRAPPED_MAX = 50;
/** A body of at most two line endings counts as empty. */
const BLANK_BYTES = 4;

interface Scan {
  readonly octets: Octets;
  readonly ignored: ReadonlySet<MimeEntity>;
  readonly budget: { bytes: number; wrappers: number };
}

interface PartContext {
  readonly parent: MimeEntity | null;
  /** Inside a multipart/related: returns what its HTML refers to. */
  readonly references?: () => ReadonlySet<string>;
}

const NO_PARTS: ReadonlySet<MimeEntity> = new Set();

/** In the order of the message. `ignored`: parts that the caller accounts for. */
export function collectAttachmentFacts(
  octets: Octets,
  root: MimeEntity,
  ignored = NO_PARTS,
): AttachmentFacts[] {
  const budget = { bytes: UNWRAPPED_BYTES_MAX, wrappers: UNWRAPPED_MAX };
  return scanEntity({ octets, ignored, budget }, root, { parent: null });
}

function scanEntity(scan: Scan, entity: MimeEntity, context: PartContext): AttachmentFacts[] {
  if (scan.ignored.has(entity) || isProtocolPart(entity, context.parent)) return [];
  const type = entity.contentType.value;
  const file = { name: displayName(entity), type };
  // A bounce may return a header without its body.
  const opaque: AttachmentFacts =
    entity.end - entity.bodyStart > BLANK_BYTES ? { ...file, isOpaque: true } : file;
  const ambiguous = isAmbiguous(scan.octets, entity) ? [opaque] : [];
  if (type.startsWith('multipart/') && entity.children.length > 0)
    return [...ambiguous, ...scanMultipart(scan, entity, context)];
  if (ambiguous.length > 0 || OPAQUE_TYPE.test(type) || /\.hqx$/i.test(file.name)) return [opaque];
  if (isWinmail(entity)) return [{ ...opaque, isPackage: true }];
  if (isOutlookItemWithFiles(scan.octets, entity)) return [opaque];
  // AppleSingle holds the whole file; in AppleDouble the data is a part of its own (RFC 1740).
  if (type === 'application/applefile' && context.parent?.contentType.value !== 'multipart/appledouble')
    return [opaque];
  if (isSmimeLayer(entity)) return scanSmime(scan, entity, context.parent === null ? [] : [file]) ?? [opaque];
  if (/^message\/(?:rfc822|global)$/.test(type) || /\.eml$/i.test(file.name)) {
    const inner = scanAttachedMessage(scan, entity);
    return inner ? [file, ...inner.map((innerFile) => ({ ...innerFile, isInside: true }))] : [opaque];
  }
  const embedded = findEmbeddedFiles(scan.octets, entity);
  return isShownAsFile(entity, context) ? [file, ...listAliases(entity, file), ...embedded] : embedded;
}

/** The other names and types under which a mail client might show the file. */
function listAliases(entity: MimeEntity, file: AttachmentFacts): AttachmentFacts[] {
  const { type } = file;
  const renamed = alternativeNames(entity, file.name).map((name) => ({ name, type, isInside: true }));
  const retyped = [file, ...renamed]
    .map(({ name }) => ({ name, type: documentType(name) ?? type, isInside: true }))
    .filter((candidate) => candidate.type !== type);
  return [...renamed, ...retyped];
}

/** Fragments (RFC 2046 §5.2.2), multiparts without readable parts, and encodings that hide the name of their file. */
export const OPAQUE_TYPE =
  /^(?:message\/partial$|multipart\/|application\/(?:x-)?(?:mac-binhex40|binhex(?:40)?|macbinary|uuencode)$)/;

/** Each attachment of a `.msg` file is a storage with this name prefix (MS-OXMSG). */
const MSG_ATTACHMENT = Buffer.from('__attach_version1.0_', 'utf16le');

function isOutlookItemWithFiles(octets: Octets, entity: MimeEntity): boolean {
  const isItem =
    entity.contentType.value === 'application/vnd.ms-outlook' || /\.(?:msg|oft)$/i.test(getFileName(entity));
  if (!isItem || entity.children.length > 0) return false;
  let recent = Buffer.alloc(0);
  for (const chunk of decodedBody(octets, entity)) {
    recent = Buffer.concat([recent.subarray(-MSG_ATTACHMENT.length), chunk]);
    if (recent.includes(MSG_ATTACHMENT)) return true;
  }
  return false;
}

/** Clients disagree about which of two conflicting fields counts, and about parameters and parts that are out of place. */
const isAmbiguous = (octets: Octets, entity: MimeEntity): boolean =>
  hasPartInEpilogue(octets, entity) ||
  findUnindentedParameters(octets, entity).length > 0 ||
  ['content-type', 'content-disposition'].some((name) => {
    const fields = fieldsNamed(entity.header, name);
    return fields.some(({ value }) => value !== fields[0]?.value);
  });

function scanMultipart(scan: Scan, multipart: MimeEntity, { references }: PartContext): AttachmentFacts[] {
  let cached: ReadonlySet<string> | undefined;
  const getReferences = (): ReadonlySet<string> => {
    cached ??= findReferences(scan.octets, multipart);
    return cached;
  };
  const activeReferences =
    references ?? (multipart.contentType.value === 'multipart/related' ? getReferences : undefined);
  const context = { parent: multipart, ...(activeReferences && { references: activeReferences }) };
  return multipart.children.flatMap((child) => scanEntity(scan, child, context));
}

/** The signature of a multipart/signed or the control part of a multipart/encrypted, in its place (RFC 1847). */
export function isProtocolPart(entity: MimeEntity, parent: MimeEntity | null): boolean {
  const type = entity.contentType.value;
  if (parent?.contentType.value === 'multipart/encrypted')
    return entity === parent.children[0] && type === 'application/pgp-encrypted';
  return (
    parent?.contentType.value === 'multipart/signed' &&
    entity === parent.children[1] &&
    /^application\/(?:pgp|(?:x-)?pkcs7)-signature$/.test(type) &&
    /^[^.]*$|\.(?:p7s|asc|sig|pgp|gpg)$/i.test(getFileName(entity))
  );
}

const displayName = (entity: MimeEntity): string =>
  getFileName(entity) || (typeExtension(entity) && `unnamed${typeExtension(entity)}`);

/** `smime.p7m` wraps a message (RFC 8551 §3.2.1); `contract.pdf.p7m` is a file. */
export function isSmimeLayer(entity: MimeEntity): boolean {
  const name = getFileName(entity);
  if (name !== '') return /^smime\.p7[mz]$/i.test(name);
  return /^application\/(?:x-)?pkcs7-mime$/.test(entity.contentType.value);
}

function scanSmime(
  scan: Scan,
  entity: MimeEntity,
  wrapperFiles: AttachmentFacts[],
): AttachmentFacts[] | null {
  const kind = detectCmsKind(scan.octets, entity);
  if (kind === 'encrypted') return wrapperFiles;
  const inner = kind === 'signed' ? scanDecoded(scan, entity, extractSignedCmsContent) : null;
  return inner && [...wrapperFiles, ...inner];
}

function scanAttachedMessage(scan: Scan, entity: MimeEntity): AttachmentFacts[] | null {
  const [message] = entity.children;
  return message ? scanEntity(scan, message, { parent: null }) : scanDecoded(scan, entity, concatChunks);
}

/** Null if the content cannot be inspected. */
function scanDecoded(
  scan: Scan,
  entity: MimeEntity,
  unwrap: (body: Iterable<Uint8Array>) => Uint8Array | null,
): AttachmentFacts[] | null {
  const { budget } = scan;
  budget.bytes -= entity.end - entity.bodyStart;
  budget.wrappers -= 1;
  const content = budget.bytes < 0 || budget.wrappers < 0 ? null : unwrap(decodedBody(scan.octets, entity));
  if (content === null) return null;
  const octets = toOctets(content);
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed' || parsed.value.defects.includes('header-malformed')) return null;
  return scanEntity({ ...scan, octets }, parsed.value, { parent: null });
}

const BODY_TYPE = /^text\/(?:plain|html|enriched|calendar|rfc822-headers)$/;

function isShownAsFile(entity: MimeEntity, { parent, references }: PartContext): boolean {
  const type = entity.contentType.value;
  // RFC 2183 §2.8: an unknown disposition counts as `attachment`.
  if (!['', 'inline'].includes(getDisposition(entity))) return true;
  const name = getFileName(entity);
  if (references && isImage(type, name)) {
    const id = firstValue(entity.header, 'content-id')?.replace(/^<|>$/g, '') ?? '';
    const location = firstValue(entity.header, 'content-location') ?? '';
    return ![id, location].some((candidate) => references().has(candidate.toLowerCase()));
  }
  if (name !== '') return true;
  const isAlternative = parent?.contentType.value === 'multipart/alternative' && type.startsWith('text/');
  return !isAlternative && !BODY_TYPE.test(type);
}

const isImage = (type: string, name: string): boolean =>
  (type.startsWith('image/') && !/\.(?:pdf|tiff?)$/i.test(name)) ||
  (type === 'application/octet-stream' && /\.(?:png|jpe?g|gif)$/i.test(name));

const REFERENCE = /(?:cid:|\bsrc=["']?(?!["']?cid:))([^\s"'<>()]+)/gi;

/** Content IDs and locations in lower case (RFC 2392, RFC 2557). */
function findReferences(octets: Octets, related: MimeEntity): Set<string> {
  const references = new Set<string>();
  for (const part of findHtmlParts(related))
    for (const batch of readLineBatches(decodedBody(octets, part)))
      for (const [, reference = ''] of batch.matchAll(REFERENCE))
        references.add(reference.toLowerCase().replaceAll('%40', '@'));
  return references;
}

/** The HTML of an attached message cannot show the pictures of the message around it. */
function findHtmlParts(entity: MimeEntity): MimeEntity[] {
  if (entity.contentType.value === 'text/html') return [entity];
  return entity.contentType.value.startsWith('multipart/') ? entity.children.flatMap(findHtmlParts) : [];
}

function findEmbeddedFiles(octets: Octets, entity: MimeEntity): AttachmentFacts[] {
  const type = entity.contentType.value;
  // The `begin` line names the file.
  if (
    isUuencode(entity.encoding) &&
    !isCalendarPart(entity) &&
    (type === 'text/plain' || getFileName(entity) === '')
  )
    return findFilesInText(octets.chunks(entity.bodyStart, entity.end));
  if (type === 'text/plain' || type === 'application/pgp' || /\.(?:uue?|asc)$/i.test(getFileName(entity)))
    return findFilesInText(decodedBody(octets, entity));
  const hasFiles = isCalendarPart(entity) && (readCalendarLines(octets, entity)?.some(embedsFile) ?? true);
  return hasFiles ? [{ name: '', type, isOpaque: true }] : [];
}

/**
 * Many applications send every file as `application/octet-stream`; clients then go by the extension.
 */
const documentType = (name: string): string | undefined => DOCUMENT_TYPES.get(fileExtension(name));

/** With its dot; clients add it to a name that has none. Empty if the type implies none. */
function typeExtension({ contentType }: MimeEntity): string {
  const subtype = /^(?:application|image|text)\/(?!html)([a-z]{3,4})$/.exec(contentType.value)?.[1];
  return subtype ? `.${subtype}` : (DOCUMENT_EXTENSIONS.get(contentType.value) ?? '');
}

const fileExtension = (name: string): string =>
  /\.[a-z][a-z\d]{0,4}$|\.7z$/i.exec(name)?.[0].toLowerCase() ?? '';

/** Clients disagree about a name in conflicting or malformed fields. Lists the names with another extension. */
function alternativeNames(entity: MimeEntity, primaryName: string): string[] {
  const declared = ['content-disposition', 'content-type'].flatMap((field) => {
    const { parameters } = parseParameterised(repairNameParameter(firstValue(entity.header, field) ?? ''));
    return ['filename', 'name'].flatMap((key) => parameters.get(key) ?? []);
  });
  if (declared.join('') === '')
    declared.push(
      ...['content-description', 'content-location'].flatMap((key) => firstValue(entity.header, key) ?? []),
    );
  const names = declared.map((text) => {
    // Windows drops trailing dots and spaces.
    const name = decodeEncodedWords(text, decodeLeniently).replace(/^'|['. ]{1,9}$/g, '');
    return name === '' || fileExtension(name) !== '' ? name : `${name}${typeExtension(entity)}`;
  });
  return [...new Set(names)].filter(
    (name) => !['', fileExtension(primaryName)].includes(fileExtension(name)),
  );
}

/** Scripts omit the semicolon before the name, or number its RFC 2231 sections from 1. */
function repairNameParameter(field: string): string {
  const separated = field.replace(/^([^;="]*?)\b(?=(?:file)?name[*=])/i, '$1;');
  if (/name\*0/i.test(separated)) return separated;
  return separated.replace(/(?<=name\*)\d{1,3}/gi, (section) => `${Number(section) - 1}`);
}
