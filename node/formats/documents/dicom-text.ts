/** Reads the text attributes of a DICOM file (PS3.5, PS3.10) and any document in it. Its pixels remain unread. */
import { inflateRawSync } from 'node:zlib';
import { decompressWithinLimit } from './decompress.ts';
import { decodePlainText } from './plain-text.ts';
import type { ReaderContext } from './reader-context.ts';

interface DataElement {
  readonly tag: number;
  /** The value representation. Empty if the transfer syntax leaves it implicit. */
  readonly vr: string;
  readonly value: Buffer;
  readonly end: number;
}

const PREAMBLE_BYTES = 128;
const TRANSFER_SYNTAX = 0x0002_0010;
const PATIENT_NAME = 0x0010_0010;
const PATIENT_ID = 0x0010_0020;
const ISSUER_OF_PATIENT_ID = 0x0010_0021;
const ENCAPSULATED_DOCUMENT = 0x0042_0011;
const PIXEL_DATA = 0x7fe0_0010;
const META_GROUP = 0x0002;
const ITEM_GROUP = 0xfffe;
const UNDEFINED_LENGTH = 0xffff_ffff;
const DEFLATED_SYNTAX = '1.2.840.10008.1.2.1.99';
const LONG_VR = /^(?:O[BDFLVW]|S[QV]|U[CNRTV])$/;
const TEXT_VR = /^(?:|PN|LO|SH|ST|LT|UT|UC|UN)$/;

export async function readDicom(file: Buffer, context: ReaderContext): Promise<void> {
  context.reportUnreadable('no-text');
  if (context.filesOnly) return;
  // This line identifies the format to the `health-record` detector, even if the file has no name or is damaged.
  context.write(`${formatTag(PATIENT_NAME)} PN\n`);
  const hasPreamble = file.toString('latin1', PREAMBLE_BYTES, PREAMBLE_BYTES + 4) === 'DICM';
  const dataSet = findDataSet(file.subarray(hasPreamble ? PREAMBLE_BYTES + 4 : 0), context);
  let patientId = '';
  for (const { tag, vr, value } of readElements(dataSet)) {
    if (tag === ENCAPSULATED_DOCUMENT) await context.readFile(value);
    if (!TEXT_VR.test(vr) || value.subarray(0, -1).some((byte) => byte < 0x09)) continue;
    const text = decodePlainText(value).replace(/\0$/, '').trim();
    if (tag === PATIENT_ID) patientId = text;
    // As in HL7, where the issuer is what identifies a national number.
    if (tag === ISSUER_OF_PATIENT_ID) context.write(`${formatTag(PATIENT_ID)} ${patientId}^^^${text}\n`);
    else if (tag === PATIENT_ID || /\p{L}/u.test(text)) context.write(`${formatTag(tag)} ${text}\n`);
  }
}

const formatTag = (tag: number): string => `(${tag.toString(16).padStart(8, '0').replace(/^..../, '$&,')})`;

/** Skips the file meta information, and inflates what follows it if necessary. */
function findDataSet(bytes: Buffer, context: ReaderContext): Buffer {
  let start = 0;
  let isDeflated = false;
  for (const { tag, value, end } of readElements(bytes)) {
    if (tag >>> 16 !== META_GROUP) break;
    if (tag === TRANSFER_SYNTAX) isDeflated = value.toString('latin1').startsWith(DEFLATED_SYNTAX);
    start = end;
  }
  const dataSet = bytes.subarray(start);
  return isDeflated ? decompressWithinLimit(inflateRawSync, dataSet, context) : dataSet;
}

/** Steps into sequences and items, and ends at the pixels. Files often contradict their transfer syntax, so the bytes decide. */
function* readElements(bytes: Buffer): Generator<DataElement> {
  const isBigEndian = bytes[0] === 0 && bytes[1] !== 0;
  const uint = (offset: number, size: number): number =>
    isBigEndian ? bytes.readUIntBE(offset, size) : bytes.readUIntLE(offset, size);
  for (let offset = 0; offset + 8 <= bytes.length;) {
    const group = uint(offset, 2);
    const tag = group * 0x1_0000 + uint(offset + 2, 2);
    if (group === ITEM_GROUP) {
      offset += 8;
      continue;
    }
    const vr = /^[A-Z]{2}$/.exec(bytes.toString('latin1', offset + 4, offset + 6))?.[0] ?? '';
    const start = offset + (LONG_VR.test(vr) ? 12 : 8);
    if (start > bytes.length) return;
    const length = vr === '' || LONG_VR.test(vr) ? uint(start - 4, 4) : uint(start - 2, 2);
    if (tag === PIXEL_DATA && length === UNDEFINED_LENGTH) return;
    const startsWithItem = length >= 8 && start + 2 <= bytes.length && uint(start, 2) === ITEM_GROUP;
    const isSequence = vr === 'SQ' || length === UNDEFINED_LENGTH || (/^(?:|UN)$/.test(vr) && startsWithItem);
    offset = isSequence ? start : start + length;
    if (!isSequence && tag !== PIXEL_DATA)
      yield { tag, vr, value: bytes.subarray(start, offset), end: offset };
  }
}
