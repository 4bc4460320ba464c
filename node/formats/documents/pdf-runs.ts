/** The text of a PDF page as pieces with positions: the page's own text, and that of its fields and annotations. */
import type { PDFPageProxy, TextItem } from 'unpdf/pdfjs';

/** Text on one baseline. Lengths are in points, and `y` grows upwards. */
export interface TextRun {
  readonly text: string;
  /** The start of the baseline. */
  readonly x: number;
  readonly y: number;
  /** The direction of the baseline, in radians. */
  readonly angle: number;
  readonly width: number;
  readonly size: number;
  readonly font: string;
  /** What separates it from the run that was drawn before it. */
  readonly separator: string;
}

/** The text of a field or an annotation, which has a box but no baseline. */
export interface TextBox {
  readonly text: string;
  /** Two opposite corners. */
  readonly rect: readonly number[];
  readonly isMultiline: boolean;
}

export interface Annotation {
  readonly subtype?: string;
  readonly rect?: readonly number[];
  readonly contentsObj?: { readonly str: string };
  readonly fieldName?: string;
  readonly fieldType?: string;
  readonly fieldValue?: unknown;
  /** The tooltip. */
  readonly alternativeText?: string;
  readonly multiLine?: boolean;
  readonly textContent?: readonly string[];
  readonly fileId?: string;
}

/** The first letter of a ligature (T, c, f, s or t) and the others, each with its two bytes swapped. */
const SWAPPED_LIGATURE =
  /[\u5400\u6300\u6600\u7300\u7400][\u6200\u6600\u6800\u6900\u6a00\u6b00\u6c00\u7400\u7900\u7a00\ucf00\ud200\udd00]+/gu;
/** In a ligature of three letters, the codes of the last two may be added up. */
const ADDED_LETTERS: Readonly<Record<string, string>> = { '\ucf00': 'fi', '\ud200': 'fl', '\udd00': 'ti' };

/** Ghostscript writes the letters of a ligature in the wrong byte order, which turns them into rare Chinese characters. */
export const repairLigatures = (text: string): string =>
  text.replace(SWAPPED_LIGATURE, (ligature) =>
    Array.from(ligature, (unit) => ADDED_LETTERS[unit] ?? String.fromCharCode(unit.charCodeAt(0) >> 8)).join(
      '',
    ),
  );

/** In drawing order. */
export async function readTextRuns(page: PDFPageProxy): Promise<TextRun[]> {
  const runs: TextRun[] = [];
  let last: TextItem | null = null;
  let gap = '';
  for (const item of (await page.getTextContent()).items) {
    if (!('str' in item)) continue;
    if (item.str.trim() === '') gap ||= item.str;
    else {
      const [a, b, , , x, y] = item.transform as [number, number, number, number, number, number];
      runs.push({
        text: repairLigatures(item.str),
        x,
        y,
        angle: Math.atan2(b, a),
        width: item.width,
        size: item.height || Math.hypot(a, b) || 1,
        font: item.fontName,
        separator: last === null ? '' : gapBetween(last, item, gap),
      });
      last = item;
      gap = '';
    }
    if (item.hasEOL) gap = '\n';
  }
  return runs;
}

/** A wide gap separates cells. `defaultGap` is from PDF.js, which misses gaps between text that was drawn separately. */
function gapBetween(left: TextItem, right: TextItem, defaultGap: string): string {
  const [a, b, , , x, y] = left.transform as [number, number, number, number, number, number];
  const dx = right.transform[4] - x;
  const dy = right.transform[5] - y;
  const scale = Math.hypot(a, b);
  const size = Math.max(left.height, right.height);
  if (defaultGap === '\n' || Math.abs(dy * a - dx * b) / scale > size) return '\n';
  if (left.dir !== 'ltr' || right.dir !== 'ltr') return defaultGap;
  const distance = (dx * a + dy * b) / scale - left.width;
  if (Math.abs(distance) > size) return '\t';
  return distance > size / 4 ? ' ' : defaultGap;
}

/** In multiples of the font size. PDF.js gives only the width of a whole run. */
export const estimateWidth = (text: string): number =>
  (text.length + text.replace(/[ .,:|()ijlt]/g, '').length) / 4;

export const joinRuns = (runs: readonly TextRun[]): string =>
  runs.length === 0 ? '' : `${runs.map(({ separator, text }) => separator + text).join('')}\n`;

export const joinLines = (values: readonly unknown[]): string =>
  values.map((value) => (typeof value === 'string' && value !== '' ? `${value}\n` : '')).join('');

/** Empty for a box that is not ticked. */
const formatValue = ({ fieldValue }: Annotation): string =>
  joinLines([fieldValue].flat()).replace(/^Off\n$/, '');

/** A field's name and its tooltip are labels, as in `BSN: 123456782`. Empty fields are skipped. */
export function formatAnnotation(annotation: Annotation): string {
  const { contentsObj, fieldName = '', alternativeText, textContent = [] } = annotation;
  const value = formatValue(annotation);
  if (value === '') return joinLines([contentsObj?.str, ...textContent]);
  const labels = new Set([fieldName, alternativeText || fieldName]);
  return [...labels].map((label) => `${label}: ${value}`).join('') + joinLines([contentsObj?.str]);
}

/** What was typed into a field or onto the page. Buttons, links and comments on marked text have no such box. */
export function toTextBoxes(annotation: Annotation): TextBox[] {
  const { subtype = '', rect, fieldType, contentsObj, textContent = [], multiLine = false } = annotation;
  if (!rect || fieldType === 'Btn' || !['Widget', 'FreeText', 'Text'].includes(subtype)) return [];
  const text = (formatValue(annotation) || joinLines(textContent) || contentsObj?.str)?.trim();
  return text ? [{ text, rect, isMultiline: multiLine || subtype !== 'Widget' }] : [];
}
