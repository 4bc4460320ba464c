/** Paints one line of a paragraph: its backgrounds, glyphs, decorations, links and inline images. */
import type { StructureNode } from '#node/formats/pdf/write/structure.ts';
import type { Painter } from './painter.ts';
import type { Line } from './paragraph.ts';

export function paintLine(painter: Painter, node: StructureNode, line: Line, x: number, y: number): void {
  if (line.parts.length === 0) return;
  const runs = line.parts.flatMap(({ x: dx, part }) => (part.kind === 'glyphs' ? [{ dx, part }] : []));
  if (runs.some(({ part }) => part.style.background !== null)) {
    painter.artifact(() => {
      for (const { dx, part } of runs)
        if (part.style.background)
          painter.rectangle({ x: x + dx, y, width: part.width, height: line.height }, part.style.background);
    });
  }
  if (runs.length > 0) {
    painter.tagged(node, () => {
      for (const { dx, part } of runs) painter.glyphs(part, x + dx, y + line.baseline);
    });
  }
  const decoratedRuns = runs.filter(({ part }) => part.style.underline || part.style.strike);
  if (decoratedRuns.length > 0) {
    painter.artifact(() => {
      for (const { dx, part } of decoratedRuns) painter.textDecoration(part, x + dx, y + line.baseline);
    });
  }
  paintLinks(painter, node, line, x, y);
  for (const { x: dx, part } of line.parts) {
    if (part.kind !== 'image') continue;
    const figure = node.add('Figure');
    figure.alt = part.alt;
    const area = { x: x + dx, y: y + line.baseline - part.height, width: part.width, height: part.height };
    painter.tagged(figure, () => painter.image(part.image, area));
  }
}

/** Adjacent runs with the same URL become one link. */
export function paintLinks(painter: Painter, node: StructureNode, line: Line, x: number, y: number): void {
  const urls = line.parts.map(({ part }) => (part.kind === 'glyphs' ? part.style.link : undefined));
  let start = 0;
  for (const [i, { x: dx, part }] of line.parts.entries()) {
    const url = urls[i];
    if (url !== urls[i - 1]) start = dx;
    if (url !== undefined && url !== urls[i + 1])
      painter.link(node, { x: x + start, y, width: dx + part.width - start, height: line.height }, url);
  }
}
