/** Interprets the CSS properties of an element's box: `width`, `margin`, `border`, `display` and the like. */
import type { Colour, Edge, Sides, TextStyle } from '#node/formats/pdf/text/model.ts';
import type { ComputedStyle } from './computed-style.ts';
import { parseCssColour } from './css-colours.ts';
import { parseCssLength, parseCssWidth, splitCssValues } from './css-values.ts';

/** In points. The named widths are those of CSS Backgrounds 3 §3.3. */
const THIN_BORDER = 0.75;
const MEDIUM_BORDER = 2.25;
const BORDER_WIDTH_MAX = 6;
const SPACE_MAX = 48;

type Side = keyof Sides<unknown>;

const SIDES: readonly Side[] = ['top', 'right', 'bottom', 'left'];

/** Returns the properties of `style` that the declaration changes. An unknown declaration changes none. */
export function parseBoxDeclaration(
  style: ComputedStyle,
  text: TextStyle,
  key: string,
  value: string,
): Partial<ComputedStyle> {
  const keyword = value.toLowerCase();
  switch (key) {
    case 'display':
      if (keyword === 'none' || keyword === 'inline') return { display: keyword };
      return /^(?:block|flex|grid|list-item|table$)/.test(keyword) ? { display: 'block' } : {};
    case 'visibility':
      return { isHidden: keyword === 'hidden' || keyword === 'collapse' };
    case 'mso-hide':
    case 'opacity':
      return keyword === 'all' || keyword === '0' ? { display: 'none' } : {};
    case 'max-height':
      return /^0(?:px)?$/.test(keyword) ? { display: 'none' } : {};
    case 'width':
      return { width: parseCssWidth(value, text.sizePt) };
    case 'max-width': {
      const limit = parseCssWidth(value, text.sizePt);
      return limit !== null && 'points' in limit ? { width: style.width ?? limit } : {};
    }
    case 'border-collapse':
      return { collapsesBorders: keyword === 'collapse' };
    case 'margin':
      return {
        isCentred: /^\S+\s+auto/.test(keyword) || keyword === 'auto',
        margin: parseSides(value, text),
      };
    case 'padding':
      return { padding: parseSides(value, text) };
    default:
      return parseSideDeclaration(style, text, key, value);
  }
}

/** `margin-top`, `padding-left`, `border-bottom`, `border-right-color`, `border-width` … */
function parseSideDeclaration(
  style: ComputedStyle,
  text: TextStyle,
  key: string,
  value: string,
): Partial<ComputedStyle> {
  const match = /^(margin|padding|border)(?:-(top|right|bottom|left))?(?:-(width|style|color))?$/.exec(key);
  if (match === null) return {};
  const property = match[1] as 'margin' | 'padding' | 'border';
  const side = match[2] as Side | undefined;
  const detail = match[3];
  if (property !== 'border')
    return side === undefined
      ? {}
      : { [property]: { ...style[property], [side]: parseSpacing(value, text) } };
  const sides = side === undefined ? SIDES : [side];
  const values = detail === undefined || side !== undefined ? [value] : splitCssValues(value);
  const border = { ...style.border };
  for (const [i, sideName] of sides.entries()) {
    // A side without a value takes that of the opposite side, or else the only one.
    const sideValue = values[i] ?? values[i - 2] ?? values[0]!;
    border[sideName] =
      detail === undefined
        ? parseBorder(sideValue, text)
        : updateBorder(border[sideName], detail, sideValue, text);
  }
  return { border };
}

/** `1px solid #ccc`, in any order; null for none. */
function parseBorder(value: string, text: TextStyle): Edge | null {
  let width = MEDIUM_BORDER;
  let colour: Colour = text.colour;
  let hasLineStyle = false;
  for (const part of splitCssValues(value)) {
    const keyword = part.toLowerCase();
    const length = keyword === 'thin' ? THIN_BORDER : parseCssLength(keyword, text.sizePt, null);
    if (/^(?:solid|dashed|dotted|double|groove|ridge|inset|outset)$/.test(keyword)) hasLineStyle = true;
    else if (length !== null) width = length;
    else colour = parseCssColour(part) ?? colour;
  }
  return hasLineStyle && width > 0 ? { width: Math.min(BORDER_WIDTH_MAX, width), colour } : null;
}

/** Applies `border-style`, `-color` or `-width` to a border that may not exist. */
function updateBorder(edge: Edge | null, detail: string, value: string, text: TextStyle): Edge | null {
  const current = edge ?? { width: THIN_BORDER, colour: text.colour };
  if (detail === 'style') return /^(?:none|hidden)$/i.test(value) ? null : current;
  if (detail === 'color')
    return edge === null ? null : { ...current, colour: parseCssColour(value) ?? current.colour };
  const width = parseCssLength(value, text.sizePt, null);
  if (width === 0) return null;
  return edge === null ? null : { ...current, width: Math.min(BORDER_WIDTH_MAX, width ?? current.width) };
}

function parseSides(value: string, text: TextStyle): Sides<number | null> {
  const parts = value.split(/\s+/).map((part) => parseSpacing(part, text));
  const [top = null, right = top, bottom = top, left = right] = parts;
  return { top, right, bottom, left };
}

function parseSpacing(value: string, text: TextStyle): number | null {
  const length = parseCssLength(value, text.sizePt, null);
  return length === null ? null : Math.min(SPACE_MAX, Math.max(0, length));
}
