/** Parses CSS lengths and lists of values. */

export const POINTS_PER_PIXEL = 0.75;
/** CSS Values 4 §6. */
const POINTS_PER_UNIT: Readonly<Record<string, number>> = {
  px: POINTS_PER_PIXEL,
  pt: 1,
  pc: 12,
  in: 72,
  cm: 72 / 2.54,
  mm: 72 / 25.4,
  q: 18 / 25.4,
};
const POINTS_PER_REM = 12;
const NUMBER = /^([+-]?(?:\d+\.?\d*|\.\d+))\s*(px|pt|pc|in|cm|mm|q|em|rem|ex|ch|%|)$/i;

/** `em` is in points. `base` is the length of 100%, or null if percentages are not allowed. Returns null for an invalid length. */
export function parseCssLength(value: string, em: number, base: number | null): number | null {
  const match = NUMBER.exec(value.trim());
  if (match === null) return null;
  const number = Number(match[1]);
  const unit = match[2]!.toLowerCase();
  if (unit === '%') return base === null ? null : (number / 100) * base;
  if (unit === 'em') return number * em;
  if (unit === 'rem') return number * POINTS_PER_REM;
  if (unit === 'ex' || unit === 'ch') return number * em * 0.5;
  if (unit === '') return number * POINTS_PER_PIXEL; // Unitless, as for 0 and in old mail clients.
  return number * POINTS_PER_UNIT[unit]!;
}

/** A width in points or percent, or null for `auto` and invalid values. */
export function parseCssWidth(value: string, em: number): { points: number } | { percent: number } | null {
  const percent = /^\s*(\d+\.?\d*)\s*%\s*$/.exec(value);
  if (percent !== null) return { percent: Number(percent[1]) };
  const points = parseCssLength(value, em, null);
  return points === null || points <= 0 ? null : { points };
}

/** In points; null for a side that is not given as an absolute length. The style overrides the attribute. */
export function parseImageDimensions(
  attributes: Readonly<Record<string, string>>,
  emPoints: number,
): [width: number | null, height: number | null] {
  const side = (name: 'width' | 'height'): number | null => {
    const inStyle = new RegExp(`(?:^|;)\\s*${name}\\s*:\\s*([^;!]+)`, 'i').exec(attributes.style ?? '')?.[1];
    const length = parseCssWidth(inStyle ?? attributes[name] ?? '', emPoints);
    return length !== null && 'points' in length ? length.points : null;
  };
  return [side('width'), side('height')];
}

/** Splits at white space outside parentheses, so that `rgb(0, 0, 0)` stays whole. */
export const splitCssValues = (value: string): string[] => value.split(/\s+(?![^(]*\))/);
