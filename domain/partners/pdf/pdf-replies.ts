/**
 * Records the time and size of an external recipient's replies in the PDF reply portal, never their content.
 *
 * Stream `pdf-replies/<sender>/<recipient>`. Each form carries a unique submission id that is recorded only once across
 * all gateways, so a double click or a retry after a gateway crash sends only one reply.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const pdfRepliesStream = (sender: string, recipient: string): string =>
  `pdf-replies/${addressKey(sender)}/${addressKey(recipient)}`;

export interface PdfReply {
  readonly submission: string;
  /** The reply message. */
  readonly spoolId: string;
  readonly attachments: number;
  readonly sizeBytes: number;
  readonly at: Instant;
}

export type PdfReplyCommand = { readonly type: 'RecordPdfReply' } & PdfReply;
export type PdfReplyEvent = { readonly type: 'PdfReplySent' } & PdfReply;

/** State: all replies, oldest first. */
export const pdfRepliesDecider: Decider<PdfReplyCommand, PdfReplyEvent, readonly PdfReply[]> = {
  initialState: [],
  schemas: { PdfReplySent: 1 },

  decide({ submission, spoolId, attachments, sizeBytes, at }, replies) {
    if (replies.some((reply) => reply.submission === submission)) return accept();
    return accept({ type: 'PdfReplySent', submission, spoolId, attachments, sizeBytes, at });
  },

  evolve: (replies, { submission, spoolId, attachments, sizeBytes, at }) => [
    ...replies,
    { submission, spoolId, attachments, sizeBytes, at },
  ],
};
