/**
 * Serves the admin API's calls for spooled messages: their envelopes, their deferral reasons, and operator commands.
 * A command never interrupts a worker, so it takes effect completely or not at all.
 */

import { existsSync } from 'node:fs';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { STOPPED } from '#domain/policy/planning/quarantine-reason.ts';
import { readPriorProgress } from '#node/cluster/shadow/protocol/prior-progress.ts';
import { extractNotices } from '#node/cluster/shadow/protocol/progress.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import { splitRemainingRecipients } from '#node/mail/pipeline/plan/adopted-message.ts';
import type { SpoolCalls, SpooledEnvelope } from '#node/mail/protect/port/spool-calls.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { type SystemQueuePorts, writeSystemEntries } from '#node/storage/queue/queue-writer.ts';
import { removeStaleQuarantineEntries } from '#node/storage/spool/quarantine-folder.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';
import { isSpoolId, spoolFilePath } from '#node/storage/spool/spool-id.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { MessageFinisher } from './finish-message.ts';
import { withPendingRecipients } from './quarantine-message.ts';

interface SpoolCommandPorts extends SystemQueuePorts {
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly dispatcher: Pick<Dispatcher, 'retry' | 'withdraw'>;
  readonly finisher: Pick<MessageFinisher, 'finish'>;
  /** By spool id. */
  readonly reasons: ReadonlyMap<string, string>;
  readonly quarantine: (job: SpooledJob, reason: string) => Promise<void>;
  /** Runs before a message is deleted. `header` has its pending recipients. */
  readonly onAbandon: (header: SpoolHeader) => Promise<void>;
  readonly isPaused: () => boolean;
}

export function createSpoolCommands(ports: SpoolCommandPorts): SpoolCalls {
  const { layout, keys, dispatcher, isPaused } = ports;

  const readHeader = async (spoolId: string): Promise<SpoolHeader> =>
    withSealedFile(spoolFilePath(layout, spoolId), keys, ({ header }: OpenedFile<SpoolHeader>) => header);

  async function readEnvelope(spoolId: string): Promise<SpooledEnvelope | null> {
    if (!isSpoolId(spoolId)) return null;
    const { sender, recipients } = withPendingRecipients(layout, await readHeader(spoolId)).envelope;
    const mayBounce = sender !== null && !recipients.some(({ notify }) => notify?.includes('NEVER'));
    return { sender, recipients: recipients.map(({ address }) => address), mayBounce };
  }

  /** Notices and bounces must not wait in the quarantine with the message. */
  function canQuarantine(header: SpoolHeader): boolean {
    if (header.sendBack) return false;
    const progress = readPriorProgress(layout, header.spoolId);
    if (progress === null) return true;
    if (extractNotices(progress.sentIds).length > 0) return false;
    const { remaining, bounced } = splitRemainingRecipients(header, progress);
    return remaining.envelope.recipients.length > 0 && bounced.envelope.recipients.length === 0;
  }

  return {
    async queueSystemMail({ entries }) {
      await writeSystemEntries(ports, entries);
      return null;
    },
    async listDeferred() {
      const groups = Map.groupBy(ports.reasons.keys(), (spoolId) => ports.reasons.get(spoolId) ?? '');
      return { isPaused: isPaused(), waits: [...groups].map(([reason, spoolIds]) => ({ reason, spoolIds })) };
    },
    envelopes: ({ spoolIds }) => Promise.all(spoolIds.map((id) => readEnvelope(id).catch(() => null))),
    async retry({ spoolId }) {
      if (isPaused()) return false;
      dispatcher.retry(spoolId);
      return true;
    },
    async withdraw({ spoolId, action, untilMs }) {
      const job = { spoolId, path: spoolFilePath(layout, spoolId), isRetry: true };
      const isInSpool = (): boolean => isSpoolId(spoolId) && existsSync(job.path);
      if (action === 'hold' && isInSpool() && !canQuarantine(await readHeader(spoolId))) return false;
      if (!isInSpool() || untilMs <= Date.now()) return false;
      return dispatcher.withdraw(job, untilMs - Date.now(), async () => {
        const header = await readHeader(spoolId);
        if (action === 'delete') await ports.onAbandon(withPendingRecipients(layout, header));
        const recipients = header.envelope.recipients.map(({ address }) => address);
        removeStaleQuarantineEntries(layout, spoolId, recipients, new Set()); // Left by an attempt that failed halfway.
        await (action === 'hold'
          ? ports.quarantine(job, STOPPED)
          : ports.finisher.finish(job, { recipients: [] }));
        syncFolder(layout.spoolReady);
      });
    },
  };
}
