/** All commands by their words. One table, however long: help and look-up read it in this order. */

import { APPLY_COMMANDS } from './apply-commands.ts';
import { approvalsDecide, approvalsDemand, approvalsList } from './approvals-commands.ts';
import { auditExport, auditKey, auditList, auditVerify } from './audit-commands.ts';
import { auditDiff, auditState } from './audit-history.ts';
import {
  authoritiesCreate,
  authoritiesInstall,
  authoritiesList,
  authoritiesRefuse,
  authoritiesRemoveKey,
  authoritiesRequest,
  authoritiesSaveKey,
  authoritiesSeen,
  authoritiesTrust,
  authoritiesUseKey,
} from './authorities-commands.ts';
import { BACKUP_COMMANDS } from './backup-commands.ts';
import {
  certsAssign,
  certsDistrust,
  certsExport,
  certsList,
  certsRevoke,
  certsShow,
  certsTrust,
  certsUnassign,
  keysCreate,
  keysList,
  keysRenew,
} from './certs-commands.ts';
import { certsEnding, certsOwnerNotices } from './certs-ending.ts';
import { certsExportMany } from './certs-export-many.ts';
import { certsImport } from './certs-import.ts';
import { certsImportMany } from './certs-import-many.ts';
import { keysRecover } from './certs-recover.ts';
import { CHECKPOINT_STAMP_COMMANDS } from './checkpoint-stamp-commands.ts';
import { clusterInit, clusterJoin, clusterRecover, clusterStatus, clusterToken } from './cluster-commands.ts';
import type { Command } from './command.ts';
import { configCheck } from './config-check.ts';
import { certsCrl } from './crl-command.ts';
import { policyCompare } from './decision-commands.ts';
import { deputiesList, deputyAppoint, deputyDismiss } from './deputy-commands.ts';
import { directoriesList, directoriesRemove, directoriesTest } from './directories-commands.ts';
import {
  peopleImport,
  peopleImportFrom,
  peopleLists,
  peopleRemoveList,
  peopleSeats,
} from './directory-commands.ts';
import { directoriesAsk } from './directory-lookup-command.ts';
import { directoriesAdd, directoriesChange } from './directory-settings-commands.ts';
import { directoriesPreview, directoriesSync } from './directory-sync-commands.ts';
import { domainsKeys, domainsRenewKeys, domainsRetireKeys } from './domain-keys-commands.ts';
import { ERASURE_COMMANDS } from './erasure-commands.ts';
import { policyExplain } from './explain-command.ts';
import { auditHistory } from './history-command.ts';
import { hsmBuild, hsmCheck, hsmStatus, hsmUnlock } from './hsm-commands.ts';
import { hsmDistrust, hsmKey, hsmTrust, hsmTrusted } from './hsm-trust-commands.ts';
import {
  profilesList,
  profilesRemove,
  profilesSet,
  reissueBegin,
  reissueCancel,
  reissueCount,
  reissuePause,
  reissueResume,
  reissueShow,
} from './issuance-commands.ts';
import {
  authoritiesConnect,
  authoritiesConnections,
  authoritiesDisconnect,
  keysRequest,
} from './issuer-commands.ts';
import { hsmMoveIn, hsmMoveOut } from './key-home-commands.ts';
import {
  certsFind,
  keyServersAdd,
  keyServersLimits,
  keyServersList,
  keyServersRemove,
} from './key-server-commands.ts';
import { clusterDrain, clusterLeave, clusterRemove } from './leave-commands.ts';
import { MAIL_FLOW_COMMANDS } from './mail-flow-commands.ts';
import { MONITORING_COMMANDS } from './monitoring-commands.ts';
import { NETWORK_COMMANDS } from './network-commands.ts';
import { NOTICE_COMMANDS } from './notice-commands.ts';
import {
  organisationsAdd,
  organisationsDomain,
  organisationsList,
  organisationsOperator,
  organisationsRemove,
} from './organisation-commands.ts';
import { certsProfile, certsTags } from './partner-choice-commands.ts';
import {
  pdfHistory,
  pdfNotice,
  pdfPairs,
  pdfPolicySet,
  pdfPolicyShow,
  pdfReset,
  pdfShow,
  pdfStatistics,
  pdfTemplateRemove,
  pdfTemplateSet,
  pdfTemplates,
  pdfUnlock,
} from './pdf-commands.ts';
import {
  domainsAdd,
  domainsLanguage,
  domainsList,
  domainsPublish,
  domainsRecipients,
  domainsRemove,
  operatorsAdd,
  operatorsDisable,
  operatorsEnable,
  operatorsList,
  operatorsReset,
  peopleEnroll,
  peopleList,
  peopleWithdraw,
} from './people-commands.ts';
import { peopleEnrollList } from './people-list-command.ts';
import { peopleShow } from './person-command.ts';
import { policyDraft, policyPublish, policyShow } from './policy-commands.ts';
import { policySchedule, policyUndo, policyUnschedule } from './policy-time-commands.ts';
import { publishCertificates } from './publish-certificates.ts';
import { clusterReplace } from './replace-command.ts';
import { hsmFindKeys, hsmKeys, hsmNewKeys } from './resident-keys-commands.ts';
import { ROLE_COMMANDS } from './role-commands.ts';
import { RULE_WRITING_COMMANDS } from './rule-writing-commands.ts';
import { SERVER_CERTIFICATE_COMMANDS } from './server-certificate-commands.ts';
import { SETTINGS_COMMANDS } from './settings-commands.ts';
import { SETUP_COMMANDS } from './setup-commands.ts';
import { SIGN_IN_COMMANDS } from './sign-in-commands.ts';
import { statusCommand } from './status-command.ts';
import { SYSTEM_COMMANDS } from './system-commands.ts';
import { timestampsList, timestampsRemove, timestampsSet, timestampsTry } from './timestamps-commands.ts';
import { TOKEN_COMMANDS } from './token-commands.ts';
import { traceList } from './trace-command.ts';
import { TRY_OUT_COMMANDS } from './try-out-commands.ts';
import { UNDECIDED_COMMANDS } from './undecided-commands.ts';
import { clusterUpgrade } from './upgrade-command.ts';
import {
  webmailAccounts,
  webmailClose,
  webmailHistory,
  webmailRecall,
  webmailRemoveSecondStep,
  webmailReopen,
  webmailResetPassword,
} from './webmail-account-commands.ts';
import {
  webmailAdd,
  webmailPolicySet,
  webmailPolicyShow,
  webmailRemove,
  webmailServers,
  webmailStatus,
} from './webmail-commands.ts';
import { webmailToken } from './webmail-token.ts';
import { clusterStopEngine, witnessJoin, witnessStart } from './witness-commands.ts';

/** By their words; the longest that fits is meant. */
export const COMMANDS: Readonly<Record<string, Command>> = {
  status: statusCommand,
  'config check': configCheck,
  ...APPLY_COMMANDS,
  ...SETTINGS_COMMANDS,
  ...SETUP_COMMANDS,
  'hsm status': hsmStatus,
  'hsm check': hsmCheck,
  'hsm unlock': hsmUnlock,
  'hsm key': hsmKey,
  'hsm trust': hsmTrust,
  'hsm trusted': hsmTrusted,
  'hsm distrust': hsmDistrust,
  'hsm build': hsmBuild,
  'hsm move-in': hsmMoveIn,
  'hsm move-out': hsmMoveOut,
  domains: domainsList,
  'domains add': domainsAdd,
  'domains language': domainsLanguage,
  'domains recipients': domainsRecipients,
  'domains publish': domainsPublish,
  'domains remove': domainsRemove,
  'domains keys': domainsKeys,
  'domains renew-keys': domainsRenewKeys,
  'domains retire-keys': domainsRetireKeys,
  people: peopleList,
  'people enroll': peopleEnroll,
  'people enroll-list': peopleEnrollList,
  'people withdraw': peopleWithdraw,
  'people import': peopleImport,
  'people import-from': peopleImportFrom,
  'people publish-certificates': publishCertificates,
  'people lists': peopleLists,
  'people remove-list': peopleRemoveList,
  'people show': peopleShow,
  'people seats': peopleSeats,
  directories: directoriesList,
  'directories add': directoriesAdd,
  'directories change': directoriesChange,
  'directories test': directoriesTest,
  'directories preview': directoriesPreview,
  'directories sync': directoriesSync,
  'directories ask': directoriesAsk,
  'directories remove': directoriesRemove,
  organisations: organisationsList,
  'organisations add': organisationsAdd,
  'organisations remove': organisationsRemove,
  'organisations domain': organisationsDomain,
  'organisations operator': organisationsOperator,
  'people deputies': deputiesList,
  'people deputy': deputyAppoint,
  'people deputy-end': deputyDismiss,
  ...ERASURE_COMMANDS,
  operators: operatorsList,
  'operators add': operatorsAdd,
  'operators reset-password': operatorsReset,
  'operators disable': operatorsDisable,
  'operators enable': operatorsEnable,
  ...SIGN_IN_COMMANDS,
  ...ROLE_COMMANDS,
  ...TOKEN_COMMANDS,
  keys: keysList,
  'keys create': keysCreate,
  'keys renew': keysRenew,
  'keys request': keysRequest,
  'keys recover': keysRecover,
  'certs ending': certsEnding,
  'certs owner-notices': certsOwnerNotices,
  'certs import-many': certsImportMany,
  'certs export-many': certsExportMany,
  certs: certsList,
  'certs show': certsShow,
  'certs import': certsImport,
  'certs find': certsFind,
  'certs export': certsExport,
  'certs crl': certsCrl,
  'certs trust': certsTrust,
  'certs distrust': certsDistrust,
  'certs profile': certsProfile,
  'certs assign': certsAssign,
  'certs unassign': certsUnassign,
  'certs tags': certsTags,
  'certs revoke': certsRevoke,
  ...UNDECIDED_COMMANDS,
  approvals: approvalsList,
  'approvals approve': approvalsDecide.approve,
  'approvals decline': approvalsDecide.decline,
  'approvals demand': approvalsDemand,
  'key-servers': keyServersList,
  'key-servers add': keyServersAdd,
  'key-servers remove': keyServersRemove,
  'key-servers limits': keyServersLimits,
  authorities: authoritiesList,
  'authorities create': authoritiesCreate,
  'authorities save-key': authoritiesSaveKey,
  'authorities remove-key': authoritiesRemoveKey,
  'authorities use-key': authoritiesUseKey,
  'authorities request': authoritiesRequest,
  'authorities install': authoritiesInstall,
  'authorities seen': authoritiesSeen,
  'authorities trust': authoritiesTrust,
  'authorities refuse': authoritiesRefuse,
  'authorities connections': authoritiesConnections,
  'authorities connect': authoritiesConnect,
  'authorities disconnect': authoritiesDisconnect,
  profiles: profilesList,
  'profiles set': profilesSet,
  'profiles remove': profilesRemove,
  reissue: reissueShow,
  'reissue count': reissueCount,
  'reissue begin': reissueBegin,
  'reissue pause': reissuePause,
  'reissue resume': reissueResume,
  'reissue cancel': reissueCancel,
  pdf: pdfPairs,
  'pdf history': pdfHistory,
  'pdf show': pdfShow,
  'pdf reset': pdfReset,
  'pdf notice': pdfNotice,
  'pdf unlock': pdfUnlock,
  'pdf policy': pdfPolicyShow,
  'pdf set-policy': pdfPolicySet,
  'pdf templates': pdfTemplates,
  'pdf set-template': pdfTemplateSet,
  'pdf remove-template': pdfTemplateRemove,
  'pdf statistics': pdfStatistics,
  ...NOTICE_COMMANDS,
  ...TRY_OUT_COMMANDS,
  'webmail status': webmailStatus,
  'webmail accounts': webmailAccounts,
  'webmail history': webmailHistory,
  'webmail reset-password': webmailResetPassword,
  'webmail remove-second-step': webmailRemoveSecondStep,
  'webmail reopen': webmailReopen,
  'webmail close': webmailClose,
  'webmail recall': webmailRecall,
  'webmail servers': webmailServers,
  'webmail add': webmailAdd,
  'webmail token': webmailToken,
  'webmail remove': webmailRemove,
  'webmail policy': webmailPolicyShow,
  'webmail set-policy': webmailPolicySet,
  policy: policyShow,
  'policy draft': policyDraft,
  'policy publish': policyPublish,
  'policy schedule': policySchedule,
  'policy unschedule': policyUnschedule,
  'policy undo': policyUndo,
  'policy explain': policyExplain,
  'policy compare': policyCompare,
  ...RULE_WRITING_COMMANDS,
  ...MAIL_FLOW_COMMANDS,
  'hsm keys': hsmKeys,
  ...SYSTEM_COMMANDS,
  ...SERVER_CERTIFICATE_COMMANDS,
  ...NETWORK_COMMANDS,
  'hsm find-keys': hsmFindKeys,
  'hsm new-keys': hsmNewKeys,
  timestamps: timestampsList,
  'timestamps set': timestampsSet,
  'timestamps try': timestampsTry,
  'timestamps remove': timestampsRemove,
  ...BACKUP_COMMANDS,
  cluster: clusterStatus,
  'cluster status': clusterStatus,
  'cluster init': clusterInit,
  'cluster token': clusterToken,
  'cluster join': clusterJoin,
  'cluster remove': clusterRemove,
  'cluster drain': clusterDrain,
  'cluster leave': clusterLeave,
  'cluster replace': clusterReplace,
  'cluster upgrade': clusterUpgrade,
  'cluster recover': clusterRecover,
  'cluster stop-engine': clusterStopEngine,
  'witness join': witnessJoin,
  'witness start': witnessStart,
  ...MONITORING_COMMANDS,
  trace: traceList,
  audit: auditList,
  'audit export': auditExport,
  'audit verify': auditVerify,
  'audit key': auditKey,
  ...CHECKPOINT_STAMP_COMMANDS,
  'audit state': auditState,
  'audit diff': auditDiff,
  'audit history': auditHistory,
};
