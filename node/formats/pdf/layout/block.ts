/**
 * Measures blocks and lays them out as strips of a given width. Tables are in `table.ts`. A strip is a horizontal slice
 * of content; pages break only between strips.
 */

import { memoised } from '#domain/kernel/memoised.ts';
import type { Block, Box, List, Paragraph, Picture } from '#node/formats/pdf/text/model.ts';
import type { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import { alignedOffset, decorateStrips, fitBoxStyle, horizontalInsets, resolveWidth } from './box.ts';
import { paintLine } from './paint-line.ts';
import type { Painter } from './painter.ts';
import { fillLines, PICTURE_WIDTH_MIN, type PreparedParagraph, prepareParagraph } from './paragraph.ts';
import { type Extent, gapStrip, type LayoutContext, type Strip, shiftStrip } from './strip.ts';
import { measureTable, tableStrips } from './table.ts';

/** Per-document caches, so that words are shaped and widths measured only once. */
interface Context extends LayoutContext {
  readonly prepared: WeakMap<Paragraph, PreparedParagraph>;
  readonly measured: WeakMap<Block, Extent>;
}

export function createLayoutContext(typefaces: TypefaceCache, pageHeight: number): LayoutContext {
  const context: Context = {
    typefaces,
    pageHeight,
    prepared: new WeakMap(),
    measured: new WeakMap(),
    layOut: (blocks, width, node) => layOutBlocks(blocks, width, node, context),
    measure: (blocks) => measureAll(blocks, context),
  };
  return context;
}

/** Stacks blocks vertically. Adjacent gaps collapse to the largest, and gaps at either end are dropped. */
function layOutBlocks(
  blocks: readonly Block[],
  width: number,
  node: StructureNode,
  context: Context,
): Strip[] {
  const strips: Strip[] = [];
  let gap = 0;
  for (const block of blocks) {
    if (block.kind === 'gap') {
      gap = Math.max(gap, block.height);
      continue;
    }
    const laidOut = blockStrips(block, width, node, context);
    if (laidOut.length === 0) continue;
    if (gap > 0 && strips.length > 0)
      strips.push({ ...gapStrip(gap), keepsWithNext: strips.at(-1)!.keepsWithNext ?? false });
    gap = 0;
    strips.push(...laidOut);
  }
  return strips;
}

function blockStrips(
  block: Exclude<Block, { kind: 'gap' }>,
  width: number,
  node: StructureNode,
  context: Context,
): Strip[] {
  switch (block.kind) {
    case 'paragraph':
      return paragraphStrips(block, width, node, context);
    case 'box':
      return boxStrips(block, width, node, context);
    case 'list':
      return listStrips(block, width, node, context);
    case 'table':
      return tableStrips(block, width, node, context);
    case 'picture':
      return [pictureStrip(block, width, node, context)];
    case 'rule': {
      const paint = (painter: Painter, x: number, y: number) =>
        painter.artifact(() => painter.rectangle({ x, y, width, height: block.width }, block.colour));
      return [{ height: block.width, paint }];
    }
  }
}

function getPreparedParagraph(paragraph: Paragraph, context: Context): PreparedParagraph {
  return memoised(context.prepared, paragraph, () => prepareParagraph(paragraph, context.typefaces));
}

function paragraphStrips(
  paragraph: Paragraph,
  width: number,
  parent: StructureNode,
  context: Context,
): Strip[] {
  const prepared = getPreparedParagraph(paragraph, context);
  const lines = fillLines(prepared, width, context.typefaces);
  if (lines.length === 0) return [];
  const node = parent.add(paragraph.tag);
  const isHeading = /^H\d$/.test(paragraph.tag);
  const { align } = paragraph;
  const startSide = prepared.rightToLeft ? 'right' : 'left';
  const side = align === 'start' ? startSide : align;
  return lines.map((line, i): Strip => {
    const dx = alignedOffset(side, width - line.width);
    const isEmpty = line.parts.length === 0;
    // Avoid widows and orphans.
    const keepsWithNext = isHeading || (lines.length > 1 && (i === 0 || i === lines.length - 2));
    return {
      height: line.height,
      keepsWithNext: keepsWithNext && !isEmpty,
      isGap: isEmpty, // An empty line neither starts nor forces a page.
      paint: (painter, x, y) => {
        if (isHeading && i === 0) {
          painter.headings.push({ depth: Number(paragraph.tag[1]), text: paragraphText(paragraph), y });
        }
        paintLine(painter, node, line, x + dx, y);
      },
    };
  });
}

const paragraphText = ({ inlines }: Paragraph): string =>
  inlines
    .map((inline) => (inline.kind === 'text' ? inline.text : ''))
    .join('')
    .trim();

function pictureStrip(picture: Picture, width: number, parent: StructureNode, context: Context): Strip {
  const scale = Math.min(1, width / picture.width, context.pageHeight / picture.height);
  const drawnWidth = picture.width * scale;
  const height = picture.height * scale;
  const dx = alignedOffset(picture.placement, width - drawnWidth);
  const node = parent.add('Figure');
  node.alt = picture.alt;
  return {
    height,
    paint: (painter, x, y) =>
      painter.tagged(node, () => painter.image(picture.image, { x: x + dx, y, width: drawnWidth, height })),
  };
}

/** In points. Deeply nested boxes overflow instead of becoming narrower. */
const BOX_WIDTH_MIN = 20;
const BOX_CONTENT_WIDTH_MIN = 10;

function boxStrips(box: Box, width: number, parent: StructureNode, context: Context): Strip[] {
  const style = fitBoxStyle(box.style, width);
  const available = Math.max(BOX_WIDTH_MIN, width - style.margin.left - style.margin.right);
  const outer = resolveWidth(style.width, available) ?? available;
  const left = style.margin.left + alignedOffset(style.placement, available - outer);
  const node = box.tag === null ? parent : parent.add(box.tag);
  const inner = layOutBlocks(
    box.children,
    Math.max(BOX_CONTENT_WIDTH_MIN, outer - horizontalInsets(style)),
    node,
    context,
  );
  return decorateStrips(inner, style, outer, left);
}

/** A nested list that would be narrower than this is not indented. */
const LIST_WIDTH_MIN = 80;
/** The space between a list marker and its item, in points. */
const MARKER_GAP = 5;
/** The widest marker, in indents. */
const MARKER_INDENTS_MAX = 4;

function listStrips(list: List, width: number, parent: StructureNode, context: Context): Strip[] {
  const listNode = parent.add('L');
  const isRightToLeft = list.direction === 'rtl';
  const indent = width - list.indent < LIST_WIDTH_MIN ? 0 : list.indent;
  return list.items.flatMap(({ marker, children }) => {
    const item = listNode.add('LI');
    const label = item.add('Lbl');
    const [markerLine] = fillLines(
      getPreparedParagraph(marker, context),
      list.indent * MARKER_INDENTS_MAX,
      context.typefaces,
    );
    const strips = layOutBlocks(children, width - indent, item.add('LBody'), context);
    if (strips.length === 0) strips.push(gapStrip(markerLine?.height ?? 0));
    return strips.map((strip, i): Strip => {
      const moved = shiftStrip(strip, isRightToLeft ? 0 : indent, null);
      if (i > 0 || markerLine === undefined) return moved;
      const dx = isRightToLeft ? width - indent + MARKER_GAP : indent - MARKER_GAP - markerLine.width;
      return {
        ...moved,
        isGap: false,
        paint: (painter, x, y) => {
          paintLine(painter, label, markerLine, x + dx, y);
          moved.paint(painter, x, y);
        },
      };
    });
  });
}

function measureAll(blocks: readonly Block[], context: Context): Extent {
  let min = 0;
  let max = 0;
  for (const block of blocks) {
    const extent = memoised(context.measured, block, () => measure(block, context));
    min = Math.max(min, extent.min);
    max = Math.max(max, extent.max);
  }
  return { min, max };
}

function measure(block: Block, context: Context): Extent {
  switch (block.kind) {
    case 'paragraph': {
      const { minWidth, maxWidth } = getPreparedParagraph(block, context);
      return { min: minWidth, max: maxWidth };
    }
    case 'picture':
      return { min: Math.min(PICTURE_WIDTH_MIN, block.width), max: block.width };
    case 'rule':
    case 'gap':
      return { min: 0, max: 0 };
    case 'list': {
      const { min, max } = measureAll(
        block.items.flatMap((item) => item.children),
        context,
      );
      return { min: min + block.indent, max: max + block.indent };
    }
    case 'box': {
      const extra = horizontalInsets(block.style) + block.style.margin.left + block.style.margin.right;
      const { min, max } = measureAll(block.children, context);
      const { width } = block.style;
      const preferredWidth = width !== null && 'points' in width ? width.points : max;
      return { min: min + extra, max: Math.max(min, preferredWidth) + extra };
    }
    case 'table':
      return measureTable(block, context);
  }
}
