/** Starts the worker threads of the pipeline, and the dispatcher that feeds them from the spool. */

import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { WriteSystemMail } from '#node/mail/notices/system-mail.ts';
import type { SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import type { MainPort, SpoolRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { PipelineResult } from '#node/mail/pipeline/contracts/result.ts';
import type { ReplyOrder } from '#node/mail/pipeline/requests/reply-order.ts';
import { refreshPartnerKeysJob } from '#node/mail/protect/keys/learning/refresh-partner-keys.ts';
import type { KeyServices } from '#node/mail/protect/keys/start-keys.ts';
import type { ArchiveClient } from '#node/mail/protect/port/archive-calls.ts';
import type { PipelineStateWriter } from '#node/mail/protect/port/pipeline-state.ts';
import type { SpoolCalls } from '#node/mail/protect/port/spool-calls.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { callHandlers, type Handlers } from '#node/platform/ipc/port.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import { freeBuffer } from '#node/platform/runtime/free-buffer.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { openDecisionRecords } from '#node/storage/decisions/record-writer.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { reportUnprocessed } from '#node/storage/queue/stopped-messages.ts';
import { createFileRecycler } from '#node/storage/spool/spare-files.ts';
import { createSpoolReader } from '#node/storage/spool/spool-reader.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { createSentMessagesClient } from '#node/storage/trace/sent-messages.ts';
import { ArchiveDecryptor } from './archive-decryptor.ts';
import { createDelayNotices } from './delay-notices.ts';
import { Dispatcher, isSmallMessage } from './dispatcher.ts';
import { createMessageFinisher } from './finish-message.ts';
import { type InFlight, openInFlight } from './in-flight.ts';
import { notifyStoppedJob } from './notify-stopped.ts';
import { createProtectPool, type ProtectPool } from './protect-pool.ts';
import { quarantineMessage } from './quarantine-message.ts';
import { recordResult } from './record-result.ts';
import { createSpoolCommands } from './spool-commands.ts';
import { findStoppedEntries } from './stopped-entries.ts';
import { tlsFallbackJob } from './tls-fallback.ts';
import { toPipelineSettings } from './worker-settings.ts';

interface Ports extends MailContext {
  readonly ledger: LedgerPort;
  readonly cluster: Pick<ClusterClient, 'isLeader'>;
  readonly keys: Pick<KeysPort, 'openSealedKey'>;
  readonly journal: Pick<Journal, 'write'>;
  readonly state: Pick<PipelineStateWriter, 'reasons' | 'setWaitReason'>;
  readonly write: WriteSystemMail;
  readonly replyOrder: ReplyOrder;
  readonly keyServices: Pick<KeyServices, 'search' | 'untrustedCas' | 'certificateWaits'>;
  /** For the workers' requests. */
  readonly handlers: Handlers<Omit<MainPort, keyof SpoolRequests>>;
  /** Runs when a message is deleted or quarantined instead of being sent. */
  readonly onAbandon: (header: SpoolHeader) => Promise<void>;
}

/** `stop` waits for the messages that are in the pipeline. */
export interface Spool extends RunningProcess {
  readonly pool: ProtectPool;
  readonly calls: SpoolCalls & ArchiveClient;
  readonly onProofsIssued: (requestId: string) => void;
  /** The number of processed messages that left recipients in the quarantine who may already be releasable. */
  getSplitCount(): bigint;
  /** No message is taken from the spool before this call, or after its result has been stopped. */
  startIntake(): RunningProcess;
}

export function startSpool(ports: Ports): Spool {
  const { settings, layout, log, state, replyOrder, keyServices } = ports;
  const { reasons } = state;
  const shutdown = new ShutdownStack();
  const inFlight = shutdown.add(openInFlight(join(layout.spoolQuarantine, 'running')));
  const decisionRecords = shutdown.add(openDecisionRecords(settings, layout, log));
  const sentMessages = shutdown.add(createSentMessagesClient(layout));
  const recycler = shutdown.add(createFileRecycler(layout.spoolSpare));
  const finisher = shutdown.add(createMessageFinisher(layout, recycler, log));
  const { pool, archiveCalls } = shutdown.add(startWorkers(ports, inFlight, decisionRecords !== null));

  const quarantine = (job: SpooledJob, reason: string): Promise<void> =>
    quarantineMessage(job, reason, { ...ports, finisher });
  const afterMs = settings.send.delayNoticeAfterMs;
  const timeZone = resolveTimeZone(settings);
  const delayNotices = createDelayNotices({ ...ports, finisher, reasons, afterMs, timeZone });
  const recordPorts = { ...ports, decisionRecords };
  let splitCount = 0n;
  const dispatcher = new Dispatcher<PipelineResult>(
    {
      pool,
      log,
      async settle(job, result) {
        recordResult(recordPorts, result);
        keyServices.untrustedCas.recordMessage(result.report.verdict);
        await finisher.finish(job, result.report, result.markers);
        if (mayBeReleasable(result)) splitCount += 1n;
      },
      isInLocalSpool: ({ path }) => existsSync(path),
      isDelayNotified: delayNotices.hasNotified,
      findAwaited: (spoolId) => replyOrder.findAwaited(spoolId),
      onWait(spoolId, reason, subcode) {
        state.setWaitReason(spoolId, reason);
        keyServices.certificateWaits.onWait(spoolId, subcode);
        if (reason === null) replyOrder.remove(spoolId);
        else replyOrder.defer(spoolId, subcode);
      },
      quarantine: (job, reason) =>
        quarantineMessage(job, reason, {
          ...ports,
          finisher,
          onQuarantined: (header) => reportUnprocessed(layout, header),
        }),
    },
    layout.spoolQuarantine,
    inFlight.suspects,
  );
  shutdown.add(() => dispatcher.idle());
  const runLevel = watchRunLevel(layout, log);
  const isPaused = (): boolean => runLevel() === 'stopped';

  function startIntake(): RunningProcess {
    const jobs = startJobs(log, [
      // Key server responses are parsed in the workers, like messages.
      refreshPartnerKeysJob({
        models: ports.models,
        search: keyServices.search,
        importUpdate: async (job) => (await pool.run(job, 'shared')).kind === 'done',
        isLeader: () => ports.cluster.isLeader('partner-news'),
      }),
      keyServices.certificateWaits.releaseJob((spoolId) => dispatcher.retry(spoolId)),
      delayNotices.job,
      tlsFallbackJob(ports),
      notifyStoppedJob({ ...ports, sentMessages }),
    ]);
    const submit = (job: SpooledJob): void => {
      replyOrder.enqueue(job.spoolId);
      dispatcher.submit({ ...job, isReplicated: finisher.isReplicated() });
    };
    const reader = createSpoolReader(layout, submit, isPaused, (spoolId) => dispatcher.has(spoolId));
    return {
      stop() {
        reader.stop();
        dispatcher.stop();
        return jobs.stop();
      },
    };
  }

  return {
    pool,
    calls: {
      ...createSpoolCommands({ ...ports, dispatcher, finisher, reasons, quarantine, isPaused }),
      ...archiveCalls,
    },
    onProofsIssued: finisher.onProofsIssued,
    getSplitCount: () => splitCount,
    startIntake,
    stop: shutdown.stop,
  };
}

interface Workers extends RunningProcess {
  readonly pool: ProtectPool;
  readonly archiveCalls: ArchiveClient;
}

function startWorkers(ports: Ports, inFlight: InFlight, recordsDecisions: boolean): Workers {
  const { settings, replyOrder } = ports;
  const options = {
    memoryMb: settings.protect.workerMemoryMb,
    timeoutMs: settings.protect.mailTimeoutMs,
    workerData: toPipelineSettings(ports, recordsDecisions),
    onRequest: callHandlers<MainPort>({
      ...ports.handlers,
      async readDocuments(request) {
        const response = await ports.handlers.readDocuments(request);
        if (request.task.kind === 'count') freeBuffer(request.bytes); // This thread's own copy.
        return response;
      },
      findStoppedEntries: (request) => findStoppedEntries(ports.ledger, request),
    }),
  };
  const pool = createProtectPool({
    ...options,
    workers: settings.protect.workers,
    cores: availableParallelism(),
    perWorkerMax: 8, // Enough to keep both cores busy while others wait for fsync and signatures.
    isSmall: (job) => 'spoolId' in job && isSmallMessage(job),
    getSizeBytes: (job) => ('spoolId' in job && job.sizeBytes) || 0,
    onEnter(job) {
      if (!('spoolId' in job)) return () => {};
      const leave = inFlight.begin(job.spoolId);
      replyOrder.enter(job.spoolId);
      return () => {
        leave();
        replyOrder.identify(job.spoolId); // In case it was not parsed.
      };
    },
  });
  const archive = new ArchiveDecryptor(() => createProtectPool({ ...options, workers: 1, perWorkerMax: 1 }));
  const shutdown = new ShutdownStack();
  shutdown.add(archive);
  shutdown.add(pool);
  return { pool, archiveCalls: archive.calls, stop: shutdown.stop };
}

/** Whether the message left recipients in the quarantine whose wait may already be over. */
const mayBeReleasable = ({ report, hasRestoredQuarantineEntries }: PipelineResult): boolean =>
  hasRestoredQuarantineEntries === true ||
  report.recipients.some(({ why }) =>
    ['lookup-pending', 'awaits-sender'].includes(parseQuarantineReason(why)),
  );
