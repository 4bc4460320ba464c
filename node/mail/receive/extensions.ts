/**
 * What a session is offered in the reply to EHLO (RFC 5321 §4.1.1.1), and whether it may use it.
 */
import type { Zone } from '#domain/formats/smtp/envelope.ts';

export interface Offer {
  readonly sizeBytesMax: number;
  readonly recipientsMax: number;
  /** STARTTLS is possible, and the connection is not encrypted yet. */
  readonly startTls: boolean;
  /** RFC 8689 §4.1: only inside TLS. */
  readonly requireTls: boolean;
}

export function offeredExtensions({ sizeBytesMax, recipientsMax, startTls, requireTls }: Offer): string[] {
  const extensions = ['PIPELINING', `SIZE ${sizeBytesMax}`, '8BITMIME', 'SMTPUTF8', 'CHUNKING', 'BINARYMIME'];
  extensions.push('ENHANCEDSTATUSCODES', 'DSN', 'CHECKPOINT', 'ETRN', `LIMITS RCPTMAX=${recipientsMax}`); // RFC 9422
  if (startTls) extensions.push('STARTTLS');
  if (requireTls) extensions.push('REQUIRETLS');
  return extensions;
}

interface Doorway {
  readonly zone: Zone;
  readonly requireTls?: boolean | undefined;
}

/**
 * Who takes a mail with REQUIRETLS returns it when the next server does not offer it, too. Most mail servers behind a gateway
 * do not, and a stranger's server then delivers without, or tells its own people. So outside it is offered where the listener
 * says so, and to this gateway itself, which brings what one organisation writes to another.
 */
export function mayRequireTls({ zone, requireTls }: Doorway, isOwnMachine: boolean): boolean {
  return requireTls ?? (zone === 'inside' || isOwnMachine);
}
