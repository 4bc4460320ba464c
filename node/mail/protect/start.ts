/**
 * The `protect` process: takes sealed messages from the spool, runs them through the pipeline in worker threads that can be killed,
 * and queues the results. It is the only process that sees message content.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { createClusterClient } from '#node/cluster/administration/client.ts';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { lazyDocumentProcesses } from '#node/formats/inspection/lazy-processes.ts';
import { importDemoPartner } from '#node/mail/bootstrap/demo-partner.ts';
import { ensureInitialState } from '#node/mail/bootstrap/initial-state.ts';
import { catchUp } from '#node/mail/context/context.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { createSystemMailSigner, createSystemMailWriter } from '#node/mail/notices/system-mail.ts';
import { createOfflineActionCalls } from '#node/mail/offline/action-calls.ts';
import { followLog } from '#node/mail/offline/start-offline.ts';
import { watchGateways } from '#node/mail/offline/watch-gateways.ts';
import type { PipelineSettings, SpooledJob } from '#node/mail/pipeline/contracts/ports.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import type { PipelineResult } from '#node/mail/pipeline/pipeline.ts';
import { LOOKUP_PENDING } from '#node/mail/pipeline/plan/pending-lookups.ts';
import { createCertificateWaits } from '#node/mail/pipeline/requests/await-certificate.ts';
import { awaitLogHead } from '#node/mail/pipeline/requests/await-log-head.ts';
import { pruneConversationsJob } from '#node/mail/pipeline/requests/conversations.ts';
import { createRequestHandler } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { createPastStateLoader } from '#node/mail/pipeline/requests/past-state.ts';
import { createListenerOrganisationLookup } from '#node/mail/pipeline/requests/policy-scope.ts';
import { ReplyOrder } from '#node/mail/pipeline/requests/reply-order.ts';
import { openOutbox } from '#node/mail/protect/outbox/outbox.ts';
import { createSmsSender } from '#node/mail/sms/sms.ts';
import { createTlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { tlsReportsJob } from '#node/mail/tls-reports/send-reports.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { startCertificateJobs } from '#node/pki/ca/certificate-jobs.ts';
import { startExternalEnrolment } from '#node/pki/ca/external-enrolment-job.ts';
import { startResponderCertificates, startServerCertificates } from '#node/pki/ca/process-certificates.ts';
import { withDomainKeyDiscovery } from '#node/pki/discovery/discovering-search.ts';
import { createPartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { createKeyProvisioner } from '#node/pki/keyring/provision-keys.ts';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import { createValidateClient } from '#node/pki/revocation/client.ts';
import { createTimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { publicRootsHost } from '#node/pki/validation/root-download.ts';
import { trackUntrustedCas } from '#node/pki/validation/untrusted-authorities.ts';
import { watchClock } from '#node/platform/clock/clock-watch.ts';
import { createFetchClient } from '#node/platform/fetch/client.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts';
import { watchRunLevel } from '#node/platform/levels/run-level.ts';
import type { ProcessContext, StartProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { waitFor } from '#node/platform/runtime/wait-for.ts';
import { gatewayNames } from '#node/platform/service-address/gateway-names.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';
import { openDecisionRecords } from '#node/storage/decisions/record-writer.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { type ClusterMember, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { createFileRecycler } from '#node/storage/spool/spare-files.ts';
import { createSpoolReader } from '#node/storage/spool/spool-reader.ts';
import { createDeliveriesClient } from '#node/storage/trace/deliveries.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { noticeTraceId, traceNotice } from '#node/storage/trace/notice-trace.ts';
import { createSentMessagesClient } from '#node/storage/trace/sent-messages.ts';
import { ReadModels } from '#projections/read-models.ts';
import { createChallengeHandler } from './keys/acme-challenges.ts';
import { expiryNoticesJob } from './keys/expiry-notices.ts';
import { createCertificateActivation } from './keys/learning/activate-certificates.ts';
import { createCapabilityLearner, toStoredCapabilities } from './keys/learning/learn-capabilities.ts';
import { awaitSignerImports, createStoredKeyCheck, type PendingKeys } from './keys/learning/pending-keys.ts';
import { refreshPartnerKeysJob } from './keys/learning/refresh-partner-keys.ts';
import { createCertificateImporter } from './keys/learning/store-certificate.ts';
import { createFoundKeyImporter } from './keys/learning/store-found-keys.ts';
import { createOpenPgpKeyImporter } from './keys/learning/store-openpgp-key.ts';
import { createFirstUseHandler } from './keys/learning/trust-on-first-use.ts';
import type { Fact } from './outbox/outbox.ts';
import { createAddInBackend } from './partners/add-in/add-in-backend.ts';
import { retryUntilOffline } from './partners/await-offline.ts';
import { issueUploadLinks } from './partners/contact/upload-links.ts';
import { createPdfPasswordHandler } from './partners/pdf/pdf-passwords.ts';
import { pendingPasswordsJob } from './partners/pdf/pending-passwords.ts';
import { voidUndisclosedPasswords } from './partners/pdf/undisclosed-passwords.ts';
import { startPortalBackend } from './partners/portal/start-backend.ts';
import { storeNumber } from './partners/sms/store-number.ts';
import { accountChangesJob } from './partners/webmail/account-changes.ts';
import { deliverMailboxPassword } from './partners/webmail/deliver-password.ts';
import { createMailboxHandler } from './partners/webmail/mailbox-requests.ts';
import { createRecallHandler, findRecalledRecipients } from './partners/webmail/sender-requests.ts';
import { startWebmail } from './partners/webmail/start-webmail.ts';
import { createPipelineStateWriter } from './port/pipeline-state.ts';
import { servePolicyLease } from './publishing/policy-lease.ts';
import { cloudServersJob } from './publishing/publish-cloud.ts';
import { receiveConfigJob } from './publishing/publish-config.ts';
import { letterheadsJob } from './publishing/publish-letterheads.ts';
import { createPreviewGate } from './quarantine/preview-gate.ts';
import { serveQuarantine } from './quarantine/quarantine-server.ts';
import { applyReleaseRequest, createMethodFinder, releaseJob } from './quarantine/release-watcher.ts';
import { issueProofsJob } from './reports/proofs/issue-proofs.ts';
import { signReportsJob } from './reports/sign-reports.ts';
import { createArchiveCalls } from './spool/archive-calls.ts';
import { createDelayNotices } from './spool/delay-notices.ts';
import { createDispatcher, isSmallMessage, openInFlight } from './spool/dispatcher.ts';
import { createMessageFinisher } from './spool/finish-message.ts';
import { createProtectPool } from './spool/protect-pool.ts';
import { quarantineMessage } from './spool/quarantine-message.ts';
import { withArrivalRecording } from './spool/record-cloud-arrival.ts';
import { useSmallPools } from './spool/small-pools.ts';
import { createSpoolCommands } from './spool/spool-commands.ts';
import { findStoppedEntries } from './spool/stopped-entries.ts';
import { openSystemQueue } from './spool/system-queue.ts';
import { tlsFallbackJob } from './spool/tls-fallback.ts';

/** The share of a message's time limit that scanning may use. */
const SCAN_TIMEOUT_SHARE = 0.75;
/** At shutdown. Documents and pictures can take longer than the supervisor waits, so their messages are left for the next start. */
const DOCUMENTS_STOP_WAIT_MS = 5000;

type Deps = Awaited<ReturnType<typeof connect>>;

export const start: StartProcess = async (context) => {
  const { settings, layout, log } = context;
  useSmallPools();
  await loadExtensions(settings.extensions);
  mkdirSync(layout.spoolQuarantine, { recursive: true, mode: FOLDER_MODE });
  const shutdown = new ShutdownStack();
  const deps = await connect(context, shutdown);
  const { models, ledger, cluster, keys, search, directory } = deps;
  const handleRequest = buildRequestHandler(deps, shutdown);

  const receiveConfig = receiveConfigJob(layout, models, log);
  shutdown.add(startJobs(log, [receiveConfig, cloudServersJob(deps), letterheadsJob(deps)]));
  const refreshPolicy = (): Promise<void> => catchUp(deps).then(receiveConfig.publishRecipients);
  shutdown.add(await servePolicyLease(layout, models, () => ledger.status(), refreshPolicy, log));
  startCertificateRenewal(deps, shutdown);

  const pipeline = startPipeline(deps, handleRequest);
  const { pool, dispatcher } = pipeline;
  const runLevel = watchRunLevel(layout, log);
  const isPaused = (): boolean => runLevel() === 'stopped';
  const commands = createSpoolCommands({ ...deps, ...pipeline, reasons: deps.state.reasons, isPaused });
  const quarantineServer = await serveQuarantine(
    layout,
    pool,
    createPreviewGate(ledger, deps.nowMs),
    {
      ...commands,
      ...pipeline.archive.calls,
      ...createOfflineActionCalls(ledger),
      getOcrState: deps.documents.getOcrState,
    },
    log,
  );
  const addInPorts = { ...deps, handleRequest, write: createSystemMailWriter(deps) };
  const portal = settings.portal ? await startPortalBackend(deps, createAddInBackend(addInPorts)) : null;
  const webmail = await startWebmail(deps);
  const onFault = (error: Error): void => log.error({ error: error.message }, 'fault');
  shutdown.add(await serveHeartbeat(layout.protectHeartbeatSocket, onFault));
  shutdown.add(pipeline.shutdown); // Added after the heartbeat, which must continue until the last message is done.

  const jobs = startJobs(log, [
    refreshPartnerKeysJob({
      ...deps,
      importUpdate: async (job) => (await pool.run(job, 'shared')).kind === 'done',
      isLeader: () => cluster.isLeader('partner-news'),
    }),
    releaseJob({
      ...deps,
      position: () => models.revision + pipeline.getSplitCount(),
      findAvailableMethods: createMethodFinder(models, handleRequest),
      hasNewKeys: (address, methods) => search.hasNewKeys(address, methods),
      async areResolved(addresses) {
        await directory.prefetch(addresses);
        return addresses.every((address) => !directory.getUserFacts(address).unknown);
      },
      applyRequest: (holdId, request) => applyReleaseRequest(layout, keys, holdId, request),
    }),
    pendingPasswordsJob({
      ...deps,
      sendMailboxPassword: (account, sender) => deliverMailboxPassword(deps, account, sender),
    }),
    accountChangesJob({
      ...deps,
      isLeader: () => cluster.isLeader('webmail-accounts'),
    }),
    deps.certificateWaits.releaseJob(deps.state.reasons, dispatcher.retry),
    pipeline.delayNotices.job,
    expiryNoticesJob(deps),
    pruneConversationsJob(deps),
    shutdown.add(signReportsJob(deps)),
    issueProofsJob({
      ...deps,
      write: createSystemMailWriter(deps),
      onIssued: pipeline.finisher.onProofsIssued,
    }),
    tlsFallbackJob(deps),
    ...(settings.send.tlsReports ? [tlsReportsJob({ ...deps, write: createSystemMailWriter(deps) })] : []),
  ]);
  const submit = (job: SpooledJob): void => {
    deps.replyOrder.enqueue(job.spoolId);
    dispatcher.submit({ ...job, isReplicated: pipeline.finisher.isReplicated() });
  };
  const reader = createSpoolReader(layout, submit, isPaused, dispatcher.has);
  // Stop every source of work at once, so that nothing new begins while the last messages finish.
  shutdown.add(() => {
    reader.stop();
    dispatcher.stop();
    setTimeout(() => void deps.documents.stop(), DOCUMENTS_STOP_WAIT_MS).unref();
    return Promise.all([jobs.stop(), quarantineServer.close(), portal?.stop(), webmail.stop()]);
  });
  return shutdown;
};

/** Connects to the other processes, initialises a new gateway and loads the read models. */
async function connect(context: ProcessContext, shutdown: ShutdownStack) {
  const { settings, layout, log } = context;
  const { node, hostname } = settings;
  const nowMs = (): number => Date.now();
  const state = createPipelineStateWriter(layout); // Before any wait, so that the last run's reasons do not linger.
  const eventLog = shutdown.add(createLedgerClient(layout.ledgerSocket));
  const cluster = shutdown.add(createClusterClient(layout.ledgerSocket));
  const keys = shutdown.add(createKeysClient(layout));
  const pdfKeys = shutdown.add(createPdfKeysClient(layout));
  const fetch = shutdown.add(createFetchClient(layout));
  const validate = shutdown.add(createValidateClient(layout));
  const createCa = (ledger: LedgerPort) =>
    createCertificateAuthority({ ledger, keys }, toCaSettings(settings));
  const initialise = (): Promise<void> => ensureInitialState(eventLog, createCa(eventLog), settings, nowMs());
  await waitFor(log, 'the event log and the keys', initialise, isUnavailable);
  if (settings.tryOut && !(await importDemoPartner(eventLog, layout, nowMs()))) {
    log.warn({}, 'the demo partner has not been created yet');
  }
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
  const { ledger, feed, mergeJob } = await followLog({
    ledger: eventLog,
    keys,
    layout,
    systemQueue,
    node,
    hostname,
    models,
    nowMs,
    log,
  });
  shutdown.add(feed);
  shutdown.add(startJobs(log, [mergeJob]));
  const certificateAuthority = createCa(ledger);
  feed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'cannot follow the event log');
    process.exit(1); // The supervisor restarts the process; messages stay in the spool.
  });
  const publicHost = (): string | null => publicRootsHost(settings, models);
  const search = createPartnerKeySearch({ models, fetch, keys, layout, nowMs, log, publicHost });
  const untrustedCas = shutdown.add(trackUntrustedCas(layout, nowMs));
  const forgetSigners = async (): Promise<void> =>
    untrustedCas.prune((address, atMs) => models.erasures.containsErasedAddress(address, atMs));
  shutdown.add(startJobs(log, [{ name: 'forget erased signers', intervalMs: 5000, run: forgetSigners }]));
  const directory = createDirectoryCache({ models, fetch, keys, nowMs });
  const isWritable = async (): Promise<boolean> => (await ledger.status()).writable;
  const isErased = (fact: Fact): boolean => models.erasures.containsErasedAddress(fact, fact.meta.atMs);
  const waitMs = settings.protect.lookupWaitMs;
  const clock = watchClock(layout, log);
  const signSystemMail = createSystemMailSigner(models, { keys, hostname, scratch: layout.scratch });
  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'cannot write the message trace');
  const journal = shutdown.add(openJournal(layout.trace, 'protect', { onError }));
  const deliveries = shutdown.add(createDeliveriesClient(layout));
  const write = createSystemMailWriter({ layout, systemQueue, journal, hostname, nowMs, signSystemMail });
  const validator = createCertificateValidator(models, validate, nowMs, untrustedCas.recordUntrusted);
  return {
    settings,
    layout,
    log,
    node,
    hostname,
    nowMs,
    models,
    feed,
    state,
    ledger,
    cluster,
    keys,
    pdfKeys,
    fetch,
    certificateAuthority,
    untrustedCas,
    outbox: shutdown.add(openOutbox({ layout, ledger, onSizeChange: state.setOutboxSize, log, isErased })),
    documents: shutdown.add(lazyDocumentProcesses(settings.protect.ocr, log)),
    conversations: shutdown.add(openMarkStore(layout.conversations, nowMs)),
    replyOrder,
    gateways: shutdown.add(watchGateways(cluster, ledger)),
    hasOtherGateways: () => otherGateways.length > 0,
    systemQueue,
    sentMessages: shutdown.add(createSentMessagesClient(layout)),
    findDeliveries: deliveries.find,
    hasCorrespondedWith: deliveries.hasCorrespondedWith,
    clock,
    signSystemMail,
    journal,
    sms: createSmsSender({ models, directory, keys, fetch, write, journal, layout, node, nowMs, log }),
    validator,
    timeStamp: createTimeStampProvider({ models, fetch, keys, validator, nowMs, log }),
    search: withDomainKeyDiscovery(search, { models, feed, ledger, fetch, node, nowMs }),
    directory,
    loadPastState: createPastStateLoader({
      models,
      layout,
      nowMs,
      clock,
      ledger: eventLog,
      validate,
      directory,
      createDirectory: (pastModels) => createDirectoryCache({ models: pastModels, fetch, keys, nowMs }),
    }),
    isWritable,
    certificateWaits: createCertificateWaits({ models, directory, nowMs, waitMs, isWritable }),
  };
}

/** Handles the requests of the worker threads. */
function buildRequestHandler(deps: Deps, shutdown: ShutdownStack): CallMain {
  const learnPorts = { ...deps, pendingImports: new Map() as PendingKeys };
  const learnCapabilities = createCapabilityLearner(deps);
  const { keepInactive, activateFor, job } = shutdown.add(
    createCertificateActivation({ ...deps, learnCapabilities }),
  );
  shutdown.add(startJobs(deps.log, [job]));
  const importCertificate = createCertificateImporter({ ...learnPorts, keepInactive });
  const linkPorts = { ...deps, write: createSystemMailWriter(deps) };
  const handleRequest = createRequestHandler({
    ...deps,
    awaitLogHead: (logHead) => awaitLogHead(deps, logHead),
    provision: createKeyProvisioner(deps),
    handleAnnouncement: (announcement) => {
      const { capabilities, untrustedSigner } = announcement;
      if (capabilities && !untrustedSigner)
        void learnCapabilities({ ...announcement, capabilities: toStoredCapabilities(capabilities) });
      importCertificate(announcement);
    },
    async activateCertificates(recipients) {
      await awaitSignerImports(learnPorts, recipients);
      await activateFor(recipients);
    },
    trustOnFirstUse: createFirstUseHandler(deps),
    importOpenPgpKey: createOpenPgpKeyImporter(learnPorts),
    areKeysStored: createStoredKeyCheck(learnPorts),
    pdfPassword: retryUntilOffline(deps, createPdfPasswordHandler(deps)),
    mailbox: retryUntilOffline(deps, createMailboxHandler(deps)),
    recall: createRecallHandler({ ...deps, write: createSystemMailWriter(deps) }),
    findRecalledRecipients: (message) => findRecalledRecipients(deps, message),
    findStoppedEntries: (request) => findStoppedEntries(deps.ledger, request),
    phoneNumber: (request) => storeNumber(deps, request),
    uploadLinks: (request) => issueUploadLinks(linkPorts, request),
    importFoundKeys: createFoundKeyImporter(deps),
    readDocuments: deps.documents.read,
    lookUpTls: createTlsLookup(deps),
    challenges: createChallengeHandler({ ...deps, waitForModels: () => catchUp(deps) }),
    findListenerOrganisation: createListenerOrganisationLookup(deps.settings),
  });
  return withArrivalRecording(deps, handleRequest);
}

function startCertificateRenewal(deps: Deps, shutdown: ShutdownStack): void {
  const { settings, layout, log, node, hostname, nowMs } = deps;
  const { models, feed, ledger, cluster, keys, fetch, certificateAuthority, directory, isWritable } = deps;
  const common = { ports: { ledger, keys }, models, node, log, nowMs, isWritable };
  // In this order, because the leader check fails without a majority, and the jobs would log that at every poll.
  const isLeader = async (job: string): Promise<boolean> => (await isWritable()) && cluster.isLeader(job);
  const ports = { ledger, keys, fetch, models, directory, nowMs, waitForModels: () => catchUp(deps) };
  const externalCa = { ports, settings: toCaSettings(settings) };
  shutdown.add(
    startCertificateJobs({ ...common, certificateAuthority, feed, isLeader, external: externalCa }),
  );
  shutdown.add(
    startExternalEnrolment({
      ...externalCa,
      hasWaitingMessage: deps.certificateWaits.hasWaitingMessage,
      node,
      log,
      isActive: () => isLeader('crl'),
    }),
  );
  const folders = [layout.receiveTls, layout.webTls, layout.publishTls];
  const aliases = gatewayNames(deps.settings).slice(1);
  shutdown.add(startServerCertificates({ ...common, hostname, aliases, folders }));
  shutdown.add(startResponderCertificates({ ...common, folder: layout.ocspResponder }));
}

/** The worker pool, and the dispatcher that feeds it and records each result. */
function startPipeline(deps: Deps, handleRequest: CallMain) {
  const { settings, layout, log, node, hostname, nowMs, keys, journal } = deps;
  const shutdown = new ShutdownStack();
  const inFlight = shutdown.add(openInFlight(join(layout.spoolQuarantine, 'running')));
  const records = shutdown.add(openDecisionRecords(settings, layout, log));
  const finisher = shutdown.add(
    createMessageFinisher(layout, shutdown.add(createFileRecycler(layout.spoolSpare)), log),
  );
  const workerOptions = {
    memoryMb: settings.protect.workerMemoryMb,
    timeoutMs: settings.protect.mailTimeoutMs,
    workerData: {
      layout,
      node,
      hostname,
      upstreamGatewayListeners: settings.receive.listeners.flatMap(({ name, afterGateway }) =>
        afterGateway ? [name] : [],
      ),
      isRendererEnabled: settings.render !== undefined,
      extensions: settings.extensions,
      timeZone: settings.timeZone,
      hidesInternalHosts: settings.protect.hideInternalHosts,
      tlsFallbackIgnoresPolicy: settings.send.tlsFallbackIgnoresPolicy,
      decryptAddress: settings.protect.decryptAddress,
      scanning: {
        scanners: settings.scan.scanners,
        timeoutMs: settings.protect.mailTimeoutMs * SCAN_TIMEOUT_SHARE,
      },
      recordsDecisions: records !== null,
      lookups: { waitMs: settings.protect.lookupWaitMs, onFailure: settings.protect.onLookupFailure },
    } satisfies PipelineSettings,
    onRequest: handleRequest,
  };
  const pool = createProtectPool({
    ...workerOptions,
    workers: settings.protect.workers,
    perWorkerMax: 8, // Enough to keep both cores busy while others wait for fsync and signatures.
    isSmall: (job) => 'spoolId' in job && isSmallMessage(job),
    onEnter(job) {
      if (!('spoolId' in job)) return () => {};
      const leave = inFlight.begin(job.spoolId);
      deps.replyOrder.enter(job.spoolId);
      return () => {
        leave();
        deps.replyOrder.identify(job.spoolId); // In case it was not parsed.
      };
    },
  });
  const archive = shutdown.add(
    createArchiveCalls(() => createProtectPool({ ...workerOptions, workers: 1, perWorkerMax: 1 })),
  );
  shutdown.add(pool);
  /** Counts the messages with recipients split off into the quarantine that may already be releasable. */
  let splitCount = 0n;
  const onAbandon = (header: SpoolHeader): Promise<void> => voidUndisclosedPasswords(deps, header);
  const quarantine = (job: SpooledJob, reason: string): Promise<void> =>
    quarantineMessage(job, reason, { layout, keys, journal, finisher, nowMs, onAbandon });
  const delayNotices = createDelayNotices({
    ...deps,
    finisher,
    afterMs: settings.send.delayNoticeAfterMs,
    reasons: deps.state.reasons,
  });
  const dispatcher = createDispatcher<PipelineResult>(
    {
      pool,
      log,
      async settle(
        job,
        { report, records: decisionRecords, markers, hasRestoredQuarantineEntries, isSystemMail },
      ) {
        for (const record of decisionRecords) records?.write(record);
        const isDemo = settings.tryOut || undefined;
        const { bouncedNotice, ...decision } = report;
        if (!isSystemMail) journal.write({ atMs: nowMs(), event: 'decided', ...decision, isDemo });
        if (bouncedNotice)
          traceNotice(deps, noticeTraceId(report.spoolId), {
            atMs: nowMs(),
            channel: 'email',
            ...bouncedNotice,
          });
        deps.untrustedCas.recordMessage(report.verdict);
        await finisher.finish(job, report, markers);
        if (
          report.recipients.some((recipient) => recipient.why === LOOKUP_PENDING) ||
          hasRestoredQuarantineEntries
        )
          splitCount += 1n;
      },
      isInLocalSpool: ({ path }) => existsSync(path),
      isDelayNotified: delayNotices.hasNotified,
      findAwaited: (spoolId) => deps.replyOrder.findAwaited(spoolId),
      onWait(spoolId, reason) {
        deps.state.setWaitReason(spoolId, reason);
        if (reason === null) deps.replyOrder.remove(spoolId);
        else deps.replyOrder.defer(spoolId, reason);
      },
      quarantine,
    },
    layout.spoolQuarantine,
    inFlight.suspects,
  );
  shutdown.add(dispatcher.idle);
  return {
    pool,
    archive,
    dispatcher,
    finisher,
    delayNotices,
    quarantine,
    onAbandon,
    getSplitCount: () => splitCount,
    shutdown,
  };
}
