/**
 * Walks through RTF and passes the visible content to a writer: runs of styled text, and line and table breaks.
 *
 * The font determines the code page of its text. `\uN` replaces the fallback characters that follow it.
 */
import { Buffer } from 'node:buffer';
import { TnefError } from './byte-cursor.ts';
import { decodeCodePage, isCharsetGuessed, WESTERN_CODE_PAGE } from './code-page.ts';
import { type RtfToken, tokenizeRtf } from './rtf-tokens.ts';

export interface RtfStyle {
  readonly bold: boolean;
  readonly italic: boolean;
  readonly underline: boolean;
  readonly strikethrough: boolean;
  /** In half points; 0 inherits the surrounding size. */
  readonly size: number;
  /** An index into the colour table; 0 inherits the surrounding colour. */
  readonly colour: number;
}

type Colour = Readonly<Record<'red' | 'green' | 'blue', number>>;

/** Where the text of a group goes. */
type Destination = 'text' | 'html' | 'fonts' | 'colours' | 'field' | 'pict' | 'objdata' | 'skipped';

interface State {
  destination: Destination;
  font: number;
  /** The number of fallback octets after `\uN`. */
  fallbackLength: number;
  /** Content that only RTF readers show (\htmlrtf). */
  forRtfOnly: boolean;
  style: RtfStyle;
}

export interface RtfWriter {
  text(text: string, style: RtfStyle): void;
  /** A structural control word, such as par, line, tab, cell or row. */
  mark(word: string, parameter: number | null): void;
  /** Called with a link's URL, before its text. */
  link(address: string): void;
  endLink(): void;
  /** A writer that takes pictures and objects also receives the text outside the body, such as headers and comments. */
  embedded?(kind: 'pict' | 'objdata', octets: Buffer): void;
  /** Called around a group outside the body, with the control word that begins it. */
  beginGroup?(word: string): void;
  endGroup?(): void;
  /** Called after the result of a field. */
  endField?(): void;
}

const PLAIN: RtfStyle = {
  bold: false,
  italic: false,
  underline: false,
  strikethrough: false,
  size: 0,
  colour: 0,
};
const BLACK: Colour = { red: 0, green: 0, blue: 0 };
/** Word nests a few dozen levels. */
const DEPTH_MAX = 1_000;

/** [MSFT-RTF] "Font table": \fcharset to code page. */
const FONT_CODE_PAGES: Readonly<Record<number, number>> = {
  0: 1252,
  77: 10000,
  128: 932,
  129: 949,
  134: 936,
  136: 950,
  161: 1253,
  162: 1254,
  163: 1258,
  177: 1255,
  178: 1256,
  186: 1257,
  204: 1251,
  222: 874,
  238: 1250,
};
/** The default and symbol charsets, which have no code page of their own. */
const NEUTRAL_CHARSETS = [1, 2];
const UNKNOWN_CODE_PAGE = -1;
/** [MSFT-RTF] "Character set". */
const DOCUMENT_CODE_PAGES: Readonly<Record<string, number>> = { mac: 10000, pc: 437, pca: 850 };

const CHARACTERS: Readonly<Record<string, string>> = {
  lquote: '‘',
  rquote: '’',
  ldblquote: '“',
  rdblquote: '”',
  bullet: '•',
  endash: '–',
  emdash: '—',
  '~': '\u00a0',
  _: '\u2011',
  '-': '\u00ad',
  emspace: '\u2003',
  enspace: '\u2002',
  zwj: '\u200d',
  zwnj: '\u200c',
  rtlmark: '\u200f',
  ltrmark: '\u200e',
  qmspace: '\u2005',
};
const STRUCTURE_WORDS = new Set([
  'par',
  'line',
  'tab',
  'cell',
  'row',
  'intbl',
  'pard',
  'trowd',
  'sect',
  'page',
  'nestcell',
  'nestrow',
  'nesttableprops',
  'itap',
  'trleft',
  'cellx',
  'column',
  'ffres',
  'ffdefres',
]);
/** A group that begins with `\*` is skipped only if its control word is unknown. */
const KNOWN_STARRED = new Set(['pntext', 'cs', 'ds', 'ts', 'nesttableprops']);
const SKIPPED = new Set([
  'stylesheet',
  'info',
  'pict',
  'object',
  'header',
  'footer',
  'headerl',
  'headerr',
  'headerf',
  'footerl',
  'footerr',
  'footerf',
  'footnote',
  'filetbl',
  'mhtmltag',
  'private',
  'xe',
  'tc',
  'comment',
  'nonesttables',
]);
const OUTSIDE_BODY = new Set([
  'header',
  'headerl',
  'headerr',
  'headerf',
  'footer',
  'footerl',
  'footerr',
  'footerf',
  'footnote',
  'annotation',
  'shptxt',
  'dptxbxtext',
  'result',
  'title',
  'subject',
  'keywords',
  'doccomm',
  'company',
  'category',
  'propname',
  'staticval',
  'docvar',
  'xe',
  'tc',
  'moMath',
  'sn',
  'sv',
  'bkmkstart',
  'formfield',
  'ffname',
  'ffstattext',
  'ffhelptext',
  'ffl',
]);

const DESTINATIONS = new Map<string, Destination>([
  ['htmltag', 'html'],
  ['fonttbl', 'fonts'],
  ['colortbl', 'colours'],
  ['fldinst', 'field'],
]);

/** The destination that a control word begins, if any. `isStarred` means that `\*` precedes it. */
function findDestination(word: string, isStarred: boolean): Destination | null {
  const isSkipped = SKIPPED.has(word) || (isStarred && !KNOWN_STARRED.has(word));
  return DESTINATIONS.get(word) ?? (isSkipped ? 'skipped' : null);
}

/** Null if the control word does not set a style. */
function changeStyle(style: RtfStyle, word: string, parameter: number | null): RtfStyle | null {
  const isOn = parameter !== 0;
  switch (word) {
    case 'plain':
      return PLAIN;
    case 'b':
      return { ...style, bold: isOn };
    case 'i':
      return { ...style, italic: isOn };
    case 'ul':
      return { ...style, underline: isOn };
    case 'ulnone':
      return { ...style, underline: false };
    case 'strike':
      return { ...style, strikethrough: isOn };
    case 'fs':
      return { ...style, size: parameter ?? 0 };
    case 'cf':
      return { ...style, colour: parameter ?? 0 };
    default:
      return null;
  }
}

const formatColour = ({ red, green, blue }: Colour): string =>
  `#${[red, green, blue].map((part) => (part & 0xff).toString(16).padStart(2, '0')).join('')}`;

const isData = (word: string): word is 'pict' | 'objdata' => word === 'pict' || word === 'objdata';

export class RtfReader {
  readonly colours: (string | null)[] = [];
  /** The text has embedded pictures or objects, which are not read. */
  hasPictures = false;
  /** Some text is in an unknown code page. */
  hasGuessedText = false;
  readonly #writer: RtfWriter;
  readonly #fonts = new Map<number, number>();
  readonly #groupStack: State[] = [];
  #state: State = { destination: 'text', font: -1, fallbackLength: 1, forRtfOnly: false, style: PLAIN };
  #codePage = WESTERN_CODE_PAGE;
  /** The octets of the current run. They are decoded together, because a character may span several. */
  #octets: Buffer[] = [];
  /** The run's most recent octets, which were escaped individually. */
  #escapedOctets: number[] = [];
  #toSkip = 0;
  #isGroupStart = false;
  #isStarred = false;
  #defaultFont = -1;
  /** The colour table entry being read. Null until one of its components has been set. */
  #colour: Colour | null = null;
  #field = '';
  #linkDepth = 0;
  #surrogate = '';
  /** The picture or object that is being read. */
  #data: Buffer[] = [];
  #hex = '';
  /** The depths of the open groups that are outside the body. */
  readonly #outsideBodyDepths: number[] = [];
  readonly #fieldDepths: number[] = [];

  constructor(writer: RtfWriter) {
    this.#writer = writer;
  }

  /** Whether every group has been closed. */
  get isComplete(): boolean {
    return this.#groupStack.length === 0;
  }

  /** Throws TnefError. */
  read(rtf: Buffer): void {
    for (const token of tokenizeRtf(rtf)) this.#handleToken(token);
    this.#flush();
  }

  #handleToken(token: RtfToken): void {
    if (token.kind === 'text') this.#handleText(token.octets);
    else if (token.kind === 'word') this.#handleWord(token.word, token.parameter);
    else if (token.kind === 'open' || token.kind === 'close') this.#handleBrace(token.kind);
    else if (token.kind === 'binary' && isData(this.#state.destination)) this.#data.push(token.octets);
    const isBlank =
      this.#isGroupStart && token.kind === 'text' && token.octets.every((octet) => octet <= 0x20);
    this.#isGroupStart = token.kind === 'open' || isBlank;
  }

  #handleBrace(kind: 'open' | 'close'): void {
    this.#flush();
    this.#toSkip = 0;
    this.#isStarred = false;
    if (kind === 'open') {
      if (this.#groupStack.length >= DEPTH_MAX) throw new TnefError('its RTF body is nested too deeply');
      this.#groupStack.push({ ...this.#state });
      return;
    }
    if (this.#linkDepth === this.#groupStack.length && this.#linkDepth > 0) {
      this.#linkDepth = 0;
      this.#writer.endLink();
    }
    if (this.#outsideBodyDepths.at(-1) === this.#groupStack.length) {
      this.#outsideBodyDepths.pop();
      this.#writer.endGroup?.();
    }
    if (this.#fieldDepths.at(-1) === this.#groupStack.length) {
      this.#fieldDepths.pop();
      this.#writer.endField?.();
    }
    const { destination } = this.#state;
    this.#state = this.#groupStack.pop() ?? this.#state;
    if (isData(destination) && this.#state.destination !== destination) {
      const octets = Buffer.concat([...this.#data, Buffer.from(this.#hex.replace(/\s+/g, ''), 'hex')]);
      this.#data = [];
      this.#hex = '';
      this.#writer.embedded?.(destination, octets);
    }
  }

  #handleText(input: Buffer): void {
    const octets = input.subarray(Math.min(this.#toSkip, input.length));
    this.#toSkip -= input.length - octets.length;
    if (octets.length === 0) return;
    if (this.#state.destination === 'colours') this.#endColours(octets);
    else if (isData(this.#state.destination)) this.#hex += octets.toString('latin1');
    else {
      this.#flushEscapedOctets();
      this.#octets.push(octets);
    }
  }

  #handleWord(word: string, parameter: number | null): void {
    if (word === "'") {
      if (this.#toSkip > 0) this.#toSkip -= 1;
      else this.#escapedOctets.push(parameter ?? 0);
      return;
    }
    if (word === 'u') {
      this.#handleUnicode(parameter ?? 0);
      return;
    }
    this.#flush();
    // A control word counts as one fallback character.
    if (this.#toSkip > 0) {
      this.#toSkip -= 1;
      if (Object.hasOwn(CHARACTERS, word)) return;
    }
    if (word === '*') this.#isStarred = this.#isGroupStart;
    else {
      const isStarred = this.#isStarred;
      this.#isStarred = false;
      if (!this.#handleDestination(word, isStarred)) this.#handleFormat(word, parameter);
    }
  }

  /** Returns true if the word changes the group's destination. */
  #handleDestination(word: string, isStarred: boolean): boolean {
    const { destination } = this.#state;
    // `\ud` repeats the text before it in Unicode.
    const isOutsideBody = OUTSIDE_BODY.has(word) || (word === 'ud' && destination === 'text');
    if (this.#writer.embedded && (isData(word) || isOutsideBody)) {
      this.#state.destination = isData(word) ? word : 'text';
      if (!isData(word) && this.#outsideBodyDepths.at(-1) !== this.#groupStack.length) {
        this.#outsideBodyDepths.push(this.#groupStack.length);
        this.#writer.beginGroup?.(word);
      }
      return true;
    }
    if (destination === 'skipped') return true;
    if (word === 'pict' || word === 'object') this.hasPictures = true;
    if (word === 'field' && this.#fieldDepths.at(-1) !== this.#groupStack.length)
      this.#fieldDepths.push(this.#groupStack.length);
    if (word === 'fldrslt') this.#beginLink();
    const next = findDestination(word, isStarred);
    if (next === null) return false;
    if (next === 'field') this.#field = '';
    this.#state.destination = next;
    return true;
  }

  #beginLink(): void {
    const address = /HYPERLINK\s+(?:\\l\s+)?"([^"]+)"/i.exec(this.#field)?.[1];
    this.#field = '';
    if (address === undefined || this.#linkDepth > 0) return;
    this.#linkDepth = this.#groupStack.length;
    this.#writer.link(address);
  }

  #handleFormat(word: string, parameter: number | null): void {
    const style = changeStyle(this.#state.style, word, parameter);
    if (style !== null) this.#state.style = style;
    else if (word === 'red' || word === 'green' || word === 'blue')
      this.#colour = { ...(this.#colour ?? BLACK), [word]: parameter ?? 0 };
    else if (word === 'htmlrtf') this.#state.forRtfOnly = parameter !== 0;
    else if (Object.hasOwn(CHARACTERS, word)) this.#write(CHARACTERS[word] as string);
    else if (STRUCTURE_WORDS.has(word)) this.#handleStructureWord(word, parameter);
    else this.#handleEncodingWord(word, parameter);
  }

  /** The words that determine how text is decoded. Any other word is ignored. */
  #handleEncodingWord(word: string, parameter: number | null): void {
    const state = this.#state;
    if (word === 'ansicpg') this.#codePage = parameter || WESTERN_CODE_PAGE;
    else if (Object.hasOwn(DOCUMENT_CODE_PAGES, word)) this.#codePage = DOCUMENT_CODE_PAGES[word]!;
    else if (word === 'cpg' && parameter && state.destination === 'fonts')
      this.#fonts.set(state.font, parameter);
    else if (word === 'uc') state.fallbackLength = Math.max(0, parameter ?? 1);
    else if (word === 'deff') this.#defaultFont = parameter ?? -1;
    else if (word === 'f') state.font = parameter ?? -1;
    else if (word === 'fcharset') this.#fonts.set(state.font, this.#fontCodePage(parameter ?? 0));
  }

  #fontCodePage(charset: number): number {
    return NEUTRAL_CHARSETS.includes(charset)
      ? this.#codePage
      : (FONT_CODE_PAGES[charset] ?? UNKNOWN_CODE_PAGE);
  }

  #handleStructureWord(word: string, parameter: number | null): void {
    if (!this.#isVisible()) return;
    if (this.#state.destination !== 'html') this.#writer.mark(word, parameter);
    else if (word === 'par' || word === 'line') this.#write('\r\n');
    else if (word === 'tab') this.#write('\t');
  }

  #handleUnicode(parameter: number): void {
    this.#flush();
    const unit = String.fromCharCode(parameter & 0xffff);
    this.#toSkip = this.#state.fallbackLength;
    // The halves of a surrogate pair arrive one after the other.
    if (/[\ud800-\udbff]/.test(unit)) this.#surrogate = unit;
    else {
      this.#write(this.#surrogate + unit);
      this.#surrogate = '';
    }
  }

  #flushEscapedOctets(): void {
    if (this.#escapedOctets.length > 0) this.#octets.push(Buffer.from(this.#escapedOctets));
    this.#escapedOctets = [];
  }

  #flush(): void {
    if (this.#escapedOctets.length > 0) this.#flushEscapedOctets();
    if (this.#octets.length === 0) return;
    const octets = this.#octets.length === 1 ? this.#octets[0]! : Buffer.concat(this.#octets);
    this.#octets = [];
    // [MS-OXRTFEX] §2.1.3.1.4: tags use the document's code page, and text uses that of its font.
    const fontCodePage = this.#state.destination === 'html' ? undefined : this.#currentFontCodePage();
    const codePage = fontCodePage ?? this.#codePage;
    this.hasGuessedText ||= this.#isVisible() && isCharsetGuessed(codePage, octets);
    this.#write(decodeCodePage(codePage === UNKNOWN_CODE_PAGE ? this.#codePage : codePage, octets));
  }

  /** Many programs declare a Western default font whatever the document's code page is. */
  #currentFontCodePage(): number | undefined {
    if (this.#state.font >= 0) return this.#fonts.get(this.#state.font);
    const codePage = this.#fonts.get(this.#defaultFont);
    return codePage === WESTERN_CODE_PAGE ? undefined : codePage;
  }

  #isVisible(): boolean {
    const { destination, forRtfOnly } = this.#state;
    return destination === 'html' || (destination === 'text' && !forRtfOnly);
  }

  #write(text: string): void {
    if (this.#state.destination === 'field') this.#field += text;
    else if (this.#isVisible()) this.#writer.text(text, this.#state.style);
  }

  /** Each colour ends with a semicolon; the first one is often empty. */
  #endColours(octets: Buffer): void {
    for (const octet of octets) {
      if (octet !== 0x3b) continue;
      this.colours.push(this.#colour && formatColour(this.#colour));
      this.#colour = null;
    }
  }
}
