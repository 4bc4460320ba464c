/** PDF.js takes letter spacing for spaces, as in `h a s a s t h m a`. The glyphs that were drawn show where the words end. */
import type { PDFPageProxy } from 'unpdf/pdfjs';
import { joinRuns, repairLigatures, type TextRun } from './pdf-runs.ts';

const SPACED_LETTERS = /(?<!\S)\p{L}(?: {1,2}\p{L}){3}(?!\p{L})/u;
/** Limits the time for one page, since each search goes through all of its text. */
const SEARCHES_MAX = 500;

/** Returns the lines that have letter spacing, without it. */
export async function readSpacedLines(page: PDFPageProxy, runs: readonly TextRun[]): Promise<string> {
  const lines = joinRuns(runs.map(markWordGap))
    .split('\n')
    .filter((line) => SPACED_LETTERS.test(line));
  if (lines.length === 0) return '';
  const findDrawn = createFinder(await readGlyphs(page));
  const closeGaps = (cell: string): string => {
    const drawn = findDrawn(cell);
    // Some programs draw no spaces.
    return drawn.includes(' ') ? drawn : cell.replace(/ ( ?)/g, '$1');
  };
  return lines.map((line) => `${line.split('\t').map(closeGaps).join('\t')}\n`).join('');
}

/** A gap that is wide enough to end a run of several letters becomes two spaces. */
function markWordGap(run: TextRun, index: number, runs: readonly TextRun[]): TextRun {
  const isWordGap = run.separator === ' ' && (run.text.length > 1 || runs[index - 1]!.text.length > 1);
  return isWordGap ? { ...run, separator: '  ' } : run;
}

async function readGlyphs(page: PDFPageProxy): Promise<string> {
  const { OPS } = await import('unpdf/pdfjs');
  const { fnArray, argsArray } = await page.getOperatorList();
  const text = fnArray
    .flatMap((operator, index): ({ readonly unicode: string } | number)[] =>
      operator === OPS.showText ? argsArray[index][0] : [],
    )
    .map((glyph) => (typeof glyph === 'number' ? '' : glyph.unicode))
    .join('');
  return repairLigatures(text).normalize('NFKC').replace(/\s+/g, ' ');
}

/** The finder returns the passage of `drawn` that differs from a text only in its spaces, or an empty string. */
function createFinder(drawn: string): (text: string) => string {
  const compact = drawn.replaceAll(' ', '');
  const positions = Array.from(drawn.matchAll(/[^ ]/g), ({ index }) => index);
  let searches = 0;
  return (text) => {
    searches += 1;
    const wanted = text.normalize('NFKC').replace(/\s+/g, '');
    const start = wanted === '' || searches > SEARCHES_MAX ? -1 : compact.indexOf(wanted);
    return start < 0 ? '' : drawn.slice(positions[start], positions[start + wanted.length - 1]! + 1);
  };
}
