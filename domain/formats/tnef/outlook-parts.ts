/** Converts an Outlook message to ordinary MIME parts: text, HTML with its images, a calendar, files and forwarded messages. */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { structuredField } from '#domain/formats/mime/header.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/line-ends.ts';
import { formatParameter, formatParameterised, parseParameterised } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityChunks } from '#domain/formats/mime/split-header.ts';
import { sanitizeLine } from '#domain/formats/mime/subject.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MailParticipants, toMeeting } from './meeting.ts';
import { buildOutlookHeader, findAuthorAddress } from './outlook-header.ts';
import type { OutlookFile, OutlookMessage } from './outlook-message.ts';

/** Produces a complete entity, with the same octets on every call. */
export type Part = () => Iterable<Uint8Array>;

export interface PartSettings {
  readonly newBoundary: () => string;
  /** The media type for a file name; empty if it is unknown. */
  readonly lookupMediaType: (name: string) => string;
}

export interface OutlookParts {
  readonly plain: Part | null;
  /** The HTML body with its inline images. */
  readonly html: Part | null;
  readonly calendar: Part | null;
  readonly files: readonly Part[];
  /** If Outlook signed or encrypted the message: its entire content, byte for byte. */
  readonly smime: Part | null;
}

const NO_FIELDS = new Uint8Array(0);
const DER_SEQUENCE = 0x30;
/** A forwarded message's title becomes its file name. */
const TITLE_CHARS_MAX = 100;

export function toMimeParts(
  message: OutlookMessage,
  participants: MailParticipants,
  settings: PartSettings,
): OutlookParts {
  const { html, text, files, messageClass } = message;
  const smime = /^IPM\.Note\.SMIME/i.test(messageClass) ? smimePart(files) : null;
  const meeting = toMeeting(message, participants);
  const inlineFiles = new Set(files.filter((file) => isReferencedIn(file, html?.text ?? '')));
  const htmlPart =
    html &&
    base64Part([['Content-Type', `text/html; ${formatParameter('charset', html.charset)}`]], html.octets);
  const images = [...inlineFiles].map((file) => filePart(file, participants, settings, 'inline'));
  return {
    plain: text.trim() === '' ? null : textPart(text),
    html:
      htmlPart &&
      (images.length === 0
        ? htmlPart
        : multipartPart('multipart/related; type="text/html"', [htmlPart, ...images], settings)),
    calendar:
      meeting &&
      base64Part(
        [['Content-Type', `text/calendar; charset=utf-8; method=${meeting.method}`]],
        utf8Bytes(meeting.text),
      ),
    files: files
      .filter((file) => !inlineFiles.has(file))
      .map((file) => filePart(file, participants, settings, 'attachment')),
    smime,
  };
}

/** List the preferred form last (RFC 2046 §5.1.4). A single part is returned as it is; null if there are none. */
export function alternativePart(parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  return combineParts('multipart/alternative', parts, settings);
}

export function mixedPart(parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  return combineParts('multipart/mixed', parts, settings);
}

function combineParts(type: string, parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  const nonNull = parts.filter((part) => part !== null);
  return nonNull.length > 1 ? multipartPart(type, nonNull, settings) : (nonNull[0] ?? null);
}

function multipartPart(type: string, parts: readonly Part[], { newBoundary }: PartSettings): Part {
  const boundary = newBoundary();
  return () =>
    multipart(
      NO_FIELDS,
      type,
      boundary,
      parts.map((part) => part()),
    );
}

function textPart(text: string): Part {
  const fields = Buffer.concat([
    structuredField('Content-Type', 'text/plain; charset=utf-8'),
    structuredField('Content-Transfer-Encoding', 'quoted-printable'),
  ]);
  return () => entityChunks(fields, encodeQuotedPrintable(lineEndsToCrlf([utf8Bytes(text)])));
}

function base64Part(fields: readonly (readonly [string, string])[], octets: Uint8Array): Part {
  const allFields = [...fields, ['Content-Transfer-Encoding', 'base64'] as const];
  const header = Buffer.concat(allFields.map(([name, value]) => structuredField(name, value)));
  return () => entityChunks(header, encodeBase64([octets]));
}

/** An image that the HTML refers to is inline, not an attachment. */
const isReferencedIn = ({ contentId }: OutlookFile, html: string): boolean =>
  contentId !== '' && html.toLowerCase().includes(`cid:${contentId.toLowerCase()}`);

function filePart(
  file: OutlookFile,
  participants: MailParticipants,
  settings: PartSettings,
  disposition: 'inline' | 'attachment',
): Part {
  const name = sanitizeLine(file.name);
  if (file.kind === 'message') return messagePart(file.message, name, participants, settings);
  const { contentId } = file;
  const id: [string, string][] = /^[\x21-\x7e]{1,200}$/.test(contentId)
    ? [['Content-ID', `<${contentId}>`]]
    : [];
  const nameParameter = name === '' ? [] : ([['name', name]] as const);
  const type = formatParameterised(chooseMediaType(file.mediaType, name, settings), nameParameter);
  const fileNameParameter = name === '' ? [] : ([['filename', name]] as const);
  return base64Part(
    [
      ['Content-Type', type],
      ...id,
      ['Content-Disposition', formatParameterised(disposition, fileNameParameter)],
    ],
    file.octets,
  );
}

/** A base64-encoded file must not have a multipart or message type (RFC 2045 §6.4). */
function chooseMediaType(declared: string, name: string, settings: PartSettings): string {
  const { value } = parseParameterised(declared);
  const isUsable = /^[\w.+-]+\/[\w.+-]+$/.test(value) && !/^(?:multipart|message)\//.test(value);
  if (isUsable && value !== 'application/octet-stream') return value;
  return settings.lookupMediaType(name) || 'application/octet-stream';
}

/** [MS-OXOSMIME] §2.1.3: a single file, which is either the entity as it was signed or the bare CMS message. */
function smimePart(files: readonly OutlookFile[]): Part | null {
  const [file, ...others] = files;
  if (file?.kind !== 'file' || others.length > 0) return null;
  const { octets } = file;
  if (/^content-type:/i.test(octets.toString('latin1', 0, 'content-type:'.length))) return () => [octets];
  if (octets[0] !== DER_SEQUENCE) return null;
  const smimeType = parseParameterised(file.mediaType).parameters.get('smime-type');
  const type = formatParameterised('application/pkcs7-mime', [
    ...(smimeType === undefined ? [] : ([['smime-type', smimeType]] as const)),
    ['name', 'smime.p7m'],
  ]);
  return base64Part(
    [
      ['Content-Type', type],
      ['Content-Disposition', 'attachment; filename=smime.p7m'],
    ],
    octets,
  );
}

/** A forwarded message, with a header rebuilt from its Outlook properties. */
function messagePart(
  message: OutlookMessage,
  name: string,
  outer: MailParticipants,
  settings: PartSettings,
): Part {
  const inner = { author: findAuthorAddress(message) ?? outer.author, to: [], cc: [] };
  const parts = toMimeParts(message, inner, settings);
  const body =
    parts.smime ??
    mixedPart(
      [alternativePart([parts.plain, parts.html, parts.calendar], settings), ...parts.files],
      settings,
    );
  const fields = buildOutlookHeader(message);
  const title = sanitizeLine(name || message.subject).slice(0, TITLE_CHARS_MAX);
  const outerFields = Buffer.concat([
    structuredField('Content-Type', 'message/rfc822'),
    structuredField(
      'Content-Disposition',
      formatParameterised('attachment', [['filename', `${title || 'message'}.eml`]]),
    ),
  ]);
  return function* () {
    yield* entityChunks(outerFields, [fields]);
    yield* (body ?? textPart(''))();
  };
}
