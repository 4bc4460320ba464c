/** Computes box widths, and draws background, border and padding around strips (horizontal slices of content). */
import type { BoxStyle, Width } from '#node/formats/pdf/text/model.ts';
import type { Painter } from './painter.ts';
import { gapStrip, type Strip, shiftStrip } from './strip.ts';

/** The outer width, or null for automatic. */
export function resolveWidth(specified: Width, available: number): number | null {
  if (specified === null) return null;
  return 'points' in specified
    ? Math.min(specified.points, available)
    : (Math.min(100, specified.percent) / 100) * available;
}

/** The offset of aligned content, given the width that it leaves unused. */
export function alignedOffset(side: BoxStyle['placement'], freeSpace: number): number {
  if (side === 'left') return 0;
  return side === 'right' ? freeSpace : freeSpace / 2;
}

/** Any narrower, and text would have one letter per line. */
const CONTENT_MIN = 40;

/**
 * Drops the horizontal margins, padding and borders if they leave too little room, so nesting never pushes content off
 * the page.
 */
export function fitBoxStyle(style: BoxStyle, available: number): BoxStyle {
  const { margin, padding, border } = style;
  if (available - horizontalInsets(style) - margin.left - margin.right >= CONTENT_MIN) return style;
  return {
    ...style,
    margin: { ...margin, left: 0, right: 0 },
    padding: { ...padding, left: 0, right: 0 },
    border: { ...border, left: null, right: null },
    width: null,
  };
}

export const horizontalInsets = ({ padding, border }: BoxStyle): number =>
  padding.left + padding.right + (border.left?.width ?? 0) + (border.right?.width ?? 0);

/** Adds background, border and padding. A page may still break between the strips. */
export function decorateStrips(
  inner: readonly Strip[],
  style: BoxStyle,
  outerWidth: number,
  left: number,
): Strip[] {
  const { padding, border, background } = style;
  const isPlain = background === null && !border.top && !border.right && !border.bottom && !border.left;
  const dx = left + padding.left + (border.left?.width ?? 0);
  const topInset = padding.top + (border.top?.width ?? 0);
  const bottomInset = padding.bottom + (border.bottom?.width ?? 0);
  const strips = [
    ...(topInset > 0 ? [gapStrip(topInset)] : []),
    ...inner,
    ...(bottomInset > 0 ? [gapStrip(bottomInset)] : []),
  ];
  if (isPlain) return strips.map((strip) => shiftStrip(strip, dx, null));
  const lastIndex = strips.length - 1;
  return strips.map((strip, i) => {
    const isFirst = i === 0;
    const isLast = i === lastIndex;
    const edges = { ...border, top: isFirst ? border.top : null, bottom: isLast ? border.bottom : null };
    const paintBackground = (painter: Painter, x: number, y: number, height: number) =>
      painter.artifact(() => {
        const area = { x: x + left, y, width: outerWidth, height };
        if (background !== null) painter.rectangle(area, background);
        painter.border(area, edges);
      });
    // A page never breaks just inside the top or bottom edge.
    const isAtEdge = (isFirst && topInset > 0) || i === lastIndex - 1;
    const keepsWithNext = !isLast && (strip.keepsWithNext || isAtEdge);
    return { ...shiftStrip(strip, dx, paintBackground), keepsWithNext };
  });
}
