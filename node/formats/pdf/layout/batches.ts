/**
 * Splits a long message into batches that are laid out one after another, so that finished pages can be freed.
 *
 * Only blocks of tens of pages are split: paragraphs at line ends, tables between rows and boxes between children. A
 * layout table with the whole message in one cell becomes a box.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import type { Block, Box, BoxStyle, Inline, List, Paragraph, Table } from '#node/formats/pdf/text/model.ts';

/** About ten pages of text. */
const BATCH_CHARS = 20_000;
/** Thirty pages. Shorter tables stay whole, because each part of a split table computes its own column widths. */
const UNSPLIT_CHARS_MAX = 60_000;

type TableRow = Table['rows'][number];
type ListItem = List['items'][number];

export function* splitIntoBatches(blocks: Iterable<Block>): Generator<Block[]> {
  let pending: Block[] = [];
  let chars = 0;
  for (const block of blocks) {
    for (const part of splitBlock(block)) {
      const addedChars = blockLength(part);
      if (chars > 0 && chars + addedChars > BATCH_CHARS) {
        // A gap between two blocks belongs to the second.
        const lastContentIndex = pending.findLastIndex(({ kind }) => kind !== 'gap');
        yield pending.slice(0, lastContentIndex + 1);
        pending = pending.slice(lastContentIndex + 1);
        chars = 0;
      }
      pending.push(part);
      chars += addedChars;
    }
  }
  if (pending.length > 0) yield pending;
}

function* splitBlock(block: Block): Generator<Block> {
  const chars = blockLength(block);
  if (block.kind === 'paragraph' && chars > BATCH_CHARS) yield* splitParagraph(block);
  else if (chars <= UNSPLIT_CHARS_MAX) yield block;
  else if (block.kind === 'box') yield* splitBox(block);
  else if (block.kind === 'list') yield* splitList(block);
  else if (block.kind === 'table') yield* splitTable(block);
  else yield block;
}

/** Splits at line ends, or at a space if there are none. */
function* splitParagraph(paragraph: Paragraph): Generator<Paragraph> {
  let pending: Inline[] = [];
  let chars = 0;
  for (const inline of paragraph.inlines) {
    if (inline.kind !== 'text') {
      pending.push(inline);
      continue;
    }
    let rest = inline.text;
    while (chars + rest.length > BATCH_CHARS) {
      const remaining = Math.max(1, BATCH_CHARS - chars);
      const lineEnd = rest.lastIndexOf('\n', remaining);
      const end = (lineEnd === -1 ? rest.lastIndexOf(' ', remaining) : lineEnd) + 1;
      if (end === 0 && chars === 0) break; // A single word of ten pages cannot be split.
      yield { ...paragraph, inlines: [...pending, { ...inline, text: rest.slice(0, end) }] };
      pending = [];
      chars = 0;
      rest = rest.slice(end);
    }
    if (rest === '') continue;
    pending.push({ ...inline, text: rest });
    chars += rest.length;
  }
  if (pending.length > 0) yield { ...paragraph, inlines: pending };
}

function* splitBox(box: Box): Generator<Box> {
  const batches = [...splitIntoBatches(box.children)];
  for (const [i, children] of batches.entries()) {
    const style = continuedBoxStyle(box.style, {
      continuesAbove: i > 0,
      continuesBelow: i < batches.length - 1,
    });
    yield { ...box, style, children };
  }
}

/** Removes the border and padding at the ends where the box continues. */
function continuedBoxStyle(
  style: BoxStyle,
  { continuesAbove, continuesBelow }: { continuesAbove: boolean; continuesBelow: boolean },
): BoxStyle {
  const { padding, border } = style;
  return {
    ...style,
    padding: {
      ...padding,
      top: continuesAbove ? 0 : padding.top,
      bottom: continuesBelow ? 0 : padding.bottom,
    },
    border: {
      ...border,
      top: continuesAbove ? null : border.top,
      bottom: continuesBelow ? null : border.bottom,
    },
  };
}

function* splitList(list: List): Generator<List> {
  for (const item of list.items) {
    const batches =
      totalLength(item.children) > UNSPLIT_CHARS_MAX ? splitIntoBatches(item.children) : [item.children];
    let marker: ListItem['marker'] = item.marker;
    for (const children of batches) {
      yield { ...list, items: [{ marker, children }] };
      marker = { ...marker, inlines: [] };
    }
  }
}

function* splitTable(table: Table): Generator<Block> {
  let pending: TableRow[] = [];
  let chars = 0;
  let spannedUntil = 0;
  for (const [i, row] of table.rows.entries()) {
    const addedChars = rowLength(row);
    const isFull = chars + addedChars > BATCH_CHARS && i >= spannedUntil;
    if (pending.length > 0 && (isFull || chars + addedChars > UNSPLIT_CHARS_MAX)) {
      yield { ...table, rows: pending };
      pending = [];
      chars = 0;
    }
    if (addedChars > UNSPLIT_CHARS_MAX) {
      yield* cellsAsBoxes(row, table);
      continue;
    }
    spannedUntil = Math.max(spannedUntil, ...row.cells.map((cell) => i + cell.rows));
    pending.push(row);
    chars += addedChars;
  }
  if (pending.length > 0) yield { ...table, rows: pending };
}

/** Keeps the cells' effective background, which their text colours may rely on. */
function* cellsAsBoxes(row: TableRow, table: Table): Generator<Block> {
  for (const { style, children } of row.cells) {
    const background = style.background ?? row.background ?? table.style.background;
    yield* splitBlock({ kind: 'box', tag: null, style: { ...style, width: null, background }, children });
  }
}

const lengthCache = new WeakMap<Block, number>();

const blockLength = (block: Block): number => memoised(lengthCache, block, () => computeLength(block));

function computeLength(block: Block): number {
  switch (block.kind) {
    case 'paragraph':
      return block.inlines.reduce((sum, item) => sum + (item.kind === 'text' ? item.text.length : 1), 0);
    case 'box':
      return totalLength(block.children);
    case 'list':
      return block.items.reduce((sum, { children }) => sum + totalLength(children), 0);
    case 'table':
      return block.rows.reduce((sum, row) => sum + rowLength(row), 0);
    case 'picture':
    case 'rule':
    case 'gap':
      return 1;
  }
}

const totalLength = (blocks: readonly Block[]): number =>
  blocks.reduce((sum, block) => sum + blockLength(block), 0);
const rowLength = ({ cells }: TableRow): number =>
  cells.reduce((sum, { children }) => sum + totalLength(children) + 1, 0);
