/**
 * Builds the ports of the management, one line for each topic.
 *
 * They are built once for the present, and again over the read models of each past moment that somebody looks at. So making a
 * port starts no timer, opens nothing and writes nothing: what runs by itself is started in `start.ts`.
 */

import { recordDisclosure } from '#node/admin/audit/record-disclosure.ts';
import { approvalsPort } from '#node/admin/features/access/approvals/approvals-service.ts';
import { breakGlassAlarms } from '#node/admin/features/access/operators/break-glass.ts';
import { operatorsPort } from '#node/admin/features/access/operators/operators-service.ts';
import type { SessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { signInPort } from '#node/admin/features/access/operators/sign-in-service.ts';
import { organisationsPort } from '#node/admin/features/access/organisations/organisations-service.ts';
import { scopedReach } from '#node/admin/features/access/organisations/scoped-services.ts';
import { rolesPort } from '#node/admin/features/access/roles/roles-service.ts';
import {
  checkpointStampAlarms,
  checkpointStampsPort,
} from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-service.ts';
import { auditReader } from '#node/admin/features/audit/log/audit-service.ts';
import { pastSources } from '#node/admin/features/audit/log/past-deps.ts';
import { pastPort } from '#node/admin/features/audit/log/past-service.ts';
import { logExportPort } from '#node/admin/features/audit/log-export/log-download.ts';
import { cloudGuidePort } from '#node/admin/features/mail/cloud/cloud-guide-service.ts';
import { cloudPort } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { cloudTests } from '#node/admin/features/mail/cloud/cloud-tests.ts';
import { doorPort } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import { mailboxPort } from '#node/admin/features/mail/demo/mailbox-service.ts';
import { devicesPort } from '#node/admin/features/mail/devices/devices-service.ts';
import { dkimPort } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { allTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { askingGateways } from '#node/admin/features/mail/messages/query-gateways.ts';
import { guardedRelease } from '#node/admin/features/mail/queue/guarded-release.ts';
import { digestPort } from '#node/admin/features/mail/queue/quarantine-digest.ts';
import { tlsOutPort } from '#node/admin/features/mail/tls-out/tls-out-service.ts';
import type { AlarmWatch } from '#node/admin/features/monitoring/alerts/alarm-watch.ts';
import { alarmsPort } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import { channelAlarms } from '#node/admin/features/monitoring/alerts/channel-alarms.ts';
import { statusPort } from '#node/admin/features/monitoring/status/status-service.ts';
import { pdfAdminPort } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { webmailPort } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { authoritiesPort } from '#node/admin/features/pki/authorities/authorities-service.ts';
import { issuancePort } from '#node/admin/features/pki/authorities/issuance-service.ts';
import { issuersPort } from '#node/admin/features/pki/authorities/issuers-service.ts';
import { certificatesPort } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { domainKeysPort } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { residentKeysPort } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import { importsPort } from '#node/admin/features/pki/imports/imports-service.ts';
import { keySearchPort } from '#node/admin/features/pki/key-search/key-search-service.ts';
import { keyHomePort } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { timeStampsPort } from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { decisionsPort } from '#node/admin/features/policy/decisions/decisions-service.ts';
import { noticesPort } from '#node/admin/features/policy/notices/notices-service.ts';
import type { recordReader } from '#node/admin/features/policy/records/record-reader.ts';
import { trialAnswers } from '#node/admin/features/policy/rules/dry-run-lookups.ts';
import { dryRuns } from '#node/admin/features/policy/rules/dry-runs.ts';
import { policyPort } from '#node/admin/features/policy/rules/policy-service.ts';
import { backupAlarms } from '#node/admin/features/system/backup/backup-alarms.ts';
import type { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { backupPort } from '#node/admin/features/system/backup/backup-service.ts';
import { clusterPort } from '#node/admin/features/system/cluster/cluster-service.ts';
import { systemAlarms } from '#node/admin/features/system/host/system-alarms.ts';
import { systemPort } from '#node/admin/features/system/host/system-service.ts';
import {
  applianceKeeper,
  networkAlarms,
  networkPort,
} from '#node/admin/features/system/network/network-service.ts';
import { renewalAlarms } from '#node/admin/features/system/server-certificates/renew-by-acme.ts';
import { serverCertificatesPort } from '#node/admin/features/system/server-certificates/server-certificates-service.ts';
import { takeUp } from '#node/admin/features/system/settings/apply-settings.ts';
import { settingsPort } from '#node/admin/features/system/settings/settings-service.ts';
import { setupPort } from '#node/admin/features/system/setup/setup-service.ts';
import { upgradeAlarms } from '#node/admin/features/system/upgrade/upgrade-alarms.ts';
import { upgrades } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import { directoryPort } from '#node/admin/features/users/directory/directory-service.ts';
import { directoriesPort } from '#node/admin/features/users/directory-sync/directories-service.ts';
import type { readings } from '#node/admin/features/users/directory-sync/readings.ts';
import { erasurePort } from '#node/admin/features/users/erasure/erasure-service.ts';
import { deputiesPort } from '#node/admin/features/users/users/delegates-service.ts';
import { peoplePort } from '#node/admin/features/users/users/users-service.ts';
import type { AlarmSources } from '#node/admin/server/api/alarm-source.ts';
import type { AdminPorts } from '#node/admin/server/api/context.ts';
import type { PortParts } from '#node/admin/server/api/service-deps.ts';
import { tokensPort } from '#node/admin/server/rest/tokens-service.ts';
import type { clusterClient } from '#node/cluster/administration/client.ts';
import type { othersClient } from '#node/cluster/peer/others-client.ts';
import { installerAt } from '#node/host/upgrade/installer.ts';
import { askedPeople } from '#node/mail/protect/directory/directory-cache.ts';
import { caSettingsOf } from '#node/pki/ca/ca-ports.ts';
import { certificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import type { validateClient } from '#node/pki/revocation/client.ts';
import { certificateJudge } from '#node/pki/validation/certificate-validator.ts';
import type { fetchClient } from '#node/platform/fetch/client.ts';
import type { openJournal } from '#node/storage/trace/journal.ts';
import { ACCESS_RULES } from './admin-router.ts';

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
    // One line for each topic that has alarms of its own (docs/development/developing.md).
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
    approvals: approvalsPort(parts, ACCESS_RULES),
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
