/** Connects `protect` to the other processes, initialises a new gateway and loads the read models. */

import { type ClusterClient, createClusterClient } from '#node/cluster/administration/client.ts';
import { importDemoPartner } from '#node/mail/bootstrap/demo-partner.ts';
import { ensureInitialState } from '#node/mail/bootstrap/initial-state.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import {
  createSystemMailSigner,
  createSystemMailWriter,
  type SystemMailSigner,
  type WriteSystemMail,
} from '#node/mail/notices/system-mail.ts';
import { followLog } from '#node/mail/offline/start-offline.ts';
import { type GatewayWatch, watchGateways } from '#node/mail/offline/watch-gateways.ts';
import { ReplyOrder } from '#node/mail/pipeline/requests/reply-order.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { PdfKeysPort } from '#node/pki/keys/restricted-ports.ts';
import { type ClockMonitor, watchClock } from '#node/platform/clock/clock-watch.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { type ClusterMember, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { type Fact, type Outbox, openOutbox } from '#node/storage/pending/outbox.ts';
import { type Journal, openJournal } from '#node/storage/trace/journal.ts';
import { ReadModels } from '#projections/read-models.ts';
import { createPipelineStateWriter, type PipelineStateWriter } from './port/pipeline-state.ts';
import { openSystemQueue } from './spool/system-queue.ts';

/** What several parts of `protect` use. Each part declares the members that it needs. */
export interface Gateway extends MailContext {
  readonly feed: ModelsFeed;
  readonly clock: ClockMonitor;
  /** The event log, including the changes that were made offline. */
  readonly ledger: LedgerPort;
  /** The event log without them. */
  readonly eventLog: LedgerPort;
  readonly cluster: ClusterClient;
  readonly gateways: GatewayWatch;
  readonly hasOtherGateways: () => boolean;
  /** Whether a gateway of release 1.0.0 or earlier is up. */
  readonly hasOutdatedGateway: () => boolean;
  readonly replyOrder: ReplyOrder;
  readonly keys: KeysPort;
  readonly pdfKeys: PdfKeysPort;
  readonly fetch: FetchPort;
  readonly directory: UserDirectory;
  readonly state: PipelineStateWriter;
  readonly outbox: Outbox;
  readonly journal: Journal;
  readonly signSystemMail: SystemMailSigner;
  readonly write: WriteSystemMail;
}

export async function connect(context: ProcessContext, shutdown: ShutdownStack): Promise<Gateway> {
  const { settings, layout, log } = context;
  const { node, hostname } = settings;
  const nowMs = (): number => Date.now();
  const state = createPipelineStateWriter(layout); // Before any wait, so that the last run's reasons do not linger.
  const eventLog = shutdown.add(createLedgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(createClusterClient(layout.ledgerSocket));
  const keys = shutdown.add(createKeysClient(layout));
  const pdfKeys = shutdown.add(createPdfKeysClient(layout));
  const fetch = shutdown.add(createFetchClient(layout));
  await initialise(context, eventLog, keys);

  const replyOrder = new ReplyOrder();
  let otherGateways: readonly ClusterMember[] = [];
  shutdown.add(
    cluster.follow((view) => {
      otherGateways = listOtherGateways(view);
      replyOrder.updateCluster(view);
    }),
  );
  const systemQueue = shutdown.add(await openSystemQueue(context, () => otherGateways));
  const models = new ReadModels(openTextFile(layout.modelTexts, { isPersistent: true }));
  const base = { settings, layout, log, node, hostname, nowMs, models, systemQueue };
  const { ledger, feed, mergeJob } = await followLog({ ...base, ledger: eventLog, keys });
  shutdown.add(feed);
  shutdown.add(startJobs(log, [mergeJob]));
  feed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'cannot follow the event log');
    process.exit(1); // The supervisor restarts the process; messages stay in the spool.
  });

  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'cannot write the message trace');
  const journal = shutdown.add(openJournal(layout.trace, 'protect', { onError }));
  const signSystemMail = createSystemMailSigner(models, { keys, hostname, scratch: layout.scratch });
  const isErased = (fact: Fact): boolean => models.erasures.containsErasedAddress(fact, fact.meta.atMs);
  return {
    ...base,
    feed,
    clock: watchClock(layout, log),
    ledger,
    eventLog,
    cluster,
    gateways: shutdown.add(watchGateways(cluster, ledger)),
    hasOtherGateways: () => otherGateways.length > 0,
    hasOutdatedGateway: () => otherGateways.some(({ alive, maxLogFormat }) => alive && maxLogFormat < 6),
    replyOrder,
    keys,
    pdfKeys,
    fetch,
    directory: createDirectoryCache({ models, fetch, keys, nowMs }),
    state,
    outbox: shutdown.add(openOutbox({ layout, ledger, onSizeChange: state.setOutboxSize, log, isErased })),
    journal,
    signSystemMail,
    write: createSystemMailWriter({ ...base, journal, signSystemMail }),
  };
}

/** Waits for the event log and the keys, and records the initial state of a new gateway. */
async function initialise(
  { settings, layout, log }: ProcessContext,
  ledger: LedgerPort,
  keys: KeysPort,
): Promise<void> {
  const authority = createCertificateAuthority({ ledger, keys }, toCaSettings(settings));
  const attempt = (): Promise<void> => ensureInitialState(ledger, authority, settings, Date.now());
  await waitFor(log, 'the event log and the keys', attempt, isUnavailable);
  if (settings.tryOut && !(await importDemoPartner(ledger, layout, Date.now())))
    log.warn({}, 'the demo partner has not been created yet');
}
