/** Turns the XML of Office Open XML (ECMA-376) and OpenDocument into lines and cells. Their element names do not conflict. */
import { type Attributes, localName, type XmlHandler } from './xml-parser.ts';

export interface MarkupOutput {
  write(text: string): void;
  /** Text that is not part of a paragraph, such as deleted text, a field code or the value of a property. */
  writeAuxiliary(text: string): void;
  onEmbedded(bytes: Buffer): void;
}

const PARAGRAPHS = new Set(['p', 'h', 'comment', 'Data']);
const CELLS = new Set(['tc', 'table-cell', 'covered-table-cell', 'Cell']);
const ROWS = new Set(['tr', 'table-row', 'Row']);
const BINARY = new Set(['binary-data', 'binData', 'binaryData']);
/** Text that Word splits into runs like that of the paragraph, but that must not be joined with it. */
const AUXILIARY_RUNS = new Set(['delText', 'instrText', 'delInstrText']);
/** Their content is a position, an identifier or a setting. */
const NON_TEXT_ELEMENTS = new Set([
  'posOffset',
  'align',
  'pctWidth',
  'pctHeight',
  'attrName',
  'tableStyleId',
  'formatCode',
  'config-item',
  'col',
  'colOff',
  'row',
  'rowOff',
  'Anchor',
  'note-citation',
]);
const CHARACTERS: Readonly<Record<string, string>> = {
  tab: '\t',
  ptab: '\t',
  br: '\n',
  cr: '\n',
  'line-break': '\n',
  noBreakHyphen: '-',
};
/** `v` holds the rows behind a pivot table, which stay in the file when their sheet is deleted. */
const TEXT_ATTRIBUTES: Readonly<Record<string, readonly string[]>> = {
  docPr: ['descr', 'title'],
  cNvPr: ['descr', 'title'],
  textpath: ['string'],
  docVar: ['val'],
  sheet: ['name'],
  cacheField: ['name'],
  s: ['v'],
  n: ['v'],
  table: ['name'],
  text: ['current-value'],
  textarea: ['current-value'],
  'user-field-decl': ['string-value'],
};
const COLUMNS_MAX = 16_384;

interface Paragraph {
  text: string;
  auxiliaryText: string;
}

const getAttribute = (attributes: Attributes, name: string): string | undefined =>
  Object.entries(attributes).find(([key]) => localName(key) === name)?.[1];

export function createOfficeMarkupHandler(output: MarkupOutput): XmlHandler {
  const elements: { readonly name: string; readonly isInline: boolean; looseText: string }[] = [];
  /** A text box, a footnote or a comment is a paragraph inside another, which may be in the middle of a word. */
  const paragraphs: Paragraph[] = [];
  const cells: { readonly repeats: number; readonly paragraphsOutside: number }[] = [];
  /** Written after the current row or paragraph. */
  let nested = '';
  let pendingAuxiliaryText = '';
  /** The separators before the next text. Those of the empty cells at the end of a row are dropped. */
  let tabs = 0;
  let isRowOpen = false;

  function endLine(): void {
    output.write((isRowOpen ? '\n' : '') + nested);
    output.writeAuxiliary(pendingAuxiliaryText);
    nested = '';
    pendingAuxiliaryText = '';
    tabs = 0;
    isRowOpen = false;
  }
  function addAuxiliaryText(text: string): void {
    if (text.trim() !== '') pendingAuxiliaryText += `${text.trim()}\n`;
    if (paragraphs.length === 0 && cells.length === 0) endLine();
  }
  function endParagraph({ text, auxiliaryText }: Paragraph): void {
    if (text !== '' && paragraphs.length > (cells.at(-1)?.paragraphsOutside ?? 0)) nested += `${text}\n`;
    else if (text !== '') {
      const space = isRowOpen ? ' ' : '';
      const gap = tabs > 0 ? '\t'.repeat(Math.min(tabs, COLUMNS_MAX)) : space;
      output.write(gap + (cells.length > 0 ? text.replace(/[\t\n]/g, ' ') : text));
      tabs = 0;
      isRowOpen = true;
    }
    addAuxiliaryText(auxiliaryText);
  }
  function openCell(attributes: Attributes): void {
    const repeats = Number(getAttribute(attributes, 'number-columns-repeated')) || 1;
    cells.push({ repeats, paragraphsOutside: paragraphs.length });
    // A narrow column shows a long number as 4.11E+15.
    const value = getAttribute(attributes, 'value') ?? '';
    if (Math.abs(Number(value)) >= 1e11) addAuxiliaryText(/e/i.test(value) ? String(Number(value)) : value);
  }

  return {
    open(name, attributes, prefix) {
      const paragraph = paragraphs.at(-1);
      const parent = elements.at(-1);
      if (PARAGRAPHS.has(name)) paragraphs.push({ text: '', auxiliaryText: '' });
      else if (CELLS.has(name)) openCell(attributes);
      else if (paragraph && name === 's' && prefix === 'text') paragraph.text += ' ';
      else if (paragraph && Object.hasOwn(CHARACTERS, name) && !/^tab(?:s|Lst)$/.test(parent?.name ?? ''))
        paragraph.text += CHARACTERS[name];
      if (Object.hasOwn(TEXT_ATTRIBUTES, name))
        for (const key of TEXT_ATTRIBUTES[name]!) addAuxiliaryText(getAttribute(attributes, key) ?? '');
      const isInline = name === 't' || name === 'Data' || (prefix === 'text' && !NON_TEXT_ELEMENTS.has(name));
      elements.push({ name, isInline, looseText: '' });
    },
    text(text) {
      const element = elements.at(-1);
      const paragraph = paragraphs.at(-1);
      if (!element) return;
      if (paragraph && element.isInline) {
        paragraph.text += text.replace(/[\r\n]\s*/g, ' ');
        if (!paragraph.auxiliaryText.endsWith('\n')) paragraph.auxiliaryText += '\n';
      } else if (paragraph && AUXILIARY_RUNS.has(element.name)) paragraph.auxiliaryText += text;
      else element.looseText += text;
    },
    close(name) {
      const looseText = elements.pop()?.looseText ?? '';
      if (BINARY.has(name)) output.onEmbedded(Buffer.from(looseText, 'base64'));
      else if (looseText !== '' && !NON_TEXT_ELEMENTS.has(name)) addAuxiliaryText(looseText);
      if (PARAGRAPHS.has(name)) endParagraph(paragraphs.pop() ?? { text: '', auxiliaryText: '' });
      else if (CELLS.has(name)) tabs += Math.max(1, cells.pop()?.repeats ?? 1);
      else if (ROWS.has(name)) endLine();
    },
  };
}
