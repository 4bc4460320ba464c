/**
 * Parses `winmail.dat` ([MS-OXTNEF] §2.1), a sequence of attributes in which each attachment's attributes are
 * consecutive.
 *
 * Files are returned as views of the input. Throws TnefError unless everything can be read, because a partial file is
 * worse than an unconverted `winmail.dat`.
 */
import { Buffer } from 'node:buffer';
import { ByteCursor, TnefError } from './byte-cursor.ts';
import { codePageToCharset, decodeCodePage, isCharsetGuessed, WESTERN_CODE_PAGE } from './code-page.ts';
import { decompressRtf } from './compressed-rtf.ts';
import { MapiProperties, truncateAtNul } from './mapi-properties.ts';
import type { OutlookFile, OutlookHtml, OutlookMessage, OutlookRecipient } from './outlook-message.ts';
import { readRtfBody } from './rtf-body.ts';

const SIGNATURE = 0x223e9f78;
/** The signature and the legacy key. */
const HEADER_OCTETS = 6;
/** An attribute's level, ID, type and length. */
const ATTRIBUTE_HEADER_OCTETS = 9;
/** §2.1.3.3. The upper 16 bits, omitted here, are the data type. */
const ATTRIBUTE = {
  subject: 0x8004,
  messageClass: 0x8008,
  body: 0x800c,
  attachData: 0x800f,
  attachTitle: 0x8010,
  attachTransportName: 0x9001,
  attachRenderData: 0x9002,
  messageProperties: 0x9003,
  recipients: 0x9004,
  attachProperties: 0x9005,
  codePage: 0x9007,
} as const;
/** [MS-OXPROPS] */
const PROPERTY = {
  messageClass: 0x001a,
  subject: 0x0037,
  recipientType: 0x0c15,
  body: 0x1000,
  compressedRtf: 0x1009,
  html: 0x1013,
  displayName: 0x3001,
  emailAddress: 0x3003,
  attachContent: 0x3701,
  attachName: 0x3704,
  attachMethod: 0x3705,
  attachLongName: 0x3707,
  attachMediaType: 0x370e,
  attachContentId: 0x3712,
  smtpAddress: 0x39fe,
  internetCodePage: 0x3fde,
} as const;
/** IID_IMessage, as stored. */
const MESSAGE_OBJECT = '0703020000000000c000000000000046';
/** [MS-OXCMSG] §2.2.2.9: the attachment method of an OLE object. */
const OLE = 6;
/** The same as the limit on MIME parts. */
const FILES_MAX = 1_000;
/**
 * The nesting limit for attached messages, each of which is parsed from the one around it. Real threads have two or
 * three levels.
 */
const DEPTH_MAX = 10;
/** Enough for a message to a whole company, at a few hundred octets per recipient. */
const RECIPIENTS_MAX = 10_000;

const TEXT_ATTRIBUTES: readonly number[] = [
  ATTRIBUTE.subject,
  ATTRIBUTE.body,
  ATTRIBUTE.attachTitle,
  ATTRIBUTE.attachTransportName,
];
/** By PidTagRecipientType. */
const RECIPIENT_ROLES: Readonly<Record<number, OutlookRecipient['role']>> = { 1: 'to', 2: 'cc', 3: 'bcc' };
/** The higher bits are flags. */
const RECIPIENT_TYPE_MASK = 0xf;
const GUESSED_TEXT = 'text in an unknown code page';

interface RawAttachment {
  title: string;
  content: Buffer | null;
  properties: MapiProperties | null;
}

export const isTnef = (octets: Buffer): boolean =>
  octets.length >= HEADER_OCTETS && octets.readUInt32LE(0) === SIGNATURE;

/** The total RTF in one message and those attached to it. A years-long thread has 2 MiB; 4 MiB can take seconds to parse. */
const RTF_BYTES_MAX = 4 * 1024 * 1024;

/** The remaining allowance for one message. */
export interface TnefBudget {
  rtfBytes: number;
}

export const createTnefBudget = (): TnefBudget => ({ rtfBytes: RTF_BYTES_MAX });

/** Throws TnefError. With `onWrongChecksum`, an RTF body with a wrong checksum is reported, and read anyway. */
export function readTnef(octets: Buffer, budget: TnefBudget, onWrongChecksum?: () => void): OutlookMessage {
  return readMessage(octets, { budget, onWrongChecksum, depth: 0 });
}

interface ReadContext {
  readonly budget: TnefBudget;
  readonly onWrongChecksum: (() => void) | undefined;
  /** The number of enclosing messages. */
  readonly depth: number;
}

function readMessage(octets: Buffer, context: ReadContext): OutlookMessage {
  if (!isTnef(octets)) throw new TnefError('it is not in TNEF format');
  if (context.depth > DEPTH_MAX) throw new TnefError('its embedded messages are nested too deeply');
  const raw = readAttributes(new ByteCursor(octets.subarray(HEADER_OCTETS)));
  const { properties, recipients } = raw;
  const body = readBody(raw, context);
  const messageClass = properties.text(PROPERTY.messageClass) || decodeAttribute(raw, ATTRIBUTE.messageClass);
  const subject = properties.text(PROPERTY.subject) || decodeAttribute(raw, ATTRIBUTE.subject);
  const attachments = raw.files.map((file) => readAttachment(file, context));
  return {
    messageClass,
    subject,
    text: body.text,
    html: body.html,
    files: attachments.flatMap(({ file }) => (file ? [file] : [])),
    recipients,
    properties,
    unconverted: [
      ...(raw.hasGuessedText ? [GUESSED_TEXT] : []),
      ...body.unconverted,
      ...attachments.flatMap(({ unconverted }) => unconverted),
    ],
    objects: attachments.flatMap(({ object }) => (object ? [object] : [])),
  };
}

interface RawMessage {
  readonly codePage: number;
  readonly properties: MapiProperties;
  readonly recipients: OutlookRecipient[];
  readonly files: readonly RawAttachment[];
  /** The remaining attributes, by ID. */
  readonly otherAttributes: ReadonlyMap<number, Buffer>;
  readonly hasGuessedText: boolean;
}

const decodeAttribute = ({ codePage, otherAttributes }: RawMessage, attribute: number): string =>
  truncateAtNul(decodeCodePage(codePage, otherAttributes.get(attribute) ?? Buffer.alloc(0)));

function readAttributes(cursor: ByteCursor): RawMessage {
  const files: RawAttachment[] = [];
  const otherAttributes = new Map<number, Buffer>();
  let codePage = WESTERN_CODE_PAGE;
  let properties = new MapiProperties(codePage);
  let recipients: OutlookRecipient[] = [];
  let hasGuessedText = false;
  while (cursor.remaining > 0 && !isPadding(cursor.rest())) {
    const { attribute, data } = readAttribute(cursor);
    hasGuessedText ||= TEXT_ATTRIBUTES.includes(attribute) && isCharsetGuessed(codePage, data);
    if (attribute === ATTRIBUTE.codePage && data.length >= 4)
      codePage = data.readUInt32LE(0) || WESTERN_CODE_PAGE;
    else if (attribute === ATTRIBUTE.messageProperties)
      properties = new MapiProperties(codePage).read(new ByteCursor(data));
    else if (attribute === ATTRIBUTE.recipients) recipients = readRecipients(data, codePage);
    else if (attribute === ATTRIBUTE.attachRenderData) {
      if (files.length >= FILES_MAX) throw new TnefError(`it has more than ${FILES_MAX} attachments`);
      files.push({ title: '', content: null, properties: null });
    } else if (!applyAttachmentAttribute(files.at(-1), attribute, data, codePage))
      otherAttributes.set(attribute, data);
  }
  hasGuessedText ||= properties.hasGuessedText || files.some((file) => file.properties?.hasGuessedText);
  return { codePage, properties, recipients, files, otherAttributes, hasGuessedText };
}

function readAttribute(cursor: ByteCursor): { attribute: number; data: Buffer } {
  cursor.u8(); // The level, which the attribute implies.
  const attribute = cursor.u16();
  cursor.u16(); // The data type.
  const data = cursor.take(cursor.u32());
  cursor.u16(); // The checksum, which some programs get wrong.
  return { attribute, data };
}

/** Some programs end the file with a line end, or with zeros. */
const isPadding = (rest: Buffer): boolean =>
  rest.length < ATTRIBUTE_HEADER_OCTETS &&
  rest.every((octet) => octet === 0 || octet === 0x0d || octet === 0x0a);

/** Adds an attribute to the attachment that is being collected. Returns false if it is not an attachment's attribute. */
function applyAttachmentAttribute(
  file: RawAttachment | undefined,
  attribute: number,
  data: Buffer,
  codePage: number,
): boolean {
  // Content without an attachment of its own means that an earlier attribute is damaged. Reading on would lose a file.
  const isContent = attribute === ATTRIBUTE.attachData || attribute === ATTRIBUTE.attachProperties;
  const earlier = attribute === ATTRIBUTE.attachData ? file?.content : file?.properties;
  if (isContent && (file === undefined || earlier)) throw new TnefError('it is truncated or corrupt');
  if (file === undefined) return false;
  if (attribute === ATTRIBUTE.attachData) file.content = data;
  else if (attribute === ATTRIBUTE.attachTitle || attribute === ATTRIBUTE.attachTransportName)
    file.title ||= truncateAtNul(decodeCodePage(codePage, data));
  else if (attribute === ATTRIBUTE.attachProperties)
    file.properties = new MapiProperties(codePage).read(new ByteCursor(data));
  else return false;
  return true;
}

interface Attachment {
  /** Absent if MIME cannot express the attachment. */
  readonly file?: OutlookFile;
  /** The content of an OLE object. */
  readonly object?: Buffer | null;
  readonly unconverted: readonly string[];
}

function readAttachment({ title, content, properties }: RawAttachment, context: ReadContext): Attachment {
  const name =
    properties?.text(PROPERTY.attachLongName) || title || properties?.text(PROPERTY.attachName) || '';
  const contentId = (properties?.text(PROPERTY.attachContentId) ?? '').trim().replace(/^<|>$/g, '');
  const object = properties?.object(PROPERTY.attachContent) ?? null;
  if (object?.kind === MESSAGE_OBJECT) {
    const message = readMessage(object.octets, { ...context, depth: context.depth + 1 });
    const displayName = name || properties?.text(PROPERTY.displayName) || '';
    return {
      file: { kind: 'message', name: displayName, contentId, message },
      unconverted: message.unconverted,
    };
  }
  const octets = content ?? properties?.octets(PROPERTY.attachContent) ?? null;
  const isObject = object !== null || properties?.number(PROPERTY.attachMethod) === OLE;
  if (isObject) return { object: object?.octets ?? octets, unconverted: ['an embedded OLE object'] };
  if (octets === null) return { unconverted: ['a link to an external file'] };
  const mediaType = properties?.text(PROPERTY.attachMediaType).trim().toLowerCase() ?? '';
  return { file: { kind: 'file', name, contentId, mediaType, octets }, unconverted: [] };
}

function readBody(
  raw: RawMessage,
  { budget, onWrongChecksum }: ReadContext,
): Pick<OutlookMessage, 'text' | 'html' | 'unconverted'> {
  const { properties, codePage } = raw;
  const attributeText = decodeAttribute(raw, ATTRIBUTE.body);
  const text = properties.text(PROPERTY.body) || attributeText;
  const html = readHtml(properties, codePage);
  if (html !== null) return { text, html, unconverted: [] };
  const compressed = properties.octets(PROPERTY.compressedRtf);
  if (compressed === null || compressed.length === 0) return { text, html: null, unconverted: [] };
  const rtf = decompressRtf(compressed, budget.rtfBytes, onWrongChecksum);
  budget.rtfBytes -= rtf.length;
  const body = readRtfBody(rtf);
  const unconverted: string[] = [];
  if (body.hasPictures) unconverted.push('an image embedded in the RTF body');
  if (body.hasGuessedText) unconverted.push(GUESSED_TEXT);
  if (body.kind === 'text') return { text: text || body.text, html: null, unconverted };
  return {
    text,
    html: { octets: Buffer.from(body.text, 'utf8'), charset: 'utf-8', text: body.text },
    unconverted,
  };
}

/** The HTML uses the Internet code page, which differs from the code page of the properties. */
function readHtml(properties: MapiProperties, codePage: number): OutlookHtml | null {
  const unicode = properties.text(PROPERTY.html);
  const stored = properties.octets(PROPERTY.html);
  if (stored === null || stored.length === 0) {
    if (unicode === '') return null;
    return { octets: Buffer.from(unicode, 'utf8'), charset: 'utf-8', text: unicode };
  }
  const end = stored.indexOf(0);
  const octets = end < 0 ? stored : stored.subarray(0, end);
  const htmlCodePage = properties.number(PROPERTY.internetCodePage) ?? codePage;
  const charset = codePageToCharset(htmlCodePage);
  if (charset === null) throw new TnefError(`its message body uses unsupported code page ${htmlCodePage}`);
  return { octets, charset, text: decodeCodePage(htmlCodePage, octets) };
}

/** [MS-OXTNEF] §2.1.3.5.1: one property list per recipient. */
function readRecipients(data: Buffer, codePage: number): OutlookRecipient[] {
  const cursor = new ByteCursor(data);
  const count = cursor.u32();
  const recipients: OutlookRecipient[] = [];
  for (let i = 0; i < count; i += 1) {
    if (i >= RECIPIENTS_MAX) throw new TnefError(`it has more than ${RECIPIENTS_MAX} recipients`);
    const properties = new MapiProperties(codePage).read(cursor);
    const type = (properties.number(PROPERTY.recipientType) ?? 1) & RECIPIENT_TYPE_MASK;
    const address = properties.text(PROPERTY.smtpAddress) || properties.text(PROPERTY.emailAddress);
    recipients.push({
      name: properties.text(PROPERTY.displayName),
      address: address.includes('@') ? address : '',
      role: RECIPIENT_ROLES[type] ?? 'to',
    });
  }
  return recipients;
}
