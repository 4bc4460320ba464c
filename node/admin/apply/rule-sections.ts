/** Rule sets in the `sealgate apply` file. */

import { z } from 'zod';
import { coverageGaps, describeGap } from '#domain/policy/rules/coverage.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { referencedRoutes } from '#domain/policy/steps/route.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { isDemoRule } from '#domain/policy/templates/demo-rules.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api } from '#node/admin/client/api.ts';
import { diff } from './diff.ts';
import { checkOrganisationExists } from './domain-sections.ts';
import {
  type Path,
  type PlanContext,
  parseEntries,
  rejectLostEntries,
  type Section,
  type Step,
  subPath,
} from './section.ts';

const CONVERSATION_WARNING =
  'Replies to protected messages can leave unencrypted. Add a rule with the condition protectedConversation.';

const fetchPolicyState = (api: Api, organisation?: string) => api.policy.state.query({ organisation });
const listOrganisations = (api: Api) => api.organisations.list.query();

interface RuleSetTarget {
  /** Undefined for the common rule set. */
  readonly organisation: string | undefined;
  /** The file adds this organisation, so the gateway does not know it yet. */
  readonly isNew: boolean;
}

/** The warnings of `policy publish`, for the settings that the file's earlier sections will have made. */
async function fetchConfigurationWarnings(
  { api, plannedState }: PlanContext,
  ruleSet: RuleSet,
  { organisation, isNew }: RuleSetTarget,
): Promise<string[]> {
  const organisations = await listOrganisations(api);
  const hasOwnRules = (name: string): boolean =>
    organisations.some((other) => other.name === name && other.ownRules);
  const domains = [...plannedState.domains]
    .filter(([, owner]) => (organisation === undefined ? !hasOwnRules(owner) : owner === organisation))
    .map(([domain]) => domain);
  const { webmailUrl, hasSmsProvider, pdf } = plannedState;
  const findings = await api.policy.check.mutate({
    organisation: isNew ? undefined : organisation,
    book: ruleSet,
    planned: { webmailUrl, hasSmsProvider, pdf, domains },
  });
  return [
    ...(lacksConversationRule(ruleSet) ? [CONVERSATION_WARNING] : []),
    ...findings.map(({ sentence }) => sentence),
  ];
}

async function checkRoutes(
  context: PlanContext,
  path: Path,
  ruleSet: RuleSet,
  { organisation, isNew }: RuleSetTarget,
): Promise<void> {
  const { api } = context;
  const routes = referencedRoutes(ruleSet);
  const names = routes.length === 0 ? [] : await api.policy.routes.query(isNew ? {} : { organisation });
  const report = isNew ? context.warn : context.reportProblem;
  for (const { rule, via } of routes.filter(({ via }) => !names.includes(via)))
    report(path, `the rule '${rule}' uses the unknown route '${via}'`);
}

async function reportWarnings(
  context: PlanContext,
  path: Path,
  ruleSet: RuleSet,
  target: RuleSetTarget,
): Promise<void> {
  const { api } = context;
  // Only the gateway can check user groups and attributes.
  const { doubts: sourceWarnings } = await api.policy.checkSource.mutate({ source: JSON.stringify(ruleSet) });
  for (const warning of sourceWarnings) context.warn(subPath(path, warning.path), warning.message);
  for (const gap of coverageGaps(ruleSet)) context.warn(path, describeGap(gap));
  for (const warning of await fetchConfigurationWarnings(context, ruleSet, target))
    context.warn(path, warning);
}

async function planRules(
  context: PlanContext,
  path: Path,
  input: unknown,
  organisation?: string,
): Promise<Step[]> {
  const { api } = context;
  const parsed = parseRuleSet(input);
  if ('problems' in parsed) {
    for (const problem of parsed.problems)
      context.reportProblem(subPath(path, problem.path), problem.message);
    return [];
  }
  const { ruleSet } = parsed;
  const isNew =
    organisation !== undefined && !(await listOrganisations(api)).some(({ name }) => name === organisation);
  const state = isNew ? null : await fetchPolicyState(api, organisation);
  const current = state?.published?.book ?? DEFAULT_RULE_SET;
  const lines = diff(current, ruleSet);
  if (state?.isCommon) lines.push('~ its own rules instead of the common ones');
  if (lines.length === 0) return [];
  const ownRules = current.rules.filter((rule) => !isDemoRule(rule));
  if (!isNew) rejectLostEntries(context, [...path, 'rules'], ownRules, ruleSet.rules);
  const draft = state?.draft ?? null;
  if (draft && diff(draft.book, ruleSet).length > 0)
    context.reportProblem(
      path,
      `${draft.by} has saved another draft: publish it, or run sealgate policy discard`,
    );
  const target = { organisation, isNew };
  await checkRoutes(context, path, ruleSet, target);
  await reportWarnings(context, path, ruleSet, target);
  const run = async (reason: string): Promise<void> => {
    const { version } = state ?? (await fetchPolicyState(api, organisation));
    // An existing draft may await four-eyes approval, which is tied to its version.
    if (!draft) await api.policy.saveDraft.mutate({ organisation, book: ruleSet, version, reason });
    const saved = await fetchPolicyState(api, organisation);
    if (diff(saved.draft?.book, ruleSet).length > 0)
      throw new CommandFailed('Someone else has changed the draft in the meantime.');
    await api.policy.publish.mutate({ organisation, version: saved.version, reason });
  };
  return [{ sign: '~', path, lines, run }];
}

export const ruleSetSection: Section = {
  name: 'ruleSet',
  legacyName: 'ruleBook',
  fetchCurrent: async (api) => (await fetchPolicyState(api)).published?.book ?? DEFAULT_RULE_SET,
  plan: (input, context, key) => planRules(context, [key], input),
};

export const organisationRuleSetsSection: Section = {
  name: 'organisationRuleSets',
  legacyName: 'organisationRuleBooks',
  async fetchCurrent(api) {
    const ruleSets: Record<string, unknown> = {};
    for (const { name, ownRules } of await listOrganisations(api))
      if (ownRules) ruleSets[name] = (await fetchPolicyState(api, name)).published?.book;
    return ruleSets;
  },
  async plan(input, context, key) {
    const parseName = (rawName: string, path: Path) => checkOrganisationExists(context, rawName, path);
    const entries = parseEntries(context, key, input, parseName, z.unknown());
    const steps: Step[] = [];
    for (const [name, { path, desired }] of entries)
      steps.push(...(await planRules(context, path, desired, name)));
    return steps;
  },
};
