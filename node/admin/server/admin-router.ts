/**
 * The router of the management: one name for each topic. The page and the command line import its type, nothing else.
 */

import { approvalsProcedures } from '#node/admin/features/access/approvals/approvals-router.ts';
import { operatorsProcedures } from '#node/admin/features/access/operators/operators-router.ts';
import { sessionProcedures } from '#node/admin/features/access/operators/session-router.ts';
import { signInProcedures } from '#node/admin/features/access/operators/sign-in-router.ts';
import { organisationsProcedures } from '#node/admin/features/access/organisations/organisations-router.ts';
import { rolesProcedures } from '#node/admin/features/access/roles/roles-router.ts';
import { checkpointStampsProcedures } from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-router.ts';
import { auditProcedures } from '#node/admin/features/audit/log/audit-router.ts';
import { logExportProcedures } from '#node/admin/features/audit/log-export/log-export-router.ts';
import { cloudGuideProcedures } from '#node/admin/features/mail/cloud/cloud-guide-router.ts';
import { cloudProcedures } from '#node/admin/features/mail/cloud/cloud-router.ts';
import { doorProcedures } from '#node/admin/features/mail/connection-rules/connection-rules-router.ts';
import { mailboxProcedures } from '#node/admin/features/mail/demo/mailbox-router.ts';
import { devicesProcedures } from '#node/admin/features/mail/devices/devices-router.ts';
import { dkimProcedures } from '#node/admin/features/mail/dkim/dkim-router.ts';
import { mailsProcedures } from '#node/admin/features/mail/messages/messages-router.ts';
import { queueProcedures } from '#node/admin/features/mail/queue/queue-router.ts';
import { tlsOutProcedures } from '#node/admin/features/mail/tls-out/tls-out-router.ts';
import { alarmsProcedures } from '#node/admin/features/monitoring/alerts/alerts-router.ts';
import { statusProcedures } from '#node/admin/features/monitoring/status/status-router.ts';
import { pdfProcedures } from '#node/admin/features/partners/pdf/pdf-router.ts';
import { webmailProcedures } from '#node/admin/features/partners/webmail/webmail-router.ts';
import { authoritiesProcedures } from '#node/admin/features/pki/authorities/authorities-router.ts';
import { issuanceProcedures } from '#node/admin/features/pki/authorities/issuance-router.ts';
import { issuersProcedures } from '#node/admin/features/pki/authorities/issuers-router.ts';
import { certificatesProcedures } from '#node/admin/features/pki/certificates/certificates-router.ts';
import { domainKeysProcedures } from '#node/admin/features/pki/domain-keys/domain-keys-router.ts';
import { residentKeysProcedures } from '#node/admin/features/pki/hsm-keys/hsm-keys-router.ts';
import { importsProcedures } from '#node/admin/features/pki/imports/imports-router.ts';
import { keySearchProcedures } from '#node/admin/features/pki/key-search/key-search-router.ts';
import { keyHomeProcedures } from '#node/admin/features/pki/master-key/master-key-router.ts';
import { timeStampsProcedures } from '#node/admin/features/pki/time-stamps/time-stamps-router.ts';
import { decisionsProcedures } from '#node/admin/features/policy/decisions/decisions-router.ts';
import { noticesProcedures } from '#node/admin/features/policy/notices/notices-router.ts';
import { policyProcedures } from '#node/admin/features/policy/rules/policy-router.ts';
import { backupProcedures } from '#node/admin/features/system/backup/backup-router.ts';
import { clusterProcedures } from '#node/admin/features/system/cluster/cluster-router.ts';
import { systemProcedures } from '#node/admin/features/system/host/system-router.ts';
import { networkProcedures } from '#node/admin/features/system/network/network-router.ts';
import { serverCertificatesProcedures } from '#node/admin/features/system/server-certificates/server-certificates-router.ts';
import { settingsProcedures } from '#node/admin/features/system/settings/settings-router.ts';
import { setupProcedures } from '#node/admin/features/system/setup/setup-router.ts';
import { upgradeProcedures } from '#node/admin/features/system/upgrade/upgrade-router.ts';
import { directoryProcedures } from '#node/admin/features/users/directory/directory-router.ts';
import { directoriesProcedures } from '#node/admin/features/users/directory-sync/directories-router.ts';
import { erasureProcedures } from '#node/admin/features/users/erasure/erasure-router.ts';
import { deputiesProcedures } from '#node/admin/features/users/users/delegates-router.ts';
import { peopleProcedures } from '#node/admin/features/users/users/users-router.ts';
import { AccessRules, listProcedures, type Procedure } from '#node/admin/server/api/access-rules.ts';
import { router } from '#node/admin/server/api/trpc.ts';
import { tokensProcedures } from '#node/admin/server/rest/tokens-router.ts';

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
