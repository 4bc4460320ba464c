/**
 * Splits a long message into portions that are laid out one after another, so that finished pages can be freed.
 *
 * Only blocks of tens of pages are split: paragraphs at line ends, tables between rows and boxes between children. A
 * layout table with the whole message in one cell becomes a box.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import type { Block, Box, BoxStyle, Inline, List, Paragraph, Table } from '#node/formats/pdf/text/model.ts';

/** Ten pages. */
const PORTION_CHARS = 20_000;
/** Thirty pages. Shorter tables stay whole, because each part of a split table computes its own column widths. */
const WHOLE_CHARS_MAX = 60_000;

type TableRow = Table['rows'][number];
type ListItem = List['items'][number];

export function* portionsOf(blocks: Iterable<Block>): Generator<Block[]> {
  let pending: Block[] = [];
  let chars = 0;
  for (const block of blocks) {
    for (const piece of partsOf(block)) {
      const addedChars = charsOf(piece);
      if (chars > 0 && chars + addedChars > PORTION_CHARS) {
        // A gap between two blocks belongs to the second.
        const lastContentIndex = pending.findLastIndex(({ kind }) => kind !== 'gap');
        yield pending.slice(0, lastContentIndex + 1);
        pending = pending.slice(lastContentIndex + 1);
        chars = 0;
      }
      pending.push(piece);
      chars += addedChars;
    }
  }
  if (pending.length > 0) yield pending;
}

function* partsOf(block: Block): Generator<Block> {
  const chars = charsOf(block);
  if (block.kind === 'paragraph' && chars > PORTION_CHARS) yield* partsOfParagraph(block);
  else if (chars <= WHOLE_CHARS_MAX) yield block;
  else if (block.kind === 'box') yield* partsOfBox(block);
  else if (block.kind === 'list') yield* partsOfList(block);
  else if (block.kind === 'table') yield* partsOfTable(block);
  else yield block;
}

/** Splits at line ends, or at a space if there are none. */
function* partsOfParagraph(paragraph: Paragraph): Generator<Paragraph> {
  let pending: Inline[] = [];
  let chars = 0;
  for (const inline of paragraph.inlines) {
    if (inline.kind !== 'text') {
      pending.push(inline);
      continue;
    }
    let rest = inline.text;
    while (chars + rest.length > PORTION_CHARS) {
      const room = Math.max(1, PORTION_CHARS - chars);
      const lineEnd = rest.lastIndexOf('\n', room);
      const end = Math.max(lineEnd === -1 ? rest.lastIndexOf(' ', room) : lineEnd, -1) + 1;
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

function* partsOfBox(box: Box): Generator<Box> {
  const portions = [...portionsOf(box.children)];
  for (const [i, children] of portions.entries()) {
    yield { ...box, style: continuedBoxStyle(box.style, i > 0, i < portions.length - 1), children };
  }
}

/** Removes the border and padding at the ends where the box continues. */
function continuedBoxStyle(style: BoxStyle, continuesAbove: boolean, continuesBelow: boolean): BoxStyle {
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

function* partsOfList(list: List): Generator<List> {
  for (const item of list.items) {
    const portions = charsIn(item.children) > WHOLE_CHARS_MAX ? portionsOf(item.children) : [item.children];
    let { marker }: ListItem = item;
    for (const children of portions) {
      yield { ...list, items: [{ marker, children }] };
      marker = { ...marker, inlines: [] };
    }
  }
}

function* partsOfTable(table: Table): Generator<Block> {
  let pending: TableRow[] = [];
  let chars = 0;
  let spannedUntil = 0;
  for (const [i, row] of table.rows.entries()) {
    const addedChars = charsOfRow(row);
    const isFull = chars + addedChars > PORTION_CHARS && i >= spannedUntil;
    if (pending.length > 0 && (isFull || chars + addedChars > WHOLE_CHARS_MAX)) {
      yield { ...table, rows: pending };
      pending = [];
      chars = 0;
    }
    if (addedChars > WHOLE_CHARS_MAX) {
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
    yield* partsOf({ kind: 'box', tag: null, style: { ...style, width: null, background }, children });
  }
}

const counted = new WeakMap<Block, number>();

const charsOf = (block: Block): number => memoised(counted, block, () => countOf(block));

function countOf(block: Block): number {
  switch (block.kind) {
    case 'paragraph':
      return block.inlines.reduce((sum, item) => sum + (item.kind === 'text' ? item.text.length : 1), 0);
    case 'box':
      return charsIn(block.children);
    case 'list':
      return block.items.reduce((sum, { children }) => sum + charsIn(children), 0);
    case 'table':
      return block.rows.reduce((sum, row) => sum + charsOfRow(row), 0);
    case 'picture':
    case 'rule':
    case 'gap':
      return 1;
  }
}

const charsIn = (blocks: readonly Block[]): number => blocks.reduce((sum, block) => sum + charsOf(block), 0);
const charsOfRow = ({ cells }: TableRow): number =>
  cells.reduce((sum, { children }) => sum + charsIn(children) + 1, 0);
