/**
 * Turns signed or encrypted content into an entity in which the recipient sees every line.
 *
 * The content should be a MIME entity (RFC 8551 §3.1, RFC 3156 §4), but scripts also protect bare text or files
 * (`openssl smime -sign -in letter.txt`). Parsing their first lines as a header would drop them.
 */

import { attachFiles } from '#domain/formats/mime/attach-files.ts';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { HeaderField } from '#domain/formats/mime/header.ts';
import { terminatedField } from '#domain/formats/mime/normalise-field.ts';
import { joinOctets, type Octets, sliceOctets, toOctets } from '#domain/formats/mime/octets.ts';
import { asciiBytes, concatChunks, latin1Text, utf8Bytes } from '#domain/formats/mime/text.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { decodeUtf16Text, detectTextCharset } from '#domain/mail/structure/bare-text.ts';
import type { LayerReport } from '#domain/mail/structure/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { type MailContent, parseContent, parseContentChunks } from '#node/mail/pipeline/content/content.ts';
import { fileEntity, hasExtension, textEntity } from './bare-entities.ts';
import type { LayerResult, UnwrapContext } from './layer.ts';

export interface Payload {
  readonly mail: MailContent;
  /** The content was not a MIME entity, so a header was generated for it. */
  readonly isSynthesised: boolean;
}

interface PayloadSettings {
  readonly scratch: string;
  /**
   * The content may have been altered (CBC without a signature). It is then accepted only if it is a well-formed entity
   * or plain text, which altered content hardly ever is (EFAIL).
   */
  readonly mayBeAltered?: boolean;
  /** The name to use if the content is neither an entity nor text. */
  readonly fileName?: string;
  /** The wrapper was named after a file, like `report.csv.p7m`: text in it is that file, not the message body. */
  readonly isFile?: boolean;
  /** The content as a part of a parsed message. */
  readonly part?: MimeEntity | undefined;
}

/** Returns null if the content is not accepted or exceeds the MIME limits. */
export function toPayload(octets: Octets, settings: PayloadSettings): Payload | null {
  const { scratch, mayBeAltered, fileName = '', isFile } = settings;
  const parsed = parseContent(octets, settings.part);
  const { fields } = parsed?.entity.header ?? { fields: [] };
  const hasMimeFields = fields.some(isMimeField);
  if (parsed !== null && hasMimeFields && !parsed.entity.defects.includes('header-malformed'))
    return { mail: parsed, isSynthesised: false };
  // Otherwise, content beyond the header limits is just text, such as a long table without an empty line.
  if (parsed === null && beginsWithMimeField(octets)) return null;
  const synthesise = (chunks: Iterable<Uint8Array>): Payload | null => {
    const mail = parseContentChunks(chunks, scratch);
    return mail && { mail, isSynthesised: true };
  };
  if (parsed !== null && hasMimeFields && !mayBeAltered) {
    const split = splitAtMalformedLine(octets, parsed);
    if (split !== null) return synthesise(split.chunks());
  }
  const charset = detectTextCharset(octets.chunks());
  if (isFile && (charset !== null || !mayBeAltered)) {
    // Text that may have been altered must not open in a browser.
    const name = mayBeAltered && !PLAIN_DATA.test(fileName) ? `${fileName}.txt` : fileName;
    return synthesise(fileEntity(name, octets.chunks()));
  }
  // A part that starts with an empty line is plain text (RFC 2046 §5.1).
  if (parsed !== null && charset === 'us-ascii' && fields.length === 0 && beginsWithEmptyLine(octets)) {
    return { mail: parsed, isSynthesised: false };
  }
  if (charset !== null) return synthesise(textEntity(charset, octets.chunks()));
  const utf16 =
    octets.sizeBytes <= UTF16_BYTES_MAX ? decodeUtf16Text(octets.slice(0, octets.sizeBytes)) : null;
  if (utf16 !== null) return synthesise(textEntity('utf-8', [utf8Bytes(utf16)]));
  return mayBeAltered ? null : synthesise(fileEntity(fileName, octets.chunks()));
}

const PLAIN_DATA = /\.(?:txt|csv|tsv|edi|hl7|json|dat|log)$/i;

/** The settings for the content of a CMS or OpenPGP message. A file takes the message's name without the wrapper's extension. */
export function getPayloadSettings(message: MailContent, { ports }: UnwrapContext): PayloadSettings {
  const name = getFileName(message.entity).replace(/\.(?:p7[mz]|pgp|gpg|asc)$/i, '');
  const fileName = /^(?:smime|encrypted|msg|)$/i.test(name) ? '' : name;
  const isFile = hasExtension(fileName) && fileName !== getFileName(message.entity);
  return { scratch: ports.settings.layout.scratch, fileName, isFile };
}

/**
 * Handles the first part of a multipart/signed. The signature is kept for the recipient's client, unless that client
 * would drop lines of the content.
 */
export function unwrapSignedPart(
  signed: MailContent,
  layer: LayerReport,
  content: Octets,
  { ports }: UnwrapContext,
): LayerResult {
  const payload = toPayload(content, {
    scratch: ports.settings.layout.scratch,
    part: signed.entity.children[0],
  });
  return { ...toLayerResult(signed, layer, payload), replacesContent: payload?.isSynthesised ?? false };
}

/** The payload of a signature. If it was converted, it may be a signed document, so the signed object is attached. */
export function toLayerResult(signed: MailContent, layer: LayerReport, payload: Payload | null): LayerResult {
  if (!payload?.isSynthesised || layer.kind !== 'signed')
    return { layers: [layer], inner: payload?.mail ?? null, replacesContent: true };
  const inner = withSignedOriginals(payload.mail, [signed]);
  return { layers: [inner ? { ...layer, converted: true } : layer], inner, replacesContent: true };
}

const UTF16_BYTES_MAX = 4 * 1024 * 1024; // Decoded in one piece. A long message is a few hundred KiB.

/** The fields that indicate a MIME header (RFC 2045 §3, plus common ones). `Note: do not pay` does not. */
const isMimeField = ({ key }: HeaderField): boolean =>
  /^(?:mime-version|content-(?:type|transfer-encoding|disposition|id|description|language|location|class|md5|length))$/.test(
    key,
  );

const FIELD_START_BYTES = 100;

const beginsWithMimeField = (octets: Octets): boolean =>
  /^(?:mime-version|content-type)[ \t]*:/i.test(
    latin1Text(octets.slice(0, Math.min(FIELD_START_BYTES, octets.sizeBytes))),
  );

/** Starts the body at the first header line that is not a field. Returns null if no MIME field precedes it. */
function splitAtMalformedLine(octets: Octets, { entity }: MailContent): Octets | null {
  // The line is either among the fields, or follows them without an empty line.
  const start = entity.header.malformed[0]?.start ?? entity.headerEnd;
  const precedingFields = entity.header.fields.filter((field) => field.start < start);
  if (!precedingFields.some(isMimeField)) return null;
  const header = Buffer.concat([...precedingFields.map(terminatedField), asciiBytes('\r\n')]);
  return joinOctets([toOctets(header), sliceOctets(octets, start, octets.sizeBytes)]);
}

function beginsWithEmptyLine(octets: Octets): boolean {
  const [first, second] = octets.slice(0, Math.min(2, octets.sizeBytes));
  return first === 0x0a || (first === 0x0d && second === 0x0a);
}

/**
 * Keeps a signed object whose content had to be converted. It is attached under a type and a name that no mail client
 * renders, so the reader can still archive it or verify its signature.
 * Each original is a multipart/signed or a CMS part. Returns null if the result exceeds the MIME limits.
 */
export function withSignedOriginals(
  message: MailContent,
  originals: readonly MailContent[],
): MailContent | null {
  if (originals.length === 0) return message;
  const files = originals.map(({ octets, entity }, i) => {
    const isCms = entity.children.length === 0;
    return {
      name: `signed-original${i === 0 ? '' : `-${i + 1}`}.${isCms ? 'p7m' : 'eml'}.bin`,
      mediaType: 'application/octet-stream',
      octets: concatChunks(isCms ? decodedBody(octets, entity) : octets.chunks(entity.start, entity.end)),
    };
  });
  return parseContent(attachFiles(message.octets, message.entity, files, newBoundary));
}
