/** Converts an Outlook message to ordinary MIME parts: text, HTML with its images, a calendar, files and forwarded messages. */
import { Buffer } from 'node:buffer';
import { encodeBase64 } from '#domain/formats/mime/base64.ts';
import { multipart } from '#domain/formats/mime/compose.ts';
import { lineEndsToCrlf } from '#domain/formats/mime/findings.ts';
import { dateText, namedAddressField, structuredField, textField } from '#domain/formats/mime/header.ts';
import { formatParameter, formatParameterised, parseParameterised } from '#domain/formats/mime/parameters.ts';
import { encodeQuotedPrintable } from '#domain/formats/mime/quoted-printable.ts';
import { entityPieces } from '#domain/formats/mime/split-header.ts';
import { cleanLine } from '#domain/formats/mime/subject.ts';
import { utf8Bytes } from '#domain/formats/mime/text.ts';
import { type MailParticipants, meetingOf } from './meeting.ts';
import type { OutlookFile, OutlookMessage, OutlookPerson } from './outlook-message.ts';

/** Produces a complete entity, with the same octets on every call. */
export type Part = () => Iterable<Uint8Array>;

export interface PartSettings {
  readonly newBoundary: () => string;
  /** The media type for a file name; empty if it is unknown. */
  readonly mediaTypeOf: (name: string) => string;
}

export interface OutlookParts {
  readonly plain: Part | null;
  /** The HTML body with its inline images. */
  readonly rich: Part | null;
  readonly calendar: Part | null;
  readonly files: readonly Part[];
  /** If Outlook signed or encrypted the message: its entire content, byte for byte. */
  readonly sealed: Part | null;
}

const NO_FIELDS = new Uint8Array(0);

export function partsOf(
  message: OutlookMessage,
  people: MailParticipants,
  settings: PartSettings,
): OutlookParts {
  const { html, text, files, messageClass } = message;
  const sealed = /^IPM\.Note\.SMIME/i.test(messageClass) ? smimePart(files) : null;
  const meeting = meetingOf(message, people);
  const inlineFiles = new Set(files.filter((file) => isReferencedIn(file, html?.text ?? '')));
  const page =
    html && entity([['Content-Type', `text/html; ${formatParameter('charset', html.charset)}`]], html.octets);
  const pictures = [...inlineFiles].map((file) => filePart(file, people, settings, 'inline'));
  return {
    plain: text.trim() === '' ? null : textPart(text),
    rich:
      page &&
      (pictures.length === 0
        ? page
        : joined('multipart/related; type="text/html"', [page, ...pictures], settings)),
    calendar:
      meeting &&
      entity(
        [['Content-Type', `text/calendar; charset=utf-8; method=${meeting.method}`]],
        utf8Bytes(meeting.text),
      ),
    files: files
      .filter((file) => !inlineFiles.has(file))
      .map((file) => filePart(file, people, settings, 'attachment')),
    sealed,
  };
}

/** List the preferred form last (RFC 2046 §5.1.4). A single part is returned as it is; null if there are none. */
export function alternative(parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  return oneOf('multipart/alternative', parts, settings);
}

export function mixed(parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  return oneOf('multipart/mixed', parts, settings);
}

function oneOf(type: string, parts: readonly (Part | null)[], settings: PartSettings): Part | null {
  const nonNull = parts.filter((part) => part !== null);
  return nonNull.length > 1 ? joined(type, nonNull, settings) : (nonNull[0] ?? null);
}

function joined(type: string, parts: readonly Part[], { newBoundary }: PartSettings): Part {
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
  return () => entityPieces(fields, encodeQuotedPrintable(lineEndsToCrlf([utf8Bytes(text)])));
}

function entity(fields: readonly (readonly [string, string])[], octets: Uint8Array): Part {
  const all = [...fields, ['Content-Transfer-Encoding', 'base64'] as const];
  const header = Buffer.concat(all.map(([name, value]) => structuredField(name, value)));
  return () => entityPieces(header, encodeBase64([octets]));
}

/** An image that the HTML refers to is inline, not an attachment. */
const isReferencedIn = ({ contentId }: OutlookFile, page: string): boolean =>
  contentId !== '' && page.toLowerCase().includes(`cid:${contentId.toLowerCase()}`);

function filePart(
  file: OutlookFile,
  people: MailParticipants,
  settings: PartSettings,
  disposition: 'inline' | 'attachment',
): Part {
  const { contentId } = file;
  const id: [string, string][] = /^[\x21-\x7e]{1,200}$/.test(contentId)
    ? [['Content-ID', `<${contentId}>`]]
    : [];
  if (file.kind === 'message') return messagePart(file.message, cleanLine(file.name), people, settings);
  const name = cleanLine(file.name);
  const named = name === '' ? [] : ([['name', name]] as const);
  const type = formatParameterised(mediaTypeOf(file.mediaType, name, settings), named);
  const fileName = name === '' ? [] : ([['filename', name]] as const);
  return entity(
    [['Content-Type', type], ...id, ['Content-Disposition', formatParameterised(disposition, fileName)]],
    file.octets,
  );
}

/** A base64-encoded file must not have a multipart or message type (RFC 2045 §6.4). */
function mediaTypeOf(given: string, name: string, settings: PartSettings): string {
  const { value } = parseParameterised(given);
  const isUsable = /^[\w.+-]+\/[\w.+-]+$/.test(value) && !/^(?:multipart|message)\//.test(value);
  if (isUsable && value !== 'application/octet-stream') return value;
  return settings.mediaTypeOf(name) || 'application/octet-stream';
}

/** [MS-OXOSMIME] §2.1.3: a single file, which is either the entity as it was signed or the bare CMS message. */
function smimePart(files: readonly OutlookFile[]): Part | null {
  const [file, ...others] = files;
  if (file?.kind !== 'file' || others.length > 0) return null;
  const { octets } = file;
  if (/^content-type:/i.test(octets.toString('latin1', 0, 20))) return () => [octets];
  if (octets[0] !== 0x30) return null;
  const smimeType = parseParameterised(file.mediaType).parameters.get('smime-type');
  const type = formatParameterised('application/pkcs7-mime', [
    ...(smimeType === undefined ? [] : ([['smime-type', smimeType]] as const)),
    ['name', 'smime.p7m'],
  ]);
  return entity(
    [
      ['Content-Type', type],
      ['Content-Disposition', 'attachment; filename=smime.p7m'],
    ],
    octets,
  );
}

/** [MS-OXPROPS] */
const PROPERTY = {
  submitted: 0x0039,
  received: 0x0e06,
  messageId: 0x1035,
  authorName: 0x0042,
  authorAddress: 0x0065,
  authorSmtp: 0x5d02,
  senderName: 0x0c1a,
  senderAddress: 0x0c1f,
  senderSmtp: 0x5d01,
} as const;

/** A forwarded message, with a header rebuilt from its Outlook properties. */
function messagePart(
  message: OutlookMessage,
  name: string,
  outer: MailParticipants,
  settings: PartSettings,
): Part {
  const { properties, people } = message;
  const author = {
    name: properties.text(PROPERTY.authorName) || properties.text(PROPERTY.senderName),
    address: [PROPERTY.authorSmtp, PROPERTY.authorAddress, PROPERTY.senderSmtp, PROPERTY.senderAddress]
      .map((id) => properties.text(id))
      .find((address) => address.includes('@')),
  };
  const sentMs = properties.timeMs(PROPERTY.submitted) ?? properties.timeMs(PROPERTY.received);
  const messageId = properties.text(PROPERTY.messageId);
  const inner = { author: author.address ?? outer.author, to: [], cc: [] };
  const parts = partsOf(message, inner, settings);
  const body =
    parts.sealed ??
    mixed([alternative([parts.plain, parts.rich, parts.calendar], settings), ...parts.files], settings);
  const fields = Buffer.concat([
    ...personField('From', author.name, author.address ?? ''),
    ...peopleField('To', 'to', people),
    ...peopleField('Cc', 'cc', people),
    textField('Subject', cleanLine(message.subject)),
    ...(sentMs === null ? [] : [structuredField('Date', dateText(sentMs))]),
    ...(/^<[\x21-\x7e]{1,500}>$/.test(messageId) ? [structuredField('Message-ID', messageId)] : []),
    structuredField('MIME-Version', '1.0'),
  ]);
  const title = cleanLine(name || message.subject).slice(0, 100);
  const outside = Buffer.concat([
    structuredField('Content-Type', 'message/rfc822'),
    structuredField(
      'Content-Disposition',
      formatParameterised('attachment', [['filename', `${title || 'message'}.eml`]]),
    ),
  ]);
  return function* () {
    yield* entityPieces(outside, [fields]);
    yield* (body ?? textPart(''))();
  };
}

function peopleField(name: string, role: OutlookPerson['role'], all: readonly OutlookPerson[]): Uint8Array[] {
  const people = all.filter((person) => person.role === role);
  return people.length === 0 ? [] : [addressesField(name, people)];
}

function personField(name: string, person: string, address: string): Uint8Array[] {
  return person === '' && address === '' ? [] : [addressesField(name, [{ name: person, address }])];
}

/** A name without an Internet address is written as an empty group (RFC 6854). */
function addressesField(
  field: string,
  people: readonly { readonly name: string; readonly address: string }[],
): Uint8Array {
  const written = people.map(({ name, address }) => {
    const isUsable = /^[\x21-\x7e]{1,64}@[\x21-\x7e]{1,255}$/.test(address) && !/[<>,;"\\]/.test(address);
    if (name === '' && isUsable) return address;
    const whole = Buffer.from(namedAddressField('X', cleanLine(name), 'x')).toString('latin1');
    const phrase = whole.replace(/\r\n/g, '').slice('X:'.length, -' <x>'.length).trim();
    return isUsable ? `${phrase} <${address}>` : `${phrase}:;`;
  });
  return structuredField(field, written.join(', '));
}
