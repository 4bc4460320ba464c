/** Reads the properties of an Outlook message, or of one of its recipients or attachments (.msg, [MS-OXMSG] §2.1.3). */
import { decompressRtf } from '#domain/formats/tnef/compressed-rtf.ts';
import { readRtfBody } from '#domain/formats/tnef/rtf-body.ts';
import { readOleStream, type Storage } from './compound-file.ts';
import { writeHtmlText } from './html-text.ts';
import { type CodePages, decodeOutlookString } from './outlook-code-pages.ts';
import type { ReaderContext } from './reader-context.ts';

const PROPERTY = /^__substg1\.0_([\da-f]{4})([\da-f]{4})/;
const BODY = '1000';
const RTF = '1009';
const HTML = '1013';
const CONTENT = '3701';
const CONTENT_ID = '3712';
/** Transport headers and message identifiers, whose digits would only cause false positives. */
const IGNORED_PROPERTIES = new Set(['007d', '1035', '1039', '1042', CONTENT_ID]);

interface Property {
  readonly id: string;
  readonly isString: boolean;
  readonly isUtf16: boolean;
}

export async function readOutlookItem(
  storage: Storage,
  context: ReaderContext,
  codePages: CodePages,
): Promise<void> {
  const names = [...storage.streams.keys()].sort();
  const isInline = names.some((name) => name.startsWith(`__substg1.0_${CONTENT_ID}`));
  const filesInHtml: Buffer[] = [];
  const writeHtml = (html: string): void =>
    writeHtmlText(
      html,
      (text) => context.writeAuxiliary(text),
      (file) => filesInHtml.push(file),
    );
  const readProperty = async (property: Property, value: Buffer): Promise<void> => {
    switch (property.id) {
      case CONTENT:
        return isInline ? context.readEmbedded(value) : context.readFile(value);
      case RTF: {
        const { kind, text } = readCompressedBody(value, context);
        return kind === 'html' ? writeHtml(text) : context.writeAuxiliary(text);
      }
      case HTML:
        return writeHtml(decodeText(property, value, codePages, context));
      case BODY:
        return context.write(decodeText(property, value, codePages, context));
      default:
        return context.writeAuxiliary(decodeText(property, value, codePages, context));
    }
  };
  for (const name of names) {
    const property = parseStreamName(name);
    if (property === null) continue;
    const value = readOleStream(storage, name);
    if (value.length === 0) continue;
    await readProperty(property, value);
    context.writeAuxiliary('\n');
  }
  for (const file of filesInHtml) await context.readEmbedded(file);
}

/** Null for a stream that has nothing to inspect. */
function parseStreamName(name: string): Property | null {
  const [, id = '', type = ''] = PROPERTY.exec(name) ?? [];
  if (IGNORED_PROPERTIES.has(id)) return null;
  // Types 001e and 001f are 8-bit and UTF-16 strings. 101e and 101f are lists of them, with a numbered stream for each value.
  const isString = /^001[ef]$/.test(type) || (/^101[ef]$/.test(type) && name.includes('-'));
  if (!isString && ![RTF, HTML, CONTENT].includes(id)) return null;
  return { id, isString, isUtf16: type.endsWith('f') };
}

function readCompressedBody(value: Buffer, context: ReaderContext): ReturnType<typeof readRtfBody> {
  const unpackedBytes = value.readUInt32LE(4);
  context.reserveUnpackedBytes(unpackedBytes);
  const body = readRtfBody(decompressRtf(value, unpackedBytes, () => context.reportUnreadable('damaged')));
  if (body.hasGuessedText) context.reportUnreadable('unsupported');
  return body;
}

function decodeText(property: Property, value: Buffer, codePages: CodePages, context: ReaderContext): string {
  const format = { codePage: chooseCodePage(property, codePages), isHtml: property.id === HTML };
  const text = property.isUtf16 ? value.toString('utf16le') : decodeOutlookString(value, format, context);
  return text.replaceAll('\0', '');
}

function chooseCodePage({ id, isString }: Property, codePages: CodePages): number | undefined {
  if (id === HTML && !isString) return codePages.html;
  return id === HTML || id === BODY ? codePages.body : codePages.strings;
}
