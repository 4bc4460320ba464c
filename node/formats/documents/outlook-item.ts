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

export async function readOutlookItem(
  storage: Storage,
  context: ReaderContext,
  codePages: CodePages,
): Promise<void> {
  const names = [...storage.streams.keys()].sort();
  const isInline = names.some((name) => name.startsWith(`__substg1.0_${CONTENT_ID}`));
  const files: Buffer[] = [];
  const writeHtml = (html: string): void =>
    writeHtmlText(
      html,
      (text) => context.writeAuxiliary(text),
      (file) => files.push(file),
    );
  for (const name of names) {
    const [, id = '', type = ''] = PROPERTY.exec(name) ?? [];
    // Types 001e and 001f are 8-bit and UTF-16 strings. 101e and 101f are lists of them, with a numbered stream for each value.
    const isString =
      /^[01]01[ef]$/.test(type) && !IGNORED_PROPERTIES.has(id) && (type[0] === '0' || name.includes('-'));
    if (!isString && ![RTF, HTML, CONTENT].includes(id)) continue;
    const value = readOleStream(storage, name);
    if (value.length === 0) continue;
    if (id === CONTENT) await (isInline ? context.readEmbedded(value) : context.readFile(value));
    else if (id === RTF) {
      context.reserveUnpackedBytes(value.readUInt32LE(4));
      const rtf = decompressRtf(value, value.readUInt32LE(4), () => context.reportUnreadable('damaged'));
      const body = readRtfBody(rtf);
      if (body.hasGuessedText) context.reportUnreadable('unsupported');
      if (body.kind === 'html') writeHtml(body.text);
      else context.writeAuxiliary(body.text);
    } else {
      const bodyCodePage = id === HTML && !isString ? codePages.html : codePages.body;
      const codePage = id === HTML || id === BODY ? bodyCodePage : codePages.strings;
      const text = (
        type.endsWith('f')
          ? value.toString('utf16le')
          : decodeOutlookString(value, codePage, id === HTML, context)
      ).replaceAll('\0', '');
      if (id === HTML) writeHtml(text);
      else if (id === BODY) context.write(text);
      else context.writeAuxiliary(text);
    }
    context.writeAuxiliary('\n');
  }
  for (const file of files) await context.readEmbedded(file);
}
