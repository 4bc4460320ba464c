/** PdfKeysPort over its socket; only a process that may read that socket's token has a way in. */
import type { Layout } from '#node/platform/config/layout.ts';
import { keysCaller } from './client.ts';
import type { PdfKeysPort } from './pdf-port.ts';

export function pdfKeysClient(layout: Layout): PdfKeysPort & { close(): void } {
  const caller = keysCaller<keyof PdfKeysPort>(layout.keysPdfSocket);
  return {
    pdfPassword: (request) => caller.call('pdfPassword', request),
    pdfMailbox: (request) => caller.call('pdfMailbox', request),
    webmailPassword: (request) => caller.call('webmailPassword', request),
    webmailNameKey: (request) => caller.call('webmailNameKey', request),
    close: () => caller.close(),
  };
}
