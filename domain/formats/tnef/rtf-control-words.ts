/** The meaning of the RTF control words that the reader knows: styles, code pages, characters and destinations. */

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

export const PLAIN: RtfStyle = {
  bold: false,
  italic: false,
  underline: false,
  strikethrough: false,
  size: 0,
  colour: 0,
};

/** Where the text of a group goes. */
export type Destination = 'text' | 'html' | 'fonts' | 'colours' | 'field' | 'pict' | 'objdata' | 'skipped';

/** [MSFT-RTF] "Font table": \fcharset to code page. */
export const FONT_CODE_PAGES: Readonly<Record<number, number>> = {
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
export const NEUTRAL_CHARSETS = [1, 2];
/** [MSFT-RTF] "Character set". */
export const DOCUMENT_CODE_PAGES: Readonly<Record<string, number>> = { mac: 10000, pc: 437, pca: 850 };

export const CHARACTERS: Readonly<Record<string, string>> = {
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
export const STRUCTURE_WORDS = new Set([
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
export const OUTSIDE_BODY = new Set([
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
export function findDestination(word: string, isStarred: boolean): Destination | null {
  const isSkipped = SKIPPED.has(word) || (isStarred && !KNOWN_STARRED.has(word));
  return DESTINATIONS.get(word) ?? (isSkipped ? 'skipped' : null);
}

/** Null if the control word does not set a style. */
export function changeStyle(style: RtfStyle, word: string, parameter: number | null): RtfStyle | null {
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
