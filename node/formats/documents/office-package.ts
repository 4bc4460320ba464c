/**
 * Reads Office Open XML and OpenDocument files. A part is read whether or not the document refers to it, since it is
 * sent either way.
 */
import { readZip } from './archives.ts';
import { openCompoundFile, readOleStream } from './compound-file.ts';
import { sniffMediaType } from './file-type.ts';
import { readFormControl } from './form-control.ts';
import { createOfficeMarkupHandler } from './office-markup.ts';
import { type ReaderContext, tryRead, UnreadableError } from './reader-context.ts';
import { WorkbookReader } from './workbook-text.ts';
import { parseXml } from './xml-parser.ts';
import { listZipEntries, type ZipEntry } from './zip-archive.ts';

const OOXML = 'application/vnd.openxmlformats-officedocument';
/** The main part, the type, and the type of a document with macros. */
const OOXML_KINDS = [
  [/^word\/document\d*\.xml$/i, `${OOXML}.wordprocessingml.document`, 'word.document'],
  [/^xl\/workbook\.(?:xml|bin)$/i, `${OOXML}.spreadsheetml.sheet`, 'excel.sheet'],
  [/^ppt\/presentation\.xml$/i, `${OOXML}.presentationml.presentation`, 'powerpoint.presentation'],
] as const;

/** Formatting, statistics, fonts, macros, signatures and the picture of the first page. */
const SKIPPED_PARTS = new RegExp(
  [
    '^(?:mimetype|layout-cache|settings\\.xml|manifest\\.rdf|\\[Content_Types\\]\\.xml)$|\\.rels$',
    '^(?:Thumbnails|Configurations2|Fonts|META-INF|_xmlsignatures)/|^docProps/(?:thumbnail|app)\\.|^\\[trash\\]/',
    '^(?:word|xl|ppt)/(?:(?:glossary/)?(?:styles\\w*|fontTable|calcChain)\\.xml$|theme/|fonts/|printerSettings/)',
    '^(?:word|xl|ppt)/(?:vbaProject\\w*|attachedToolbars|customProperty\\d*)\\.bin$',
  ].join('|'),
  'i',
);
/** Parts that have text even if the document is only a scan. */
const AUXILIARY_PARTS =
  /^(?:word\/(?:header|footer|glossary)|ppt\/(?:slideLayouts|\w+Masters)\/|styles\.xml)/i;

/** Null for any other ZIP file. Damage is reported later, when the file is read. */
export async function detectPackageType(bytes: Buffer): Promise<string | null> {
  const entries = await listZipEntries(bytes, { reserveUnpackedBytes() {}, reportUnreadable() {} });
  const hasEntry = (name: RegExp): boolean => entries.some((entry) => name.test(entry.name));
  const kind = hasEntry(/^\[Content_Types\]\.xml$/i)
    ? OOXML_KINDS.find(([main]) => hasEntry(main))
    : undefined;
  if (kind) {
    const [, plainType, macroSubtype] = kind;
    return hasEntry(/\/vbaProject\.bin$/i) ? `application/vnd.ms-${macroSubtype}.macroenabled.12` : plainType;
  }
  const mimetypeEntry = entries.find(({ name, sizeBytes }) => name === 'mimetype' && sizeBytes < 100);
  const type = (await mimetypeEntry?.content())?.toString('latin1') ?? '';
  return /^application\/vnd\.oasis\.opendocument\.[a-z-]{1,30}$/.test(type) ? type : null;
}

export async function readOfficePackage(bytes: Buffer, context: ReaderContext): Promise<void> {
  const entries = await listZipEntries(bytes, context);
  const loadPart = async (name: string): Promise<Buffer> =>
    (await entries.find((entry) => entry.name.toLowerCase() === name)?.content()) ?? Buffer.alloc(0);
  if ((await loadPart('meta-inf/manifest.xml')).includes('encryption-data'))
    throw new UnreadableError('encrypted');
  if (context.filesOnly) return readZip(bytes, context);
  const workbookParts = {
    sharedStrings: await loadPart('xl/sharedstrings.xml'),
    styles: await loadPart('xl/styles.xml'),
    workbook: await loadPart('xl/workbook.xml'),
  };
  const workbook = new WorkbookReader(workbookParts, context);
  const parts = entries.filter(
    ({ name }) => !SKIPPED_PARTS.test(name) && !/^xl\/sharedStrings\.xml$/i.test(name),
  );
  for (const part of parts.sort(compareReadingOrder))
    await tryRead(context, () => readPart(part, workbook, context));
  workbook.end();
}

async function readPart(entry: ZipEntry, workbook: WorkbookReader, context: ReaderContext): Promise<void> {
  if (context.filesOnly && /\/activeX\//i.test(entry.name)) return;
  const content = await entry.content();
  if (/^xl\/worksheets\/[^/]+\.xml$/i.test(entry.name)) return workbook.readSheet(content);
  if (/\/activeX\/[^/]+\.bin$/i.test(entry.name)) return readControlPart(content, context);
  const isMarkup = /\.(?:xml|vml)$/i.test(entry.name) && content.subarray(0, 16).includes('<');
  return isMarkup ? readMarkupPart(entry.name, content, context) : context.readEmbedded(content);
}

async function readMarkupPart(name: string, xml: Buffer, context: ReaderContext): Promise<void> {
  const files: Buffer[] = [];
  const writeAuxiliary = (text: string): void => context.writeAuxiliary(text);
  const write = AUXILIARY_PARTS.test(name) ? writeAuxiliary : (text: string): void => context.write(text);
  parseXml(xml, createOfficeMarkupHandler({ write, writeAuxiliary, onEmbedded: (file) => files.push(file) }));
  for (const file of files) await context.readEmbedded(file);
}

/** A control saves its properties as a stream, or in a compound file. */
function readControlPart(part: Buffer, context: ReaderContext): void {
  const isCompound = sniffMediaType(part) === 'application/x-ole-storage';
  readFormControl('', isCompound ? readOleStream(openCompoundFile(part), 'contents') : part, context);
}

const BODY = /^(?:content\.xml|word\/document|xl\/worksheets\/|ppt\/slides\/)/i;

/** The body comes first, so that it is what a preview shows and what is read before a limit is reached. */
const compareReadingOrder = (a: ZipEntry, b: ZipEntry): number =>
  Number(BODY.test(b.name)) - Number(BODY.test(a.name)) ||
  a.name.length - b.name.length ||
  (a.name < b.name ? -1 : 1);
