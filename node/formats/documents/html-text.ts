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
  const text = new HtmlTextWriter(write);
  const attributes = new Map<string, string>();
  let element = '';
  let attribute = '';
  let value = '';
  const handleStartTag = (): void => text.handleStartTag(element, attributes);
  const nameAt = (start: number, end: number): string => html.slice(start, end).toLowerCase();
  const ignore = (): void => {};
  const tokenizer = new Tokenizer(
    { decodeEntities: true },
    {
      ontext: (start, end) => text.emitText(html.slice(start, end)),
      ontextentity: (code) => text.emitText(String.fromCodePoint(code)),
      oncdata: (start, end, offset) => text.emitText(html.slice(start, end - offset)),
      oncomment(start, end, offset) {
        const comment = html.slice(start, end - offset);
        if (!/^\[(?:if|endif)\b/.test(comment)) text.addHidden(comment);
        // Outlook shows a conditional comment. Those of Word hold only settings and shapes.
        else if (!/<(?:xml|style|v:shapetype)\b/.test(comment))
          text.addHidden(comment.replace(/^\[[^\]]*\]>?|<[^<>]*(?:>|$)/g, ''));
      },
      onopentagname(start, end) {
        element = nameAt(start, end);
        if (attributes.size > 0) attributes.clear();
      },
      onclosetag: (start, end) => text.handleTag('close', nameAt(start, end), attributes),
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
        else if (TEXT_ATTRIBUTES.has(attribute) && value !== '') text.addHidden(value);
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
  text.end();
}

type Attributes = ReadonlyMap<string, string>;

/** Turns the tags and text of a document into lines and cells. */
class HtmlTextWriter {
  readonly #writer: TableWriter;
  readonly #tables: HtmlTables;
  /** Text from attributes and comments, which is written last. */
  readonly #hidden: string[] = [];
  /** The white space that is due before the next text. */
  #separator = '';
  #isStyle = false;
  #isPreformatted = false;
  #isLineStart = false;

  constructor(write: (text: string) => void) {
    this.#writer = new TableWriter((text) => {
      if (text === '') return;
      write(text);
      this.#isLineStart = text.endsWith('\n');
    }, SPANNED_COLUMNS_MAX);
    this.#tables = new HtmlTables(this.#writer);
  }

  emitText(raw: string): void {
    if (this.#isStyle) return;
    const normalized = this.#isPreformatted ? raw : raw.replace(/[ \t\r\n\f]{2,}|[\t\r\n\f]/g, ' ');
    if (normalized === ' ') this.#separator ||= ' ';
    else {
      this.#writer.write(
        this.#isLineStart && this.#writer.depth === 0 && !this.#isPreformatted
          ? normalized
          : this.#separator + normalized,
      );
      this.#separator = '';
    }
  }

  handleTag(kind: 'open' | 'close', name: string, attributes: Attributes): void {
    const isOpen = kind === 'open';
    if (name === 'style') this.#isStyle = isOpen;
    if (name === 'pre' || name === 'textarea') this.#isPreformatted = isOpen;
    if (BLOCK_ELEMENTS.has(name)) this.#separator = '\n';
    if (!TABLE_ELEMENTS.has(name)) return;
    if (this.#writer.depth === 0 && !this.#isLineStart) this.#writer.write('\n');
    this.#separator = '';
    if (isOpen) this.#tables.open(name, attributes);
    else this.#tables.close(name);
  }

  handleStartTag(element: string, attributes: Attributes): void {
    this.handleTag('open', element, attributes);
    if (element !== 'input' || NON_TEXT_INPUT.test(attributes.get('type') ?? '')) return;
    const entered = attributes.get('value') ?? '';
    this.emitText(` ${entered} `);
    const names = ['name', 'id', 'aria-label', 'placeholder'].map((key) => attributes.get(key));
    this.#hidden.push(formatField(names, entered).trimEnd());
  }

  addHidden(text: string): void {
    this.#hidden.push(text);
  }

  end(): void {
    this.#tables.end();
    for (const text of this.#hidden)
      if (text.trim() !== '') this.#writer.write(this.#isLineStart ? text : `\n${text}`);
  }
}
