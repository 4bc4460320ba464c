/** The `web` process: the admin UI and the admin API, over HTTP for browsers and over a Unix socket for the CLI. */

import { Lock } from '#domain/kernel/lock.ts';
import { clearJobFolder } from '#node/admin/backup/job-process.ts';
import { codeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import { ensureFirstOperator } from '#node/admin/features/access/operators/first-operator.ts';
import { localStore } from '#node/admin/features/access/operators/local-store.ts';
import { sessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { serveDeliveries } from '#node/admin/features/mail/messages/find-deliveries.ts';
import { localTraces } from '#node/admin/features/mail/messages/local-traces.ts';
import { gatewayQuerier, serveTraces } from '#node/admin/features/mail/messages/query-gateways.ts';
import { clusterQueue, queueHandlers } from '#node/admin/features/mail/queue/cluster-queue.ts';
import { localQueue } from '#node/admin/features/mail/queue/local-queue.ts';
import { alertEmailHandler } from '#node/admin/features/monitoring/alerts/alert-emails.ts';
import { leadsAlerts } from '#node/admin/features/monitoring/alerts/alert-leader.ts';
import { alertsJob, createAlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { localReports, reportHandlers } from '#node/admin/features/monitoring/reports/local-reports.ts';
import { openReportTally } from '#node/admin/features/monitoring/reports/report-tally.ts';
import { localRecords, recordReader } from '#node/admin/features/policy/records/record-reader.ts';
import { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { endpointsHandler } from '#node/admin/features/system/endpoints/known-gateways.ts';
import { createRetention } from '#node/admin/features/system/retention/retention.ts';
import { addressKeeper } from '#node/admin/features/system/service-address/address-keeper.ts';
import { readings } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { localErasure } from '#node/admin/features/users/erasure/local-erasure.ts';
import { peerRequestTable } from '#node/admin/server/api/gateway-requests.ts';
import { otherGateways } from '#node/admin/server/api/other-gateways.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { clusterClient } from '#node/cluster/administration/client.ts';
import { othersClient } from '#node/cluster/peer/others-client.ts';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { quarantineClient, systemQueueClient } from '#node/mail/protect/quarantine/quarantine-client.ts';
import { publicKeys } from '#node/partners/key-server/backend/public-keys.ts';
import { publishedAuthorities } from '#node/partners/key-server/backend/published-authorities.ts';
import { servePublicKeys } from '#node/partners/key-server/backend/server.ts';
import { type Publications, publicationAt } from '#node/partners/key-server/serve-publications.ts';
import { keysClient } from '#node/pki/keys/client.ts';
import { validateClient } from '#node/pki/revocation/client.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import { timeZoneOf } from '#node/platform/config/time-zone.ts';
import { fetchClient } from '#node/platform/fetch/client.ts';
import type { ProcessContext, StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { isLogUnavailable } from '#node/storage/ledger/execute.ts';
import { feedModels } from '#node/storage/ledger/models-feed.ts';
import { textFile } from '#node/storage/ledger/text-file.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { ReadModels } from '#projections/read-models.ts';
import { ACCESS_RULES } from './admin-router.ts';
import { withDowngradeGuard } from './api/downgrade-guard.ts';
import { adminJobs } from './jobs.ts';
import { startPublicServer } from './publications.ts';
import { createServices } from './services.ts';
import { startWebServer } from './web-server.ts';

export const start: StartProcess = (context) => startAdminServer(context, () => Date.now());

/** `nowMs` is the clock of the services. `pageRoot` replaces the folder of the built admin UI. */
export async function startAdminServer(context: ProcessContext, nowMs: () => number, pageRoot?: string) {
  const { settings, layout, log } = context;
  await loadExtensions(settings.extensions);
  const shutdown = new ShutdownStack();
  const ledger = shutdown.add(ledgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(clusterClient(layout.ledgerSocket));
  const others = shutdown.add(othersClient(layout));
  const keys = shutdown.add(keysClient(layout));
  const fetch = shutdown.add(fetchClient(layout));
  const validate = shutdown.add(validateClient(layout));
  const quarantine = shutdown.add(quarantineClient(layout));
  const systemQueue = systemQueueClient(layout, quarantine);
  const models = new ReadModels(textFile(layout.modelTexts, { keeps: false }));
  const feed = shutdown.add(await feedModels(ledger, models));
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
  const reader = shutdown.add(recordReader(layout));
  const isOurs = (address: string): boolean => models.people.domainOf(address) !== null;
  const timeZone = timeZoneOf(settings);
  const traces = shutdown.add(await localTraces(layout, log, localRecords(reader, models), isOurs));
  const tally = shutdown.add(
    await openReportTally(layout, log, { isOurs, timeZone, isDemo: settings.tryOut }),
  );
  const ownReports = localReports(tally, (address) => models.people.organisationOf(address));
  const gateways = shutdown.add(otherGateways(cluster));
  const queryGateways = gatewayQuerier(traces, others, gateways);
  shutdown.add(await serveDeliveries(layout, queryGateways, log));
  const ownQueue = localQueue({ ...deps, journal, quarantine, traces });
  const queue = clusterQueue(ownQueue, gateways, others.waiting);
  const mailDeps = { ...deps, gateways, others };
  const alertMonitor = createAlertMonitor({ ...mailDeps, fetch, leads: () => leadsAlerts(cluster, others) });
  const backups = new BackupRunner(deps);
  const address = addressKeeper({ ...mailDeps, socket: process.env.SEALGATE_ADDRESS_SOCKET });
  const baseDeps = { ...deps, fetch, readings: readings(), alertMonitor, backups, address };
  const outbox = shutdown.add(sessionOutbox(baseDeps, localStore(layout, 'sessions', log)));
  const codes = codeClaims({ ...deps, cluster, others }, localStore(layout, 'used-codes', log));
  const removalDeps = { ...deps, traces, alertMonitor, removalLock: new Lock() };
  const sources = {
    ...baseDeps,
    outbox,
    codes,
    cluster,
    others,
    gateways,
    validate,
    journal,
    reader,
    queryGateways,
    localReports: ownReports,
    queue,
    archive: quarantine,
    eraseLocally: localErasure({ ...removalDeps, reader }),
    retention: createRetention({ ...removalDeps, tally, clock: watchClock(layout, log) }),
  };
  const { services, trace, checklist, drill, upgrading, tls, sharedSettings, rootJobs, within } =
    shutdown.add(createServices(sources, ACCESS_RULES));
  const servePeerRequest = peerRequestTable([
    ...services.system.peerHandlers,
    ...upgrading.peerHandlers,
    ...tls.peerHandlers,
    ...codes.peerHandlers,
    ...sharedSettings.peerHandlers,
    ...address.peerHandlers,
    ...drill.peerHandlers,
    ...checklist.peerHandlers,
    ...reportHandlers(ownReports),
    ...queueHandlers(ownQueue),
    endpointsHandler(context),
    alertEmailHandler(mailDeps),
  ]);
  shutdown.add(await serveTraces(layout, traces, servePeerRequest, log));
  const authorities = publishedAuthorities(models, nowMs);
  const publications: Publications = (path) => publicationAt(authorities().authorities, path);
  const crlServer = await startPublicServer(context, publications, tls);
  const lookups = { ...publicKeys(models, nowMs), keyAuthorization: tls.keyAuthorization };
  const published = settings.publish ? await servePublicKeys(layout, lookups, log) : null;
  const server = await startWebServer(context, {
    signIn: sources,
    services,
    trace,
    publications,
    within,
    flow: traces.flow,
    pageRoot,
  });
  shutdown.add(() => Promise.all([server.stop(), crlServer?.stop(), published?.close()]));
  // After the listeners: a failed start, such as a port in use, must not use up the password that is shown only once.
  const first = await waitFor(
    log,
    'the event log',
    () => ensureFirstOperator(ledger, { isDemo: settings.tryOut }),
    isLogUnavailable,
  );
  if (first) console.log(`First sign-in: name ${first.name}, password ${first.password} (shown only now)`);
  clearJobFolder(layout.root);
  const alerts = alertsJob(context, alertMonitor, services.status, traces.flow);
  const jobs = startJobs(log, [
    alerts,
    ...sharedSettings.jobs,
    ...address.jobs,
    ...rootJobs,
    ...adminJobs(sources, upgrading, tls),
  ]);
  shutdown.add(() => Promise.all([jobs.stop(), backups.stop()]));
  return { url: server.url, deps: sources, services, stop: () => shutdown.stop() };
}
