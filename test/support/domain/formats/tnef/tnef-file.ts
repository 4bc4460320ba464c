/** Writes `winmail.dat` as Outlook does ([MS-OXTNEF] §2.1), as far as tests need it. */
import { Buffer } from 'node:buffer';
import { compressRtf } from './compress-rtf.ts';

const u16 = (value: number): Buffer => {
  const out = Buffer.alloc(2);
  out.writeUInt16LE(value);
  return out;
};
const u32 = (value: number): Buffer => {
  const out = Buffer.alloc(4);
  out.writeUInt32LE(value >>> 0);
  return out;
};
const lengthPrefixed = (data: Buffer): Buffer =>
  Buffer.concat([u32(data.length), data, Buffer.alloc(-data.length & 3)]);

function attribute(level: 1 | 2, id: number, type: number, data: Buffer): Buffer {
  const sum = data.reduce((total, byte) => (total + byte) & 0xffff, 0);
  return Buffer.concat([Buffer.from([level]), u16(id), u16(type), u32(data.length), data, u16(sum)]);
}

/** A property with its bytes. `tag` is its ID and its type. */
const property = (tag: number, value: Buffer): Buffer => Buffer.concat([u32(tag), value]);
const variable = (value: Buffer): Buffer => Buffer.concat([u32(1), lengthPrefixed(value)]);

export const unicode = (id: number, text: string): Buffer =>
  property(id * 0x10000 + 0x1f, variable(Buffer.from(`${text}\0`, 'utf16le')));
const binary = (id: number, bytes: Buffer): Buffer => property(id * 0x10000 + 0x102, variable(bytes));
const longProperty = (id: number, value: number): Buffer => property(id * 0x10000 + 0x3, u32(value));
const object = (id: number, kind: string, bytes: Buffer): Buffer =>
  property(id * 0x10000 + 0xd, variable(Buffer.concat([Buffer.from(kind, 'hex'), bytes])));

const fileTime = (ms: number): Buffer => {
  const out = Buffer.alloc(8);
  out.writeBigUInt64LE((BigInt(ms) + 11_644_473_600_000n) * 10_000n);
  return out;
};

/** A named property, by its ID within the set. Its local ID is any unused one. */
const namedProperty = (set: string, id: number, type: number, value: Buffer): Buffer =>
  Buffer.concat([u32(0x8001 * 0x10000 + type), Buffer.from(set, 'hex'), u32(0), u32(id), value]);
const APPOINTMENT = '0220060000000000c000000000000046';
const MEETING = '90dad86e0b451b1098da00aa003f1305';

const propertyList = (properties: readonly Buffer[]): Buffer =>
  Buffer.concat([u32(properties.length), ...properties]);

/** The properties of an appointment. */
export const appointment = (fields: {
  readonly startMs: number;
  readonly endMs: number;
  readonly location: string;
  readonly isSeries?: boolean;
}): Buffer[] => [
  namedProperty(APPOINTMENT, 0x820d, 0x40, fileTime(fields.startMs)),
  namedProperty(APPOINTMENT, 0x820e, 0x40, fileTime(fields.endMs)),
  namedProperty(APPOINTMENT, 0x8208, 0x1f, variable(Buffer.from(`${fields.location}\0`, 'utf16le'))),
  namedProperty(APPOINTMENT, 0x8223, 0x0b, u32(fields.isSeries ? 1 : 0)),
  namedProperty(
    MEETING,
    0x0003,
    0x102,
    variable(
      Buffer.concat([
        Buffer.from('040000008200e00074c5b7101a82e008', 'hex'),
        Buffer.alloc(24),
        Buffer.from('room 7'),
      ]),
    ),
  ),
];

const COMMON = '0820060000000000c000000000000046';

/** A text property in the set for votes and flags. */
export const commonText = (id: number, text: string): Buffer =>
  namedProperty(COMMON, id, 0x1f, variable(Buffer.from(`${text}\0`, 'utf16le')));

/** [MS-OXOMSG] §2.2.1.74. Outlook lists its standard verbs first. */
export function votingButtons(options: readonly string[]): Buffer {
  const countedString = (text: string, encoding: BufferEncoding = 'latin1'): Buffer =>
    Buffer.concat([Buffer.of(text.length), Buffer.from(text, encoding)]);
  const verbs = ['Reply', ...options];
  const ansi = verbs.flatMap((name, i) => [
    u32(i === 0 ? 0 : 4),
    ...[name, 'IPM.Note', '', name].map((text) => countedString(text)),
    Buffer.alloc(29),
  ]);
  const wide = verbs.flatMap((name) => [countedString(name, 'utf16le'), countedString(name, 'utf16le')]);
  const stream = Buffer.concat([u16(0x102), u32(verbs.length), ...ansi, u16(0x104), ...wide]);
  return namedProperty(COMMON, 0x8520, 0x102, variable(stream));
}

export interface TnefFileDraft {
  readonly title: string;
  readonly longName?: string;
  readonly content: Buffer;
  readonly contentId?: string;
  readonly mediaType?: string;
}

export interface TnefDraft {
  readonly messageClass?: string;
  readonly codePage?: number;
  readonly subject?: string;
  /** Encoded in its code page. */
  readonly text?: Buffer;
  readonly html?: Buffer;
  readonly rtf?: Buffer;
  readonly properties?: readonly Buffer[];
  readonly people?: readonly { readonly name: string; readonly address: string; readonly type: 1 | 2 }[];
  readonly files?: readonly TnefFileDraft[];
  readonly messages?: readonly { readonly name: string; readonly message: TnefDraft }[];
  /** OLE objects, which is how Outlook embeds an image in rich text. */
  readonly objects?: number;
}

const cString = (text: string): Buffer => Buffer.from(`${text}\0`, 'latin1');
/** A file, and its position in the text. */
const RENDER_DATA = Buffer.from('01000ffffffff00000000000000'.padEnd(28, '0'), 'hex');

export function writeTnef(draft: TnefDraft): Buffer {
  const properties = [
    ...(draft.subject === undefined ? [] : [unicode(0x0037, draft.subject)]),
    ...(draft.html === undefined
      ? []
      : [binary(0x1013, draft.html), longProperty(0x3fde, draft.codePage ?? 1252)]),
    ...(draft.rtf === undefined ? [] : [binary(0x1009, compressRtf(draft.rtf))]),
    ...(draft.properties ?? []),
  ];
  return Buffer.concat([
    u32(0x223e9f78),
    u16(1),
    attribute(1, 0x9006, 8, u32(0x10000)),
    attribute(1, 0x9007, 6, Buffer.concat([u32(draft.codePage ?? 1252), u32(0)])),
    attribute(1, 0x8008, 7, cString(draft.messageClass ?? 'IPM.Microsoft Mail.Note')),
    ...(draft.text === undefined
      ? []
      : [attribute(1, 0x800c, 2, Buffer.concat([draft.text, Buffer.alloc(1)]))]),
    ...(properties.length === 0 ? [] : [attribute(1, 0x9003, 6, propertyList(properties))]),
    ...(draft.people === undefined ? [] : [attribute(1, 0x9004, 6, recipientTable(draft.people))]),
    ...(draft.files ?? []).flatMap(filePieces),
    ...(draft.messages ?? []).flatMap(({ name, message }) => [
      attribute(2, 0x9002, 6, RENDER_DATA),
      attribute(2, 0x8010, 1, cString(name)),
      attribute(
        2,
        0x9005,
        6,
        propertyList([
          longProperty(0x3705, 5),
          object(0x3701, '0703020000000000c000000000000046', writeTnef(message)),
        ]),
      ),
    ]),
    ...Array.from({ length: draft.objects ?? 0 }, () => [
      attribute(2, 0x9002, 6, RENDER_DATA),
      attribute(
        2,
        0x9005,
        6,
        propertyList([
          longProperty(0x3705, 6),
          object(0x3701, '0b00000000000000c000000000000046', Buffer.alloc(40)),
        ]),
      ),
    ]).flat(),
  ]);
}

function filePieces({ title, longName, content, contentId, mediaType }: TnefFileDraft): Buffer[] {
  const properties = [
    longProperty(0x3705, 1),
    ...(longName === undefined ? [] : [unicode(0x3707, longName)]),
    ...(contentId === undefined ? [] : [unicode(0x3712, contentId)]),
    ...(mediaType === undefined ? [] : [unicode(0x370e, mediaType)]),
  ];
  return [
    attribute(2, 0x9002, 6, RENDER_DATA),
    attribute(2, 0x8010, 1, cString(title)),
    attribute(2, 0x800f, 6, content),
    attribute(2, 0x9005, 6, propertyList(properties)),
  ];
}

const recipientTable = (recipients: NonNullable<TnefDraft['people']>): Buffer =>
  Buffer.concat([
    u32(recipients.length),
    ...recipients.map(({ name, address, type }) =>
      propertyList([longProperty(0x0c15, type), unicode(0x3001, name), unicode(0x39fe, address)]),
    ),
  ]);

/** The common case: a text and some files. */
export const simpleTnef = (text: string, files: readonly TnefFileDraft[]): Buffer =>
  writeTnef({ text: Buffer.from(text, 'latin1'), files });
