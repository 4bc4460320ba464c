/** Converts HTML tables, both data tables and the layout tables of newsletters. */
import { allSides, type Block, type Cell, type Edge, type Table } from '#node/formats/pdf/text/model.ts';
import { buildGrid } from '#node/formats/pdf/text/table-grid.ts';
import { type ComputedStyle, toBoxStyle, withDefaultSides } from './computed-style.ts';
import { POINTS_PER_PIXEL } from './css-values.ts';
import type { HtmlElement } from './html-tree.ts';

export interface TableWalker {
  resolveStyle(element: HtmlElement, parent: ComputedStyle): ComputedStyle;
  convertChildren(element: HtmlElement, style: ComputedStyle): Block[];
}

/** Further rows are dropped. */
const ROWS_MAX = 5_000;
const SPAN_MAX = 1_000;
const SPACING_MAX = 12;
/** HTML Standard §15.3.10. */
const DEFAULT_PADDING = POINTS_PER_PIXEL;
const DEFAULT_SPACING = 2 * POINTS_PER_PIXEL;
const GREY_EDGE: Edge = { width: 0.75, colour: [0.6, 0.6, 0.6] };

interface FoundRow {
  readonly element: HtmlElement;
  readonly style: ComputedStyle;
}

interface ConvertedTable {
  /** The table, preceded by any content outside its cells: its caption, and text from broken markup. */
  readonly blocks: Block[];
  /** Some content is left out. */
  readonly isTruncated: boolean;
}

export function convertHtmlTable(
  element: HtmlElement,
  style: ComputedStyle,
  walker: TableWalker,
): ConvertedTable {
  const rows: FoundRow[] = [];
  const before: Block[] = [];
  const collect = (parent: HtmlElement, parentStyle: ComputedStyle): void => {
    for (const child of parent.children) {
      if (typeof child === 'string') continue;
      const childStyle = walker.resolveStyle(child, parentStyle);
      if (childStyle.display === 'none') continue;
      if (child.tag === 'tr') rows.push({ element: child, style: childStyle });
      else if (/^(?:thead|tbody|tfoot)$/.test(child.tag)) collect(child, childStyle);
      else if (child.tag === 'td' || child.tag === 'th')
        rows.push({ element: { ...parent, children: [child] }, style: parentStyle });
      else if (!/^col(?:group)?$/.test(child.tag)) before.push(...walker.convertChildren(child, childStyle));
    }
  };
  collect(element, style);
  const tableRows = rows.slice(0, ROWS_MAX).map((row) => ({
    cells: convertCells(row, element, walker),
    background: row.style.background === style.background ? null : row.style.background,
  }));
  const table: Table = {
    kind: 'table',
    isData: isDataTable(element, tableRows),
    style: tableStyle(element, style),
    rows: tableRows.filter(({ cells }) => cells.length > 0),
    spacing: cellSpacing(element, style),
    direction: style.direction,
  };
  return {
    blocks: table.rows.length === 0 ? before : [...before, table],
    isTruncated: rows.length > ROWS_MAX || hasContentBeyondGrid(table),
  };
}

function hasContentBeyondGrid(table: Table): boolean {
  const grid = buildGrid(table);
  return table.rows.some(({ cells }, row) =>
    cells.slice(grid.rows[row]!.length).some(({ children }) => children.length > 0),
  );
}

function convertCells(row: FoundRow, table: HtmlElement, walker: TableWalker): Cell[] {
  const cells: Cell[] = [];
  for (const child of row.element.children) {
    if (typeof child === 'string') continue;
    const style = walker.resolveStyle(child, { ...row.style, blockAlign: 'left' });
    if (style.display === 'none' || (child.tag !== 'td' && child.tag !== 'th')) continue;
    const boxStyle = toBoxStyle(style);
    const padding = parsePixels(table.attributes.cellpadding) ?? DEFAULT_PADDING;
    cells.push({
      children: walker.convertChildren(child, style),
      style: {
        ...boxStyle,
        margin: allSides(0),
        padding: withDefaultSides(style.padding, Math.min(SPACING_MAX, padding)),
        border:
          hasBorder(table) && !Object.values(boxStyle.border).some(Boolean)
            ? allSides<Edge | null>(GREY_EDGE)
            : boxStyle.border,
      },
      columns: parseSpan(child.attributes.colspan),
      rows: parseSpan(child.attributes.rowspan),
      isHeader: child.tag === 'th',
      align: verticalAlign(style.verticalAlign || row.style.verticalAlign),
    });
  }
  return cells;
}

const hasBorder = (table: HtmlElement): boolean => (parsePixels(table.attributes.border) ?? 0) > 0;

function tableStyle(element: HtmlElement, style: ComputedStyle): Table['style'] {
  const boxStyle = toBoxStyle(style);
  const align = element.attributes.align?.toLowerCase();
  return {
    ...boxStyle,
    margin: allSides(0),
    border:
      hasBorder(element) && cellSpacing(element, style) > 0
        ? allSides<Edge | null>(GREY_EDGE)
        : boxStyle.border,
    placement: tablePlacement(style, align),
  };
}

function tablePlacement(
  { isCentred, blockAlign, direction }: ComputedStyle,
  align: string | undefined,
): Table['style']['placement'] {
  if (isCentred || align === 'center') return 'center';
  if (align === 'right') return 'right';
  return blockAlign === 'left' && direction === 'rtl' ? 'right' : blockAlign;
}

function cellSpacing(element: HtmlElement, style: ComputedStyle): number {
  if (style.collapsesBorders) return 0;
  return Math.min(SPACING_MAX, parsePixels(element.attributes.cellspacing) ?? DEFAULT_SPACING);
}

function isDataTable(element: HtmlElement, rows: Table['rows']): boolean {
  if (/^(?:presentation|none)$/i.test(element.attributes.role ?? '')) return false;
  const cells = rows.flatMap((row) => row.cells);
  if (cells.some((cell) => cell.isHeader)) return true;
  const isLayout = cells.some((cell) =>
    cell.children.some((block) => block.kind === 'table' || block.kind === 'picture'),
  );
  return !isLayout && rows.length > 1 && rows.some((row) => row.cells.length > 1);
}

function verticalAlign(keyword: string): Cell['align'] {
  if (/top|baseline/.test(keyword)) return 'top';
  return /bottom/.test(keyword) ? 'bottom' : 'middle';
}

function parsePixels(value: string | undefined): number | null {
  const number = Number.parseFloat(value ?? '');
  return Number.isFinite(number) && number >= 0 ? number * POINTS_PER_PIXEL : null;
}

function parseSpan(value: string | undefined): number {
  const number = Number.parseInt(value ?? '1', 10);
  return Number.isSafeInteger(number) && number > 0 ? Math.min(number, SPAN_MAX) : 1;
}
