/** Chooses the extensions that a listener offers. Pure. */

import type { Zone } from '#domain/formats/smtp/envelope.ts';

export interface ServerCapabilities {
  readonly sizeBytesMax: number;
  readonly recipientsMax: number;
  /** STARTTLS is possible, and the connection is not encrypted yet. */
  readonly startTls: boolean;
  /** RFC 8689 §4.1: only inside TLS. */
  readonly requireTls: boolean;
}

/** The extensions advertised in the EHLO reply (RFC 5321 §4.1.1.1). */
export function offeredExtensions({
  sizeBytesMax,
  recipientsMax,
  startTls,
  requireTls,
}: ServerCapabilities): string[] {
  const extensions = ['PIPELINING', `SIZE ${sizeBytesMax}`, '8BITMIME', 'SMTPUTF8', 'CHUNKING', 'BINARYMIME'];
  extensions.push('ENHANCEDSTATUSCODES', 'DSN', 'CHECKPOINT', 'ETRN', `LIMITS RCPTMAX=${recipientsMax}`); // RFC 9422
  if (startTls) extensions.push('STARTTLS');
  if (requireTls) extensions.push('REQUIRETLS');
  return extensions;
}

interface ListenerOptions {
  readonly zone: Zone;
  readonly requireTls?: boolean | undefined;
}

/**
 * A server that accepts REQUIRETLS must bounce the message if the next hop does not support it, and most internal mail
 * servers do not. If it is not offered, the sending server can deliver without it or notify its user. So it is offered
 * externally only if the listener enables it, and to this gateway itself, for mail between organisations.
 */
export function mayRequireTls({ zone, requireTls }: ListenerOptions, isLocalHost: boolean): boolean {
  return requireTls ?? (zone === 'inside' || isLocalHost);
}
