/** Determines what is left to do for each item of the go-live checklist. Pure. */

import { effectiveSignInPolicy } from '#domain/admin/operators/sign-in-settings.ts';
import type { ChecklistItem } from '#domain/admin/setup/checklist.ts';
import type { DrillReport } from '#domain/admin/system/drill-report.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { isListenerChecked } from '#domain/mail/dkim/mail-checks.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { isEnabled } from '#domain/policy/rules/rule.ts';
import { isDemoRule } from '#domain/policy/templates/demo-rules.ts';
import { describeAddressCheck } from '#domain/policy/templates/recipient-check.ts';
import type { ConfigurationFinding } from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { getBackupStatus } from '#node/admin/features/system/backup/backup-status.ts';
import type { ServerRow } from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { hasOwnCredentials, listGatewayApprovers } from '#node/admin/server/api/operator-rights.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readCertificateCached } from '#node/formats/crypto/x509/certificate-cache.ts';
import { findExampleName, readCaNames } from '#node/pki/ca/example-names.ts';
import type { Settings } from '#node/platform/config/settings.ts';

/** `code` is a key below `checklist.problem` in `locales/<language>/admin/overview.json`, and `names` its placeholder. */
export interface ChecklistProblem {
  readonly code: string;
  readonly names: readonly string[];
  /** For the items of the configuration check. */
  readonly findings?: readonly ConfigurationFinding[];
}

/** Facts that each gateway reports about itself. */
export interface GatewayFacts {
  readonly withoutHttps: readonly string[];
  readonly failingChannels: readonly string[];
  readonly uncheckedListeners: readonly string[];
  /** Null if it has not tested its current routes. */
  readonly failedRoutes: readonly string[] | null;
}

export interface ChecklistFacts extends Pick<ServiceDeps, 'models' | 'settings'> {
  readonly nowMs: number;
  /** `facts` is null for a gateway that did not respond. */
  readonly gateways: readonly { readonly name: string; readonly facts: GatewayFacts | null }[];
  readonly drill: DrillReport | null;
  readonly findings: readonly ConfigurationFinding[];
}

/** The web servers that are enabled and have no certificate that their users' browsers can trust. */
export function serversWithoutHttps(rows: readonly ServerRow[], settings: Settings, nowMs: number): string[] {
  return rows.flatMap(({ server, source, certificate, shared }) => {
    if (server === 'receive' || (server !== 'web' && settings[server]?.behindTls)) return [];
    const isInstalled = shared?.gateways.some(
      ({ name, state }) => name === settings.node && state === 'installed',
    );
    // Operators can install the built-in CA in their browsers, but external users will not.
    const localCertificate = source === 'own-ca' && server !== 'web' ? null : certificate;
    const presented = isInstalled ? shared?.certificate : localCertificate;
    return presented && presented.notAfterMs > nowMs ? [] : [server];
  });
}

export const uncheckedListeners = ({
  models,
  settings,
}: Pick<ServiceDeps, 'models' | 'settings'>): string[] =>
  settings.receive.listeners
    .filter(({ zone, name }) => zone === 'outside' && !isListenerChecked(models.dkim.checks, name))
    .map(({ name }) => name);

const problemIf = (condition: boolean, code: string): ChecklistProblem | null =>
  condition ? { code, names: [] } : null;

const problemWith = (names: readonly string[], code: string): ChecklistProblem | null =>
  names.length > 0 ? { code, names: [...new Set(names)].sort() } : null;

/** These findings are listed under `configuration`, but they also keep `public-links` from being done. */
const DEAD_LINK_CODES = ['webmail-no-server', 'webmail-no-url', 'link-loopback', 'link-not-served'];

function listExampleNames({ models }: ChecklistFacts): string[] {
  return [...models.cas.listActive()]
    .filter(({ facts }) => facts.authorityId === ROOT_CA_ID)
    .flatMap(
      ({ facts }) =>
        findExampleName(readCaNames(readCertificateCached(fromBase64Url(facts.der)), facts.crlUrl)) ?? [],
    );
}

/** Null for an item that is done. */
export function checklistProblems(
  checklistFacts: ChecklistFacts,
): Record<ChecklistItem, ChecklistProblem | null> {
  const { models, settings, gateways } = checklistFacts;
  const reportedProblem = (fact: keyof GatewayFacts, code: string): ChecklistProblem | null => {
    const names = gateways.flatMap(({ facts }) => facts?.[fact] ?? []);
    return problemWith(names, code) ?? unreachableProblem(checklistFacts);
  };
  const domains = [...models.users.domains()].map(({ domain }) => domain);
  const unsigned = domains.filter((domain) => !models.dkim.getSigningKeys(domain));
  const hasDeadLinks = checklistFacts.findings.some(({ code }) => DEAD_LINK_CODES.includes(code));
  return {
    'ca-name': problemWith(listExampleNames(checklistFacts), 'exampleCa'),
    configuration: configurationProblem(checklistFacts, 'configuration'),
    'public-links':
      configurationProblem(checklistFacts, 'public-links') ?? problemIf(hasDeadLinks, 'noWorkingLinks'),
    signatures: configurationProblem(checklistFacts, 'signatures'),
    'trust-store': problemIf(!trustsExternalCas(checklistFacts), 'noRoots'),
    dkim: problemIf(domains.length === 0, 'noDomains') ?? problemWith(unsigned, 'unsigned'),
    'inbound-checks': reportedProblem('uncheckedListeners', 'unchecked'),
    'recipient-checks': recipientCheckProblem(checklistFacts),
    backup: backupProblem(checklistFacts),
    alerts:
      problemIf(models.alertChannels.all().length === 0, 'noChannels') ??
      reportedProblem('failingChannels', 'channelFailing'),
    '2fa': problemIf(
      !effectiveSignInPolicy(models.signIn.settings.policy, settings.tryOut).secondFactor,
      'factorOptional',
    ),
    'content-protection': contentProtectionProblem(checklistFacts),
    https: reportedProblem('withoutHttps', 'noHttps'),
    roles: problemIf(!models.roleSplit.isConfirmed, 'rolesNotReviewed'),
    isolation: isolationProblem(checklistFacts),
    failover: failoverProblem(checklistFacts),
  };
}

function unreachableProblem({ gateways }: ChecklistFacts): ChecklistProblem | null {
  const names = gateways.filter(({ facts }) => facts === null).map(({ name }) => name);
  return problemWith(names, 'unreachable');
}

function recipientCheckProblem({
  models: { organisations, policy },
}: ChecklistFacts): ChecklistProblem | null {
  const checks = organisations.names().map((name) => {
    const rules = policy.getEffective(name)?.book.rules ?? [];
    return rules.filter(
      (rule) => isEnabled(rule) && describeAddressCheck(rule) !== 'off' && !isDemoRule(rule),
    );
  });
  const isMissing = checks.some((rules) => rules.length === 0);
  const isMonitored = checks.some((rules) => rules.every(({ monitor }) => monitor));
  return problemIf(isMissing, 'recipientsUnchecked') ?? problemIf(isMonitored, 'recipientsMonitored');
}

function backupProblem({ models, settings, nowMs, gateways }: ChecklistFacts): ChecklistProblem | null {
  const names = gateways.map(({ name }) => name);
  const filterGatewaysByBackup = (
    matches: (status: ReturnType<typeof getBackupStatus>) => boolean,
  ): string[] =>
    names.filter((node) => matches(getBackupStatus({ models, settings: { ...settings, node } }, nowMs)));
  const failed = filterGatewaysByBackup((status) => status.failed !== null);
  // A backup to an earlier target says nothing about the current one.
  const destinationChangedAt = models.backups.planState?.destinationChangedAt ?? 0;
  const notBackedUp = filterGatewaysByBackup(
    ({ lastTested, isOld: isStale }) => !lastTested || lastTested.begunAt < destinationChangedAt || isStale,
  );
  return (
    problemIf(!models.backups.planState?.plan.everyHours, 'noBackupSchedule') ??
    problemWith(failed, 'backupFailed') ??
    problemWith(notBackedUp, 'noRecentBackup')
  );
}

function contentProtectionProblem({ models }: ChecklistFacts): ChecklistProblem | null {
  const administrators = listGatewayApprovers(models).filter(
    (operator) => operator.roles.includes('administrator') && hasOwnCredentials(models, operator),
  );
  return (
    problemIf(!models.approvals.protectsContent, 'contentUnprotected') ??
    problemIf(administrators.length < 2, 'oneAdministrator')
  );
}

function isolationProblem({ models: { organisations } }: ChecklistFacts): ChecklistProblem | null {
  const addedOrganisations = organisations.names().slice(1);
  const notIsolated = addedOrganisations.filter((name) => !organisations.isIsolated(name));
  return problemWith(notIsolated, 'notIsolated');
}

function failoverProblem(checklistFacts: ChecklistFacts): ChecklistProblem | null {
  const { gateways, drill } = checklistFacts;
  const names = gateways.map(({ name }) => name);
  const notDrilled = names.filter((name) => !drill?.gateways.includes(name));
  const failedRoutes = gateways.flatMap(({ name, facts }) =>
    (facts?.failedRoutes ?? []).map((route) => `${name}: ${route}`),
  );
  const withUntestedRoutes = gateways
    .filter(({ facts }) => facts?.failedRoutes === null)
    .map(({ name }) => name);
  return (
    problemIf(names.length < 2, 'singleGateway') ??
    problemWith(failedRoutes, 'routesFailed') ??
    problemIf(drill?.state === 'failed', 'drillFailed') ??
    problemWith(drill?.state === 'passed' ? notDrilled : names, 'notDrilled') ??
    unreachableProblem(checklistFacts) ??
    problemWith(withUntestedRoutes, 'routesUntested')
  );
}

/** Links, signatures and sample data are not checked in demo mode, so no item is done yet. */
function configurationProblem(checklistFacts: ChecklistFacts, item: ChecklistItem): ChecklistProblem | null {
  const findings = checklistFacts.findings.filter((finding) => finding.item === item);
  if (findings.length > 0) return { code: 'findings', names: [], findings };
  return problemIf(checklistFacts.settings.tryOut, 'demoMode');
}

/** Our own CAs are trust anchors too, but they do not issue external users' certificates. */
function trustsExternalCas({ models: { publicRoots, cas }, nowMs }: ChecklistFacts): boolean {
  const { settings, roots } = publicRoots.store;
  if (settings.enabled && roots.length > 0) return true;
  const ownCaCertificates = new Set([...cas.listActive()].map(({ facts }) => facts.der));
  return [...cas.anchors()].some(({ facts }) => facts.notAfter > nowMs && !ownCaCertificates.has(facts.der));
}
