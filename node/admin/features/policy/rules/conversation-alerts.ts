/** Alerts about protected conversations. */

import { statSync } from 'node:fs';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { catchingUpFlagPath, takeoverFlagPath } from '#node/storage/conversations/mark-files.ts';
import { TAKEOVER_WAIT_MS } from '#node/storage/conversations/mark-store.ts';
import type { ReadModels } from '#projections/read-models.ts';

const CATCH_UP_MS = 2 * MINUTE_MS; // The gateways of a cluster often start together.

/** Warns about published rule sets under which a reply to a protected message can leave unencrypted. */
export function conversationAlerts({ policy }: Pick<ReadModels, 'policy'>): AlertSource {
  const cache = new WeakMap<RuleSet, boolean>();
  return () =>
    [...policy.allPublished()].flatMap(({ book: ruleSet, owner }) => {
      if (!cache.has(ruleSet)) cache.set(ruleSet, lacksConversationRule(ruleSet));
      if (!cache.get(ruleSet)) return [];
      const params = owner === null ? undefined : { context: 'organisation', name: owner };
      return [createAlert('amber', 'conversations-unprotected', params)];
    });
}

/** Explains why a gateway that cannot reach the others encrypts ordinary replies. */
export function conversationCatchUpAlerts({ conversations }: Pick<Layout, 'conversations'>): AlertSource {
  return (nowMs) => {
    const ageMs = (path: string): number =>
      nowMs - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? nowMs);
    const isBehind =
      ageMs(catchingUpFlagPath(conversations)) > CATCH_UP_MS ||
      ageMs(takeoverFlagPath(conversations)) > TAKEOVER_WAIT_MS;
    return isBehind ? [createAlert('amber', 'conversations-behind')] : [];
  };
}
