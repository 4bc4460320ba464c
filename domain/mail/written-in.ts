/**
 * Whether a partner has written a mail in a browser, signed in: in the portal or in webmail. Such a mail came protected, so nothing of
 * it goes back in clear. Pure.
 */
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';

export interface WrittenIn {
  readonly place: 'portal' | 'webmail';
  /** Who had signed in. */
  readonly address: string;
}

/** Only these two name a partner in a session; a device names how it has proved itself, too. Null: it came by SMTP. */
export function writtenIn({ listener, zone, authenticatedAs, provenBy }: SessionFacts): WrittenIn | null {
  if (zone !== 'outside' || authenticatedAs === null || provenBy !== undefined) return null;
  return listener === 'portal' || listener === 'webmail'
    ? { place: listener, address: authenticatedAs }
    : null;
}
