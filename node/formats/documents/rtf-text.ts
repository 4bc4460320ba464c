/** Reads an RTF document, with its headers, footnotes, comments, text boxes and embedded objects. */
import { RtfReader } from '#domain/formats/tnef/rtf-reader.ts';
import { readPackagedFile } from './packaged-file.ts';
import { type ReaderContext, tryRead } from './reader-context.ts';
import { RtfLayout } from './rtf-layout.ts';

export async function readRtf(bytes: Buffer, context: ReaderContext): Promise<void> {
  const objects: Buffer[] = [];
  const layout = new RtfLayout(context, (kind, octets) =>
    kind === 'pict' ? context.readPicture(octets) : objects.push(octets),
  );
  const reader = new RtfReader(layout);
  reader.read(bytes);
  layout.end();
  if (!reader.isComplete) context.reportUnreadable('damaged');
  if (reader.hasGuessedText) context.reportUnreadable('unsupported');
  for (const object of objects) await tryRead(context, () => readObject(object, context));
}

const EMBEDDED = 2;
const FORMAT_OFFSET = 4;
const STRINGS_OFFSET = 8;
/** Each string, and the data, begins with its length. */
const LENGTH_BYTES = 4;
const PACKAGE_CLASS = 'Package\0';

/** [MS-OLEDS] §2.2.5: a header with three strings, the first being the class, and then the data. A link has no data. */
async function readObject(object: Buffer, context: ReaderContext): Promise<void> {
  if (object.readUInt32LE(FORMAT_OFFSET) !== EMBEDDED) return;
  let offset = STRINGS_OFFSET;
  for (let strings = 0; strings < 3; strings += 1) offset += LENGTH_BYTES + object.readUInt32LE(offset);
  const dataStart = offset + LENGTH_BYTES;
  const data = object.subarray(dataStart, dataStart + object.readUInt32LE(offset));
  const classStart = STRINGS_OFFSET + LENGTH_BYTES;
  const isPackage =
    object.toString('latin1', classStart, classStart + PACKAGE_CLASS.length) === PACKAGE_CLASS;
  if (isPackage) await readPackagedFile(data, context);
  else await context.readEmbedded(data);
}
