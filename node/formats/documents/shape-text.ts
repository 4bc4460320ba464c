/** Reads the text that Office 97–2003 documents keep in the properties of shapes: WordArt, descriptions and SmartArt. */
import { createOfficeMarkupHandler } from './office-markup.ts';
import { type ReaderContext, tryRead } from './reader-context.ts';
import { parseXml } from './xml-parser.ts';
import { listZipEntries } from './zip-archive.ts';

/** [MS-ODRAW] §2.2.9, §2.2.11: the header of a primary or tertiary property table with up to 255 entries. */
const PROPERTY_TABLE =
  /[\x03\x13\x23\x33\x43\x53\x63\x73\x83\x93\xa3\xb3\xc3\xd3\xe3\xf3][\0-\x0f](?:\x0b\xf0|\x22\xf1).{3}\0/gs;
const HEADER_BYTES = 8;
const ENTRY_BYTES = 6;
const IS_COMPLEX = 0x80_00;
const ID_MASK = 0x3f_ff;
const WORD_ART = 0xc0;
const DESCRIPTION = 0x3_81;
/** A ZIP file with the shape as later versions of Office store it. Earlier ones show a picture of it. */
const METRO_BLOB = 0x3_a9;
const DIAGRAM_DATA = 'drs/diagrams/data';

/** The properties of the record that begins `record`, with the data of the complex ones. Empty if it is not well-formed. */
export function readShapeProperties(record: Buffer): Map<number, Buffer> {
  const properties = new Map<number, Buffer>();
  const end = HEADER_BYTES + record.readUInt32LE(4);
  const entriesEnd = HEADER_BYTES + ENTRY_BYTES * (record.readUInt16LE(0) >> 4);
  if (end > record.length || entriesEnd > end) return properties;
  let dataStart = entriesEnd;
  for (let offset = HEADER_BYTES; offset < entriesEnd; offset += ENTRY_BYTES) {
    const id = record.readUInt16LE(offset);
    const dataEnd = dataStart + (id & IS_COMPLEX ? record.readUInt32LE(offset + 2) : 0);
    if (dataEnd > end) return new Map();
    properties.set(id & ID_MASK, record.subarray(dataStart, dataEnd));
    dataStart = dataEnd;
  }
  return properties;
}

export async function readShapeText(stream: Buffer, context: ReaderContext): Promise<void> {
  if (context.filesOnly) return;
  let end = 0;
  for (const { index } of stream.toString('latin1').matchAll(PROPERTY_TABLE)) {
    if (index < end) continue;
    const properties = readShapeProperties(stream.subarray(index));
    if (properties.size > 0) end = index + HEADER_BYTES + stream.readUInt32LE(index + 4);
    for (const id of [WORD_ART, DESCRIPTION]) {
      const text = properties.get(id)?.toString('utf16le').split('\0', 1)[0];
      if (text) context.writeAuxiliary(`${text}\n`);
    }
    const blob = properties.get(METRO_BLOB);
    if (blob?.includes(DIAGRAM_DATA)) await tryRead(context, () => readDiagram(blob, context));
  }
}

async function readDiagram(zip: Buffer, context: ReaderContext): Promise<void> {
  const handler = createOfficeMarkupHandler({
    write: (text) => context.write(text),
    writeAuxiliary: (text) => context.writeAuxiliary(text),
    onEmbedded() {},
  });
  for (const entry of await listZipEntries(zip, context))
    if (entry.name.startsWith(DIAGRAM_DATA)) parseXml(await entry.content(), handler);
}
