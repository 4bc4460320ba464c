/** Some programs imitate bold type by drawing each letter or word twice, a fraction of a point apart. */
import { estimateWidth, type TextRun } from './pdf-runs.ts';

/** The longest word. A whole run that is drawn twice may be longer. */
const REPEATED_CHARACTERS_MAX = 64;
/** How far the estimated width of the repeated text may be from that of the overlap, as a factor. */
const WIDTH_ERROR_MAX = 2.2;

// In multiples of the font size.
const OVERLAP_MIN = 0.15;
const OFFSET_MAX = 0.1;

/** PDF.js does not start a run for the short step back over a narrow letter, so both copies are in one. */
const NARROW_PAIR = /([fijltI.,:;'])\1/g;

/** PDF.js joins the second copy to the first copy of what follows: `N`, `NH`, `HS`, `S`. Returns one run, `NHS`. */
export function removeOverprint(runs: readonly TextRun[]): TextRun[] {
  const merged: TextRun[] = [];
  for (const [index, run] of runs.entries()) {
    const previous = runs[index - 1];
    const overlap = previous ? measureOverlap(previous, run) : 0;
    const repeated =
      previous && overlap >= OVERLAP_MIN * run.size ? countRepeated(previous.text, run, overlap) : 0;
    if (repeated === 0) {
      merged.push(run);
      continue;
    }
    const rest = run.text.slice(repeated);
    const isLetterByLetter = repeated === 1 && rest.replace(NARROW_PAIR, '').trim().length <= 1;
    const first = merged.pop()!;
    merged.push({
      ...first,
      text: first.text + (isLetterByLetter ? rest.replace(NARROW_PAIR, '$1') : rest),
      width: first.width + run.width - overlap,
    });
  }
  return merged;
}

/** How far `run` starts before the end of `previous`, on the same baseline. */
function measureOverlap(previous: TextRun, run: TextRun): number {
  const dx = run.x - previous.x;
  const dy = run.y - previous.y;
  const along = dx * Math.cos(run.angle) + dy * Math.sin(run.angle);
  const across = dy * Math.cos(run.angle) - dx * Math.sin(run.angle);
  const offsetMax = OFFSET_MAX * run.size;
  return Math.abs(across) > offsetMax || along < -offsetMax ? 0 : previous.width - along;
}

/** The length of the start of `run` that repeats the end of `previous` and fits the overlap best. */
function countRepeated(previous: string, { text, width }: TextRun, overlap: number): number {
  const scale = width / estimateWidth(text);
  const measureError = (start: string): number => {
    const ratio = (estimateWidth(start) * scale) / overlap;
    return previous.endsWith(start) ? Math.max(ratio, 1 / ratio) : Infinity;
  };
  let best = { length: 0, error: WIDTH_ERROR_MAX };
  for (let length = 1; length <= Math.min(text.length, REPEATED_CHARACTERS_MAX); length += 1) {
    const error = measureError(text.slice(0, length));
    if (error < best.error) best = { length, error };
  }
  return measureError(text) < best.error ? text.length : best.length;
}
