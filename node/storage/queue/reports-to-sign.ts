/**
 * Routes the reports that `send` writes to outside addresses through `protect`, because `send` has no DKIM key. They
 * are sealed to `protect` in a separate folder, and `protect` signs and queues them.
 *
 * Nothing else takes this route: `protect` signs only reports that `send` could have written.
 */
import { existsSync } from 'node:fs';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { QueueHeader } from './queue-header.ts';
import { createQueueWriter, type QueueWriter } from './queue-writer.ts';

/** Wraps the queue of `send` to divert the reports that need signing. */
export function withReportsSigned(queue: QueueWriter, layout: Layout): QueueWriter {
  const isOutboundDsn = ({ zone, kind }: QueueHeader): boolean => zone === 'outside' && kind === 'dsn';
  return {
    async write(copies) {
      const canDivert = existsSync(layout.queueReports) && existsSync(layout.spoolPublicKey);
      const diverted = canDivert ? copies.filter(({ header }) => isOutboundDsn(header)) : [];
      if (diverted.length > 0) {
        // Opened each time, since the key may have changed since the last report.
        const protectQueue = createQueueWriter({
          ...layout,
          queuePublicKey: layout.spoolPublicKey,
          queueReady: layout.queueReports,
        });
        await protectQueue.write(diverted).finally(() => protectQueue.close());
      }
      await queue.write(copies.filter((copy) => !diverted.includes(copy)));
    },
    close: () => queue.close(),
  };
}

/** Whether this is a report as `send` writes it (RFC 3464 §2): null sender, one recipient, from MAILER-DAEMON. */
export function isReport({ kind, zone, envelope }: QueueHeader, header: Header): boolean {
  const [from = null, ...extraFromFields] = fieldsNamed(header, 'from');
  const [type = null] = fieldsNamed(header, 'content-type');
  return (
    kind === 'dsn' &&
    zone === 'outside' &&
    envelope.sender === null &&
    envelope.recipients.length === 1 &&
    extraFromFields.length === 0 &&
    /<MAILER-DAEMON@[a-z0-9.-]+>$/.test(from?.value ?? '') &&
    /^multipart\/report\b/i.test(type?.value ?? '')
  );
}
