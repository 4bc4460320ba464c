/**
 * Checks that the gateway is configured so that a new recipient can open the messages that a rule set sends.
 *
 * A finding has an alert's code and facts. Its texts are in `locales/<language>/admin/alerts.json`.
 */

import type { ChecklistItem } from '#domain/admin/setup/checklist.ts';
import type { PdfPolicy } from '#domain/partners/pdf/pdf-policy.ts';
import { isEnforced, isQuestionRule } from '#domain/policy/rules/rule.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { isDemoRule } from '#domain/policy/templates/demo-rules.ts';
import { findLinkProblem } from './link-host.ts';
import { analyzeRuleNeeds, type RuleNeeds, type Services } from './rule-needs.ts';

/** The item of the go-live checklist under which each finding is listed. */
export const FINDING_ITEMS = {
  'webmail-no-server': 'configuration',
  'webmail-no-url': 'configuration',
  'sms-no-provider': 'configuration',
  'method-not-incoming': 'configuration',
  'password-delivery-unavailable': 'configuration',
  'registration-unavailable': 'configuration',
  'link-loopback': 'configuration',
  'link-not-served': 'configuration',
  'add-in-unavailable': 'configuration',
  'domain-no-route': 'configuration',
  'demo-data': 'configuration',
  'demo-webmail': 'configuration',
  'demo-rules': 'configuration',
  'link-not-public': 'public-links',
  'signature-untrusted': 'signatures',
} as const satisfies Record<string, ChecklistItem>;

export type Site = 'webmail' | 'portal';

export interface Finding {
  readonly code: keyof typeof FINDING_ITEMS;
  /** `name` distinguishes findings with the same code, and `context` selects a variant of the texts. */
  readonly facts: Readonly<Record<string, string>>;
  /** For a link: the setting that holds its URL, or the gateway's server behind it. */
  readonly source?: Site | 'branding' | 'listener' | 'certificate';
}

/**
 * Why the gateway's own server cannot serve a link. `mismatch`: its certificate is for other names. `webmailUrl`: the
 * portal's URL has webmail's host and port. `otherPort`: another of the gateway's servers listens on the URL's port.
 */
export type ServerProblem =
  'off' | 'loopback' | 'webmailUrl' | 'noCertificate' | 'mismatch' | 'otherPort' | 'untrusted';

/**
 * Why mail clients cannot reach the add-in. `disabled`: its switch is off. `noUrl`: no host name can be derived for it.
 * `logFormat`: a gateway may not know its header field yet.
 */
export type AddInAccessProblem = ServerProblem | 'disabled' | 'noUrl' | 'loopbackUrl' | 'logFormat';

/** Devices may trust a private CA, and a firewall may forward the port. */
const mayBeDeliberate = (problem: AddInAccessProblem): boolean =>
  problem === 'untrusted' || problem === 'otherPort';

export interface SenderDomain {
  readonly domain: string;
  /** The domain's own URLs, which replace those of the policies. */
  readonly webmailUrl?: string | null | undefined;
  readonly portalUrl?: string | null | undefined;
  /** Whether certificates come from a publicly trusted CA, for its users and for the domain's key. */
  readonly hasPublicCa: Readonly<Record<'author' | 'domain', boolean>>;
}

export interface ConfigurationFacts extends Services {
  readonly isDemo: boolean;
  /** The rule set's owner, or null for the common rule set. */
  readonly organisation: string | null;
  /** The mail domains to which the rule set applies. */
  readonly domains: readonly SenderDomain[];
  readonly pdf: Pick<
    PdfPolicy,
    'portalUrl' | 'delivery' | 'messengerUrl' | 'selfRegistration' | 'readOnline' | 'singleSignIn'
  >;
  /** The contact page or upload links are on, which use webmail whatever the rules say. */
  readonly hasVisitorPages: boolean;
  /** Absent unless the mail add-in is in use. */
  readonly addIn?: {
    readonly server: Site;
    readonly url: string | null;
    readonly problems: readonly AddInAccessProblem[];
  };
  /** The sample domain and addresses that demo mode created and that still exist. */
  readonly demoData: readonly string[];
  /** The mail domains whose incoming mail would take the default route, although the others have a mail server. */
  readonly unroutedDomains: readonly string[];
  /** The most serious first. Empty if the server works, or runs on another machine. */
  findServerProblems(site: Site, url: string): readonly ServerProblem[];
}

const MAX_NAMES_SHOWN = 3;

export function checkConfiguration(ruleSet: RuleSet, facts: ConfigurationFacts): Finding[] {
  const needs = getCachedNeeds(ruleSet, facts);
  const findings = [
    ...methodFindings(needs, facts),
    ...passwordFindings(needs, facts),
    ...addInFindings(facts),
  ];
  // In demo mode nothing leaves the machine.
  if (facts.isDemo) return findings;
  return [
    ...findings,
    ...linkFindings(ruleSet, needs, facts),
    ...facts.unroutedDomains.map((name): Finding => ({ code: 'domain-no-route', facts: { name } })),
    ...demoFindings(ruleSet, facts),
    ...signatureFindings(needs, facts),
  ];
}

/** Alerts are polled every few seconds, and a rule set may have thousands of rules. */
const needsCache = new WeakMap<RuleSet, { readonly key: string; readonly needs: readonly RuleNeeds[] }>();

function getCachedNeeds(ruleSet: RuleSet, services: Services): readonly RuleNeeds[] {
  const key = JSON.stringify([services.webmailServers, services.webmailUrl, services.hasSmsProvider]);
  const cached = needsCache.get(ruleSet);
  if (cached?.key === key) return cached.needs;
  // The demo's rules match only sample addresses.
  const rules = ruleSet.rules.filter((rule) => !isDemoRule(rule));
  const needs = analyzeRuleNeeds({ ...ruleSet, rules }, services);
  needsCache.set(ruleSet, { key, needs });
  return needs;
}

/** Joins with semicolons, because rule names often contain commas. */
function formatShortList(names: readonly string[]): string {
  const unique = [...new Set(names)];
  const hidden = unique.length - MAX_NAMES_SHOWN;
  return unique.slice(0, MAX_NAMES_SHOWN).join('; ') + (hidden > 0 ? ` (+${hidden})` : '');
}

function createRuleFindings(
  code: Finding['code'],
  rules: readonly { readonly rule: string }[],
  { organisation }: ConfigurationFacts,
  details: Finding['facts'] = {},
): Finding[] {
  if (rules.length === 0) return [];
  const names = formatShortList(rules.map(({ rule }) => rule));
  const name = [organisation, details.context].filter(Boolean).join(' ');
  return [{ code, facts: { ...details, name, rules: organisation ? `${names} (${organisation})` : names } }];
}

function methodFindings(needs: readonly RuleNeeds[], facts: ConfigurationFacts): Finding[] {
  const ruleObstacles = needs.flatMap(({ rule, obstacles }) =>
    obstacles.map((obstacle) => ({ rule, ...obstacle })),
  );
  const groups = Map.groupBy(ruleObstacles, ({ code, effect }) => `${code} ${effect}`);
  const incomingOnly = needs.filter(({ isIncomingOnly }) => isIncomingOnly);
  return [
    ...[...groups.values()].flatMap((group) => {
      const { code, effect } = group[0]!;
      return createRuleFindings(code, group, facts, { context: effect });
    }),
    ...createRuleFindings('method-not-incoming', incomingOnly, facts),
  ];
}

const hasWebmail = ({ webmailServers, webmailUrl }: Services): boolean =>
  webmailServers > 0 && webmailUrl !== null;

function passwordFindings(needs: readonly RuleNeeds[], facts: ConfigurationFacts): Finding[] {
  if (!needs.some(({ usesPassword }) => usesPassword)) return [];
  const { delivery, messengerUrl, selfRegistration, portalUrl } = facts.pdf;
  const findings: Finding[] = [];
  if ((delivery === 'sms' && !facts.hasSmsProvider) || (delivery === 'messenger' && messengerUrl === null))
    findings.push({ code: 'password-delivery-unavailable', facts: { context: delivery } });
  if (selfRegistration && portalUrl === null && !hasWebmail(facts))
    findings.push({ code: 'registration-unavailable', facts: {} });
  return findings;
}

function addInFindings({ addIn }: ConfigurationFacts): Finding[] {
  const [problem] = addIn?.problems ?? [];
  if (!addIn || !problem) return [];
  if (!addIn.problems.every(mayBeDeliberate)) return [{ code: 'add-in-unavailable', facts: {} }];
  return [
    {
      code: 'link-not-public',
      facts: { name: addIn.url ?? '', context: problem, site: addIn.server },
      source: problem === 'untrusted' ? 'certificate' : addIn.server,
    },
  ];
}

function linkFindings({ rules }: RuleSet, needs: readonly RuleNeeds[], facts: ConfigurationFacts): Finding[] {
  const { pdf, webmailUrl } = facts;
  const usesPdf = needs.some((rule) => rule.usesPdf);
  const hasOnlineCopy = usesPdf && (pdf.readOnline === true || pdf.singleSignIn === true);
  const asksSenders = rules.some((rule) => isEnforced(rule) && isQuestionRule(rule) && !isDemoRule(rule));
  const usesWebmail =
    needs.some((rule) => rule.usesWebmail) ||
    (hasWebmail(facts) && (hasOnlineCopy || facts.hasVisitorPages || asksSenders));
  // Only demo mode and tests use plain HTTP, so such a URL is a leftover even while nothing links to it.
  const hasDemoUrl = !usesWebmail && webmailUrl?.startsWith('http:') === true;
  return [
    ...(hasDemoUrl ? [{ code: 'demo-webmail', facts: { url: webmailUrl } } as const] : []),
    ...(usesWebmail && webmailUrl !== null ? siteFindings('webmail', webmailUrl, facts) : []),
    ...(usesPdf && pdf.portalUrl !== null ? siteFindings('portal', pdf.portalUrl, facts) : []),
  ];
}

/** The other problems are fixed where the URL is set. */
const SERVER_SOURCES: Partial<Record<ServerProblem, Finding['source']>> = {
  off: 'listener',
  loopback: 'listener',
  noCertificate: 'certificate',
  mismatch: 'certificate',
  untrusted: 'certificate',
};

function siteFindings(site: Site, defaultUrl: string, facts: ConfigurationFacts): Finding[] {
  const urls = facts.domains.map((domain) => domain[`${site}Url`] ?? defaultUrl);
  return [...new Set(urls.length > 0 ? urls : [defaultUrl])].flatMap((url): Finding[] => {
    const source = url === defaultUrl ? site : 'branding';
    const problem = findLinkProblem(url);
    if (problem === 'loopback') return [{ code: 'link-loopback', facts: { name: url }, source }];
    const findings: Finding[] = [];
    if (problem) findings.push({ code: 'link-not-public', facts: { name: url, context: problem }, source });
    const [serverProblem] = facts.findServerProblems(site, url);
    // An intranet's browsers may trust a private CA, and one finding for its URL is enough.
    if (serverProblem === undefined || (mayBeDeliberate(serverProblem) && problem)) return findings;
    findings.push({
      code: mayBeDeliberate(serverProblem) ? 'link-not-public' : 'link-not-served',
      facts: { name: url, context: serverProblem, site },
      source: SERVER_SOURCES[serverProblem] ?? source,
    });
    return findings;
  });
}

function demoFindings({ rules }: RuleSet, facts: ConfigurationFacts): Finding[] {
  const demoRules = rules.filter((rule) => !rule.disabled && isDemoRule(rule));
  const findings = createRuleFindings(
    'demo-rules',
    demoRules.map(({ name }) => ({ rule: name })),
    facts,
  );
  if (facts.demoData.length > 0)
    findings.push({ code: 'demo-data', facts: { names: facts.demoData.join(', ') } });
  return findings;
}

function signatureFindings(needs: readonly RuleNeeds[], facts: ConfigurationFacts): Finding[] {
  const untrustedDomains = ({ signsAs }: RuleNeeds): string[] =>
    facts.domains.flatMap(({ domain, hasPublicCa }) => (signsAs && !hasPublicCa[signsAs] ? [domain] : []));
  const rules = needs.filter((rule) => untrustedDomains(rule).length > 0);
  return createRuleFindings('signature-untrusted', rules, facts, {
    domains: formatShortList(rules.flatMap(untrustedDomains)),
  });
}
