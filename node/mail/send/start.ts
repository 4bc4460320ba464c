/**
 * The `send` process: delivers sealed messages from the on-disk queue by SMTP.
 *
 * It holds only the queue key and serves no calls. It watches the queue folder for new messages, and receives commands
 * as files. In a cluster it reports progress to `peer`, and starts deliveries only while the fence is open
 * (node/cluster/shadow/clients/delivery-fence.ts).
 */

import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { createDeliveryFence } from '#node/cluster/shadow/clients/delivery-fence.ts';
import { createProgressClient } from '#node/cluster/shadow/clients/progress-client.ts';
import { watchSpoolPolicy } from '#node/cluster/shadow/protocol/spool-policy.ts';
import type { Router } from '#node/mail/routing/mailer-table.ts';
import { dialHost } from '#node/mail/smtp-client/dial-host.ts';
import { createTlsOptionsProvider } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import { parseAllowedRanges } from '#node/platform/fetch/address-guard.ts';
import { guardedExchange } from '#node/platform/fetch/guarded-request.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts';
import type { UnixListener } from '#node/platform/ipc/unix-listener.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ProcessContext, RunningProcess, StartProcess } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { createLetterheadReader } from '#node/storage/queue/letterhead-file.ts';
import { sealProofRequest, storeProofRequest } from '#node/storage/queue/proof-requests.ts';
import { parseQueueFileName, queueFileName } from '#node/storage/queue/queue-header.ts';
import { createQueueWriter } from '#node/storage/queue/queue-writer.ts';
import { withReportsSigned } from '#node/storage/queue/reports-to-sign.ts';
import { requestFallback } from '#node/storage/queue/tls-fallback.ts';
import { syncFolderEntries } from '#node/storage/spool/folder-sync.ts';
import { createFileRecycler } from '#node/storage/spool/spare-files.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { openCloudRoutes, waitsForAttribution } from './cloud-routes.ts';
import { type AccessTokenSource, createAccessTokenSource } from './connections/access-tokens.ts';
import { createSessionRecorder } from './connections/connector.ts';
import { createInternetDialler, type Dial, resolveWithSystemDns } from './connections/dial.ts';
import { createProviderLookup } from './destinations/throttle.ts';
import { type OpenBox, openQueueKey } from './queue/queue-key.ts';
import { openQueuedMessage } from './queue/queued-message.ts';
import type { SendTrace } from './queue/send-trace.ts';
import { openStateJournal } from './queue/state-journal.ts';
import { watchFolder } from './queue/watched-folder.ts';
import { type CommandRunner, createCommandRunner, createEtrnRequestHandler } from './queue-commands.ts';
import { createRouteTable } from './route-table.ts';
import { createRouteTestHandler, toTestedRoute } from './route-test.ts';
import { Scheduler } from './scheduler.ts';
import { createReportEnqueuer, type OriginalReader } from './settlement/reports.ts';
import { createSettlement } from './settlement/settlement.ts';
import { createDaneChecks } from './tls/dane-check.ts';
import { openTlsStatistics } from './tls/tls-statistics.ts';
import { startWebmailPoller } from './webmail/poller.ts';
import { openWebmailRoutes, waitsForWebmail } from './webmail-routes.ts';

const TEMP_FILE_AGE_MS = HOUR_MS; // Even the largest message on the slowest disk is written in minutes.

const TICK_MS = 250; // The most that a retry can be late.
const STOP_TIMEOUT_MS = 10_000; // Half of the supervisor's timeout. An interrupted message is sent again after the next start.

export const start: StartProcess = (context) => startSending(context, Date.now);

/** `now` returns epoch milliseconds. `customDial` replaces the default way of connecting over the Internet. */
export async function startSending(
  context: ProcessContext,
  now: () => number,
  customDial?: Dial,
): Promise<RunningProcess> {
  const { settings, layout, log } = context;
  const { send, hostname } = settings;
  const shutdown = new ShutdownStack();
  const statistics = shutdown.add(openTlsStatistics(layout, now, log));
  const isDemo = settings.tryOut;
  const dialAnywhere = customDial ?? shutdown.add(createInternetDialler(context, now, statistics)).dial;
  const dial: Dial = (spec, options) => dialAnywhere(spec, { ...options, isDemo });
  const openBox = openQueueKey(layout);
  await syncFolderEntries(layout.send); // The key must be durable before any message is sealed to it.
  for (const folder of [layout.queueCommands, layout.queueRequests])
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  removeStaleTempFiles(layout.queueIncoming, now());
  const onBroken = (error: Error): void => {
    log.fatal({ error: error.message }, 'cannot write the queue journal; delivery stopped');
    // Crash the process. Only the state on disk is valid now, and the next start reads it.
    setImmediate(() => {
      throw error;
    });
  };
  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'cannot write the message trace');
  const traceJournal = shutdown.add(openJournal(layout.trace, 'send', { onError }));
  const writer = shutdown.add(withReportsSigned(createQueueWriter(layout), layout));
  const clock = watchClock(layout, log);
  const journal = await openStateJournal(layout, log, onBroken, (state) => {
    // `delayTold`: the delay notification has already been sent (legacy name).
    const noticeAtMs = state.delayTold ? Infinity : state.queuedAtMs + send.delayNoticeAfterMs; // legacy name
    return Math.min(state.expiresAtMs, noticeAtMs) + clock.slackMs(state.queuedAtMs);
  });
  shutdown.add(journal);
  const trace: SendTrace = (record) => traceJournal.write(record);
  const spares = createFileRecycler(layout.queueSpare);
  const policy = watchSpoolPolicy(layout.spoolPolicy, (error) =>
    log.error({ error: error.message }, 'cannot read the cluster spool policy'),
  );
  const progress = shutdown.add(createProgressClient(layout, () => policy.current() !== null));
  shutdown.add(spares);
  const caFile = send.tlsCaFile ?? null;
  const cloudRoutes = await openCloudRoutes({ path: layout.queueCloud, openBox, caFile, log });
  const webmail = await openWebmailRoutes(layout.queueWebmail, openBox, log);
  const queueFilePath = (queueId: string): string => `${layout.queueReady}/${queueFileName(queueId)}`;
  let routeTable = createRouteTable(settings);
  const settlement = createSettlement({
    journal,
    trace,
    now,
    queueFilePath,
    spares,
    progress,
    clock,
    log,
    enqueueFollowUps: (followUps) =>
      writer.write(followUps.map(({ header, mail }) => ({ header, chunks: [Buffer.from(mail, 'base64')] }))),
    enqueueReport: createReportEnqueuer(
      writer,
      hostname,
      createOriginalReader(queueFilePath, openBox, log),
      createLetterheadReader(layout.queueLetterheads),
    ),
    requestFallback: (request) => requestFallback(layout, request),
    async storeProofRequest(id, request) {
      const sealed = sealProofRequest(layout, request);
      await storeProofRequest(layout, id, sealed);
      return sealed;
    },
    fallbackAfterMs: () => send.tlsFallbackAfterMs,
    getRetryPolicy: (address, route) => routeTable.getRetryPolicy(address, route),
    delayNoticeAfterMs: send.delayNoticeAfterMs,
    lifetimeMs: send.lifetimeMs,
  });
  const allowedRanges = parseAllowedRanges(settings.fetch.allowPrivate);
  const createTokenSource = (): AccessTokenSource =>
    createAccessTokenSource((request) => guardedExchange(request, allowedRanges, settings.fetch), now);
  const connectionSettings = {
    hostname,
    connectTimeoutMs: send.connectTimeoutMs,
    idleTimeoutMs: send.idleTimeoutMs,
    getTlsOptions: createTlsOptionsProvider(caFile),
    daneChecks: createDaneChecks(),
    getAccessToken: createTokenSource(),
  };
  const connectionsMax = send.perDestinationMax;
  const findProvider = createProviderLookup(send.providers, connectionsMax, resolveWithSystemDns, now);
  const recordSession = createSessionRecorder(statistics);
  const nowNs = (): bigint => process.hrtime.bigint();
  const runLevel = watchRunLevel(layout, log);
  const fence = createDeliveryFence({ path: layout.sendFence, progress, nowNs, log });
  const mailerTable: Router = (...request) => routeTable.router(...request);
  const common = { journal, settlement, fence, log };
  const scheduler = new Scheduler({
    ...common,
    isHalted: () => runLevel() === 'stopped' || runner.hasBacklog(),
    // In demo mode, the mailer table leads to the demo mailbox, and no cloud route may override it.
    router: webmail.wrapRouter(isDemo ? mailerTable : cloudRoutes.wrapRouter(mailerTable)),
    openBox,
    queueFilePath,
    destination: { dial, connectionSettings, connectionsMax, findProvider, recordSession, now, log },
    retry: send,
    lifetimeMs: send.lifetimeMs,
    longestWaitMs: () => routeTable.longestWaitMs,
  });
  const runner: CommandRunner = createCommandRunner({
    ...common,
    folder: layout.queueCommands,
    scheduler,
    trace,
    now,
  });
  const retryWebmail = (server?: string): void =>
    scheduler.tryNow(({ unreachable }) => waitsForWebmail(unreachable, server));
  const poller = await startWebmailPoller({
    layout,
    now,
    log,
    dial: (host, port, options) => dialHost(host, port, { ...options, isDemo }),
    onReachable: retryWebmail,
    gateway: settings.node,
  });
  webmail.subscribe((file) => {
    poller.update(file);
    retryWebmail();
  });
  cloudRoutes.subscribe(() => scheduler.tryNow(waitsForAttribution));
  const onQueueFile = (name: string, listed: boolean): void => {
    const queueId = parseQueueFileName(name);
    if (queueId !== null) scheduler.submit(queueId, listed);
  };
  const ready = await watchFolder(layout.queueReady, onQueueFile, log);
  const onRouteTest = createRouteTestHandler(layout.queueCommands, {
    dial,
    connectionSettings,
    createTokenSource,
    now,
    log,
    listRoutes: () => [
      ...routeTable.rows.map(toTestedRoute),
      ...(settings.tryOut ? [] : cloudRoutes.listRoutes()),
    ],
  });
  const onCommandFile = (name: string): void => {
    runner.onFile(name);
    onRouteTest(name);
  };
  const commands = await watchFolder(layout.queueCommands, onCommandFile, log);
  const onEtrn = createEtrnRequestHandler(layout.queueRequests, scheduler, log);
  const etrnRequests = await watchFolder(layout.queueRequests, onEtrn, log);
  // Not a background job: an exception here is a bug, and must restart the process.
  const tick = setInterval(() => scheduler.tick(), TICK_MS);
  const heartbeat = await startHeartbeat(context);
  log.info({ deferred: journal.waiting.size }, 'sending');
  // Stop every source of work at once, so that no delivery begins while the last ones finish.
  shutdown.add(() => {
    clearInterval(tick);
    for (const source of [ready, commands, etrnRequests, cloudRoutes, webmail, runner]) void source.stop();
    return Promise.all([scheduler.stop(STOP_TIMEOUT_MS), poller.stop(), heartbeat?.close()]);
  });
  return {
    stop: () => shutdown.stop(),
    async reload(next) {
      const nextTable = createRouteTable(next);
      if (isDeepStrictEqual(nextTable.rows, routeTable.rows)) return;
      routeTable = nextTable;
      scheduler.applyNewRoutes();
      log.info({ routes: nextTable.rows.length }, 'new routes are in use');
    },
  };
}

/** Returns null under a service unit whose permissions predate the heartbeat. Mail is still delivered. */
async function startHeartbeat({ layout, log }: ProcessContext): Promise<UnixListener | null> {
  const folder = dirname(layout.sendHeartbeatSocket);
  if (process.permission?.has('fs.write', layout.sendHeartbeatSocket) === false) {
    log.error({ folder }, 'the status shows send as down until it may read and write this folder');
    return null;
  }
  return serveHeartbeat(layout.sendHeartbeatSocket, (error) => log.error({ error: error.message }, 'fault'));
}

/** Reads what a delivery report quotes of a queued message. */
function createOriginalReader(
  queueFilePath: (queueId: string) => string,
  openBox: OpenBox,
  log: Log,
): OriginalReader {
  return async (queueId, withContent) => {
    try {
      const message = await openQueuedMessage(queueFilePath(queueId), openBox);
      const headerBytes = message.headerBytes();
      // Only a message that is small enough to be held in memory is returned in full.
      const content = withContent && message.memoryBytes > 0 ? (message.content() as Buffer) : null;
      message.close();
      return { headerBytes, content };
    } catch (error) {
      const { message } = error as Error;
      log.warn({ queueId, error: message }, 'cannot read the original message for a delivery report');
      return null; // The report is sent without the original.
    }
  };
}

/** Removes partial files that a crash left in the queue's incoming folder. */
function removeStaleTempFiles(folder: string, nowMs: number): void {
  mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const changedAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? nowMs;
    if (name.endsWith('.tmp') && nowMs - changedAtMs > TEMP_FILE_AGE_MS) rmSync(path, { force: true });
  }
}
