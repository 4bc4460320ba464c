/** Puts the message on the pages of a PDF, within the limits on pages and drawing time. */
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import type { MessageContent } from '#domain/partners/pdf/message-content.ts';
import type { ImportedPages } from '#node/formats/pdf/read/imported-pages.ts';
import type { Block } from '#node/formats/pdf/text/model.ts';
import type { PdfDocument } from './document.ts';
import { importPages } from './import-pages.ts';
import { splitIntoBatches } from './layout/batches.ts';
import { contentWidth, PAGES_MAX, type PageFlow } from './layout/page-flow.ts';
import { gapStrip, type LayoutContext } from './layout/strip.ts';
import { BODY_STYLE, GREY, paragraph, textRun } from './layout/styles.ts';
import type { MessageBody } from './message-body.ts';
import { drawMessageHeading, type TemplatePages } from './template-pages.ts';
import type { PdfFile } from './write/pdf-file.ts';
import type { StructureNode } from './write/structure.ts';

/** A third of the default `protect.mailTimeoutMs`. Three hundred pages take a few seconds. */
const DRAWING_MS_MAX = 40_000;

/** The message's pages from another renderer. */
export interface PrintedBody {
  /** The list of links, and the images that the pages show. */
  readonly body: MessageBody;
  readonly pages: ImportedPages;
  /** Indexed by link number. */
  readonly linkUrls: readonly (string | null)[];
  /** The ratio of printed size to displayed size. */
  readonly scale: number;
  /** The first page has left room for the heading. */
  readonly belowHeading: boolean;
}

interface MessageToPlace {
  readonly entity: MimeEntity;
  readonly content: MessageContent;
  readonly body: MessageBody;
  readonly attachmentList: string;
  readonly printed: PrintedBody | null;
  readonly links: readonly Block[];
}

/** Returns false if the message was truncated, and adds a note that says so. */
export function placeMessage(
  pages: TemplatePages & { readonly document: PdfDocument },
  message: MessageToPlace,
  file: PdfFile,
): boolean {
  const { document, context, format, labels } = pages;
  const { entity, content, body, attachmentList, printed, links } = message;
  const node = drawMessageHeading(pages, content.headers, attachmentList);
  const firstPage = document.flow.painters.length - 1;
  const note = (text: string) => paragraph([textRun(text, { ...BODY_STYLE, italic: true, colour: GREY })]);
  let isComplete = body.truncatedTexts.length === 0;
  if (printed !== null) {
    const { scale, belowHeading, linkUrls } = printed;
    const firstY = belowHeading ? document.flow.y : null;
    const target = { document, file, format, node, scale, firstY, linkUrls };
    isComplete = importPages(printed.pages, target) && isComplete;
    if (links.length > 0 || !isComplete) document.flow.startPage();
  }
  const isEmpty = body.blocks.length === 0 && printed === null;
  const blocks = isEmpty ? [note(labels.emptyMessage)] : [...body.blocks, ...links];
  const target = { flow: document.flow, context, width: contentWidth(format), node, entity };
  isComplete = placeBlocks(blocks, target) && isComplete;
  if (!isComplete) document.flow.place(context.layOut([note(labels.cutMessage)], contentWidth(format), node));
  addHeadingBookmarks(document, firstPage);
  return isComplete;
}

/** Lists the message's own headings below the last bookmark, which stands for the first heading: the subject. */
function addHeadingBookmarks({ flow, bookmarks }: PdfDocument, firstPage: number): void {
  const headings = flow.painters
    .slice(firstPage)
    .flatMap((painter) =>
      painter.headings.map(({ text, y }) => ({ title: text, page: painter.page, y, children: [] })),
    );
  bookmarks[bookmarks.length - 1] = { ...bookmarks.at(-1)!, children: headings.slice(1) };
}

/** The drawing time spent so far on each message. */
const drawingTimeMs = new WeakMap<MimeEntity, number>();

interface TextTarget {
  readonly flow: PageFlow;
  readonly context: LayoutContext;
  readonly width: number;
  readonly node: StructureNode;
  readonly entity: MimeEntity;
  /** A monotonic clock in milliseconds. */
  readonly clock?: () => number;
}

/** Returns false if the output was truncated. The first batch is always placed. */
export function placeBlocks(blocks: readonly Block[], target: TextTarget): boolean {
  const { flow, context, width, node, entity, clock = () => performance.now() } = target;
  let startedMs = clock();
  let isFirst = true;
  for (const batch of splitIntoBatches(blocks)) {
    if (!isFirst && (drawingTimeMs.get(entity) ?? 0) > DRAWING_MS_MAX) return false;
    isFirst = false;
    const firstContentIndex = batch.findIndex(({ kind }) => kind !== 'gap');
    const gap = Math.max(
      0,
      ...batch.slice(0, firstContentIndex).map((item) => (item.kind === 'gap' ? item.height : 0)),
    );
    if (!flow.place([gapStrip(gap), ...context.layOut(batch, width, node)], PAGES_MAX)) return false;
    const nowMs = clock();
    drawingTimeMs.set(entity, (drawingTimeMs.get(entity) ?? 0) + nowMs - startedMs);
    startedMs = nowMs;
  }
  return true;
}
