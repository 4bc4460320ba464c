/**
 * The text of a mail onto pages, a portion at a time, as far as pages and time go.
 *
 * The time is the mail's, whoever of its recipients the PDF is for: the worker that draws it has one budget for all.
 */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { Block } from '#node/formats/pdf/text/model.ts';
import type { LayoutContext } from './layout/layout-context.ts';
import { PAGES_MAX, type PageFlow } from './layout/page-flow.ts';
import { portionsOf } from './layout/portions.ts';
import { gapStrip } from './layout/strip.ts';
import type { StructureNode } from './write/structure.ts';

/** A third of what a mail has by default (`protect.mailTimeoutMs`); three hundred pages take a few seconds. */
const DRAWING_MS_MAX = 40_000;

/** By the mail: how long its texts were drawn so far. */
const drawnMs = new WeakMap<MimeEntity, number>();

export interface TextPlace {
  readonly flow: PageFlow;
  readonly context: LayoutContext;
  readonly width: number;
  readonly node: StructureNode;
  readonly entity: MimeEntity;
  /** Milliseconds that only grow. */
  readonly clock?: () => number;
}

/** False when the rest was left out; the first portion is always there. */
export function placeBlocks(blocks: readonly Block[], place: TextPlace): boolean {
  const { flow, context, width, node, entity, clock = () => performance.now() } = place;
  let startedMs = clock();
  let isFirst = true;
  for (const portion of portionsOf(blocks)) {
    if (!isFirst && (drawnMs.get(entity) ?? 0) > DRAWING_MS_MAX) return false;
    isFirst = false;
    const above = portion.findIndex(({ kind }) => kind !== 'gap');
    const gap = Math.max(0, ...portion.slice(0, above).map((one) => (one.kind === 'gap' ? one.height : 0)));
    if (!flow.place([gapStrip(gap), ...context.layOut(portion, width, node)], PAGES_MAX)) return false;
    const nowMs = clock();
    drawnMs.set(entity, (drawnMs.get(entity) ?? 0) + nowMs - startedMs);
    startedMs = nowMs;
  }
  return true;
}
