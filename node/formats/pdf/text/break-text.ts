/**
 * Finds line break opportunities, using a practical subset of UAX #14.
 *
 * Lines break after spaces, hyphens, dashes and slashes; between East Asian characters, except before closing or after
 * opening punctuation; and between the words of scripts without spaces, using the platform's dictionaries.
 */

/** An unbreakable range [start, end). `textEnd` is where its trailing spaces start. */
export interface UnbreakableRange {
  readonly start: number;
  readonly textEnd: number;
  readonly end: number;
  /** It is followed by a mandatory line break. */
  readonly endsLine: boolean;
}

/** Text that needs neither the East Asian rules nor a dictionary. */
const SIMPLE = /^[\u0000-\u0e00\u2010-\u2027]*$/;
const SIMPLE_RANGE =
  /(?:[^ \t\n\u200b]*?(?:[\p{L}\p{N}][-\u2010/](?=\p{L})|[\u2013\u2014](?=\S))|[^ \t\n\u200b]+)|/uy;
const SPACES = /[ \t\u200b\u1680\u2000-\u2006\u2008-\u200a\u205f\u3000]*/y;
const EAST_ASIAN =
  /[\u2e80-\u303f\u3040-\u31ff\u3200-\ua4cf\uac00-\ud7ff\uf900-\ufaff\ufe30-\ufe4f\uff00-\uffef\u{1f000}-\u{1faff}\u{20000}-\u{3ffff}]/u;
const NOT_AT_START =
  /[!%),.:;?\]}¢°·’†‡›℃∶、。〃〆〕〗〞﹚﹜！＂％＇），．：；？！］｝～々〻ぁぃぅぇぉっゃゅょゎゕゖァィゥェォッャュョヮヵヶー」』】〉》]|\u200d|\ufe0f|\p{M}|[\u{1f3fb}-\u{1f3ff}]/u;
const NOT_AT_END = /[$(£¥[{‘“〈《「『【〔〖〝﹗﹙﹛＄（．［｛￡￥\u200d]/u;
/** Thai, Lao, Burmese and Khmer. */
const NO_SPACES = /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff]/;
let wordSegmenter: Intl.Segmenter | null = null;

export function* unbreakableRanges(text: string): Generator<UnbreakableRange> {
  const isSimple = SIMPLE.test(text);
  let start = 0;
  while (start < text.length) {
    const textEnd = isSimple ? findSimpleEnd(text, start) : findMixedEnd(text, start);
    SPACES.lastIndex = textEnd;
    const spacesEnd = textEnd + (SPACES.exec(text)?.[0].length ?? 0);
    const endsLine = text[spacesEnd] === '\n';
    const end = endsLine ? spacesEnd + 1 : spacesEnd;
    yield { start, textEnd, end, endsLine };
    start = end;
  }
}

function findSimpleEnd(text: string, start: number): number {
  SIMPLE_RANGE.lastIndex = start;
  return start + (SIMPLE_RANGE.exec(text)?.[0].length ?? 0);
}

const isSpace = (c: string): boolean =>
  c === '\n' || /[ \t\u200b\u1680\u2000-\u2006\u2008-\u200a\u205f\u3000]/.test(c);

function findMixedEnd(text: string, start: number): number {
  let before = '';
  let i = start;
  while (i < text.length) {
    const c = String.fromCodePoint(text.codePointAt(i)!);
    if (isSpace(c)) return i;
    if (before !== '' && mayBreak(before, c)) return i;
    if (NO_SPACES.test(c)) return i > start ? i : findDictionaryWordEnd(text, start);
    before = c;
    i += c.length;
  }
  return i;
}

function mayBreak(before: string, after: string): boolean {
  if (NOT_AT_START.test(after) || NOT_AT_END.test(before)) return false;
  if (EAST_ASIAN.test(before) || EAST_ASIAN.test(after)) return true;
  return /[-\u2010\u2013\u2014/]/.test(before) && /\p{L}/u.test(after);
}

/** The end of the first word in a script without spaces. */
function findDictionaryWordEnd(text: string, start: number): number {
  let end = start;
  while (end < text.length && NO_SPACES.test(text[end]!)) end += 1;
  wordSegmenter ??= new Intl.Segmenter('th', { granularity: 'word' });
  const run = text.slice(start, end);
  const first = wordSegmenter.segment(run)[Symbol.iterator]().next();
  let length = first.done === true ? run.length : first.value.segment.length;
  // Combining and trailing marks stay with their word.
  while (start + length < end && /[\p{M}\u0e2f\u0e46]/u.test(text[start + length]!)) length += 1;
  return start + length;
}
