/** The dimensions that an `img` element specifies. */
import { cssWidth } from './css-values.ts';

/** In points; null for a side that is not given as an absolute length. The style overrides the attribute. */
export function pictureSides(
  attributes: Readonly<Record<string, string>>,
  emPoints: number,
): [width: number | null, height: number | null] {
  const side = (name: 'width' | 'height'): number | null => {
    const inStyle = new RegExp(`(?:^|;)\\s*${name}\\s*:\\s*([^;!]+)`, 'i').exec(attributes.style ?? '')?.[1];
    const length = cssWidth(inStyle ?? attributes[name] ?? '', emPoints);
    return length !== null && 'points' in length ? length.points : null;
  };
  return [side('width'), side('height')];
}
