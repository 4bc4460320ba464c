/**
 * The router of the management: one name for each topic. The page and the command line import its type, nothing else.
 */

import { approvalsProcedures } from '#node/admin/features/access/approvals/approvals-procedures.ts';
import { operatorsProcedures } from '#node/admin/features/access/operators/operators-procedures.ts';
import { sessionProcedures } from '#node/admin/features/access/operators/session-procedures.ts';
import { signInProcedures } from '#node/admin/features/access/operators/sign-in-procedures.ts';
import { organisationsProcedures } from '#node/admin/features/access/organisations/organisations-procedures.ts';
import { rolesProcedures } from '#node/admin/features/access/roles/roles-procedures.ts';
import { checkpointStampsProcedures } from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-procedures.ts';
import { auditProcedures } from '#node/admin/features/audit/log/audit-procedures.ts';
import { logExportProcedures } from '#node/admin/features/audit/log-export/log-export-procedures.ts';
import { cloudGuideProcedures } from '#node/admin/features/mail/cloud/cloud-guide-procedures.ts';
import { cloudProcedures } from '#node/admin/features/mail/cloud/cloud-procedures.ts';
import { doorProcedures } from '#node/admin/features/mail/connection-rules/door-procedures.ts';
import { mailboxProcedures } from '#node/admin/features/mail/demo/mailbox-procedures.ts';
import { devicesProcedures } from '#node/admin/features/mail/devices/devices-procedures.ts';
import { dkimProcedures } from '#node/admin/features/mail/dkim/dkim-procedures.ts';
import { mailsProcedures } from '#node/admin/features/mail/messages/mails-procedures.ts';
import { queueProcedures } from '#node/admin/features/mail/queue/queue-procedures.ts';
import { tlsOutProcedures } from '#node/admin/features/mail/tls-out/tls-out-procedures.ts';
import { alarmsProcedures } from '#node/admin/features/monitoring/alerts/alarms-procedures.ts';
import { statusProcedures } from '#node/admin/features/monitoring/status/status-procedures.ts';
import { pdfProcedures } from '#node/admin/features/partners/pdf/pdf-procedures.ts';
import { webmailProcedures } from '#node/admin/features/partners/webmail/webmail-procedures.ts';
import { authoritiesProcedures } from '#node/admin/features/pki/authorities/authorities-procedures.ts';
import { issuanceProcedures } from '#node/admin/features/pki/authorities/issuance-procedures.ts';
import { issuersProcedures } from '#node/admin/features/pki/authorities/issuers-procedures.ts';
import { certificatesProcedures } from '#node/admin/features/pki/certificates/certificates-procedures.ts';
import { domainKeysProcedures } from '#node/admin/features/pki/domain-keys/domain-keys-procedures.ts';
import { residentKeysProcedures } from '#node/admin/features/pki/hsm-keys/resident-keys-procedures.ts';
import { importsProcedures } from '#node/admin/features/pki/imports/imports-procedures.ts';
import { keySearchProcedures } from '#node/admin/features/pki/key-search/key-search-procedures.ts';
import { keyHomeProcedures } from '#node/admin/features/pki/master-key/key-home-procedures.ts';
import { timeStampsProcedures } from '#node/admin/features/pki/time-stamps/time-stamps-procedures.ts';
import { decisionsProcedures } from '#node/admin/features/policy/decisions/decisions-procedures.ts';
import { noticesProcedures } from '#node/admin/features/policy/notices/notices-procedures.ts';
import { policyProcedures } from '#node/admin/features/policy/rules/policy-procedures.ts';
import { backupProcedures } from '#node/admin/features/system/backup/backup-procedures.ts';
import { clusterProcedures } from '#node/admin/features/system/cluster/cluster-procedures.ts';
import { systemProcedures } from '#node/admin/features/system/host/system-procedures.ts';
import { networkProcedures } from '#node/admin/features/system/network/network-procedures.ts';
import { serverCertificatesProcedures } from '#node/admin/features/system/server-certificates/server-certificates-procedures.ts';
import { settingsProcedures } from '#node/admin/features/system/settings/settings-procedures.ts';
import { setupProcedures } from '#node/admin/features/system/setup/setup-procedures.ts';
import { upgradeProcedures } from '#node/admin/features/system/upgrade/upgrade-procedures.ts';
import { directoryProcedures } from '#node/admin/features/users/directory/directory-procedures.ts';
import { directoriesProcedures } from '#node/admin/features/users/directory-sync/directories-procedures.ts';
import { erasureProcedures } from '#node/admin/features/users/erasure/erasure-procedures.ts';
import { deputiesProcedures } from '#node/admin/features/users/users/deputies-procedures.ts';
import { peopleProcedures } from '#node/admin/features/users/users/people-procedures.ts';
import { AccessRules, listProcedures, type Procedure } from '#node/admin/server/api/access-rules.ts';
import { router } from '#node/admin/server/api/trpc.ts';
import { tokensProcedures } from '#node/admin/server/rest/tokens-procedures.ts';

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
  tokens: tokensProcedures,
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

export const ADMIN_PROCEDURES: readonly Procedure[] = listProcedures(adminRouter);
export const ACCESS_RULES = new AccessRules(ADMIN_PROCEDURES);

export type AdminRouter = typeof adminRouter;
