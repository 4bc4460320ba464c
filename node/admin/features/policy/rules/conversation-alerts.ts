/** Warns about published rule sets under which a reply to a protected message can leave unencrypted. */
import { lacksConversationRule } from '#domain/policy/conversation-rule.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { ReadModels } from '#projections/read-models.ts';

export function conversationAlerts({ policy }: Pick<ReadModels, 'policy'>): AlertSource {
  const cache = new WeakMap<RuleSet, boolean>();
  return () =>
    [...policy.allInForce()].flatMap(({ book: ruleSet, owner }) => {
      if (!cache.has(ruleSet)) cache.set(ruleSet, lacksConversationRule(ruleSet));
      if (!cache.get(ruleSet)) return [];
      const facts = owner === null ? undefined : { context: 'organisation', name: owner };
      return [createAlert('amber', 'conversations-unprotected', facts)];
    });
}
