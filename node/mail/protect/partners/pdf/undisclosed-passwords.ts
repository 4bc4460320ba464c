/**
 * A generated password is disclosed by the notice about its first message. If that message is deleted or quarantined while
 * it is deferred, there is no such notice. The password is then voided, so that the next PDF gets one that is disclosed.
 */
import { addressKey } from '#domain/formats/address/address.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { execute, isLogUnavailable, nodeMeta } from '#node/storage/ledger/execute.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { PdfPasswordPorts } from './password-ports.ts';

const REASON = 'its first message was not sent';

/** `envelope` has the recipients who have not been served. An unavailable log must not keep the message in the spool. */
export async function voidUndisclosedPasswords(
  ports: Pick<PdfPasswordPorts, 'node' | 'models' | 'feed' | 'ledger' | 'nowMs' | 'log'>,
  { spoolId, envelope }: Pick<SpoolHeader, 'spoolId' | 'envelope'>,
): Promise<void> {
  const recipients = new Set(envelope.recipients.map(({ address }) => addressKey(address)));
  try {
    for (const { sender, recipient, passwords } of ports.models.pdf.pairs()) {
      const password = passwords.at(-1);
      if (password?.spoolId !== spoolId || !recipients.has(recipient)) continue;
      if (password.origin !== 'made' || password.handedOver || password.until !== null) continue;
      const stream = pdfPairStream(sender, recipient);
      const requestId = `pdf|${REASON}|${stream}#${password.version}`;
      const meta = nodeMeta(ports.node, requestId, REASON, ports.nowMs());
      const command = { type: 'VoidPdfPassword', by: 'operator', at: meta.atMs } as const;
      await execute(ports.ledger, pdfPairDecider, stream, command, meta);
      await catchUp(ports);
    }
  } catch (error) {
    if (!isLogUnavailable(error)) throw error;
    ports.log.warn({ spoolId }, 'cannot void a PDF password that the sender has not received');
  }
}
