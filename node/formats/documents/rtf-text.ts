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

/** [MS-OLEDS] §2.2.5: a header with three strings, the first being the class, and then the data. A link has no data. */
async function readObject(object: Buffer, context: ReaderContext): Promise<void> {
  if (object.readUInt32LE(4) !== EMBEDDED) return;
  let offset = 8;
  for (let strings = 0; strings < 3; strings += 1) offset += 4 + object.readUInt32LE(offset);
  const data = object.subarray(offset + 4, offset + 4 + object.readUInt32LE(offset));
  if (object.toString('latin1', 12, 20) === 'Package\0') await readPackagedFile(data, context);
  else await context.readEmbedded(data);
}
