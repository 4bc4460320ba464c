/**
 * Reads Office Open XML and OpenDocument files. A part is read whether or not the document refers to it, since it is
 * sent either way.
 */
import { readZip } from './archives.ts';
import { officeMarkup } from './office-markup.ts';
import { attempt, type Reading, Unreadable } from './reading.ts';
import { workbookReader } from './workbook-text.ts';
import { parseXml } from './xml-parser.ts';
import { type ZipEntry, zipEntries } from './zip-archive.ts';

const OOXML = 'application/vnd.openxmlformats-officedocument';
/** The main part, the type, and the type of a document with macros. */
const KINDS = [
  [/^word\/document\d*\.xml$/i, `${OOXML}.wordprocessingml.document`, 'word.document'],
  [/^xl\/workbook\.(?:xml|bin)$/i, `${OOXML}.spreadsheetml.sheet`, 'excel.sheet'],
  [/^ppt\/presentation\.xml$/i, `${OOXML}.presentationml.presentation`, 'powerpoint.presentation'],
] as const;

/** Formatting, statistics, fonts, macros, signatures and the picture of the first page. */
const WITHOUT_CONTENT = new RegExp(
  [
    '^(?:mimetype|layout-cache|settings\\.xml|manifest\\.rdf|\\[Content_Types\\]\\.xml)$|\\.rels$',
    '^(?:Thumbnails|Configurations2|Fonts|META-INF|_xmlsignatures)/|^docProps/(?:thumbnail|app)\\.|^\\[trash\\]/',
    '^(?:word|xl|ppt)/(?:(?:glossary/)?(?:styles\\w*|fontTable|calcChain)\\.xml$|theme/|fonts/|printerSettings/|activeX/)',
    '^(?:word|xl|ppt)/(?:vbaProject\\w*|attachedToolbars|customProperty\\d*)\\.bin$',
  ].join('|'),
  'i',
);
/** Parts whose text a document has even if it holds only a scan. */
const ASIDE = /^(?:word\/(?:header|footer|glossary)|ppt\/(?:slideLayouts|\w+Masters)\/|styles\.xml)/i;

/** Null for any other ZIP file. */
export async function packageType(bytes: Buffer): Promise<string | null> {
  const entries = await zipEntries(bytes);
  const has = (name: RegExp): boolean => entries.some((entry) => name.test(entry.name));
  const kind = has(/^\[Content_Types\]\.xml$/i) ? KINDS.find(([main]) => has(main)) : undefined;
  if (kind) return has(/\/vbaProject\.bin$/i) ? `application/vnd.ms-${kind[2]}.macroenabled.12` : kind[1];
  const label = entries.find(({ name, sizeBytes }) => name === 'mimetype' && sizeBytes < 100);
  const type = (await label?.content({ unpack() {} }))?.toString('latin1') ?? '';
  return /^application\/vnd\.oasis\.opendocument\.[a-z-]{1,30}$/.test(type) ? type : null;
}

export async function readOfficePackage(bytes: Buffer, reading: Reading): Promise<void> {
  const entries = await zipEntries(bytes);
  const partOf = async (name: string): Promise<Buffer> =>
    (await entries.find((entry) => entry.name.toLowerCase() === name)?.content(reading)) ?? Buffer.alloc(0);
  if ((await partOf('meta-inf/manifest.xml')).includes('encryption-data')) throw new Unreadable('encrypted');
  if (reading.onlyFiles) return readZip(bytes, reading);
  const workbook = workbookReader(
    await partOf('xl/sharedstrings.xml'),
    await partOf('xl/styles.xml'),
    reading,
  );

  async function readPart(entry: ZipEntry): Promise<void> {
    const content = await entry.content(reading);
    if (/^xl\/worksheets\/[^/]+\.xml$/i.test(entry.name)) return workbook.readSheet(content);
    if (!/\.(?:xml|vml)$/i.test(entry.name) || !content.subarray(0, 16).includes('<'))
      return reading.readEmbedded(content);
    const files: Buffer[] = [];
    const writeAside = (text: string): void => reading.writeAside(text);
    const write = ASIDE.test(entry.name) ? writeAside : (text: string): void => reading.write(text);
    parseXml(content, officeMarkup({ write, writeAside, embedded: (file) => files.push(file) }));
    for (const file of files) await reading.readEmbedded(file);
  }

  const parts = entries.filter(
    ({ name }) => !WITHOUT_CONTENT.test(name) && !/^xl\/sharedStrings\.xml$/i.test(name),
  );
  for (const part of parts.sort(inReadingOrder)) await attempt(reading, () => readPart(part));
  workbook.end();
}

const BODY = /^(?:content\.xml|word\/document|xl\/worksheets\/|ppt\/slides\/)/i;

/** The body comes first, so that it is what a preview shows and what is read before a limit is reached. */
const inReadingOrder = (a: ZipEntry, b: ZipEntry): number =>
  Number(BODY.test(b.name)) - Number(BODY.test(a.name)) ||
  a.name.length - b.name.length ||
  (a.name < b.name ? -1 : 1);
