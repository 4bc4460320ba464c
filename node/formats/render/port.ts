/** The mail pipeline's interface to the `render` process, which prints HTML onto pages. */

import type { PageFormat } from '#node/formats/pdf/layout/page-flow.ts';
import type { ImportedPages } from '#node/formats/pdf/read/imported-pages.ts';

export interface PrintPicture {
  /** The name by which the HTML refers to it. */
  readonly name: string;
  readonly type: string;
  readonly octets: Uint8Array;
}

export interface PrintRequest {
  /** The body content, which may include its own `body` element. */
  readonly html: string;
  readonly pictures: readonly PrintPicture[];
  readonly page: PageFormat;
  /** The space to leave at the top of the first page, in points. */
  readonly headerHeight: number;
}

export type PrintResult =
  /** `scale`: the factor by which the pages were enlarged to fit a wide message. */
  | { readonly kind: 'printed'; readonly pages: ImportedPages; readonly scale: number }
  /** `reason` is for the trace and contains nothing from the message. */
  | { readonly kind: 'failed'; readonly reason: string };

/** Never rejects. */
export type PrintPages = (request: PrintRequest) => Promise<PrintResult>;

export interface RenderPort {
  print(request: PrintRequest): PrintResult;
}
