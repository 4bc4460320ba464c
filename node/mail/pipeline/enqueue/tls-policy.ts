/** Whether a queue entry must follow the TLS policy of its recipient's domain. */

import { firstValue } from '#domain/formats/mime/header.ts';
import type { ParsedMail } from '#domain/mail/stages.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';

/**
 * `TLS-Required: No` (RFC 8689 §4.1, §5) requests delivery even if the recipient domain's TLS is broken. It is ignored
 * if the message came with REQUIRETLS. Once the `tls` method has failed, the server may be an impostor, and only the
 * operator can allow the next method's email to go there.
 */
export function ignoresTlsPolicy({ header, entity }: ParsedMail, { settings }: PipelinePorts): boolean {
  if (header.envelope.requireTls) return false;
  if (header.tlsFailure !== undefined) return settings.tlsFallbackIgnoresPolicy === true;
  return firstValue(entity.header, 'tls-required')?.trim().toLowerCase() === 'no';
}

export const requiresVerifiedRoute = (message: ParsedMail, ports: PipelinePorts): boolean =>
  message.header.tlsFailure !== undefined && !ignoresTlsPolicy(message, ports);
