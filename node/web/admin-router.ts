/**
 * The router of the management: one name for each topic. The page and the command line import its type, nothing else.
 */

import { alarmsProcedures } from '#node/web/alarms/alarms-procedures.ts';
import { router } from '#node/web/api/trpc.ts';
import { approvalsProcedures } from '#node/web/approvals/approvals-procedures.ts';
import { auditProcedures } from '#node/web/audit/audit-procedures.ts';
import { authoritiesProcedures } from '#node/web/authorities/authorities-procedures.ts';
import { issuanceProcedures } from '#node/web/authorities/issuance-procedures.ts';
import { issuersProcedures } from '#node/web/authorities/issuers-procedures.ts';
import { backupProcedures } from '#node/web/backup/backup-procedures.ts';
import { certificatesProcedures } from '#node/web/certificates/certificates-procedures.ts';
import { checkpointStampsProcedures } from '#node/web/checkpoint-stamps/checkpoint-stamps-procedures.ts';
import { cloudGuideProcedures } from '#node/web/cloud/cloud-guide-procedures.ts';
import { cloudProcedures } from '#node/web/cloud/cloud-procedures.ts';
import { clusterProcedures } from '#node/web/cluster/cluster-procedures.ts';
import { decisionsProcedures } from '#node/web/decisions/decisions-procedures.ts';
import { devicesProcedures } from '#node/web/devices/devices-procedures.ts';
import { directoryProcedures } from '#node/web/directory/directory-procedures.ts';
import { directoriesProcedures } from '#node/web/directory-sync/directories-procedures.ts';
import { dkimProcedures } from '#node/web/dkim/dkim-procedures.ts';
import { domainKeysProcedures } from '#node/web/domain-keys/domain-keys-procedures.ts';
import { doorProcedures } from '#node/web/door/door-procedures.ts';
import { erasureProcedures } from '#node/web/erasure/erasure-procedures.ts';
import { importsProcedures } from '#node/web/imports/imports-procedures.ts';
import { keyHomeProcedures } from '#node/web/key-home/key-home-procedures.ts';
import { keySearchProcedures } from '#node/web/key-search/key-search-procedures.ts';
import { logExportProcedures } from '#node/web/log-export/log-export-procedures.ts';
import { type ListedProcedure, procedureList } from '#node/web/machines/procedure-list.ts';
import { tokensProcedures } from '#node/web/machines/tokens-procedures.ts';
import { mailboxProcedures } from '#node/web/mailbox/mailbox-procedures.ts';
import { mailsProcedures } from '#node/web/mails/mails-procedures.ts';
import { networkProcedures } from '#node/web/network/network-procedures.ts';
import { noticesProcedures } from '#node/web/notices/notices-procedures.ts';
import { operatorsProcedures } from '#node/web/operators/operators-procedures.ts';
import { sessionProcedures } from '#node/web/operators/session-procedures.ts';
import { signInProcedures } from '#node/web/operators/sign-in-procedures.ts';
import { organisationsProcedures } from '#node/web/organisations/organisations-procedures.ts';
import { pdfProcedures } from '#node/web/pdf/pdf-procedures.ts';
import { deputiesProcedures } from '#node/web/people/deputies-procedures.ts';
import { peopleProcedures } from '#node/web/people/people-procedures.ts';
import { policyProcedures } from '#node/web/policy/policy-procedures.ts';
import { queueProcedures } from '#node/web/queue/queue-procedures.ts';
import { residentKeysProcedures } from '#node/web/resident-keys/resident-keys-procedures.ts';
import { rolesProcedures } from '#node/web/roles/roles-procedures.ts';
import { serverCertificatesProcedures } from '#node/web/server-certificates/server-certificates-procedures.ts';
import { settingsProcedures } from '#node/web/settings/settings-procedures.ts';
import { setupProcedures } from '#node/web/setup/setup-procedures.ts';
import { statusProcedures } from '#node/web/status/status-procedures.ts';
import { systemProcedures } from '#node/web/system/system-procedures.ts';
import { timeStampsProcedures } from '#node/web/time-stamps/time-stamps-procedures.ts';
import { tlsOutProcedures } from '#node/web/tls-out/tls-out-procedures.ts';
import { upgradeProcedures } from '#node/web/upgrade/upgrade-procedures.ts';
import { webmailProcedures } from '#node/web/webmail/webmail-procedures.ts';

export const adminRouter = router({
  session: sessionProcedures,
  signIn: signInProcedures,
  status: statusProcedures,
  alarms: alarmsProcedures,
  mails: mailsProcedures,
  queue: queueProcedures,
  tlsOut: tlsOutProcedures,
  certificates: certificatesProcedures,
  domainKeys: domainKeysProcedures,
  approvals: approvalsProcedures,
  imports: importsProcedures,
  keySearch: keySearchProcedures,
  authorities: authoritiesProcedures,
  issuance: issuanceProcedures,
  issuers: issuersProcedures,
  people: peopleProcedures,
  directory: directoryProcedures,
  directories: directoriesProcedures,
  deputies: deputiesProcedures,
  erasure: erasureProcedures,
  logExport: logExportProcedures,
  checkpointStamps: checkpointStampsProcedures,
  policy: policyProcedures,
  decisions: decisionsProcedures,
  pdf: pdfProcedures,
  notices: noticesProcedures,
  residentKeys: residentKeysProcedures,
  timeStamps: timeStampsProcedures,
  backups: backupProcedures,
  serverCertificates: serverCertificatesProcedures,
  network: networkProcedures,
  system: systemProcedures,
  dkim: dkimProcedures,
  door: doorProcedures,
  settings: settingsProcedures,
  setup: setupProcedures,
  operators: operatorsProcedures,
  roles: rolesProcedures,
  tokens: tokensProcedures((): readonly ListedProcedure[] => ADMIN_PROCEDURES),
  organisations: organisationsProcedures,
  audit: auditProcedures,
  cloud: cloudProcedures,
  cloudGuide: cloudGuideProcedures,
  devices: devicesProcedures,
  cluster: clusterProcedures,
  upgrade: upgradeProcedures,
  keyHome: keyHomeProcedures,
  mailbox: mailboxProcedures,
  webmail: webmailProcedures,
});

export const ADMIN_PROCEDURES: readonly ListedProcedure[] = procedureList(adminRouter);

export type AdminRouter = typeof adminRouter;
