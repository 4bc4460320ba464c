/** Small DICOM files with a patient's name and numbers. */
import { deflateRawSync, gzipSync } from 'node:zlib';

function element(tag: string, vr: string, content: Buffer | string): Buffer {
  const value = Buffer.from(content);
  const length = Buffer.alloc(4);
  length.writeUInt32LE(value.length);
  const isLong = vr === 'OB' || vr === 'SQ';
  const header =
    vr === '' || isLong
      ? [Buffer.from(isLong ? `${vr}\0\0` : ''), length]
      : [Buffer.from(vr), length.subarray(0, 2)];
  return Buffer.concat([Buffer.from(tag, 'hex').swap16(), ...header, value]);
}

function dataSet(isExplicit: boolean): Buffer {
  const attribute = (tag: string, vr: string, value: Buffer | string): Buffer =>
    element(tag, isExplicit ? vr : '', value);
  const otherId = Buffer.concat([
    attribute('00100020', 'LO', '111222333 '),
    attribute('00100021', 'LO', '2.16.840.1.113883.2.4.6.3 '),
  ]);
  return Buffer.concat([
    attribute('00080016', 'UI', '1.2.840.10008.5.1.4.1.1.7\0'),
    attribute('00100010', 'PN', 'Test^Anna '),
    attribute('00101002', 'SQ', element('fffee000', '', otherId)),
    attribute('00420011', 'OB', gzipSync('NHS number 943 476 5919')),
  ]);
}

const header = (preamble: string, syntax: string): Buffer =>
  Buffer.concat([Buffer.from(`${preamble.padEnd(128, '\0')}DICM`), element('00020010', 'UI', syntax)]);

export const DICOM_FILES = {
  'with a preamble': Buffer.concat([header('', '1.2.840.10008.1.2.1\0'), dataSet(true)]),
  'that is also a TIFF file': Buffer.concat([header('II*', '1.2.840.10008.1.2\0'), dataSet(false)]),
  'that is deflated': Buffer.concat([header('', '1.2.840.10008.1.2.1.99'), deflateRawSync(dataSet(true))]),
  'without a preamble': dataSet(false),
};
