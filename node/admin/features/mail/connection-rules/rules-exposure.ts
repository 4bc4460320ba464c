/** A rule with `xclient` lets a client pose as another one, including an internal one. Other rules only restrict. */
import type { ConnectionRule } from '#domain/mail/connection-rules/connection-rule.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { parseRulesYaml } from './connection-rules-service.ts';

/** The first matching rule applies, so earlier rules also decide who gets `xclient`. */
const takeThroughLastXclientRule = (rules: readonly ConnectionRule[]) => ({
  rules: rules.slice(0, rules.findLastIndex(({ xclient }) => xclient !== undefined) + 1),
});

function parseXclientRules({ source }: { source: string }) {
  const parsed = parseRulesYaml(source);
  return takeThroughLastXclientRule('rules' in parsed ? parsed.rules : []);
}

export const rulesExposure = defineExposure<{ source: string; dryRun?: boolean }>('change-mail-flow', {
  when: (change) => !change.dryRun && parseXclientRules(change).rules.length > 0,
  approvalScope: parseXclientRules,
  before: async (_, { connectionRules }) => takeThroughLastXclientRule((await connectionRules.state()).rules),
  exemptPaths: [],
  requiresResubmit: true,
});
