/** Starts what the admin server's services rest on: clients, read models, message history, queues, monitoring and retention. */

import { createCodeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import { openLocalStore } from '#node/admin/features/access/operators/local-store.ts';
import { createSessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { createCorrespondenceCheck } from '#node/admin/features/access/organisations/scoped-mail.ts';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import { createLocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { watchOfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { isAlertLeader } from '#node/admin/features/monitoring/alerts/alert-leader.ts';
import { createAlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { IncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import { createSampler } from '#node/admin/features/monitoring/incidents/sampler.ts';
import { createLocalReports } from '#node/admin/features/monitoring/reports/local-reports.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { importJournals } from '#node/admin/features/pki/imports/import-journal.ts';
import { unreadableRecordsError } from '#node/admin/features/policy/decisions/decisions-service.ts';
import { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { AddressMonitor } from '#node/admin/features/system/service-address/address-monitor.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { erasureRecordingPorts } from '#node/admin/features/users/erasure/execute-erasure.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createClusterClient } from '#node/cluster/administration/client.ts';
import { createPeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { createOtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { startHistory } from '#node/history/start-history.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { createProtectClient, createSystemQueueClient } from '#node/mail/protect/port/client.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { createValidateClient } from '#node/pki/revocation/client.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import type { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { startPrivacy } from '#node/privacy/start-privacy.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { ReadModels } from '#projections/read-models.ts';
import { withDowngradeGuard } from './api/downgrade-guard.ts';

type Clients = ReturnType<typeof connectClients>;
type Connections = Awaited<ReturnType<typeof openConnections>>;
export type Subsystems = Awaited<ReturnType<typeof startSubsystems>>;

/** Whatever must be closed again is registered with `shutdown`. */
export async function startSubsystems(context: ProcessContext, nowMs: () => number, shutdown: ShutdownStack) {
  const { layout, log } = context;
  const connections = await openConnections(context, nowMs, shutdown);
  const { deps, clients, journal, gateways } = connections;
  const { cluster, peerProxy, fetch, validate, protect } = clients;
  const { history, tally, localReports } = await openHistory(connections, shutdown);
  const { traces } = history;
  const localQueue = createLocalQueue({ ...deps, journal, quarantine: protect, traces });
  const queue = createClusterQueue(localQueue, gateways, peerProxy.adminRequest);
  const peerDeps = { ...deps, gateways, peerProxy };
  const { sampler, incidents, alertMonitor } = createMonitoring(peerDeps, clients, shutdown);
  const backups = new BackupRunner(deps);
  const addressMonitor = new AddressMonitor({ ...peerDeps, socket: process.env.SEALGATE_ADDRESS_SOCKET });
  const baseDeps = {
    ...deps,
    fetch,
    readScheduler: createReadScheduler(),
    alertMonitor,
    backups,
    addressMonitor,
  };
  const outbox = shutdown.add(createSessionOutbox(baseDeps, layout));
  const codes = createCodeClaims({ ...deps, cluster, peerProxy }, openLocalStore(layout, log));
  const privacy = startPrivacy({
    ...deps,
    ...erasureRecordingPorts(deps),
    cluster,
    history,
    tally,
    alertMonitor,
    imports: importJournals(layout),
  });
  const replication = history.replicate({
    counts: tally,
    retention: privacy.retention,
    removalLock: privacy.removalLock,
    appliedErasures: privacy.localErasure.applied,
    restart: () => void createSupervisorClient(layout).restart('web'),
  });
  const serverDeps = {
    ...baseDeps,
    outbox,
    codes,
    cluster,
    peerProxy,
    gateways,
    validate,
    journal,
    reader: history.reader,
    queryGateways: history.queryGateways,
    findCorrespondents: history.findCorrespondents,
    localReports,
    listHistoryCopies: history.listCopies,
    surveyHistory: history.survey,
    replication,
    queue,
    archive: protect,
    protect,
    offlineConflicts: watchOfflineConflicts({ ...deps, queue: localQueue, traces }),
    eraseLocally: privacy.localErasure.erase,
    retention: privacy.retention,
  };
  return {
    ledger: clients.ledger,
    deps,
    peerDeps,
    serverDeps,
    traces,
    localQueue,
    sampler,
    incidents,
    privacy,
    replication,
  };
}

/** Connects to the other processes, and follows the event log. */
async function openConnections(context: ProcessContext, nowMs: () => number, shutdown: ShutdownStack) {
  const { layout, log } = context;
  const clients = connectClients(context, shutdown);
  const { ledger, cluster, peerProxy, keys, protect } = clients;
  const systemQueue = createSystemQueueClient(layout, protect);
  const models = new ReadModels(openTextFile(layout.modelTexts, { isPersistent: false }));
  const feed = shutdown.add(await subscribeReadModels(ledger, models));
  feed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'cannot follow the event log');
    process.exit(1); // The supervisor restarts it.
  });
  const journal = shutdown.add(
    openJournal(layout.trace, 'web', {
      onError: (error) => log.error({ error: error.message }, 'trace not written'),
    }),
  );
  const deps: ServiceDeps = {
    ...context,
    ledger: withDowngradeGuard(ledger, models),
    systemQueue,
    keys,
    models,
    feed,
    nowMs,
  };
  const gateways = shutdown.add(createOtherGateways(cluster, peerProxy));
  return { deps, clients, journal, gateways };
}

/** Creates the clients of the gateway's other processes, and registers each with `shutdown`. */
function connectClients({ layout }: ProcessContext, shutdown: ShutdownStack) {
  return {
    ledger: shutdown.add(createLedgerClient(layout.ledgerSocket)),
    cluster: shutdown.add(createClusterClient(layout.ledgerSocket)),
    peerProxy: shutdown.add(createPeerProxyClient(layout)),
    keys: shutdown.add(createKeysClient(layout)),
    fetch: shutdown.add(createFetchClient(layout)),
    validate: shutdown.add(createValidateClient(layout)),
    protect: shutdown.add(createProtectClient(layout)),
  };
}

/** Opens the message history, and the counts for reports. */
async function openHistory({ deps, clients: { peerProxy }, gateways }: Connections, shutdown: ShutdownStack) {
  const { settings, layout, log, models } = deps;
  const isInternal = (address: string): boolean => models.users.findDomain(address) !== null;
  const getTimeZone = (): string => resolveTimeZone(settings);
  const history = shutdown.add(
    await startHistory({
      ...deps,
      gateways,
      peerProxy,
      isInternal,
      createCorrespondenceCheck: (queryGateways) => createCorrespondenceCheck(models, queryGateways),
      unreadableRecordsError,
    }),
  );
  const tally = shutdown.add(
    await openReportTally(layout, log, { isInternal, getTimeZone, isDemo: settings.tryOut }),
  );
  const localReports = createLocalReports(tally, (address) => models.users.findOrganisation(address));
  return { history, tally, localReports };
}

function createMonitoring(
  peerDeps: ServiceDeps & Pick<Connections, 'gateways'> & Pick<Clients, 'peerProxy'>,
  { cluster, peerProxy, fetch }: Clients,
  shutdown: ShutdownStack,
) {
  const sampler = shutdown.add(createSampler({ ...peerDeps, cluster }));
  const incidents = new IncidentTracker({ ...peerDeps, takeSample: sampler.takeSample });
  const alertMonitor = createAlertMonitor({
    ...peerDeps,
    incidents,
    fetch,
    isLeader: () => isAlertLeader(cluster, peerProxy),
  });
  return { sampler, incidents, alertMonitor };
}
