/** The sections of the gateway's state for rules and rule sets. */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ReadModels } from './read-models.ts';
import type { StateRow } from './state-row.ts';

/** Cached, because rows are requested after every event and a rule set may have thousands of rules. */
const RULE_ROWS_CACHE = new WeakMap<RuleSet, readonly StateRow[]>();

const listRuleSets = (models: ReadModels) =>
  [null, ...models.organisations.names()].map((owner) => ({ owner, ...models.policy.get(owner) }));

/**
 * A rule in an organisation's own rule set has an id like `town: Board`. `follows` changes only for the neighbours of a
 * moved rule.
 */
export function ruleRows(models: ReadModels): StateRow[] {
  return listRuleSets(models).flatMap(({ owner, published }) => {
    if (!published) return [];
    const { rules } = published.book;
    const rows =
      RULE_ROWS_CACHE.get(published.book) ??
      rules.map(({ name, ...rule }, index) => ({
        ...rule,
        id: owner === null ? name : `${owner}: ${name}`,
        follows: rules[index - 1]?.name ?? null,
      }));
    RULE_ROWS_CACHE.set(published.book, rows);
    return rows;
  });
}

/** Everything in a rule set except its rules: lists, commands, switches, and any pending draft. The common one is `*`. */
export function ruleSetRows(models: ReadModels): StateRow[] {
  return listRuleSets(models).flatMap(({ owner, published, draft }) => {
    if (!published && !draft) return [];
    const { rules: _rules, version: _version, ...rest } = published?.book ?? {};
    return {
      ...rest,
      id: owner ?? '*',
      draftSavedAtMs: draft?.savedAtMs ?? null,
      draftInForceAtMs: draft?.schedule?.fromMs ?? null,
    };
  });
}
