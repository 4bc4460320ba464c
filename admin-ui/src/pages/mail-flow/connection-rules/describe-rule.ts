/** Describes a connection rule in words: the connections that it matches, and its restrictions. */

import type { TFunction } from 'i18next';
import type { ConnectionRule } from '#ui/api/types.ts';

const joinList = (items: readonly (string | number)[]): string => items.join(', ');

export function describeMatch(rule: ConnectionRule, t: TFunction): string {
  const parts = [
    rule.peers && t('connectionRules.whom.peers', { list: joinList(rule.peers) }),
    rule.listeners && t('connectionRules.whom.listeners', { list: joinList(rule.listeners) }),
    rule.localAddresses && t('connectionRules.whom.localAddresses', { list: joinList(rule.localAddresses) }),
    rule.localPorts && t('connectionRules.whom.localPorts', { list: joinList(rule.localPorts) }),
  ].filter((part) => part !== undefined);
  return parts.length === 0 ? t('connectionRules.whom.all') : parts.join(' · ');
}

export function describeEffects(rule: ConnectionRule, t: TFunction): string[] {
  const { senders = {}, recipients = {}, received = {}, dns = {}, perMinute = {} } = rule;
  const lists = [
    ['sendersAllowed', senders.allowed],
    ['sendersRefused', senders.refused],
    ['recipientsAllowed', recipients.allowed],
    ['recipientsRefused', recipients.refused],
    ['hopsForbidden', received.forbidden],
    ['without', rule.without],
  ] as const;
  return [
    rule.tls && t('connectionRules.says.tls'),
    ...lists.map(([name, list]) => list && t(`connectionRules.says.${name}`, { list: joinList(list) })),
    received.most !== undefined && t('connectionRules.says.hops', { count: received.most }),
    ...Object.entries(dns).map(
      ([check, action]) =>
        `${t(`connectionRules.check.${check as keyof typeof dns}`)}: ${t(`connectionRules.then.${action}`)}`,
    ),
    ...Object.entries(perMinute).map(([counter, count]) =>
      t(`connectionRules.perMinute.${counter as keyof typeof perMinute}`, { count }),
    ),
    rule.xclient && t(`connectionRules.xclient.${rule.xclient}`),
  ].filter((part) => typeof part === 'string');
}
