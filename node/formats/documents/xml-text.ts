/** Reads an XML file: an office document in one file, or data such as an invoice or a clinical document. */
import { findHealthRecordTags } from '#domain/policy/content/health-record-search.ts';
import { extractBase64 } from './base64-text.ts';
import { decodeEmbeddedContent } from './encoded-text.ts';
import { createOfficeMarkupHandler } from './office-markup.ts';
import { decodePlainText, isMisdecoded } from './plain-text.ts';
import type { ReaderContext } from './reader-context.ts';
import { createXmlParser, localName, type XmlHandler } from './xml-parser.ts';

/** Flat OpenDocument, and the XML formats of Word and Excel. */
const OFFICE_ROOT = /<(?:office:document|pkg:package|w:wordDocument|(?:ss:)?Workbook)\s/;
const OFFICE_END = /<\/(?:office:document|pkg:package|w:wordDocument|(?:ss:)?Workbook)\s*>/;
/** The attributes of a drawing are coordinates, apart from its pictures. */
const DRAWING_ROOT = /<svg[\s>]/;
/** A virus scanner gets a shorter text only as part of the XML file. */
const SCANNED_TEXT_BYTES_MIN = 150;
/** How far from the start and the end the root element's tags are looked for. */
const HEAD_CHARS = 4_096;
const TAIL_CHARS = 200;

export async function readXml(bytes: Buffer, context: ReaderContext): Promise<void> {
  const xml = decodePlainText(bytes, { isMarkup: true });
  if (!context.filesOnly && isMisdecoded(bytes, xml)) context.reportUnreadable('unsupported');
  const head = xml.slice(0, HEAD_CHARS);
  const isOffice = OFFICE_ROOT.test(head);
  const files: Buffer[] = [];
  const onEmbedded = (file: Buffer): void => void files.push(file);
  const handler = isOffice
    ? createOfficeMarkupHandler({
        write: (text) => context.write(text),
        writeAuxiliary: (text) => context.writeAuxiliary(text),
        onEmbedded,
      })
    : createDataHandler(context, onEmbedded, { isDrawing: DRAWING_ROOT.test(head) });
  for (const tag of findHealthRecordTags(xml)) context.writeAuxiliary(`${tag}\n`);
  createXmlParser(handler).end(xml);
  if (isOffice && !OFFICE_END.test(xml.slice(-TAIL_CHARS))) context.reportUnreadable('damaged');
  for (const file of files) await context.readEmbedded(file);
}

/** Writes each value after its name, which may be the label that identifies a number. Files in base64 are decoded. */
function createDataHandler(
  context: ReaderContext,
  onEmbedded: (file: Buffer) => void,
  { isDrawing }: { readonly isDrawing: boolean },
): XmlHandler {
  const names: string[] = [];
  let text = '';
  function writeValue(label: string, raw: string, { isText = true } = {}): void {
    if (context.filesOnly) {
      for (const { type, bytes } of extractBase64(raw).files)
        if (type !== 'text/plain' || bytes.length >= SCANNED_TEXT_BYTES_MIN) onEmbedded(bytes);
      return;
    }
    const { texts, files: embedded } = decodeEmbeddedContent(raw);
    const content = texts[0]!.trim();
    if (content !== '' && isText) context.write(isDrawing ? `${content}\n` : `${label}: ${content}\n`);
    for (const decoded of texts.slice(1)) context.write(`${decoded}\n`);
    for (const file of embedded) onEmbedded(file);
  }
  function endText(): void {
    writeValue(names.at(-1) ?? '', text);
    text = '';
  }
  return {
    open(name, attributes) {
      endText();
      names.push(name);
      for (const [key, content] of Object.entries(attributes))
        if (!/^(?:xmlns|xsi:)/.test(key))
          writeValue(`${name} ${localName(key)}`, content, { isText: !isDrawing });
    },
    text(chunk) {
      text += chunk;
    },
    comment: (comment) => context.writeAuxiliary(`${comment}\n`),
    close() {
      endText();
      names.pop();
    },
  };
}
