/**
 * Computes what the answers of the initial setup would change in the event log and in `sealgate.yaml`, without changing
 * anything. `tryOut` is demo mode, and `book` is a rule set.
 */

import type { Answers, FirstRun } from '#domain/admin/setup/first-run.ts';
import { SHARED_SETTINGS_STREAM, sharedSettingsDecider } from '#domain/admin/setup/shared-settings.ts';
import { DEFAULT_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import {
  type ConfigurationFinding,
  plannedFindings,
} from '#node/admin/features/monitoring/configuration/configuration-findings.ts';
import { withSettingsErrors } from '#node/admin/features/system/settings/guarded-draft.ts';
import {
  type ChangePlan,
  planChange,
  scopeToSource,
} from '#node/admin/features/system/settings/plan-change.ts';
import { createValueLookup } from '#node/admin/features/system/settings/settings-entries.ts';
import { type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { createRowFinder } from '#node/mail/routing/mailer-table.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { applyYamlChanges } from '#node/platform/config/apply-yaml-changes.ts';
import { loadSettingsText } from '#node/platform/config/edit-settings.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { findEditedRoutes, settingsFromAnswers } from './answer-settings.ts';
import type { CaUseDeps } from './ca-use.ts';
import { findLoops } from './check-answers.ts';
import { defaultPorts, findKeptListeners, type Ports, withDefaults } from './default-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import { type CaPlan, planCa } from './plan-ca.ts';
import { findBlockedPorts, findForwardedPorts } from './plan-ports.ts';
import { planRules } from './plan-rules.ts';
import { planWebmail, type WebmailListener } from './plan-webmail.ts';
import { type RoutesVersion, readRouteHistory, toRouteTargets } from './route-history.ts';
import { findSampleAccounts, findSamplePartners, findSampleUsers } from './sample-data.ts';
import type { SetupOptions, SetupPlan } from './setup-types.ts';

export const DEFAULT_SETTINGS = settingsSchema.parse({});

export const listMailDomains = ({ models }: ServiceDeps): string[] =>
  [...models.users.domains()].map(({ domain }) => domain);

function findConfigurationWarnings(next: Settings, answers: Answers, domains: readonly string[]): Finding[] {
  const findRoute = createRowFinder(next.send.routes);
  const isCloud = answers.mailServer && !('host' in answers.mailServer);
  const unrouted = isCloud
    ? []
    : domains.filter((domain) => (findRoute(`postmaster@${domain}`)?.domain ?? '*') === '*');
  const peers = answers.mailServer && 'peers' in answers.mailServer ? answers.mailServer.peers : [];
  const openRanges = peers.filter((range) => range.endsWith('/0'));
  return [
    ...findLoops(answers, next),
    ...(next.hostname === DEFAULT_SETTINGS.hostname ? [createFinding('example-name', next.hostname)] : []),
    ...(domains.length === 0 ? [createFinding('no-domain')] : []),
    ...(unrouted.length > 0 ? [createFinding('no-mail-server', unrouted.join(', '))] : []),
    ...(next.receive.listeners.every(({ address }) => isLoopback(address))
      ? [createFinding('not-listening')]
      : []),
    ...openRanges.map((range) => createFinding('open-relay', range)),
    ...(answers.inbound?.kind === 'internet' ? [createFinding('no-spam-filter')] : []),
  ];
}

/** The brandings that get the organisation's name: the default one, and those of its domains that have no name yet. */
function findUnnamedBrandings({ pdf }: ReadModels, name: string, domains: readonly string[]): string[] {
  const templates = new Map(pdf.templates());
  const unnamed = domains.filter((domain) => templates.get(domain)?.company === '');
  return templates.get(DEFAULT_TEMPLATE)?.company === name ? unnamed : [DEFAULT_TEMPLATE, ...unnamed];
}

function planLanguageChange(
  { users }: ReadModels,
  { organisation }: Answers,
  domains: readonly string[],
): SetupPlan['language'] {
  if (!organisation) return null;
  const { language } = organisation;
  const changing = domains.filter((domain) => users.findDomain(`@${domain}`)?.settings.language !== language);
  return changing.length > 0 ? { language, domains: changing } : null;
}

/** Behind a spam filter, the checks would see its address instead of the sender's, and SPF would fail. */
function planInboundChecks({ dkim }: ReadModels, { inbound }: Answers): boolean | null {
  const { listeners } = dkim.checks;
  if (inbound?.kind === 'internet' && listeners !== 'all') return true;
  return inbound?.kind === 'filter' && listeners === 'all' ? false : null;
}

const isAboutCertificate = ({ page, facts }: ConfigurationFinding, host: string): boolean =>
  page === '/system/certificates' && String(facts.name).includes(host);

async function planKeptRoutes(
  { ledger, settings }: ServiceDeps,
  firstRun: FirstRun,
  domains: readonly string[],
  savedRoutes: unknown,
): Promise<string[]> {
  if (settings.tryOut) return [];
  const gateway = { node: settings.node, site: settings.cluster.site };
  const history = await readRouteHistory(ledger, gateway).catch(throwRefusal);
  // An edit of the file is not in the audit log until the gateway loads it.
  const running: RoutesVersion = { atMs: Date.now(), routes: settings.send.routes };
  return findEditedRoutes(toRouteTargets(savedRoutes), firstRun, domains, [...history, running]);
}

export interface PreparedSetup {
  readonly plan: SetupPlan;
  readonly change: ChangePlan;
  readonly ca: CaPlan;
  readonly ruleSet: RuleSet | null;
  readonly brandings: readonly string[];
  readonly accounts: readonly WebmailAccount[];
}

/** The setup only adds domains, except that the demo domain goes when demo mode ends. */
function planDomains(
  current: readonly string[],
  desired: readonly string[],
  { leavesDemo }: { readonly leavesDemo: boolean },
) {
  const removedDomains = current.filter(
    (domain) => leavesDemo && domain === DEMO_DOMAIN && !desired.includes(domain),
  );
  const addedDomains = desired.filter((domain) => !current.includes(domain));
  const domains = [...current, ...addedDomains].filter((domain) => !removedDomains.includes(domain));
  return { domains, addedDomains, removedDomains };
}

const END_DEMO_MODE = { path: ['tryOut'], value: false };

const withoutDemoMode = (settingsText: string): string =>
  applyYamlChanges(settingsText, [END_DEMO_MODE]) ?? settingsText;

const NO_SAMPLES = { accounts: [], users: [], partners: [] };

/** The sample data that goes when demo mode ends. The sample users stay if their domain does. */
const findSamples = (
  models: CaUseDeps['models'],
  domains: readonly string[],
  removedDomains: readonly string[],
) => ({
  accounts: findSampleAccounts(models, removedDomains),
  users: domains.includes(DEMO_DOMAIN) ? [] : findSampleUsers(models),
  partners: findSamplePartners(models),
});

interface SettingsContext {
  readonly domains: readonly string[];
  readonly leavesDemo: boolean;
  readonly staysInDemo: boolean;
  readonly renamesCa: boolean;
  readonly ports: Ports;
  readonly webmail: WebmailListener | null;
}

/** `editedRoutes` are the domains whose routes stay, because an operator has changed them since the answer. */
async function planSettingsChange(
  deps: ServiceDeps,
  firstRun: FirstRun,
  answers: Answers,
  { domains, leavesDemo, staysInDemo, renamesCa, ports, webmail }: SettingsContext,
): Promise<{ change: ChangePlan; editedRoutes: string[] }> {
  const { settings } = deps;
  const text = withSettingsErrors(() => loadSettingsText(settings));
  const shared = await loadState(deps.ledger, sharedSettingsDecider, SHARED_SETTINGS_STREAM).catch(
    throwRefusal,
  );
  const lookup = createValueLookup(text, shared.values);
  const editedRoutes = await planKeptRoutes(deps, firstRun, domains, lookup('send.routes').value);
  const changes = settingsFromAnswers(answers, {
    text: leavesDemo ? withoutDemoMode(text) : text, // Demo mode ignores the cluster's listeners, which apply once it ends.
    shared: shared.values,
    domains,
    editedRoutes,
    staysInDemo,
    renamesCa,
    keptListeners: findKeptListeners(answers, settings, ports),
    httpPort: ports.http,
    webmail,
  });
  if (leavesDemo) changes.push(END_DEMO_MODE);
  const change = planChange(settings, shared, scopeToSource(changes, lookup, shared, settings));
  return { change, editedRoutes };
}

export async function planSetup(
  deps: CaUseDeps,
  firstRun: FirstRun,
  { leaveTryOut: leaveDemo, replaceCa = false }: SetupOptions,
): Promise<PreparedSetup> {
  const { answers: savedAnswers } = firstRun;
  const { settings, models } = deps;
  const leavesDemo = settings.tryOut && leaveDemo;
  const staysInDemo = settings.tryOut && !leaveDemo;
  const ports = await defaultPorts(savedAnswers);
  const answers = withDefaults(savedAnswers, settings, ports);
  const { domains, addedDomains, removedDomains } = planDomains(
    listMailDomains(deps),
    answers.domains ?? [],
    { leavesDemo },
  );
  // A production gateway's other domains may have other servers, names and languages.
  const answeredDomains = answers.domains ?? domains;

  const ca = await planCa(deps, answers, { staysInDemo, replaceCa });
  const webmail = planWebmail(deps, answers, { leavesDemo, staysInDemo, ports });

  const { change, editedRoutes } = await planSettingsChange(deps, firstRun, answers, {
    domains: answeredDomains,
    leavesDemo,
    staysInDemo,
    renamesCa: ca.updatesSettings,
    ports,
    webmail: webmail.listener,
  });
  const next = change.draft.settings;

  const rules = planRules(deps, firstRun, leavesDemo);
  const { ruleSet } = rules;
  const company = answers.organisation?.name ?? null;
  const brandings = company === null ? [] : findUnnamedBrandings(models, company, answeredDomains);
  const samples = leavesDemo ? findSamples(models, domains, removedDomains) : NO_SAMPLES;
  const { accounts } = samples;
  const opensPorts = leavesDemo || webmail.listener !== null || (ca.updatesSettings && !staysInDemo);
  const findings = [
    ...(opensPorts ? await findBlockedPorts(settings, next) : []),
    ...(staysInDemo ? [] : findConfigurationWarnings(next, answers, domains)),
    ...(staysInDemo ? [] : findForwardedPorts(next, answers, webmail.url, ports)),
    ...rules.findings,
    ...(editedRoutes.length > 0 ? [createFinding('routes-kept', editedRoutes.join(', '))] : []),
    ...ca.findings,
  ];
  const problems = plannedFindings(deps, {
    ruleSet: ruleSet ?? undefined,
    settings: next,
    webmailUrl: webmail.url,
    domains,
    removesDemoData: leavesDemo,
  })
    .filter(({ code }) => code !== 'domain-no-route') // Already among the findings.
    .filter((problem) => !(webmail.certificate && isAboutCertificate(problem, webmail.certificate.name)));
  const { url } = models.webmail.policy;
  const plan: SetupPlan = {
    leavesTryOut: leavesDemo,
    settings: change.difference,
    addedDomains,
    removedDomains,
    removedUsers: samples.users,
    removedPartners: samples.partners,
    removedAccounts: [...new Set(accounts.map(({ address }) => address))],
    removesDemoRules: rules.removesDemoRules,
    removedServers: webmail.removedServers,
    company: brandings.length > 0 ? company : null,
    language: planLanguageChange(models, answers, answeredDomains),
    inboundChecks: staysInDemo ? null : planInboundChecks(models, answers),
    webmailUrl: webmail.url === url ? null : { before: url, after: webmail.url },
    webmailCertificate: webmail.certificate,
    authority: ca.replacement?.commonName ?? null,
    crlUrl: ca.replacement?.crlUrl ?? null,
    book: (ruleSet && answers.rules?.book) ?? null,
    encryption: (ruleSet && answers.encryption) ?? null,
    findings,
    problems,
  };
  return { plan, change, ca, ruleSet, brandings, accounts };
}
