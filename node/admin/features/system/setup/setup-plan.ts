/**
 * Computes what the answers of the initial setup would change in the event log and in `sealgate.yaml`, without changing
 * anything. `tryOut` is demo mode, and `book` is a rule set.
 */

import type { Answers, FirstRun } from '#domain/admin/setup/first-run.ts';
import { DEFAULT_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import type { WebmailAccount } from '#domain/partners/webmail/webmail-account.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { findRecipientCheck } from '#domain/policy/templates/recipient-check.ts';
import type { ChangePlan } from '#node/admin/features/system/settings/plan-change.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaUseDeps } from './ca-use.ts';
import { defaultPorts, withDefaults } from './default-answers.ts';
import { createFinding } from './findings.ts';
import { type CaPlan, planCa } from './plan-ca.ts';
import { findBlockedPorts, findForwardedPorts } from './plan-ports.ts';
import { planResponsiblePersons } from './plan-responsible.ts';
import { findWeakEvidenceOutcome, planRules } from './plan-rules.ts';
import { planSettingsChange } from './plan-settings.ts';
import { findConfigurationWarnings, findProblems } from './plan-warnings.ts';
import { planWebmail } from './plan-webmail.ts';
import { findSampleAccounts, findSamplePartners, findSampleUsers } from './sample-data.ts';
import type { SetupOptions, SetupPlan } from './setup-types.ts';

export const listMailDomains = ({ models }: ServiceDeps): string[] =>
  [...models.users.domains()].map(({ domain }) => domain);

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
  const problems = findProblems(deps, webmail, {
    ruleSet: ruleSet ?? undefined,
    settings: next,
    domains,
    removesDemoData: leavesDemo,
  });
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
    responsiblePersons: planResponsiblePersons(deps, firstRun, { leavesDemo }),
    inboundChecks: staysInDemo ? null : planInboundChecks(models, answers),
    webmailUrl: webmail.url === url ? null : { before: url, after: webmail.url },
    webmailCertificate: webmail.certificate,
    authority: ca.replacement?.commonName ?? null,
    crlUrl: ca.replacement?.crlUrl ?? null,
    book: (ruleSet && answers.rules?.book) ?? null,
    encryption: (ruleSet && answers.encryption) ?? null,
    weakEvidence: ruleSet && findWeakEvidenceOutcome(ruleSet),
    checkRecipients: ruleSet && findRecipientCheck(ruleSet.rules),
    findings,
    problems,
  };
  return { plan, change, ca, ruleSet, brandings, accounts };
}
