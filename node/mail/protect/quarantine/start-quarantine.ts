/** Starts the release of quarantined messages, and the socket on which `web` asks about waiting messages. */

import type { DocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import { createOfflineActionCalls } from '#node/mail/offline/action-calls.ts';
import type { LookupRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { AddInCalls } from '#node/mail/protect/port/add-in-calls.ts';
import type { ArchiveClient } from '#node/mail/protect/port/archive-calls.ts';
import type { NotificationCalls } from '#node/mail/protect/port/notification-calls.ts';
import type { SpoolCalls } from '#node/mail/protect/port/spool-calls.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Call } from '#node/platform/ipc/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { applyReleaseRequest } from './apply-release-request.ts';
import { createMethodFinder } from './available-methods.ts';
import { createPreviewGate } from './preview-gate.ts';
import { type QuarantinePool, serveQuarantine } from './quarantine-server.ts';
import { createQuestionCheck } from './question-waits.ts';
import { releaseJob } from './release-watcher.ts';

interface Ports extends Pick<MailContext, 'layout' | 'node' | 'models' | 'nowMs' | 'log'> {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly directory: UserDirectory;
  readonly search: Pick<PartnerKeySearch, 'hasNewKeys'>;
  readonly lookUp: Call<LookupRequests>;
  readonly documents: Pick<DocumentProcesses, 'getOcrState'>;
  readonly notifications: NotificationCalls;
  readonly addInCalls: AddInCalls;
  readonly spool: {
    readonly pool: QuarantinePool;
    readonly calls: SpoolCalls & ArchiveClient;
    /** Grows with each message that left recipients in the quarantine who may already be releasable. */
    getSplitCount(): bigint;
  };
}

export async function startQuarantine(ports: Ports): Promise<RunningProcess> {
  const { layout, models, ledger, keys, directory, search, spool, nowMs, log } = ports;
  const otherCalls = {
    ...spool.calls,
    ...ports.notifications,
    ...ports.addInCalls,
    ...createOfflineActionCalls(ledger),
    getOcrState: ports.documents.getOcrState,
  };
  const server = await serveQuarantine(layout, spool.pool, createPreviewGate(ledger, nowMs), otherCalls, log);
  const jobs = startJobs(log, [
    releaseJob({
      layout,
      nowMs,
      log,
      position: () => models.revision + spool.getSplitCount(),
      findAvailableMethods: createMethodFinder(models, ports.lookUp),
      hasNewKeys: (address, methods) => search.hasNewKeys(address, methods),
      async areResolved(addresses) {
        await directory.prefetch(addresses);
        return addresses.every((address) => !directory.getUserFacts(address).unknown);
      },
      checkQuestions: createQuestionCheck(ports),
      applyRequest: (holdId, request) => applyReleaseRequest(layout, keys, holdId, request),
    }),
  ]);
  return {
    async stop() {
      await Promise.all([jobs.stop(), server.close()]);
    },
  };
}
