/**
 * Sessions in the PDF reply portal that an external recipient ended early by signing out.
 *
 * Sessions are sealed into the browser's cookie so that any gateway can continue them. Only their end is recorded in
 * the event log, which makes a copied cookie useless on every gateway. Stream `pdf-session/<sender>/<recipient>`.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant, type Timed } from '#domain/kernel/decider.ts';

export const pdfSessionStream = (sender: string, recipient: string): string =>
  `pdf-session/${addressKey(sender)}/${addressKey(recipient)}`;

export type EndPdfSession = Timed<{
  type: 'EndPdfSession';
  /** A digest that identifies the session. */
  session: string;
  /** When it would have expired. */
  expiresAt: Instant;
}>;

export type PdfSessionEnded = Timed<{ type: 'PdfSessionEnded'; session: string; expiresAt: Instant }>;

/** State: the ended sessions that have not yet expired. */
export const pdfSessionsDecider: Decider<EndPdfSession, PdfSessionEnded, readonly PdfSessionEnded[]> = {
  initialState: [],
  decide: ({ session, expiresAt, at }, ended) =>
    ended.some((entry) => entry.session === session)
      ? accept()
      : accept({ type: 'PdfSessionEnded', session, expiresAt, at }),
  evolve: (ended, event) => [...ended.filter(({ expiresAt }) => expiresAt > event.at), event],
  schemas: { PdfSessionEnded: 1 },
};
