/** The `web` process: the admin UI and the admin API, over HTTP for browsers and over a Unix socket for the CLI. */

import { clearJobFolder } from '#node/admin/backup/job-process.ts';
import { createCodeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import { ensureFirstOperator } from '#node/admin/features/access/operators/first-operator.ts';
import { openLocalStore } from '#node/admin/features/access/operators/local-store.ts';
import { createSessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { createCorrespondenceCheck } from '#node/admin/features/access/organisations/scoped-mail.ts';
import { unrecordedCountHandler } from '#node/admin/features/audit/log-export/missing-events.ts';
import { createClusterQueue } from '#node/admin/features/mail/queue/cluster-queue.ts';
import { createLocalQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { watchOfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { queueHandlers } from '#node/admin/features/mail/queue/queue-handlers.ts';
import { alertEmailHandler } from '#node/admin/features/monitoring/alerts/alert-emails.ts';
import { isAlertLeader } from '#node/admin/features/monitoring/alerts/alert-leader.ts';
import { createAlertMonitor, createAlertsJob } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { IncidentTracker } from '#node/admin/features/monitoring/incidents/incident-tracker.ts';
import { createSampler } from '#node/admin/features/monitoring/incidents/sampler.ts';
import { createLocalReports, reportHandlers } from '#node/admin/features/monitoring/reports/local-reports.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { gatewayCountsHandler } from '#node/admin/features/monitoring/status/local-counts.ts';
import { importJournals } from '#node/admin/features/pki/imports/import-journal.ts';
import { unreadableRecordsError } from '#node/admin/features/policy/decisions/decisions-service.ts';
import { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { endpointsHandler } from '#node/admin/features/system/endpoints/known-gateways.ts';
import type { ServerCertificates } from '#node/admin/features/system/server-certificates/server-certificates.ts';
import { AddressMonitor } from '#node/admin/features/system/service-address/address-monitor.ts';
import { detectFileEdits } from '#node/admin/features/system/settings/file-edits.ts';
import { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { erasureRecordingPorts } from '#node/admin/features/users/erasure/execute-erasure.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createClusterClient } from '#node/cluster/administration/client.ts';
import { createPeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { createPeerRequestDispatcher } from '#node/cluster/requests/gateway-requests.ts';
import { createOtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { startHistory } from '#node/history/start-history.ts';
import { servePeerQueries } from '#node/history/traces/queries/serve-peer-queries.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { createProtectClient, createSystemQueueClient } from '#node/mail/protect/port/client.ts';
import { createPublicKeysBackend } from '#node/partners/key-server/backend/public-keys.ts';
import { createPublishedCas } from '#node/partners/key-server/backend/published-authorities.ts';
import { servePublicKeys } from '#node/partners/key-server/backend/server.ts';
import { findPublication, type PublicationFinder } from '#node/partners/key-server/serve-publications.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { createValidateClient } from '#node/pki/revocation/client.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import type { ProcessContext, StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import { startPrivacy } from '#node/privacy/start-privacy.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import { subscribeReadModels } from '#node/storage/ledger/models-feed.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { ReadModels } from '#projections/read-models.ts';
import { ACCESS_RULES } from './admin-router.ts';
import { withDowngradeGuard } from './api/downgrade-guard.ts';
import { createChangeWatcher } from './api/unconfirmed-change.ts';
import { createAdminJobs } from './jobs.ts';
import { startPublicServer } from './publications.ts';
import { createServices } from './services.ts';
import { startWebServer } from './web-server.ts';

export const start: StartProcess = (context) => startAdminServer(context, () => Date.now());

/** `nowMs` is the clock of the services. `uiRoot` replaces the folder of the built admin UI. */
export async function startAdminServer(context: ProcessContext, nowMs: () => number, uiRoot?: string) {
  const { settings, layout, log } = context;
  checkSettingsFile(context); // Before waiting for the event log, because the file may be edited again meanwhile.
  await loadExtensions(settings.extensions);
  const shutdown = new ShutdownStack();
  const { ledger, cluster, peerProxy, keys, fetch, validate, protect } = connectClients(context, shutdown);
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
  const isInternal = (address: string): boolean => models.users.findDomain(address) !== null;
  const getTimeZone = (): string => resolveTimeZone(settings);
  const gateways = shutdown.add(createOtherGateways(cluster, peerProxy));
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
  const { traces } = history;
  const tally = shutdown.add(
    await openReportTally(layout, log, { isInternal, getTimeZone, isDemo: settings.tryOut }),
  );
  const localReports = createLocalReports(tally, (address) => models.users.findOrganisation(address));
  const localQueue = createLocalQueue({ ...deps, journal, quarantine: protect, traces });
  const queue = createClusterQueue(localQueue, gateways, peerProxy.adminRequest);
  const peerDeps = { ...deps, gateways, peerProxy };
  const sampler = shutdown.add(createSampler({ ...peerDeps, cluster }));
  const incidents = new IncidentTracker({ ...peerDeps, takeSample: sampler.takeSample });
  const alertMonitor = createAlertMonitor({
    ...peerDeps,
    incidents,
    fetch,
    isLeader: () => isAlertLeader(cluster, peerProxy),
  });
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
  const {
    services,
    trace,
    checklist,
    drill,
    upgradeManager,
    tls,
    sharedSettings,
    rootJobs,
    forOrganisation,
  } = shutdown.add(createServices(serverDeps, ACCESS_RULES));
  const servePeerRequest = createPeerRequestDispatcher([
    ...services.system.peerHandlers,
    ...services.divergences.peerHandlers,
    ...upgradeManager.peerHandlers,
    ...tls.peerHandlers,
    ...codes.peerHandlers,
    ...sharedSettings.peerHandlers,
    ...addressMonitor.peerHandlers,
    ...drill.peerHandlers,
    ...checklist.peerHandlers,
    services.ocr.peerHandler,
    ...replication.peerHandlers,
    ...reportHandlers(localReports),
    ...queueHandlers(localQueue),
    gatewayCountsHandler(services),
    unrecordedCountHandler(deps),
    endpointsHandler(context),
    alertEmailHandler(peerDeps),
    ...incidents.peerHandlers,
  ]);
  shutdown.add(await servePeerQueries(layout, traces, servePeerRequest, log));
  const { publications, crlServer, publicKeyServer } = await startPublicListeners(context, deps, tls);
  const server = await startWebServer(context, {
    signIn: serverDeps,
    services,
    trace,
    publications,
    forOrganisation,
    watchChange: createChangeWatcher(serverDeps),
    flow: traces.flow,
    uiRoot,
  });
  shutdown.add(() => Promise.all([server.stop(), crlServer?.stop(), publicKeyServer?.close()]));
  // After the listeners: a failed start, such as a port in use, must not use up the password that is shown only once.
  await announceFirstOperator(context, ledger);
  clearJobFolder(layout.root);
  const alerts = createAlertsJob(context, alertMonitor, services.status, (status, atMs) => {
    traces.flow.recordQueueAge(atMs, Math.max(0, atMs - (status.queue.oldestMs ?? atMs)));
    sampler.noteMembers(status.cluster?.members ?? []);
  });
  const jobs = startJobs(log, [
    alerts,
    ...incidents.jobs,
    ...sharedSettings.jobs,
    ...addressMonitor.jobs,
    ...rootJobs,
    ...createAdminJobs(serverDeps, upgradeManager, tls),
    ...privacy.jobs,
    replication.job,
  ]);
  shutdown.add(() => Promise.all([jobs.stop(), backups.stop()]));
  return { url: server.url, deps: serverDeps, services, reload: server.reload, stop: () => shutdown.stop() };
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

function checkSettingsFile(context: ProcessContext): void {
  try {
    detectFileEdits(context);
  } catch (error) {
    context.log.error({ error: (error as Error).message }, 'cannot check the settings file for edits');
  }
}

/** Creates the first operator if there is none, and prints its password. */
async function announceFirstOperator(
  { settings, log }: ProcessContext,
  ledger: ServiceDeps['ledger'],
): Promise<void> {
  const firstOperator = await waitFor(
    log,
    'the event log',
    () => ensureFirstOperator(ledger, { isDemo: settings.tryOut }),
    isLogUnavailable,
  );
  if (firstOperator)
    console.log(
      `First sign-in: name ${firstOperator.name}, password ${firstOperator.password} (shown only now)`,
    );
}

/** Serves what anyone may fetch: CA certificates, CRLs and public keys. */
async function startPublicListeners(
  context: ProcessContext,
  { models, nowMs }: ServiceDeps,
  tls: ServerCertificates,
) {
  const { settings, layout, log } = context;
  const getPublishedCas = createPublishedCas(models, nowMs);
  const publications: PublicationFinder = (path) => findPublication(getPublishedCas().cas, path);
  const crlServer = await startPublicServer(context, publications, tls);
  const lookups = { ...createPublicKeysBackend(models, nowMs), keyAuthorization: tls.keyAuthorization };
  const publicKeyServer = settings.publish ? await servePublicKeys(layout, lookups, log) : null;
  return { publications, crlServer, publicKeyServer };
}
