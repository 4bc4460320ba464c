/** Signs and queues the delivery reports that `send` writes for external senders (node/storage/queue/reports-to-sign.ts). */

import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { MailContext } from '#node/mail/context/context.ts';
import { splitMessage } from '#node/mail/dkim/mail-parts.ts';
import type { SystemMailSigner } from '#node/mail/notices/system-mail.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { parseQueueFileName, type QueueHeader } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter, type QueueWriter } from '#node/storage/queue/queue-writer.ts';
import { isReport } from '#node/storage/queue/reports-to-sign.ts';
import { type OpenedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';

const POLL_MS = 1000;

interface Ports extends Pick<MailContext, 'layout' | 'log'> {
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly signSystemMail: SystemMailSigner;
}

/** Call `close` after the job has stopped. */
export function signReportsJob({ layout, keys, signSystemMail, log }: Ports): Job & { close(): unknown } {
  mkdirSync(layout.queueReports, { recursive: true, mode: FOLDER_MODE });
  let queue: QueueWriter | null = null; // Created lazily: `send` may still be generating the queue key.

  async function sign(path: string): Promise<void> {
    return withSealedFile(path, keys, async (file: OpenedFile<QueueHeader>) => {
      const { raw, parts } = splitMessage(file.octets.chunks());
      const copy = { header: file.header, chunks: raw };
      const isDeliveryReport = parts !== null && isReport(file.header, parts.header);
      if (!isDeliveryReport)
        log.warn({ queueId: file.header.queueId }, 'not signed: the file is not a delivery report');
      queue ??= createQueueWriter(layout);
      await queue.write([isDeliveryReport ? await signSystemMail(copy) : copy]);
    });
  }

  async function run(): Promise<void> {
    for (const name of readdirSync(layout.queueReports)) {
      if (parseQueueFileName(name) === null) continue;
      const path = join(layout.queueReports, name);
      try {
        await sign(path);
      } catch (error) {
        log.warn({ name, error: (error as Error).message }, 'cannot sign a delivery report');
        if (error instanceof SealedFileError) renameSync(path, `${path}.damaged`);
        continue; // Any other error is retried.
      }
      rmSync(path);
    }
  }

  return { name: 'sign delivery reports', intervalMs: POLL_MS, run, close: () => queue?.close() };
}
