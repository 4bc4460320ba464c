/** Applies an element's style to blocks: vertical margins, a box if it is visible, and paragraphs for inline content. */
import { type Block, type BoxStyle, gap, type Inline, type Paragraph } from '#node/formats/pdf/text/model.ts';
import { boxStyleOf, type ComputedStyle } from './computed-style.ts';

export function mirrored(style: BoxStyle): BoxStyle {
  const { padding, border } = style;
  return {
    ...style,
    padding: { ...padding, left: padding.right, right: padding.left },
    border: { ...border, left: border.right, right: border.left },
  };
}

/** Adds the element's vertical margins, or the default. */
export function spaced({ margin }: ComputedStyle, defaultMargin: number, blocks: readonly Block[]): Block[] {
  if (blocks.length === 0) return [];
  return [gap(margin.top ?? defaultMargin), ...blocks, gap(margin.bottom ?? defaultMargin)];
}

/** Only a visible box is created. Without one, the margins of children and neighbours collapse. */
export function boxed(style: ComputedStyle, tag: 'Div' | null, children: Block[]): Block[] {
  const own: BoxStyle = boxStyleOf(style);
  const bodyStyle = { ...own, margin: { ...own.margin, top: 0, bottom: 0 } };
  const { border, padding, margin } = bodyStyle;
  const isVisible =
    own.background !== null ||
    Object.values(border).some((edge) => edge !== null) ||
    [...Object.values(padding), margin.left, margin.right].some((space) => space > 0) ||
    own.width !== null;
  if (!isVisible || (children.length === 0 && own.background === null)) return children;
  return [{ kind: 'box', tag, style: bodyStyle, children }];
}

export function blockOf(
  inlines: readonly Inline[],
  style: ComputedStyle,
  tag: Paragraph['tag'],
): Block | null {
  if (inlines.length === 0) return null;
  const [only] = inlines;
  if (inlines.length === 1 && only?.kind === 'image') {
    const place = style.align === 'center' || style.align === 'right' ? style.align : 'left';
    const { image, width, height, alt } = only;
    return { kind: 'picture', image, width, height, alt, place };
  }
  return paragraphOf(inlines, style, tag);
}

export function paragraphOf(
  inlines: readonly Inline[],
  style: ComputedStyle,
  tag: Paragraph['tag'],
): Paragraph {
  const { align, direction, lineHeight } = style;
  return { kind: 'paragraph', tag, inlines, align, direction, lineHeight };
}
