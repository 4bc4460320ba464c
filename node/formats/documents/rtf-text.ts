/** Reads an RTF document, with its headers, footnotes, comments, text boxes and embedded objects. */
import { RtfReader } from '#domain/formats/tnef/rtf-reader.ts';
import { readPackagedFile } from './packaged-file.ts';
import { attempt, type Reading } from './reading.ts';

export async function readRtf(bytes: Buffer, reading: Reading): Promise<void> {
  const objects: Buffer[] = [];
  let isInTable = false;
  const reader = new RtfReader({
    text: (text) => reading.write(text),
    mark(word) {
      if (word === 'intbl' || word === 'pard') isInTable = word === 'intbl';
      else if (word === 'cell' || word === 'nestcell' || word === 'tab') reading.write('\t');
      else if (word !== 'trowd') reading.write(isInTable && word !== 'row' ? ' ' : '\n');
    },
    link() {},
    endLink() {},
    embedded: (kind, octets) => (kind === 'pict' ? reading.picture(octets.length) : objects.push(octets)),
  });
  reader.read(bytes);
  if (!reader.isComplete) reading.unreadable('damaged');
  if (reader.hasGuessedText) reading.unreadable('unsupported');
  for (const object of objects) await attempt(reading, () => readObject(object, reading));
}

const EMBEDDED = 2;

/** [MS-OLEDS] §2.2.5: a header with three strings, the first being the class, and then the data. A link has no data. */
async function readObject(object: Buffer, reading: Reading): Promise<void> {
  if (object.readUInt32LE(4) !== EMBEDDED) return;
  let at = 8;
  for (let strings = 0; strings < 3; strings += 1) at += 4 + object.readUInt32LE(at);
  const data = object.subarray(at + 4, at + 4 + object.readUInt32LE(at));
  if (object.toString('latin1', 12, 20) === 'Package\0') await readPackagedFile(data, reading);
  else await reading.readEmbedded(data);
}
