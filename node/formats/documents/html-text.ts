/** Extracts the text of HTML in linear time, including what a browser hides, since that is sent too. */
import { Tokenizer } from 'htmlparser2';
import { formatField } from './form-field.ts';
import { HtmlTables, SPANNED_COLUMNS_MAX, TABLE_ELEMENTS } from './html-tables.ts';
import { TableWriter } from './table-writer.ts';

const BLOCK_ELEMENTS = new Set(
  (
    'address article aside blockquote body br button caption dd details div dl dt fieldset figcaption figure ' +
    'footer form h1 h2 h3 h4 h5 h6 head header hr label legend li main nav ol option p pre script section ' +
    'select summary textarea title ul'
  ).split(' '),
);
const TEXT_ATTRIBUTES = new Set(['alt', 'title', 'value', 'srcdoc']);
const NON_TEXT_INPUT = /^(?:button|checkbox|hidden|image|radio|reset|submit)$/i;
const DATA_URL = /^\s*data:[^,]{0,200};base64,/i;

/**
 * Inline tags do not separate words. A tab separates cells, and a line feed ends a block or a row. Text in attributes and
 * comments comes last, so that it cannot split a word. `onEmbedded` receives the content of `data:` URLs.
 */
export function writeHtmlText(
  html: string,
  write: (text: string) => void,
  onEmbedded: (bytes: Buffer) => void = () => {},
): void {
  const hidden: string[] = [];
  const attributes = new Map<string, string>();
  let element = '';
  let attribute = '';
  let value = '';
  let separator = '';
  let isStyle = false;
  let isPreformatted = false;
  let isLineStart = false;
  const writer = new TableWriter((text) => {
    if (text === '') return;
    write(text);
    isLineStart = text.endsWith('\n');
  }, SPANNED_COLUMNS_MAX);
  const tables = new HtmlTables(writer);
  function emitText(raw: string): void {
    if (isStyle) return;
    const normalized = isPreformatted ? raw : raw.replace(/[ \t\r\n\f]{2,}|[\t\r\n\f]/g, ' ');
    if (normalized === ' ') separator ||= ' ';
    else {
      writer.write(
        isLineStart && writer.depth === 0 && !isPreformatted ? normalized : separator + normalized,
      );
      separator = '';
    }
  }
  function handleTag(kind: 'open' | 'close', name: string): void {
    const isOpen = kind === 'open';
    if (name === 'style') isStyle = isOpen;
    if (name === 'pre' || name === 'textarea') isPreformatted = isOpen;
    if (BLOCK_ELEMENTS.has(name)) separator = '\n';
    if (!TABLE_ELEMENTS.has(name)) return;
    if (writer.depth === 0 && !isLineStart) writer.write('\n');
    separator = '';
    if (isOpen) tables.open(name, attributes);
    else tables.close(name);
  }
  function handleStartTag(): void {
    handleTag('open', element);
    if (element !== 'input' || NON_TEXT_INPUT.test(attributes.get('type') ?? '')) return;
    const entered = attributes.get('value') ?? '';
    emitText(` ${entered} `);
    const names = ['name', 'id', 'aria-label', 'placeholder'].map((key) => attributes.get(key));
    hidden.push(formatField(names, entered).trimEnd());
  }
  const nameAt = (start: number, end: number): string => html.slice(start, end).toLowerCase();
  const ignore = (): void => {};
  const tokenizer = new Tokenizer(
    { decodeEntities: true },
    {
      ontext: (start, end) => emitText(html.slice(start, end)),
      ontextentity: (code) => emitText(String.fromCodePoint(code)),
      oncdata: (start, end, offset) => emitText(html.slice(start, end - offset)),
      oncomment(start, end, offset) {
        const comment = html.slice(start, end - offset);
        if (!/^\[(?:if|endif)\b/.test(comment)) hidden.push(comment);
        // Outlook shows a conditional comment. Those of Word hold only settings and shapes.
        else if (!/<(?:xml|style|v:shapetype)\b/.test(comment))
          hidden.push(comment.replace(/^\[[^\]]*\]>?|<[^<>]*(?:>|$)/g, ''));
      },
      onopentagname(start, end) {
        element = nameAt(start, end);
        if (attributes.size > 0) attributes.clear();
      },
      onclosetag: (start, end) => handleTag('close', nameAt(start, end)),
      onattribname(start, end) {
        attribute = nameAt(start, end);
        value = '';
      },
      onattribdata(start, end) {
        value += html.slice(start, end);
      },
      onattribentity(code) {
        value += String.fromCodePoint(code);
      },
      onattribend() {
        attributes.set(attribute, value);
        if (DATA_URL.test(value)) onEmbedded(Buffer.from(value.slice(value.indexOf(',') + 1), 'base64'));
        else if (TEXT_ATTRIBUTES.has(attribute) && value !== '') hidden.push(value);
      },
      ondeclaration: ignore,
      onprocessinginstruction: ignore,
      onopentagend: handleStartTag,
      onselfclosingtag: handleStartTag,
      onend: ignore,
    },
  );
  tokenizer.write(html);
  tokenizer.end();
  tables.end();
  for (const hiddenText of hidden)
    if (hiddenText.trim() !== '') writer.write(isLineStart ? hiddenText : `\n${hiddenText}`);
}
