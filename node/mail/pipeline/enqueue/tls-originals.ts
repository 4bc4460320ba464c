/** Keeps the original of each copy that is bound to TLS, so that it can be decided again (node/mail/protect/spool/tls-fallback.ts). */

import { mkdirSync, renameSync } from 'node:fs';
import type { Octets } from '#domain/formats/mime/octets.ts';
import type { EnvelopeRecipient, SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { originalFilePath } from '#node/storage/queue/tls-fallback.ts';
import { writeSealed } from '#node/storage/spool/write-sealed.ts';

/** `entries` has the recipients of each queue entry, in its order. Idempotent, and durable once it resolves. */
export async function keepOriginals(
  layout: Layout,
  header: SpoolHeader,
  octets: Octets,
  entries: ReadonlyMap<string, readonly EnvelopeRecipient[]>,
): Promise<void> {
  mkdirSync(layout.spoolTls, { recursive: true, mode: FOLDER_MODE });
  for (const [queueId, recipients] of entries) {
    const path = originalFilePath(layout, queueId);
    await writeSealed(
      layout,
      `${path}.tmp`,
      { ...header, envelope: { ...header.envelope, recipients } },
      octets,
    );
    renameSync(`${path}.tmp`, path);
  }
  syncFolder(layout.spoolTls);
}
