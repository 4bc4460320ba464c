/** `TLS-Required: No` (RFC 8689 §4.1, §5): its sender wants a mail to arrive also where the recipient's domain has a fault in its TLS. */
import { firstValue, type Header } from '#domain/formats/mime/header.ts';
import type { Envelope } from '#domain/formats/smtp/envelope.ts';

/** The field counts for nothing in a mail that came with REQUIRETLS. */
export function needsNoTls(header: Header, { requireTls }: Pick<Envelope, 'requireTls'>): boolean {
  return !requireTls && firstValue(header, 'tls-required')?.trim().toLowerCase() === 'no';
}
