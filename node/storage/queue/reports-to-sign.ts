/**
 * Reports of `send` to somebody outside, which has no key to sign them with (DKIM): they lie in a folder of their own, sealed to
 * `protect`, which signs them and puts them into the queue.
 *
 * Nothing else goes this way: `protect` signs no mail but a report that `send` could write.
 */
import { existsSync } from 'node:fs';
import { fieldsNamed, type Header } from '#domain/formats/mime/header.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { QueueHeader } from './queue-header.ts';
import { type QueueWriter, queueWriter } from './queue-writer.ts';

/** The queue of `send`, with this detour for what needs it. */
export function withReportsSigned(queue: QueueWriter, layout: Layout): QueueWriter {
  const isForOutside = ({ zone, kind }: QueueHeader): boolean => zone === 'outside' && kind === 'dsn';
  return {
    async write(copies) {
      const isWaited = existsSync(layout.queueReports) && existsSync(layout.spoolPublicKey);
      const detours = isWaited ? copies.filter(({ header }) => isForOutside(header)) : [];
      if (detours.length > 0) {
        // Opened anew: the key may be another one than at the last report.
        const protect = queueWriter({
          ...layout,
          queuePublicKey: layout.spoolPublicKey,
          queueReady: layout.queueReports,
        });
        await protect.write(detours).finally(() => protect.close());
      }
      await queue.write(copies.filter((copy) => !detours.includes(copy)));
    },
    close: () => queue.close(),
  };
}

/** As `send` writes it (RFC 3464 §2): from nobody, to one, by the mail system of a host. */
export function isReport({ kind, zone, envelope }: QueueHeader, header: Header): boolean {
  const [from = null, ...others] = fieldsNamed(header, 'from');
  const [type = null] = fieldsNamed(header, 'content-type');
  return (
    kind === 'dsn' &&
    zone === 'outside' &&
    envelope.sender === null &&
    envelope.recipients.length === 1 &&
    others.length === 0 &&
    /<MAILER-DAEMON@[a-z0-9.-]+>$/.test(from?.value ?? '') &&
    /^multipart\/report\b/i.test(type?.value ?? '')
  );
}
