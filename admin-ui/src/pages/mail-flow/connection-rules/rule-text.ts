/** A connection rule in words: whom it is about, and what it says. */
import type { TFunction } from 'i18next';
import type { ConnectionRule } from '../../../api/types.ts';

const listed = (items: readonly (string | number)[]): string => items.join(', ');

export function describeMatch(rule: ConnectionRule, t: TFunction): string {
  const parts = [
    rule.peers && t('door.whom.peers', { list: listed(rule.peers) }),
    rule.listeners && t('door.whom.listeners', { list: listed(rule.listeners) }),
    rule.localAddresses && t('door.whom.localAddresses', { list: listed(rule.localAddresses) }),
    rule.localPorts && t('door.whom.localPorts', { list: listed(rule.localPorts) }),
  ].filter((part) => part !== undefined);
  return parts.length === 0 ? t('door.whom.all') : parts.join(' · ');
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
  const words = [
    rule.connect && t(`door.says.${rule.connect}`),
    rule.tls && t('door.says.tls'),
    ...lists.map(([name, list]) => list && t(`door.says.${name}`, { list: listed(list) })),
    received.most !== undefined && t('door.says.hops', { count: received.most }),
    ...Object.entries(dns).map(
      ([check, then]) => `${t(`door.check.${check as keyof typeof dns}`)}: ${t(`door.then.${then}`)}`,
    ),
    ...Object.entries(perMinute).map(([what, count]) =>
      t(`door.perMinute.${what as keyof typeof perMinute}`, { count }),
    ),
    rule.xclient && t(`door.xclient.${rule.xclient}`),
  ].filter((part) => typeof part === 'string');
  return words.length === 0 ? [t('door.says.nothing')] : words;
}
