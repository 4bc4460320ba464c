/**
 * Builds the ports of the management, one line for each topic.
 *
 * They are built once for the present, and again over the read models of each past moment that somebody looks at. So making a
 * port starts no timer, opens nothing and writes nothing: what runs by itself is started in `start.ts`.
 */

import { recordDisclosure } from '#node/audit/record-disclosure.ts';
import { caSettingsOf } from '#node/ca/ca-settings.ts';
import { certificateAuthority } from '#node/ca/certificate-authority.ts';
import type { fetchClient } from '#node/fetch/client.ts';
import type { clusterClient } from '#node/ledger/cluster-client.ts';
import type { othersClient } from '#node/peer/others-client.ts';
import { askedPeople } from '#node/protect/answers/asked-people.ts';
import { certificateJudge } from '#node/protect/answers/certificate-judge.ts';
import type { openJournal } from '#node/trace/journal.ts';
import { installerAt } from '#node/upgrade/installer.ts';
import type { validateClient } from '#node/validate/client.ts';
import type { AlarmWatch } from '#node/web/alarms/alarm-watch.ts';
import { alarmsPort } from '#node/web/alarms/alarms-adapter.ts';
import { channelAlarms } from '#node/web/alarms/channel-alarms.ts';
import type { AlarmSources } from '#node/web/api/alarm-source.ts';
import type { AdminPorts } from '#node/web/api/context.ts';
import type { PortParts } from '#node/web/api/port-parts.ts';
import { approvalsPort } from '#node/web/approvals/approvals-adapter.ts';
import { auditReader } from '#node/web/audit/audit-adapter.ts';
import { pastPort } from '#node/web/audit/past-adapter.ts';
import { pastSources } from '#node/web/audit/past-sources.ts';
import { authoritiesPort } from '#node/web/authorities/authorities-adapter.ts';
import { issuancePort } from '#node/web/authorities/issuance-adapter.ts';
import { issuersPort } from '#node/web/authorities/issuers-adapter.ts';
import { backupPort } from '#node/web/backup/backup-adapter.ts';
import { backupAlarms } from '#node/web/backup/backup-alarms.ts';
import type { BackupRunner } from '#node/web/backup/backup-runner.ts';
import { certificatesPort } from '#node/web/certificates/certificates-adapter.ts';
import {
  checkpointStampAlarms,
  checkpointStampsPort,
} from '#node/web/checkpoint-stamps/checkpoint-stamps-adapter.ts';
import { cloudPort } from '#node/web/cloud/cloud-adapter.ts';
import { cloudGuidePort } from '#node/web/cloud/cloud-guide-adapter.ts';
import { cloudTests } from '#node/web/cloud/cloud-tests.ts';
import { clusterPort } from '#node/web/cluster/cluster-adapter.ts';
import { decisionsPort } from '#node/web/decisions/decisions-adapter.ts';
import { devicesPort } from '#node/web/devices/devices-adapter.ts';
import { directoryPort } from '#node/web/directory/directory-adapter.ts';
import { directoriesPort } from '#node/web/directory-sync/directories-adapter.ts';
import type { readings } from '#node/web/directory-sync/readings.ts';
import { dkimPort } from '#node/web/dkim/dkim-adapter.ts';
import { domainKeysPort } from '#node/web/domain-keys/domain-keys-adapter.ts';
import { doorPort } from '#node/web/door/door-adapter.ts';
import { erasurePort } from '#node/web/erasure/erasure-adapter.ts';
import { importsPort } from '#node/web/imports/imports-adapter.ts';
import { keyHomePort } from '#node/web/key-home/key-home-adapter.ts';
import { keySearchPort } from '#node/web/key-search/key-search-adapter.ts';
import { logExportPort } from '#node/web/log-export/log-download.ts';
import { tokensPort } from '#node/web/machines/tokens-adapter.ts';
import { mailboxPort } from '#node/web/mailbox/mailbox-adapter.ts';
import { allTraces } from '#node/web/mails/all-traces.ts';
import type { askingGateways } from '#node/web/mails/ask-gateways.ts';
import { applianceKeeper, networkAlarms, networkPort } from '#node/web/network/network-adapter.ts';
import { noticesPort } from '#node/web/notices/notices-adapter.ts';
import { breakGlassAlarms } from '#node/web/operators/break-glass.ts';
import { operatorsPort } from '#node/web/operators/operators-adapter.ts';
import type { SessionOutbox } from '#node/web/operators/session-outbox.ts';
import { signInPort } from '#node/web/operators/sign-in-adapter.ts';
import { organisationsPort } from '#node/web/organisations/organisations-adapter.ts';
import { scopedReach } from '#node/web/organisations/scoped-ports.ts';
import { pdfAdminPort } from '#node/web/pdf/pdf-adapter.ts';
import { deputiesPort } from '#node/web/people/deputies-adapter.ts';
import { peoplePort } from '#node/web/people/people-adapter.ts';
import { dryRuns } from '#node/web/policy/dry-runs.ts';
import { policyPort } from '#node/web/policy/policy-adapter.ts';
import { trialAnswers } from '#node/web/policy/trial-answers.ts';
import { guardedRelease } from '#node/web/queue/guarded-release.ts';
import { digestPort } from '#node/web/queue/held-digest.ts';
import type { recordReader } from '#node/web/records/record-reader.ts';
import { residentKeysPort } from '#node/web/resident-keys/resident-keys-adapter.ts';
import { rolesPort } from '#node/web/roles/roles-adapter.ts';
import { renewalAlarms } from '#node/web/server-certificates/renew-by-acme.ts';
import { serverCertificatesPort } from '#node/web/server-certificates/server-certificates-adapter.ts';
import { settingsPort } from '#node/web/settings/settings-adapter.ts';
import { takeUp } from '#node/web/settings/take-up.ts';
import { setupPort } from '#node/web/setup/setup-adapter.ts';
import { statusPort } from '#node/web/status/status-adapter.ts';
import { systemPort } from '#node/web/system/system-adapter.ts';
import { systemAlarms } from '#node/web/system/system-alarms.ts';
import { timeStampsPort } from '#node/web/time-stamps/time-stamps-adapter.ts';
import { tlsOutPort } from '#node/web/tls-out/tls-out-adapter.ts';
import { upgrades } from '#node/web/upgrade/upgrade-adapter.ts';
import { upgradeAlarms } from '#node/web/upgrade/upgrade-alarms.ts';
import { webmailPort } from '#node/web/webmail/webmail-adapter.ts';

/** What the ports are made of: one set of read models, one clock, and the clients that the process keeps open. */
export interface PortSources extends PortParts {
  readonly nowMs: () => number;
  readonly alarmWatch: AlarmWatch;
  readonly cluster: ReturnType<typeof clusterClient>;
  readonly others: ReturnType<typeof othersClient>;
  readonly fetch: ReturnType<typeof fetchClient>;
  readonly outbox: SessionOutbox;
  readonly validate: ReturnType<typeof validateClient>;
  readonly journal: ReturnType<typeof openJournal>;
  readonly backups: BackupRunner;
  readonly reader: ReturnType<typeof recordReader>;
  readonly askTraces: ReturnType<typeof askingGateways>;
  readonly queue: Omit<AdminPorts['queue'], keyof ReturnType<typeof digestPort>>;
  readonly readings: ReturnType<typeof readings>;
}

/** The ports of the present, which lead to those of the past. */
export function presentPorts(parts: PortSources): ReturnType<typeof adminPorts> {
  const past: ReturnType<typeof pastPort> = pastPort(parts, (models, atMs) =>
    adminPorts(pastSources(parts, models, atMs), past),
  );
  const present = adminPorts(parts, past);
  return { ...present, stop: () => past.stop().then(present.stop) };
}

function adminPorts(parts: PortSources, past: AdminPorts['past']) {
  const { settings, ledger, keys, models, nowMs, cluster, others, fetch, validate } = parts;
  const { journal, reader, askTraces, queue } = parts;
  const judge = certificateJudge(models, validate, nowMs);
  const authority = certificateAuthority({ ledger, keys }, caSettingsOf(settings));
  const people = askedPeople({ models, fetch, keys, nowMs });
  const trials = dryRuns(trialAnswers(parts, judge, people), settings.hostname, nowMs);
  const trace = allTraces(askTraces);
  const taking = takeUp(parts);
  const cloud = cloudPort(parts, cloudTests(parts, askTraces));
  const alarmSources: AlarmSources = {
    // One line for each topic that has alarms of its own (docs/developing.md).
    checkpointStamps: checkpointStampAlarms(models),
    channels: channelAlarms(parts),
    backup: backupAlarms(parts),
    signIn: breakGlassAlarms(parts),
    system: systemAlarms(parts),
    serverCertificates: renewalAlarms(parts),
    network: networkAlarms(applianceKeeper()),
    upgrade: upgradeAlarms(models),
  };
  const status = statusPort({ ...parts, cluster }, alarmSources);
  const upgrading = upgrades(parts, status, installerAt(process.env.SEALGATE_UPGRADE_SOCKET));
  const ports: AdminPorts = {
    status,
    alarms: alarmsPort(parts),
    certificates: certificatesPort({ ...parts, judge, authority }),
    imports: importsPort(parts),
    approvals: approvalsPort({ ...parts, nowMs }),
    keySearch: keySearchPort({ ...parts, fetch }),
    authorities: authoritiesPort({ ...parts, authority, askGateways: askTraces }),
    issuance: issuancePort(parts),
    issuers: issuersPort({ ...parts, fetch, nowMs }),
    people: peoplePort(parts),
    directory: directoryPort({ ...parts, fetch, people }),
    directories: directoriesPort(parts),
    deputies: deputiesPort({ ...parts, nowMs }),
    erasure: erasurePort({ ...parts, authority }),
    logExport: logExportPort(ledger, nowMs),
    disclose: (disclosure, by) => recordDisclosure(parts, disclosure, by),
    checkpointStamps: checkpointStampsPort(parts),
    policy: policyPort(parts, trials),
    decisions: decisionsPort({ ...parts, ask: askTraces, traces: trace, reader, journal, nowMs }),
    queue: guardedRelease({ ...queue, ...digestPort(parts) }, parts),
    tlsOut: tlsOutPort({ ...parts, fetch }),
    pdf: pdfAdminPort({ ...parts, nowMs }),
    webmail: webmailPort({ ...parts, traces: trace }),
    notices: noticesPort({ ...parts, nowMs }),
    domainKeys: domainKeysPort({ ...parts, authority }),
    residentKeys: residentKeysPort({ ...parts, cluster }),
    timeStamps: timeStampsPort({ ...parts, fetch, judge, nowMs }),
    backups: backupPort(parts, () => ports.status.status()),
    system: systemPort(parts, { status: () => ports.status.status() }),
    serverCertificates: serverCertificatesPort(parts),
    network: networkPort(parts, applianceKeeper()),
    dkim: dkimPort({ ...parts, fetch }),
    door: doorPort(parts),
    signIn: signInPort(withoutWaitingSessions(parts), operatorsPort(parts)),
    settings: settingsPort(parts, taking),
    setup: setupPort({ ...parts, taking, people: peoplePort(parts), policy: policyPort(parts, trials) }),
    operators: operatorsPort(parts),
    roles: rolesPort(parts),
    tokens: tokensPort(parts),
    organisations: organisationsPort(parts),
    audit: auditReader(ledger, models),
    past,
    cloud,
    cloudGuide: cloudGuidePort({ ...parts, traces: trace, wordsOf: (name) => cloud.words({ name }) }),
    devices: devicesPort(parts),
    cluster: clusterPort({ ...parts, cluster, others }),
    upgrade: upgrading.port,
    keyHome: keyHomePort({ ...parts, cluster }),
    mailbox: settings.tryOut ? mailboxPort(parts) : null,
  };
  return {
    ports,
    trace,
    upgrading,
    within: scopedReach({ ports }, parts, askTraces),
    stop: () => trials.stop(),
  };
}

/** Sessions that still wait for the log are of the present. */
const withoutWaitingSessions = (parts: PortSources): PortSources =>
  parts.past ? { ...parts, outbox: { ...parts.outbox, waiting: () => [] } } : parts;
