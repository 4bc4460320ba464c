/** Arranges the text of a PDF page in lines and cells by its position, whatever the order in which it was drawn. */
import { removeOverprint } from './pdf-overprint.ts';
import { estimateWidth, type TextBox, type TextRun } from './pdf-runs.ts';

export interface Cell {
  readonly text: string;
  readonly left: number;
  readonly right: number;
}

export interface Line {
  /** From left to right. */
  readonly cells: readonly Cell[];
  /** Grows downwards. */
  readonly baseline: number;
  readonly size: number;
}

/** A run in the coordinates of its reading direction. */
interface Piece extends Cell {
  readonly baseline: number;
  readonly size: number;
  /** The position in drawing order. Null for a field or an annotation. */
  readonly index: number | null;
  readonly separator: string;
}

/** Angles are rounded to this many directions, so that slightly skewed runs, as in a scan, are read together. */
const DIRECTIONS = 24;
const BOX_FONT_SIZE = 10;
/** The lines and boxes that a form prints for an answer to be written on. */
const BLANK = /([_|]{2}[_| ]*|\.{4,}|…[….]+)/;
/** A comb field has a box for each character. */
const COMB_TEXT = /^[\p{L}\d](?: [\p{L}\d])*$/u;
const COMB_CHARACTERS_MIN = 6;

// In multiples of the font size.
const SAME_BASELINE_MAX = 0.35;
const SAME_LINE_MAX = 0.95;
const WORD_GAP_MIN = 0.15;
const CELL_GAP_MIN = 1;
const COMB_GAP_MAX = 2;

/** Returns the lines from top to bottom for each direction of text, beginning with the main one. */
export function arrangeLines(
  runs: readonly TextRun[],
  boxes: readonly TextBox[],
  pageAngle: number,
): Line[][] {
  const byDirection = Map.groupBy(
    removeOverprint(runs).entries(),
    ([, { angle }]) => (Math.round((angle / (2 * Math.PI)) * DIRECTIONS) + DIRECTIONS) % DIRECTIONS,
  );
  const groups = [...byDirection.values()]
    .map((entries) => ({ entries, length: entries.reduce((sum, [, run]) => sum + run.text.length, 0) }))
    .sort((a, b) => b.length - a.length);
  if (groups.length === 0) groups.push({ entries: [], length: 0 });
  return groups.map(({ entries }, rank) => {
    const angles = entries.map(([, run]) => run.angle).sort((a, b) => a - b);
    const angle = angles[angles.length >> 1] ?? pageAngle;
    const pieces = entries.flatMap(([index, run]) => splitAtBlanks(placeRun(run, index, angle)));
    return groupLines(rank === 0 ? pieces.concat(boxes.flatMap((box) => placeBox(box, angle))) : pieces);
  });
}

function rotate(x: number, y: number, angle: number): { across: number; down: number } {
  const cos = Math.cos(angle);
  const sin = Math.sin(angle);
  return { across: x * cos + y * sin, down: x * sin - y * cos };
}

function placeRun({ text, x, y, width, size, separator }: TextRun, index: number, angle: number): Piece {
  const { across, down } = rotate(x, y, angle);
  return { text, left: across, right: across + width, baseline: down, size, index, separator };
}

function placeBox({ text, rect, isMultiline }: TextBox, angle: number): Piece[] {
  const [x1 = 0, y1 = 0, x2 = 0, y2 = 0] = rect;
  const from = rotate(x1, y1, angle);
  const to = rotate(x2, y2, angle);
  const left = Math.min(from.across, to.across);
  const width = Math.abs(to.across - from.across);
  const height = Math.abs(to.down - from.down);
  const size = BOX_FONT_SIZE;
  const lines = text.split(/[\r\n]+/);
  const startsAtTop = lines.length > 1 || (isMultiline && height > 3 * size);
  const baseline = Math.min(from.down, to.down) + (startsAtTop ? size : height / 2 + size / 3);
  return lines.map((line, row) => ({
    text: line.replaceAll('\t', ' '),
    left,
    right: left + Math.min(width, estimateWidth(line) * size),
    baseline: baseline + row * size,
    size,
    index: null,
    separator: '',
  }));
}

/** Leaves out the blanks of `Name ____ BSN ____`, so that what is typed on them follows its own label. */
function splitAtBlanks(piece: Piece): Piece[] {
  const parts = piece.text.split(BLANK);
  if (parts.length === 1) return [piece];
  const scale = (piece.right - piece.left) / estimateWidth(piece.text);
  const pieces: Piece[] = [];
  let left = piece.left;
  for (const [position, part] of parts.entries()) {
    const right = left + estimateWidth(part) * scale;
    if (position % 2 === 0 && part.trim() !== '') pieces.push({ ...piece, text: part.trim(), left, right });
    left = right;
  }
  return pieces;
}

interface Row {
  readonly baseline: number;
  readonly size: number;
  pieces: Piece[];
}

const byLeft = (a: Cell, b: Cell): number => a.left - b.left;

function groupLines(pieces: Piece[]): Line[] {
  const rows: Row[] = [];
  for (const piece of pieces.sort((a, b) => a.baseline - b.baseline)) {
    const row = rows.at(-1);
    if (row && piece.baseline - row.baseline <= SAME_BASELINE_MAX * Math.min(row.size, piece.size))
      row.pieces.push(piece);
    else rows.push({ baseline: piece.baseline, size: piece.size, pieces: [piece] });
  }
  for (const row of rows) row.pieces.sort(byLeft);
  // Text that is typed on top of a form is rarely on the baseline of its label. It joins the nearer line.
  const merged: Row[] = [];
  for (const [index, row] of rows.entries()) {
    const above = merged.at(-1);
    const below = rows[index + 1];
    const isNearerBelow =
      above && below && below.baseline - row.baseline < row.baseline - above.baseline && isBeside(row, below);
    if (above && !isNearerBelow && isBeside(above, row))
      above.pieces = above.pieces.concat(row.pieces).sort(byLeft);
    else merged.push(row);
  }
  return merged.map(({ baseline, size, pieces }) => ({ baseline, size, cells: toCells(joinCombs(pieces)) }));
}

function isBeside(upper: Row, lower: Row): boolean {
  const size = Math.min(Math.max(upper.size, lower.size), 2 * Math.min(upper.size, lower.size));
  if (lower.baseline - upper.baseline > SAME_LINE_MAX * size) return false;
  let next = 0;
  return lower.pieces.every(({ left, right }) => {
    while ((upper.pieces[next]?.right ?? Infinity) <= left + size / 2) next += 1;
    return (upper.pieces[next]?.left ?? Infinity) >= right - size / 2;
  });
}

function joinCombs(pieces: readonly Piece[]): Piece[] {
  const groups: Piece[][] = [];
  for (const piece of pieces) {
    const last = groups.at(-1)?.at(-1);
    const isNear = last && piece.left - last.right <= COMB_GAP_MAX * piece.size;
    if (isNear && COMB_TEXT.test(last.text) && COMB_TEXT.test(piece.text)) groups.at(-1)!.push(piece);
    else groups.push([piece]);
  }
  return groups.flatMap((group) => {
    const first = group[0]!;
    if (!COMB_TEXT.test(first.text)) return group;
    const text = group.map((piece) => piece.text.replaceAll(' ', '')).join('');
    const isComb = text.length >= COMB_CHARACTERS_MIN && /\d/.test(text);
    return isComb ? [{ ...first, text, right: group.at(-1)!.right }] : group;
  });
}

function toCells(pieces: readonly Piece[]): Cell[] {
  const cells: { text: string; left: number; right: number }[] = [];
  let last: Piece | null = null;
  for (const piece of pieces) {
    // Some programs imitate bold type by drawing the text twice.
    if (last?.text === piece.text && piece.left - last.left < (last.right - last.left) / 4) continue;
    const separator = last === null ? '\t' : findSeparator(last, piece);
    if (separator === '\t') cells.push({ text: piece.text, left: piece.left, right: piece.right });
    else {
      const cell = cells.at(-1)!;
      cell.text += separator + piece.text;
      cell.right = Math.max(cell.right, piece.right);
    }
    last = piece;
  }
  return cells;
}

function findSeparator(left: Piece, right: Piece): string {
  if (left.index === null || right.index === null) return '\t';
  if (right.index === left.index + 1 && right.separator !== '\n') return right.separator;
  const gap = (right.left - left.right) / Math.max(left.size, right.size);
  if (Math.abs(gap) > CELL_GAP_MIN) return '\t';
  return Math.abs(gap) > WORD_GAP_MIN ? ' ' : '';
}
