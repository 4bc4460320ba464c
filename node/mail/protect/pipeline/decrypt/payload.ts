/**
 * What was signed or encrypted, as an entity of which a reader sees every line.
 *
 * It should be a MIME entity (RFC 8551 §3.1, RFC 3156 §4). Scripts sign and encrypt a bare text or a file
 * (`openssl smime -sign -in letter.txt`): its first lines are no header, and whoever takes them for one drops them.
 */

import { lookup } from 'mrmime';
import { withFiles } from '#domain/formats/mime/attach-files.ts';
import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/findings.ts';
import { type HeaderField, structuredField } from '#domain/formats/mime/header.ts';
import { joinOctets, type Octets, octetsOf, windowOf } from '#domain/formats/mime/octets.ts';
import { formatParameter, formatParameterised } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityPieces } from '#domain/formats/mime/split-header.ts';
import { asciiBytes, gather, latin1Text, utf8Bytes } from '#domain/formats/mime/text.ts';
import { terminatedField } from '#domain/formats/mime/tidy-field.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { charsetOf, textOfUtf16 } from '#domain/mail/bare-text.ts';
import type { LayerReport } from '#domain/mail/verdict.ts';
import { newBoundary } from '#node/formats/crypto/boundary.ts';
import { entityOf, entityOfPieces, type MailContent } from '../content/content.ts';
import type { LayerResult, OpenContext } from './layer.ts';

export interface Payload {
  readonly mail: MailContent;
  /** The octets are no entity as they stand: a header was written for them. */
  readonly made: boolean;
}

interface PayloadSettings {
  readonly scratch: string;
  /**
   * The octets may have been altered (CBC without a signature): null unless they are a well-formed entity or plain text,
   * which an altered one hardly ever is (EFAIL).
   */
  readonly unproven?: boolean;
  /** Of what is neither an entity nor text. */
  readonly fileName?: string;
  /** The wrapper was named after a file, like `report.csv.p7m`: text in it is that file, not the message body. */
  readonly isFile?: boolean;
}

/** Null also for a structure beyond the limits. */
export function payloadOf(octets: Octets, settings: PayloadSettings): Payload | null {
  const { scratch, unproven, fileName = '', isFile } = settings;
  const given = entityOf(octets);
  const { fields } = given?.entity.header ?? { fields: [] };
  const describes = fields.some(isMimeField);
  if (given !== null && describes && !given.entity.defects.includes('header-malformed'))
    return { mail: given, made: false };
  // A long table without an empty line is beyond the limits of a header, and no header.
  if (given === null && beginsWithMimeField(octets)) return null;
  const result = (pieces: Iterable<Uint8Array>): Payload | null => {
    const mail = entityOfPieces(pieces, scratch);
    return mail && { mail, made: true };
  };
  if (given !== null && describes && !unproven) {
    const split = splitAtOddLine(octets, given);
    if (split !== null) return result(split.chunks());
  }
  const charset = charsetOf(octets.chunks());
  if (isFile && (charset !== null || !unproven)) {
    // Text that may have been altered must not open in a browser.
    const name = unproven && !PLAIN_DATA.test(fileName) ? `${fileName}.txt` : fileName;
    return result(fileEntity(name, octets.chunks()));
  }
  // RFC 2046 §5.1: a part may begin with the empty line, and is plain text then.
  if (given !== null && charset === 'us-ascii' && fields.length === 0 && beginsWithEmptyLine(octets)) {
    return { mail: given, made: false };
  }
  if (charset !== null) return result(textEntity(charset, octets.chunks()));
  const utf16 = octets.sizeBytes <= UTF16_BYTES_MAX ? textOfUtf16(octets.slice(0, octets.sizeBytes)) : null;
  if (utf16 !== null) return result(textEntity('utf-8', [utf8Bytes(utf16)]));
  return unproven ? null : result(fileEntity(fileName, octets.chunks()));
}

const PLAIN_DATA = /\.(?:txt|csv|tsv|edi|hl7|json|dat|log)$/i;

export const hasExtension = (name: string): boolean => /.\.(?:[a-z][a-z\d]{0,4}|7z)$/i.test(name);

/** For what was inside a CMS or OpenPGP message: a file is called as the message was, without the name of its wrapping. */
export function insideOf(mail: MailContent, { ports }: OpenContext): PayloadSettings {
  const name = fileNameOf(mail.entity).replace(/\.(?:p7[mz]|pgp|gpg|asc)$/i, '');
  const fileName = /^(?:smime|encrypted|msg|)$/i.test(name) ? '' : name;
  const isFile = hasExtension(fileName) && fileName !== fileNameOf(mail.entity);
  return { scratch: ports.settings.layout.scratch, fileName, isFile };
}

/**
 * The first part of a multipart/signed, exactly as it stands. It stays for the reader's own program, unless that program
 * would drop lines of it.
 */
export function signedPart(
  signed: MailContent,
  layer: LayerReport,
  content: Octets,
  { ports }: OpenContext,
): LayerResult {
  const payload = payloadOf(content, { scratch: ports.settings.layout.scratch });
  return { ...unwrapped(signed, layer, payload), unwraps: payload?.made ?? false };
}

/** The payload of a signature. If it was converted, it may be a signed document, so the signed object is attached. */
export function unwrapped(signed: MailContent, layer: LayerReport, payload: Payload | null): LayerResult {
  if (!payload?.made || layer.kind !== 'signed')
    return { layers: [layer], inside: payload?.mail ?? null, unwraps: true };
  const inside = withSignedOriginals(payload.mail, [signed]);
  return { layers: [inside ? { ...layer, converted: true } : layer], inside, unwraps: true };
}

const UTF16_BYTES_MAX = 4 * 1024 * 1024; // Decoded as a whole; a long letter has some hundred KiB.

/** Fields that make a MIME header (RFC 2045 §3, and those that programs write); `Note: do not pay` is none. */
const isMimeField = ({ key }: HeaderField): boolean =>
  /^(?:mime-version|content-(?:type|transfer-encoding|disposition|id|description|language|location|class|md5|length))$/.test(
    key,
  );

const beginsWithMimeField = (octets: Octets): boolean =>
  /^(?:mime-version|content-type)[ \t]*:/i.test(latin1Text(octets.slice(0, Math.min(100, octets.sizeBytes))));

/** A line in the header that is no field begins the content: null when no content field stands before it. */
function splitAtOddLine(octets: Octets, { entity }: MailContent): Octets | null {
  // Such a line among the fields, or behind them without an empty line.
  const start = entity.header.malformed[0]?.start ?? entity.headerEnd;
  const before = entity.header.fields.filter((field) => field.start < start);
  if (!before.some(isMimeField)) return null;
  const header = Buffer.concat([...before.map(terminatedField), asciiBytes('\r\n')]);
  return joinOctets([octetsOf(header), windowOf(octets, start, octets.sizeBytes)]);
}

function beginsWithEmptyLine(octets: Octets): boolean {
  const [first, second] = octets.slice(0, Math.min(2, octets.sizeBytes));
  return first === 0x0a || (first === 0x0d && second === 0x0a);
}

/** An entity of plain text, 7-bit, with whole line ends. */
export function textEntity(charset: string, text: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', `text/plain; ${formatParameter('charset', charset)}`),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  return entityPieces(fields, encodeQuotedPrintable(lineEndsToCrlf(text)));
}

const OFFICE_TYPES = new Map([
  ['docx', 'application/vnd.openxmlformats-officedocument.wordprocessingml.document'],
  ['xlsx', 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet'],
  ['pptx', 'application/vnd.openxmlformats-officedocument.presentationml.presentation'],
]);

/** By its extension, but never a type that a mail client shows as part of the message. */
function fileTypeOf(name: string): string {
  const type = lookup(name) ?? OFFICE_TYPES.get(name.slice(name.lastIndexOf('.') + 1).toLowerCase()) ?? '';
  const isInert =
    /^(?:application\/(?:pdf|zip|gzip|msword|vnd\.openxml.*)|image\/(?:png|jpeg|gif|tiff))$/.test(type);
  return isInert && hasExtension(name) ? type : 'application/octet-stream';
}

/** An attachment: shown as a file, never as a text among others. */
export function fileEntity(name: string, content: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const fields = Buffer.concat([
    structuredField('Content-Type', fileTypeOf(name)),
    structuredField(
      'Content-Disposition',
      formatParameterised('attachment', [['filename', name || 'content.bin']]),
    ),
    structuredField('Content-Transfer-Encoding', 'base64'),
  ]);
  return entityPieces(fields, encodeBase64(content));
}

/**
 * Keeps a signed object whose content had to be converted. It is attached under a type and a name that no mail client
 * renders, so the reader can still archive it or verify its signature.
 * Each original is a multipart/signed or a CMS part. Returns null if the result exceeds the MIME limits.
 */
export function withSignedOriginals(
  mail: MailContent,
  originals: readonly MailContent[],
): MailContent | null {
  if (originals.length === 0) return mail;
  const files = originals.map(({ octets, entity }, i) => {
    const isCms = entity.children.length === 0;
    return {
      name: `signed-original${i === 0 ? '' : `-${i + 1}`}.${isCms ? 'p7m' : 'eml'}.bin`,
      mediaType: 'application/octet-stream',
      octets: gather(isCms ? decodedBody(octets, entity) : octets.chunks(entity.start, entity.end)),
    };
  });
  return entityOf(withFiles(mail.octets, mail.entity, files, newBoundary));
}
