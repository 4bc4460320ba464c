/**
 * Walks through RTF and passes the visible content to a writer: runs of styled text, and line and table breaks.
 *
 * The font determines the code page of its text. `\uN` replaces the fallback characters that follow it.
 */
import { Buffer } from 'node:buffer';
import { TnefError } from './byte-cursor.ts';
import { decodeCodePage, isCharsetGuessed, WESTERN_CODE_PAGE } from './code-page.ts';
import {
  CHARACTERS,
  changeStyle,
  type Destination,
  DOCUMENT_CODE_PAGES,
  FONT_CODE_PAGES,
  findDestination,
  NEUTRAL_CHARSETS,
  OUTSIDE_BODY,
  PLAIN,
  type RtfStyle,
  STRUCTURE_WORDS,
} from './rtf-control-words.ts';
import { type RtfToken, tokenizeRtf } from './rtf-tokens.ts';

type Colour = Readonly<Record<'red' | 'green' | 'blue', number>>;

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

const BLACK: Colour = { red: 0, green: 0, blue: 0 };
/** Word nests a few dozen levels. */
const DEPTH_MAX = 1_000;
const UNKNOWN_CODE_PAGE = -1;
const NO_FONT = -1;
const SPACE = 0x20;
const SEMICOLON = 0x3b;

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
  #state: State = { destination: 'text', font: NO_FONT, fallbackLength: 1, forRtfOnly: false, style: PLAIN };
  #codePage = WESTERN_CODE_PAGE;
  /** The octets of the current run. They are decoded together, because a character may span several. */
  #octets: Buffer[] = [];
  /** The run's most recent octets, which were escaped individually. */
  #escapedOctets: number[] = [];
  /** The fallback characters of the last `\uN` that are still to come. */
  #toSkip = 0;
  #isGroupStart = false;
  #isStarred = false;
  #defaultFont = NO_FONT;
  /** The colour table entry being read. Null until one of its components has been set. */
  #colour: Colour | null = null;
  #fieldInstruction = '';
  /** The depth of the group with the open link's text; 0 outside a link. */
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
    return this.#depth === 0;
  }

  get #depth(): number {
    return this.#groupStack.length;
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
      this.#isGroupStart && token.kind === 'text' && token.octets.every((octet) => octet <= SPACE);
    this.#isGroupStart = token.kind === 'open' || isBlank;
  }

  #handleBrace(kind: 'open' | 'close'): void {
    this.#flush();
    this.#toSkip = 0;
    this.#isStarred = false;
    if (kind === 'open') this.#openGroup();
    else this.#closeGroup();
  }

  #openGroup(): void {
    if (this.#depth >= DEPTH_MAX) throw new TnefError('its RTF body is nested too deeply');
    this.#groupStack.push({ ...this.#state });
  }

  #closeGroup(): void {
    if (this.#linkDepth === this.#depth && this.#linkDepth > 0) {
      this.#linkDepth = 0;
      this.#writer.endLink();
    }
    if (this.#outsideBodyDepths.at(-1) === this.#depth) {
      this.#outsideBodyDepths.pop();
      this.#writer.endGroup?.();
    }
    if (this.#fieldDepths.at(-1) === this.#depth) {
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
      if (!isData(word) && this.#outsideBodyDepths.at(-1) !== this.#depth) {
        this.#outsideBodyDepths.push(this.#depth);
        this.#writer.beginGroup?.(word);
      }
      return true;
    }
    if (destination === 'skipped') return true;
    if (word === 'pict' || word === 'object') this.hasPictures = true;
    if (word === 'field' && this.#fieldDepths.at(-1) !== this.#depth) this.#fieldDepths.push(this.#depth);
    if (word === 'fldrslt') this.#beginLink();
    const next = findDestination(word, isStarred);
    if (next === null) return false;
    if (next === 'field') this.#fieldInstruction = '';
    this.#state.destination = next;
    return true;
  }

  #beginLink(): void {
    const address = /HYPERLINK\s+(?:\\l\s+)?"([^"]+)"/i.exec(this.#fieldInstruction)?.[1];
    this.#fieldInstruction = '';
    if (address === undefined || this.#linkDepth > 0) return;
    this.#linkDepth = this.#depth;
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
    else if (word === 'deff') this.#defaultFont = parameter ?? NO_FONT;
    else if (word === 'f') state.font = parameter ?? NO_FONT;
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
    if (this.#state.destination === 'field') this.#fieldInstruction += text;
    else if (this.#isVisible()) this.#writer.text(text, this.#state.style);
  }

  /** Each colour ends with a semicolon; the first one is often empty. */
  #endColours(octets: Buffer): void {
    for (const octet of octets) {
      if (octet !== SEMICOLON) continue;
      this.colours.push(this.#colour && formatColour(this.#colour));
      this.#colour = null;
    }
  }
}
