/**
 * Creates a PDF whose message pages are printed by Chromium; the cover, heading, last page, attachments and encryption
 * are ours. If printing fails, the built-in renderer takes over and the result says why.
 *
 * Plain-text messages always use the built-in renderer, which loses nothing for them.
 */

import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { extractMessageContent } from '#domain/partners/pdf/message-content.ts';
import type { PrintPages, PrintResult } from '#node/formats/render/port.ts';
import { contentHeight } from './layout/page-flow.ts';
import { makePdf, messageHeadingHeight } from './make-pdf.ts';
import { PAGE_FORMATS } from './page-formats.ts';
import type { PdfRequest, PdfResult } from './port.ts';
import { buildPrintableBody, containsHtml, type PrintableBody } from './printable-body.ts';

/** A heading taller than this fraction of the page gets its own page. */
const HEADING_RATIO_MAX = 0.5;

/** Recipients of one message share its printed pages if their layout is the same. */
export function createMailPrinter(print: PrintPages): (request: PdfRequest) => Promise<PdfResult> {
  const printed = new WeakMap<MimeEntity, Map<string, Promise<PrintResult>>>();

  function printOnce(
    request: PdfRequest,
    printable: PrintableBody,
    headerHeight: number,
  ): Promise<PrintResult> {
    const { entity, template, language } = request;
    const byLayout = memoised(printed, entity, () => new Map<string, Promise<PrintResult>>());
    const key = `${template.page} ${language} ${headerHeight}`;
    const { html, pictures } = printable;
    return memoised(byLayout, key, () =>
      print({ html, pictures, page: PAGE_FORMATS[template.page], headerHeight }),
    );
  }

  return async (request) => {
    const content = extractMessageContent(request.entity);
    if (!containsHtml(content)) return makePdf(request);
    const printable = buildPrintableBody(request, content);
    const headingHeight = messageHeadingHeight(request, content, printable.body);
    const belowHeading =
      headingHeight <= contentHeight(PAGE_FORMATS[request.template.page]) * HEADING_RATIO_MAX;
    const outcome = await printOnce(request, printable, belowHeading ? Math.ceil(headingHeight) : 0);
    if (outcome.kind === 'failed') {
      const rendered = makePdf(request);
      return 'refused' in rendered ? rendered : { ...rendered, fallbackReason: outcome.reason };
    }
    const { pages, scale } = outcome;
    return makePdf(request, {
      body: printable.body,
      linkUrls: printable.linkUrls,
      pages,
      scale,
      belowHeading,
    });
  };
}
