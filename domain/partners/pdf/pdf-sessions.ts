/**
 * Sessions of a partner in the portal that were ended before their time, by signing out.
 *
 * A session itself is not in the log: it is sealed into the browser's cookie, so that any gateway goes on with it. So
 * its end is: whoever has copied the cookie gets no further with it, on no gateway. Stream
 * `pdf-session/<sender>/<recipient>`, named as the pair.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

export const pdfSessionStream = (sender: string, recipient: string): string =>
  `pdf-session/${addressKey(sender)}/${addressKey(recipient)}`;

export interface EndPdfSession {
  readonly type: 'EndPdfSession';
  /** Digest that names it. */
  readonly session: string;
  /** When it would have ended by itself. */
  readonly expiresAt: Instant;
  readonly at: Instant;
}

export interface PdfSessionEnded {
  readonly type: 'PdfSessionEnded';
  readonly session: string;
  readonly expiresAt: Instant;
  readonly at: Instant;
}

/** State: those that were ended and would still be good otherwise. */
export const pdfSessionsDecider: Decider<EndPdfSession, PdfSessionEnded, readonly PdfSessionEnded[], never> =
  {
    zero: [],
    decide: ({ session, expiresAt, at }, ended) =>
      ended.some((one) => one.session === session)
        ? accept()
        : accept({ type: 'PdfSessionEnded', session, expiresAt, at }),
    evolve: (ended, event) => [...ended.filter(({ expiresAt }) => expiresAt > event.at), event],
    schemas: { PdfSessionEnded: 1 },
  };
