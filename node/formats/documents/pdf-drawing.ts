/** Finds out where a PDF page paints pictures, from its list of operators. Positions are in points, as the page is displayed. */
import type { PDFPageProxy } from 'unpdf/pdfjs';
import { memoised } from '#domain/kernel/memoised.ts';
import type { Glyph } from './pdf-unmapped.ts';

export type Matrix = readonly [number, number, number, number, number, number];

export interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

export interface PaintedPicture {
  /** Maps the unit square to the page. */
  readonly matrix: Matrix;
  readonly box: Box;
  /** The decoded picture, or its id in PDF.js. */
  readonly source: unknown;
  readonly isStencil: boolean;
}

export interface Drawing {
  /** The visible parts of the pictures that PDF.js did not decode. */
  readonly skipped: Box[];
  readonly painted: PaintedPicture[];
  /** How many numbers describe its paths. */
  pathNumbers: number;
  hasPattern: boolean;
  visibleGlyphs: number;
  /** Drawn without ink, as in the text layer of a scan. */
  invisibleGlyphs: number;
  /** The glyphs that were drawn before a picture that fills the page. It hides them, unless it is transparent. */
  coveredGlyphs: number;
  readonly glyphsByFont: Map<string, Set<Glyph>>;
}

interface OperatorList {
  readonly fnArray: readonly number[];
  readonly argsArray: Awaited<ReturnType<PDFPageProxy['getOperatorList']>>['argsArray'];
}

interface GraphicsState {
  readonly matrix: Matrix;
  readonly clip: Box;
  readonly font?: string;
  readonly textMode?: number;
  readonly fillOpacity?: number;
}

type Operators = typeof import('unpdf/pdfjs').OPS;

/** In square points. No other kind of content is drawn with so large a unit. */
const PICTURE_AREA_MIN = 25;
const SQUARE_INCH = 72 * 72;
const FILL_TEXT_MODE = 0;
const INVISIBLE_TEXT_MODE = 3;
const COVERING_SHARE_MIN = 0.9;

export const area = ({ left, top, right, bottom }: Box): number =>
  Math.max(0, right - left) * Math.max(0, bottom - top);

export const intersect = (a: Box, b: Box): Box => ({
  left: Math.max(a.left, b.left),
  top: Math.max(a.top, b.top),
  right: Math.min(a.right, b.right),
  bottom: Math.min(a.bottom, b.bottom),
});

/** Applies `inner` first. */
export function multiply([a, b, c, d, e, f]: Matrix, inner: Matrix): Matrix {
  return [
    a * inner[0] + c * inner[1],
    b * inner[0] + d * inner[1],
    a * inner[2] + c * inner[3],
    b * inner[2] + d * inner[3],
    a * inner[4] + c * inner[5] + e,
    b * inner[4] + d * inner[5] + f,
  ];
}

/** The box around a transformed rectangle, which is given by two corners. */
export function transformBox(
  [a, b, c, d, e, f]: Matrix,
  [x1 = 0, y1 = 0, x2 = 1, y2 = 1]: Iterable<number>,
): Box {
  const xs = [a * x1 + c * y1, a * x1 + c * y2, a * x2 + c * y1, a * x2 + c * y2];
  const ys = [b * x1 + d * y1, b * x1 + d * y2, b * x2 + d * y1, b * x2 + d * y2];
  return {
    left: Math.min(...xs) + e,
    top: Math.min(...ys) + f,
    right: Math.max(...xs) + e,
    bottom: Math.max(...ys) + f,
  };
}

export function getPageGeometry(page: PDFPageProxy): GraphicsState {
  const { transform, width, height } = page.getViewport({ scale: 1 });
  return { matrix: transform as unknown as Matrix, clip: { left: 0, top: 0, right: width, bottom: height } };
}

export async function readDrawing(page: PDFPageProxy): Promise<Drawing> {
  const { OPS } = await import('unpdf/pdfjs');
  const drawing: Drawing = {
    skipped: [],
    painted: [],
    pathNumbers: 0,
    hasPattern: false,
    visibleGlyphs: 0,
    invisibleGlyphs: 0,
    coveredGlyphs: 0,
    glyphsByFont: new Map(),
  };
  const operators = await page.getOperatorList();
  new OperatorTracer(OPS, getPageGeometry(page), drawing, new Set()).trace(operators);
  return drawing;
}

const unitArea = ([a, b, c, d]: Matrix): number => Math.abs(a * d - b * c);

const isInvisible = ({ textMode = FILL_TEXT_MODE, fillOpacity }: GraphicsState): boolean =>
  textMode === INVISIBLE_TEXT_MODE || (textMode === FILL_TEXT_MODE && fillOpacity === 0);

/** Applies a graphics state parameter dictionary (ISO 32000-2, 8.4.5). */
function withParameters(initial: GraphicsState, parameters: Iterable<[string, unknown]>): GraphicsState {
  let state = initial;
  for (const [key, value] of parameters) {
    if (key === 'ca') state = { ...state, fillOpacity: value as number };
    if (key === 'Font') state = { ...state, font: (value as [name: string, size: number])[0] };
  }
  return state;
}

/**
 * Follows the graphics state through the operators of a page or a pattern, and records what they draw.
 *
 * A picture that PDF.js does not decode is left out of the list, but the transformation that stretches the unit square for it is
 * not. So a large unit square in which nothing is painted is a picture.
 */
class OperatorTracer {
  readonly #operators: Operators;
  readonly #initial: GraphicsState;
  /** Collects the result. The tracers of the page's patterns share it. */
  readonly #drawing: Drawing;
  readonly #tracedPatterns: Set<unknown>;
  readonly #saved: GraphicsState[] = [];
  #state: GraphicsState;
  #isUnitSquareEmpty = false;
  #isClipping = false;

  constructor(operators: Operators, initial: GraphicsState, drawing: Drawing, tracedPatterns: Set<unknown>) {
    this.#operators = operators;
    this.#initial = initial;
    this.#drawing = drawing;
    this.#tracedPatterns = tracedPatterns;
    this.#state = initial;
  }

  trace({ fnArray, argsArray }: OperatorList): void {
    for (const [index, operator] of fnArray.entries()) this.#apply(operator, argsArray[index]);
    this.#leaveUnitSquare();
  }

  #apply(operator: number, operands: OperatorList['argsArray'][number]): void {
    const OPS = this.#operators;
    switch (operator) {
      case OPS.save:
        this.#saved.push(this.#state);
        break;
      case OPS.paintFormXObjectBegin:
        this.#saved.push(this.#state);
        this.#transform(operands[0]);
        this.#clip(operands[1]);
        break;
      case OPS.beginAnnotation:
        this.#leaveUnitSquare();
        this.#saved.push(this.#state);
        this.#state = this.#initial;
        this.#transform(operands[2]);
        this.#transform(operands[3]);
        break;
      case OPS.restore:
      case OPS.paintFormXObjectEnd:
      case OPS.endAnnotation:
        this.#leaveUnitSquare();
        this.#state = this.#saved.pop() ?? this.#initial;
        break;
      case OPS.transform:
        this.#transform(operands);
        break;
      case OPS.clip:
      case OPS.eoClip:
        this.#isClipping = true;
        break;
      case OPS.constructPath:
        this.#drawing.pathNumbers += operands[1]?.[0]?.length ?? 0;
        if (this.#isClipping) this.#clip(operands[2]);
        this.#isClipping = false;
        if (operands[0] !== OPS.endPath) this.#isUnitSquareEmpty = false;
        break;
      case OPS.setFillColorN:
        if (operands[0] === 'TilingPattern') this.#tracePattern(operands[2], operands[3]);
        break;
      case OPS.setFont:
        this.#state = { ...this.#state, font: operands[0] };
        break;
      case OPS.setTextRenderingMode:
        this.#state = { ...this.#state, textMode: operands[0] };
        break;
      case OPS.setGState:
        this.#state = withParameters(this.#state, operands[0]);
        break;
      case OPS.paintImageXObject:
      case OPS.paintInlineImageXObject:
      case OPS.paintImageMaskXObject: {
        const isStencil = operator === OPS.paintImageMaskXObject;
        const source = isStencil ? operands[0].data : operands[0];
        this.#drawing.painted.push({
          matrix: this.#state.matrix,
          box: this.#visibleBox(),
          source,
          isStencil,
        });
        this.#isUnitSquareEmpty = false;
        break;
      }
      case OPS.showText:
        // Text may follow a picture in the same coordinates, but is also set in units as large as an inch.
        if (unitArea(this.#state.matrix) > 2 * SQUARE_INCH) this.#leaveUnitSquare();
        this.#addGlyphs(operands[0]);
        this.#isUnitSquareEmpty = false;
        break;
      case OPS.shadingFill:
      case OPS.paintSolidColorImageMask:
        this.#isUnitSquareEmpty = false;
        break;
    }
  }

  #visibleBox(): Box {
    return intersect(transformBox(this.#state.matrix, []), this.#state.clip);
  }

  #leaveUnitSquare(): void {
    if (this.#isUnitSquareEmpty && unitArea(this.#state.matrix) >= PICTURE_AREA_MIN) {
      const box = this.#visibleBox();
      this.#drawing.skipped.push(box);
      if (area(box) >= COVERING_SHARE_MIN * area(this.#initial.clip))
        this.#drawing.coveredGlyphs = this.#drawing.visibleGlyphs;
    }
    this.#isUnitSquareEmpty = false;
  }

  #transform(inner: Matrix | null): void {
    if (!inner) return;
    const matrix = multiply(this.#state.matrix, inner);
    // Some programs undo the stretching instead of restoring the state.
    if (unitArea(matrix) < PICTURE_AREA_MIN) this.#leaveUnitSquare();
    this.#state = { ...this.#state, matrix };
    this.#isUnitSquareEmpty = true;
  }

  #clip(corners: Iterable<number> | null): void {
    if (corners)
      this.#state = {
        ...this.#state,
        clip: intersect(this.#state.clip, transformBox(this.#state.matrix, corners)),
      };
  }

  #tracePattern(pattern: OperatorList, inner: Matrix | null): void {
    if (this.#tracedPatterns.has(pattern.fnArray)) return;
    this.#drawing.hasPattern = true;
    this.#tracedPatterns.add(pattern.fnArray);
    const matrix = inner ? multiply(this.#initial.matrix, inner) : this.#initial.matrix;
    new OperatorTracer(
      this.#operators,
      { ...this.#state, matrix },
      this.#drawing,
      this.#tracedPatterns,
    ).trace(pattern);
  }

  /** Numbers are the distances between glyphs. */
  #addGlyphs(items: readonly (Glyph | number)[]): void {
    const glyphs = items.filter((item) => typeof item !== 'number');
    this.#drawing[isInvisible(this.#state) ? 'invisibleGlyphs' : 'visibleGlyphs'] += glyphs.length;
    const used = memoised(this.#drawing.glyphsByFont, this.#state.font ?? '', () => new Set<Glyph>());
    for (const glyph of glyphs) used.add(glyph);
  }
}
