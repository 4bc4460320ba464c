/**
 * The `protect` process: takes sealed mails from the spool, runs them through the line in killable workers, queues what
 * leaves. The only process in which mails are open.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { clusterClient } from '#node/cluster/administration/client.ts';
import { loadExtensions } from '#node/formats/extensions/load-extensions.ts';
import { importDemoPartner } from '#node/mail/bootstrap/demo-partner.ts';
import { ensureFoundations } from '#node/mail/bootstrap/foundations.ts';
import { publishCloudServers } from '#node/mail/protect/cloud/publish-cloud.ts';
import { notingArrivals } from '#node/mail/protect/cloud/record-arrival.ts';
import { askedPeople } from '#node/mail/protect/directory/directory-cache.ts';
import { learner } from '#node/mail/protect/key-learning/learn-capabilities.ts';
import { type Keeping, keptKeys } from '#node/mail/protect/key-learning/pending-keys.ts';
import { certificateKeeper } from '#node/mail/protect/key-learning/store-certificate.ts';
import { foundKeyKeeper } from '#node/mail/protect/key-learning/store-found-keys.ts';
import { openPgpKeyKeeper } from '#node/mail/protect/key-learning/store-openpgp-key.ts';
import { watchEndings } from '#node/mail/protect/notices/expiry-notices.ts';
import { openOutbox } from '#node/mail/protect/outbox/outbox.ts';
import { pdfPasswords } from '#node/mail/protect/pdf/pdf-passwords.ts';
import { watchPdfWaits } from '#node/mail/protect/pdf/pending-passwords.ts';
import type { NewsJob } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { LineEnd } from '#node/mail/protect/pipeline/pipeline.ts';
import { LOOKUP_PENDING } from '#node/mail/protect/pipeline/plan/pending-lookups.ts';
import { startDesk } from '#node/mail/protect/portal-backend/start-backend.ts';
import { listenersOf } from '#node/mail/protect/requests/policy-scope.ts';
import { answersTo } from '#node/mail/protect/requests/request-handlers.ts';
import { keepSendingTlsReports } from '#node/mail/protect/tls-reports/send-reports.ts';
import { watchAccountChanges } from '#node/mail/protect/webmail/account-changes.ts';
import { isHandedOver } from '#node/mail/protect/webmail/hand-over-password.ts';
import { mailboxAnswers } from '#node/mail/protect/webmail/mailbox-requests.ts';
import { letterTakeBack } from '#node/mail/protect/webmail/recall-messages.ts';
import { startWebmail } from '#node/mail/protect/webmail/start-webmail.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { certificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { keepCertificates } from '#node/pki/ca/certificate-jobs.ts';
import { keepExternalCertificates } from '#node/pki/ca/external-enrolment-job.ts';
import { keepResponderCertificates } from '#node/pki/ca/responder-certificates.ts';
import { keepServerCertificates } from '#node/pki/ca/server-certificates.ts';
import { partnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import { equipper } from '#node/pki/keyring/provision-keys.ts';
import { keysClient, pdfKeysClient } from '#node/pki/keys/client.ts';
import { validateClient } from '#node/pki/revocation/client.ts';
import { timeStamps } from '#node/pki/time-stamps/time-stamp-client.ts';
import { certificateJudge } from '#node/pki/validation/certificate-validator.ts';
import { watchAuthorities } from '#node/pki/validation/untrusted-authorities.ts';
import { fetchClient } from '#node/platform/fetch/client.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts';
import { followRunLevel } from '#node/platform/levels/run-level.ts';
import type { StartProcess } from '#node/platform/runtime/running-process.ts';
import { keepRecords } from '#node/storage/decisions/record-writer.ts';
import { ledgerClient } from '#node/storage/ledger/client.ts';
import { feedModels } from '#node/storage/ledger/models-feed.ts';
import { textFile } from '#node/storage/ledger/text-file.ts';
import { keepSpares } from '#node/storage/spool/spare-files.ts';
import { spoolReader } from '#node/storage/spool/spool-reader.ts';
import { openJournal } from '#node/storage/trace/journal.ts';
import { ReadModels } from '#projections/read-models.ts';
import { watchPartnerNews } from './key-learning/refresh-partner-keys.ts';
import { signReports } from './notices/sign-reports.ts';
import { finishOwnMail, ownMails } from './notices/system-mail.ts';
import type { LineSettings, SpooledJob } from './pipeline/contracts/ports.ts';
import { writeWish } from './quarantine/apply-release-request.ts';
import { type LookJob, serveLooks } from './quarantine/quarantine-server.ts';
import { nowPossible, watchHeld } from './quarantine/release-watcher.ts';
import { tellDoor } from './receive-config/connection-policy.ts';
import { tellDevices } from './receive-config/devices.ts';
import { tellPolicyUntil } from './receive-config/policy-lease.ts';
import { publishReceivePolicy } from './receive-config/recipient-policy.ts';
import { challengeAnswers } from './requests/acme-challenges.ts';
import { useSmallPools } from './small-pools.ts';
import { dispatcher, isSmallMail } from './spool/dispatcher.ts';
import { endMail } from './spool/finish-message.ts';
import { openUnderWay } from './spool/in-flight.ts';
import { lineStateTeller } from './spool/pipeline-state.ts';
import { holdWhole } from './spool/quarantine-message.ts';
import { spoolCommands } from './spool/spool-commands.ts';
import { workerPool } from './workers/worker-pool.ts';

export const start: StartProcess = async (context) => {
  const { settings, layout, log } = context;
  useSmallPools();
  await loadExtensions(settings.extensions);
  mkdirSync(layout.spoolHold, { recursive: true, mode: FOLDER_MODE });
  const ledger = ledgerClient(layout.ledgerSocket);
  const keys = keysClient(layout);
  const fetch = fetchClient(layout);
  const nowMs = (): number => Date.now();
  const authority = certificateAuthority({ ledger, keys }, caSettingsOf(settings));
  await ensureFoundations(ledger, authority, settings, nowMs());
  if (settings.tryOut && !(await importDemoPartner(ledger, layout, nowMs()))) {
    log.warn({}, 'the mailbox has made no demonstration partner yet');
  }
  const models = new ReadModels(textFile(layout.modelTexts, { keeps: true }));
  const feed = await feedModels(ledger, models, { saves: true });
  feed.done.catch((error: Error) => {
    log.fatal({ error: error.message }, 'the log cannot be followed');
    process.exit(1); // The supervisor starts it again; mails stay in the spool.
  });
  const caughtUp = async (): Promise<void> => feed.reached((await ledger.head()).position);
  const pdfKeys = pdfKeysClient(layout);
  const { node, hostname } = settings;
  const state = lineStateTeller(layout);
  const outbox = openOutbox({ layout, ledger, onCount: state.facts, log });
  const finish = finishOwnMail(models, { keys, hostname, scratch: layout.scratch });
  const own = { node, nowMs, log, layout, hostname, finish };
  const pdfPorts = { models, feed, ledger, keys, pdfKeys, fetch, outbox, ...own };
  const validate = validateClient(layout);
  const seen = watchAuthorities(layout, nowMs);
  const judge = certificateJudge(models, validate, nowMs, seen.untrusted);
  const keeping: Keeping = new Map();
  const learnPorts = { models, judge, feed, ledger, outbox, keeping, node, log, nowMs };
  const search = partnerKeySearch({ models, fetch, keys, nowMs });
  const learners = [learner(learnPorts), certificateKeeper(learnPorts)];
  const people = askedPeople({ models, fetch, keys, nowMs });
  const answers = answersTo({
    models,
    judge,
    directory: people,
    equip: equipper({ models, feed, ledger, keys, authority, node, nowMs }),
    learn: (announced) => {
      for (const learn of learners) learn(announced);
    },
    keepOpenPgpKey: openPgpKeyKeeper(learnPorts),
    areKept: keptKeys(learnPorts),
    pdfPassword: pdfPasswords(pdfPorts),
    mailbox: mailboxAnswers(pdfPorts),
    takeBack: letterTakeBack(pdfPorts),
    search,
    keepFound: foundKeyKeeper({ models, judge, feed, ledger, node, nowMs }),
    timeStamp: timeStamps({ models, fetch, keys, judge, log, nowMs }),
    challenges: challengeAnswers({ models, seen: caughtUp, ledger, node, nowMs }),
    organisationOfListener: listenersOf(settings),
    nowMs,
  });
  const answer = notingArrivals({ models, ledger, node, nowMs, log }, answers);

  const receivePolicy = publishReceivePolicy(layout, models, log);
  const stopTellingDevices = tellDevices(layout, models, log);
  const stopTellingDoor = tellDoor(layout, models, log);
  const stopClouds = publishCloudServers({ layout, models, keys, log });
  const refreshPolicy = (): Promise<void> => caughtUp().then(receivePolicy.flush);
  const stopTelling = await tellPolicyUntil(layout, models, () => ledger.status(), refreshPolicy, log);
  const cluster = clusterClient(layout.ledgerSocket);
  const requestPorts = { ports: { ledger, keys }, models, node, log, nowMs };
  const stopChores = keepCertificates({
    ports: { ledger, keys },
    authority,
    models,
    feed,
    node: settings.node,
    nowMs,
    leads: (job) => cluster.leads(job),
    log,
  });
  const stopExternal = keepExternalCertificates({
    ports: { ledger, keys, fetch, models, nowMs, seen: caughtUp },
    settings: caSettingsOf(settings),
    node,
    log,
    mayAsk: async () => (await cluster.leads('crl')) && (await ledger.status()).writable,
  });
  const stopServers = keepServerCertificates({
    ...requestPorts,
    hostname,
    folders: [layout.receiveTls, layout.webTls, layout.publishTls],
  });
  const stopResponder = keepResponderCertificates({ ...requestPorts, folder: layout.responder });
  const underWay = openUnderWay(join(layout.spoolHold, 'running'));
  const records = keepRecords(settings, layout, log);
  const pool = workerPool<SpooledJob | NewsJob | LookJob, LineEnd>({
    entry: new URL('./worker.ts', import.meta.url),
    workers: settings.protect.workers,
    perWorkerMax: 8, // Enough to keep both cores busy while others wait for fsync and signatures.
    isSmall: (job) => 'spoolId' in job && isSmallMail(job),
    memoryMb: settings.protect.workerMemoryMb,
    timeoutMs: settings.protect.mailTimeoutMs,
    workerData: {
      layout,
      node,
      hostname,
      afterGateway: settings.receive.listeners.flatMap(({ name, afterGateway }) =>
        afterGateway ? [name] : [],
      ),
      render: settings.render !== undefined,
      extensions: settings.extensions,
      hidesInternalHosts: settings.protect.hideInternalHosts,
      recordsDecisions: records !== null,
      lookups: { waitMs: settings.protect.lookupWaitMs, onFailure: settings.protect.onLookupFailure },
    } satisfies LineSettings,
    onEnter: (job) => ('spoolId' in job ? underWay.begin(job.spoolId) : () => {}),
    answer,
  });
  const journal = openJournal(layout.trace, 'protect', {
    onError: (error) => log.error({ error: error.message }, 'trace not written'),
  });
  const spares = keepSpares(layout.spoolSpare);
  const ending = endMail(layout, spares, log);
  let splits = 0n;
  const hold = (job: SpooledJob, reason: string): Promise<void> =>
    holdWhole(job, reason, { layout, keys, journal, ending, nowMs });
  const dispatch = dispatcher<LineEnd>(
    {
      pool,
      log,
      async settle(job, { report, record }) {
        if (record !== null) records?.write(record);
        journal.write({ atMs: nowMs(), event: 'decided', ...report });
        seen.mail(report.verdict);
        await ending.end(job, report);
        if (report.recipients.some(({ why }) => why === LOOKUP_PENDING)) splits += 1n;
      },
      isHere: ({ path }) => existsSync(path),
      onWait: state.mail,
      hold,
    },
    layout.spoolHold,
    underWay.suspects,
  );
  const stopNews = watchPartnerNews({
    models,
    search,
    read: async (job) => (await pool.run(job, 'together')).kind === 'done',
    leads: () => cluster.leads('partner-news'),
    log,
  });
  const stopWatching = watchHeld({
    layout,
    position: () => models.position + splits,
    possible: nowPossible(models, answer),
    hasNews: (address, methods) => search.hasNews(address, methods),
    async areKnown(addresses) {
      await people.ask(addresses);
      return addresses.every((address) => !people.about(address).unknown);
    },
    writeWish: (holdId, wish) => writeWish(layout, keys, holdId, wish),
    nowMs,
    log,
  });
  const runLevel = followRunLevel(layout, log);
  const isPaused = (): boolean => runLevel() === 'stopped';
  const commands = spoolCommands({ layout, keys, dispatch, ending, reasons: state.reasons, hold, isPaused });
  const looks = await serveLooks(layout, (job) => pool.run(job, 'alone'), commands, log);
  const desk = settings.portal
    ? await startDesk(context, { models, ledger, keys, outbox, nowMs, finish })
    : null;
  const webmail = await startWebmail(context, { models, ledger, keys, pdfKeys, journal, finish, nowMs });
  const pulse = await serveHeartbeat(layout.protectPulseSocket, (error) =>
    log.error({ error: error.message }, 'fault'),
  );
  const stopPdfWaits = watchPdfWaits({
    ...pdfPorts,
    handMailboxOver: (account, sender) => isHandedOver(pdfPorts, account, sender),
  });
  const stopAccounts = watchAccountChanges({ ...pdfPorts, leads: () => cluster.leads('webmail-accounts') });
  const stopEndings = watchEndings({ settings, layout, models, ledger, log, nowMs });
  const write = ownMails({ layout, hostname, nowMs, finish });
  const stopTlsReports = keepSendingTlsReports({ settings, layout, fetch, write, nowMs, log });
  const stopReports = signReports({ layout, keys, finish, log });
  const reader = spoolReader(layout, dispatch.take, isPaused, dispatch.has);
  return {
    async stop() {
      // Together: no mail is begun from here on, while the last ones end.
      reader.stop();
      dispatch.stop();
      stopTlsReports();
      await Promise.all([
        ...[stopWatching(), stopNews(), stopPdfWaits(), stopAccounts(), stopEndings(), stopReports()],
        ...[looks.close(), desk?.stop(), webmail.stop()],
      ]);
      await dispatch.idle();
      await pool.stop();
      spares.stop();
      seen.stop();
      await ending.close();
      await pulse.close();
      receivePolicy.stop();
      stopTellingDevices();
      stopTellingDoor();
      stopClouds();
      await stopTelling();
      stopServers();
      stopResponder();
      stopExternal();
      await stopChores();
      await outbox.stop();
      await feed.stop();
      underWay.close();
      journal.close();
      await records?.close();
      ledger.close();
      cluster.close();
      keys.close();
      pdfKeys.close();
      fetch.close();
      validate.close();
    },
  };
};
