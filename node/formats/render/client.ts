/**
 * PrintPages over the `render` process's socket. If the process is unavailable, the result is `failed` rather than an
 * exception.
 */

import { importedPagesSchema } from '#node/formats/pdf/read/imported-pages.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { FRAME_BYTES_MAX } from '#node/platform/ipc/frame.ts';
import type { PrintPages, RenderPort } from './port.ts';

/** The limit for HTML and images, so that they fit in one frame. */
const REQUEST_BYTES_MAX = FRAME_BYTES_MAX / 2;
/** In UTF-8, for each UTF-16 code unit. */
const BYTES_PER_CHAR_MAX = 3;
const ERROR_CHARS_MAX = 100;

export function createRenderClient(layout: Layout): PrintPages {
  const ipc = createIpcClient<RenderPort>(layout.renderSocket);
  return async (request) => {
    const pictureBytes = request.pictures.reduce((sum, { octets }) => sum + octets.length, 0);
    const sizeBytes = request.html.length * BYTES_PER_CHAR_MAX + pictureBytes;
    if (sizeBytes > REQUEST_BYTES_MAX) return { kind: 'failed', reason: 'too large for a browser' };
    try {
      const result = await ipc.call('print', request);
      if (result.kind === 'failed') return result;
      // Validate the result, since a message may have compromised the browser.
      const pages = importedPagesSchema.safeParse(result.pages);
      return pages.success && result.scale >= 1
        ? { kind: 'printed', pages: pages.data, scale: result.scale }
        : { kind: 'failed', reason: 'unusable pages' };
    } catch (error) {
      return {
        kind: 'failed',
        reason: `render process: ${(error as Error).message.slice(0, ERROR_CHARS_MAX)}`,
      };
    }
  };
}
