/**
 * Builds every feature's service. The type of `ctx.services` is inferred from this file.
 *
 * Services are built once for the present, and again from the read models of each past moment that an operator views. Building
 * one must therefore start no timer, open nothing and write nothing: background work belongs in jobs.ts.
 */

import { createDisclosureRecorder } from '#node/admin/audit/record-disclosure.ts';
import { createApprovalsService } from '#node/admin/features/access/approvals/approvals-service.ts';
import {
  createAccessAlertSource,
  createGuardService,
} from '#node/admin/features/access/approvals/guard-service.ts';
import { breakGlassAlerts } from '#node/admin/features/access/operators/break-glass.ts';
import type { CodeClaims } from '#node/admin/features/access/operators/code-claims.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { providerAlerts } from '#node/admin/features/access/operators/provider-status.ts';
import type { SessionOutbox } from '#node/admin/features/access/operators/session-outbox.ts';
import { createSignInService } from '#node/admin/features/access/operators/sign-in-service.ts';
import { createOrganisationsService } from '#node/admin/features/access/organisations/organisations-service.ts';
import { createCorrespondenceCheck } from '#node/admin/features/access/organisations/scoped-mail.ts';
import { scopedServices } from '#node/admin/features/access/organisations/scoped-services.ts';
import { createRolesService } from '#node/admin/features/access/roles/roles-service.ts';
import {
  checkpointStampAlerts,
  createCheckpointStampsService,
} from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-service.ts';
import { createAuditService } from '#node/admin/features/audit/log/audit-service.ts';
import { createPastDeps } from '#node/admin/features/audit/log/past-deps.ts';
import type { PastService } from '#node/admin/features/audit/log/past-service.ts';
import { createPastService } from '#node/admin/features/audit/log/past-service.ts';
import { createLogExportService } from '#node/admin/features/audit/log-export/log-download.ts';
import { addInService } from '#node/admin/features/mail/add-in/add-in-service.ts';
import { attributionAlerts } from '#node/admin/features/mail/cloud/attribution-alerts.ts';
import { createCloudGuideService } from '#node/admin/features/mail/cloud/cloud-guide-service.ts';
import { createCloudService } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { createConnectionRulesService } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import { createMailboxService } from '#node/admin/features/mail/demo/mailbox-service.ts';
import { createDevicesService } from '#node/admin/features/mail/devices/devices-service.ts';
import { createDkimService } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { createEdiscoveryService } from '#node/admin/features/mail/ediscovery/ediscovery-service.ts';
import { holdMessagesForKey } from '#node/admin/features/mail/queue/key-holds.ts';
import type { OfflineConflicts } from '#node/admin/features/mail/queue/offline-conflicts.ts';
import { createPreviewService } from '#node/admin/features/mail/queue/preview-service.ts';
import {
  createDigestService,
  type DigestService,
} from '#node/admin/features/mail/queue/quarantine-digest.ts';
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import { withReleaseApproval } from '#node/admin/features/mail/queue/release-approval.ts';
import { createScannersService, scannerAlerts } from '#node/admin/features/mail/scanners/scanners-service.ts';
import { createTlsOutService } from '#node/admin/features/mail/tls-out/tls-out-service.ts';
import type { AlertMonitor } from '#node/admin/features/monitoring/alerts/alert-monitor.ts';
import { channelAlerts, createAlertsService } from '#node/admin/features/monitoring/alerts/alerts-service.ts';
import { createGoLiveChecklist } from '#node/admin/features/monitoring/checklist/checklist-service.ts';
import { configurationAlerts } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { createOcrCheck } from '#node/admin/features/monitoring/configuration/ocr-check.ts';
import type { LocalReports } from '#node/admin/features/monitoring/reports/local-reports.ts';
import { reportsService } from '#node/admin/features/monitoring/reports/reports-service.ts';
import { createGatewayCountsService } from '#node/admin/features/monitoring/status/gateway-counts.ts';
import { replicationAlerts, retentionAlerts } from '#node/admin/features/monitoring/status/history-alerts.ts';
import { routeAuthAlerts } from '#node/admin/features/monitoring/status/route-auth-alerts.ts';
import { statusService } from '#node/admin/features/monitoring/status/status-service.ts';
import { contactService } from '#node/admin/features/partners/contact/contact-service.ts';
import { pdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { phoneNumbersService } from '#node/admin/features/partners/sms/phone-numbers-service.ts';
import { smsAlerts, smsService } from '#node/admin/features/partners/sms/sms-service.ts';
import { webmailService } from '#node/admin/features/partners/webmail/webmail-service.ts';
import { authoritiesService } from '#node/admin/features/pki/authorities/authorities-service.ts';
import { issuanceService } from '#node/admin/features/pki/authorities/issuance-service.ts';
import { issuerAlerts } from '#node/admin/features/pki/authorities/issuer-alerts.ts';
import { issuersService } from '#node/admin/features/pki/authorities/issuers-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { discoveryAlerts } from '#node/admin/features/pki/discovery/discovery-alerts.ts';
import { discoveryService } from '#node/admin/features/pki/discovery/discovery-service.ts';
import { domainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { hsmKeysService } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';
import { keyReplacementService } from '#node/admin/features/pki/hsm-keys/replace-keys.ts';
import { importsService } from '#node/admin/features/pki/imports/imports-service.ts';
import { keySearchAlerts } from '#node/admin/features/pki/key-search/key-search-alerts.ts';
import { keySearchService } from '#node/admin/features/pki/key-search/key-search-service.ts';
import { masterKeyService } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { createRootMaintenance } from '#node/admin/features/pki/public-roots/maintain-roots.ts';
import { publicRootsService } from '#node/admin/features/pki/public-roots/public-roots-service.ts';
import { timeStampsService } from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { decisionsService } from '#node/admin/features/policy/decisions/decisions-service.ts';
import { noticesService } from '#node/admin/features/policy/notices/notices-service.ts';
import {
  conversationAlerts,
  conversationCatchUpAlerts,
} from '#node/admin/features/policy/rules/conversation-alerts.ts';
import { createDryRunner } from '#node/admin/features/policy/rules/dry-runs.ts';
import { routeAlerts } from '#node/admin/features/policy/rules/named-routes.ts';
import { policyService } from '#node/admin/features/policy/rules/policy-service.ts';
import type { BackupRunner } from '#node/admin/features/system/backup/backup-runner.ts';
import { backupService } from '#node/admin/features/system/backup/backup-service.ts';
import { backupAlerts } from '#node/admin/features/system/backup/backup-status.ts';
import { builtInWebmailService } from '#node/admin/features/system/built-in-webmail/built-in-service.ts';
import { clusterService } from '#node/admin/features/system/cluster/cluster-service.ts';
import {
  divergenceAlerts,
  divergencesService,
} from '#node/admin/features/system/divergences/divergences-service.ts';
import { createFailoverDrill } from '#node/admin/features/system/drill/drill-service.ts';
import { endpointsService } from '#node/admin/features/system/endpoints/endpoints-service.ts';
import { systemAlerts } from '#node/admin/features/system/host/local-host.ts';
import { systemService } from '#node/admin/features/system/host/system-service.ts';
import { logSettingsService } from '#node/admin/features/system/log-settings/log-settings-service.ts';
import {
  connectApplianceDaemon,
  networkAlerts,
  networkService,
} from '#node/admin/features/system/network/network-service.ts';
import { createServerCertificates } from '#node/admin/features/system/server-certificates/server-certificates.ts';
import { addressAlerts } from '#node/admin/features/system/service-address/address-alerts.ts';
import type { AddressMonitor } from '#node/admin/features/system/service-address/address-monitor.ts';
import { serviceAddressService } from '#node/admin/features/system/service-address/address-service.ts';
import { createSettingsApplier } from '#node/admin/features/system/settings/apply-settings.ts';
import { createClusterSettings } from '#node/admin/features/system/settings/cluster-settings.ts';
import { settingsService } from '#node/admin/features/system/settings/settings-service.ts';
import { setupService } from '#node/admin/features/system/setup/setup-service.ts';
import { createUpgradeManager, upgradeAlerts } from '#node/admin/features/system/upgrade/upgrade-service.ts';
import { directoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { directoriesService } from '#node/admin/features/users/directory-sync/directories-service.ts';
import type { createReadScheduler } from '#node/admin/features/users/directory-sync/synchronise.ts';
import { erasureService, findErasedPlaceholder } from '#node/admin/features/users/erasure/erasure-service.ts';
import { delegatesService } from '#node/admin/features/users/users/delegates-service.ts';
import { externalUsersService } from '#node/admin/features/users/users/external-users-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import type { AlertSources } from '#node/admin/server/api/alert-source.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import type { OfflineActionDeps } from '#node/admin/server/api/offline-actions.ts';
import { awaitReadModels } from '#node/admin/server/api/service-deps.ts';
import { tokensService } from '#node/admin/server/rest/tokens-service.ts';
import type { createClusterClient } from '#node/cluster/administration/client.ts';
import type { createPeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import type { ListHistoryCopies } from '#node/cluster/requests/history-copies.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { OcrCalls } from '#node/formats/inspection/ocr-state.ts';
import type { RecordReader } from '#node/history/decisions/record-reader.ts';
import type { HistorySurvey } from '#node/history/replication/history-survey.ts';
import type { Replication } from '#node/history/replication/open-replication.ts';
import { createClusterTraces, type QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { createInstaller } from '#node/host/upgrade/installer.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import { createDryRunLookups } from '#node/mail/pipeline/dry-run/dry-run-lookups.ts';
import type { ArchiveClient } from '#node/mail/protect/port/archive-calls.ts';
import { createTlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import type { createValidateClient } from '#node/pki/revocation/client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import { canDownloadRoots } from '#node/pki/validation/root-download.ts';
import type { createFetchClient } from '#node/platform/fetch/client.ts';
import type { EraseLocally } from '#node/privacy/erasure/local-erasure.ts';
import type { Retention } from '#node/privacy/retention/retention.ts';
import type { openJournal } from '#node/storage/trace/journal.ts';
import type { AccessRules } from './api/access-rules.ts';

declare module './api/context.ts' {
  interface AdminServices extends FeatureServices {}
}

type FeatureServices = ReturnType<typeof createFeatureServices>['services'];

/** One set of read models, one clock, and the clients that the process keeps open. */
export interface ServerDeps extends OfflineActionDeps {
  readonly addressMonitor: AddressMonitor;
  readonly alertMonitor: AlertMonitor;
  readonly archive: ArchiveClient;
  readonly protect: OfflineActionDeps['protect'] & OcrCalls;
  readonly cluster: ReturnType<typeof createClusterClient>;
  readonly peerProxy: ReturnType<typeof createPeerProxyClient>;
  readonly gateways: OtherGateways;
  readonly fetch: ReturnType<typeof createFetchClient>;
  readonly outbox: SessionOutbox;
  readonly codes: CodeClaims;
  readonly validate: ReturnType<typeof createValidateClient>;
  readonly journal: ReturnType<typeof openJournal>;
  readonly backups: BackupRunner;
  readonly reader: RecordReader;
  readonly queryGateways: QueryGateways;
  readonly localReports: LocalReports;
  readonly listHistoryCopies: ListHistoryCopies;
  readonly surveyHistory: () => Promise<HistorySurvey>;
  readonly replication: Pick<Replication, 'listOverdue'>;
  readonly queue: Omit<QueueService, keyof DigestService>;
  readonly readScheduler: ReturnType<typeof createReadScheduler>;
  readonly eraseLocally: EraseLocally;
  readonly retention: Pick<Retention, 'status'>;
  readonly offlineConflicts: OfflineConflicts;
}

/** Builds the services for the present. `services.past` builds those of past moments on demand. */
export function createServices(deps: ServerDeps, access: AccessRules): ReturnType<typeof buildServices> {
  const past: ReturnType<typeof createPastService> = createPastService(deps, (models, atMs) =>
    buildServices(createPastDeps(deps, models, atMs), access, past),
  );
  const current = buildServices(deps, access, past);
  return { ...current, stop: () => past.stop().then(current.stop) };
}

function buildServices(deps: ServerDeps, access: AccessRules, past: PastService) {
  const built = createFeatureServices(deps, access, past);
  const services: AdminServices = {
    ...built.services,
    disclose: createDisclosureRecorder(deps, (address) => findErasedPlaceholder(deps.models, address)),
  };
  return { ...built, services, forOrganisation: scopedServices(services, deps, deps.queryGateways) };
}

function createFeatureServices(deps: ServerDeps, access: AccessRules, past: PastService) {
  const { settings, ledger, keys, models, nowMs, fetch, validate, queryGateways, queue } = deps;
  const validator = createCertificateValidator(models, validate, nowMs);
  const ca = createCertificateAuthority({ ledger, keys }, toCaSettings(settings));
  const directoryCache = createDirectoryCache({ models, fetch, keys, nowMs });
  const dryRunner = createDryRunner(
    createDryRunLookups(
      deps,
      validator,
      directoryCache,
      createCorrespondenceCheck(models, queryGateways),
      createTlsLookup(deps),
    ),
    settings.hostname,
    nowMs,
    settings.protect.ocr,
  );
  const trace = createClusterTraces(queryGateways);
  const applier = createSettingsApplier(deps, (address) => findErasedPlaceholder(models, address));
  const sharedSettings = createClusterSettings(deps, applier);
  const operators = createOperatorsService(deps);
  const users = usersService(deps);
  const policy = policyService(deps, dryRunner);
  const cloud = createCloudService(deps, queryGateways);
  const tls = createServerCertificates(deps, () => applier.isBusy());
  const scanners = createScannersService(deps);
  const rootMaintenanceDeps = {
    ...deps,
    mayDownload: canDownloadRoots(settings),
    isLeader: async () => (await deps.ledger.status()).writable && deps.cluster.isLeader('public-roots'),
    waitForCatchUp: () => awaitReadModels(deps),
  };
  const publicRoots = createRootMaintenance(rootMaintenanceDeps, 'smime');
  const tlsRoots = createRootMaintenance(rootMaintenanceDeps, 'tls');
  const alertSources: AlertSources = {
    // One line for each feature that raises its own alerts (docs/development/developing.md).
    checkpointStamps: checkpointStampAlerts(models),
    issuers: issuerAlerts(models),
    channels: channelAlerts(deps),
    backup: backupAlerts(deps),
    retention: () => retentionAlerts(deps.retention.status()),
    history: () => replicationAlerts(deps.replication.listOverdue()),
    offlineConflicts: () => deps.offlineConflicts.alerts(),
    routes: routeAlerts(deps),
    cloud: attributionAlerts(deps),
    routeAuth: routeAuthAlerts(deps.layout),
    configuration: configurationAlerts(deps),
    conversations: conversationAlerts(models),
    conversationCatchUp: conversationCatchUpAlerts(deps.layout),
    sms: smsAlerts(deps),
    scanners: scannerAlerts(scanners),
    discovery: discoveryAlerts(deps),
    keySearch: keySearchAlerts(deps),
    signIn: breakGlassAlerts(deps),
    contentAccess: createAccessAlertSource(deps, access),
    singleSignOn: providerAlerts(models),
    system: systemAlerts(deps),
    serverCertificates: tls.alerts,
    network: networkAlerts(connectApplianceDaemon()),
    publicRoots: publicRoots.alerts,
    tlsRoots: tlsRoots.alerts,
    settings: sharedSettings.alerts,
    serviceAddress: addressAlerts(deps.addressMonitor),
    upgrade: upgradeAlerts(models),
    divergences: divergenceAlerts(models),
  };
  const status = statusService(deps, alertSources);
  const upgradeManager = createUpgradeManager(
    deps,
    status,
    createInstaller(process.env.SEALGATE_UPGRADE_SOCKET),
  );
  const settingsApi = settingsService(deps, applier, sharedSettings);
  const drill = createFailoverDrill(deps, status, tls.service.list);
  const checklist = createGoLiveChecklist({
    ...deps,
    servers: tls.service.list,
    latestDrill: drill.service.status,
  });
  const ocr = createOcrCheck(deps);
  const branding = pdfService(deps);
  const dkim = createDkimService(deps);
  const webmail = webmailService({ ...deps, traces: trace });
  const services = {
    status,
    gatewayCounts: createGatewayCountsService(deps),
    alerts: createAlertsService(deps),
    checklist: checklist.service,
    ocr,
    reports: reportsService(deps),
    certificates: certificatesService({
      ...deps,
      validator,
      ca,
      holdForKey: (key, actor) => holdMessagesForKey(queue, trace, key, actor),
    }),
    imports: importsService(deps),
    approvals: createApprovalsService(deps, access),
    guard: createGuardService(deps),
    keySearch: keySearchService(deps),
    publicRoots: publicRootsService(deps),
    authorities: authoritiesService({ ...deps, ca }),
    issuance: issuanceService(deps),
    issuers: issuersService({ ...deps, directory: directoryCache }),
    users,
    externalUsers: externalUsersService(deps),
    directory: directoryService({ ...deps, directoryCache }),
    directories: directoriesService(deps),
    delegates: delegatesService(deps),
    erasure: erasureService({ ...deps, ca }),
    logExport: createLogExportService(deps),
    checkpointStamps: createCheckpointStampsService(deps),
    policy,
    decisions: decisionsService({ ...deps, traces: trace }),
    queue: withReleaseApproval({ ...queue, ...createDigestService(deps) }, deps),
    preview: createPreviewService(deps),
    ediscovery: createEdiscoveryService(deps),
    tlsOut: createTlsOutService(deps),
    pdf: branding,
    addIn: addInService(deps),
    contact: contactService(deps),
    webmail,
    notices: noticesService(deps),
    domainKeys: domainKeysService({ ...deps, ca }),
    discovery: discoveryService({ ...deps, ca }),
    sms: smsService({ ...deps, directory: directoryCache }),
    phoneNumbers: phoneNumbersService({ ...deps, directory: directoryCache }),
    hsmKeys: hsmKeysService(deps),
    keyReplacement: keyReplacementService({ ...deps, ca, dkim }),
    timeStamps: timeStampsService({ ...deps, validator }),
    backups: backupService(deps, () => status.status()),
    system: systemService(deps, status, connectApplianceDaemon()),
    serverCertificates: tls.service,
    network: networkService(deps, connectApplianceDaemon()),
    scanners,
    dkim,
    connectionRules: createConnectionRulesService(deps),
    signIn: createSignInService(withoutWaitingSessions(deps), operators),
    settings: settingsApi,
    logSettings: logSettingsService(deps),
    builtInWebmail: builtInWebmailService(deps, settingsApi),
    serviceAddress: serviceAddressService(deps, settingsApi),
    setup: setupService({
      ...deps,
      applier,
      ca,
      users,
      policy,
      branding,
      dkim,
      webmail,
      tls: tls.service,
      ocr,
      traces: trace,
    }),
    operators,
    roles: createRolesService(deps),
    tokens: tokensService(deps),
    organisations: createOrganisationsService(deps),
    audit: createAuditService(ledger, models),
    past,
    cloud,
    cloudGuide: createCloudGuideService({ ...deps, traces: trace, cloud }),
    devices: createDevicesService(deps),
    cluster: clusterService(deps),
    divergences: divergencesService({ ...deps, ca }),
    endpoints: endpointsService(deps),
    upgrade: upgradeManager.service,
    drill: drill.service,
    masterKey: masterKeyService(deps),
    mailbox: settings.tryOut ? createMailboxService({ ...deps, traces: trace }) : null,
  };
  return {
    services,
    trace,
    checklist,
    drill,
    upgradeManager,
    tls,
    sharedSettings,
    rootJobs: [publicRoots.job, tlsRoots.job],
    stop: () => tls.stop().then(() => dryRunner.stop()),
  };
}

/** Sessions still waiting in the outbox do not belong in a past view. */
const withoutWaitingSessions = (deps: ServerDeps): ServerDeps =>
  deps.pastView ? { ...deps, outbox: { ...deps.outbox, pendingSessionEvents: () => [] } } : deps;
