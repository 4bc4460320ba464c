/** In-memory connection rules and limits, for admin API tests. */
import { stringify } from 'yaml';
import { type ConnectionRule, readConnectionRules } from '#domain/mail/connection-rules/connection-rule.ts';
import type { ReceiveLimits } from '#domain/mail/connection-rules/receive-limits.ts';
import type { ConnectionRulesService } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import { limitRows } from '#node/admin/features/mail/connection-rules/connection-rules-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

export function demoDoor(nowMs: number, done: (name: string, by: Actor) => void): ConnectionRulesService {
  let rules: readonly ConnectionRule[] = [
    {
      name: 'Scanner in the hall',
      peers: ['192.0.2.17'],
      listeners: ['inside'],
      senders: { allowed: ['scanner@example.org'] },
      perMinute: { mails: 20 },
    },
    { name: 'Blocked network', peers: ['203.0.113.0/24'], connect: 'refuse' },
  ];
  let limits: ReceiveLimits = { recipientsMax: 200 };
  let version = 1;
  return {
    state: async () => ({
      rules,
      source: stringify(rules),
      version,
      limits: limitRows(limits, settingsSchema.parse({})),
      listeners: [
        { name: 'inside', zone: 'inside' },
        { name: 'outside', zone: 'outside' },
      ],
    }),
    async setRules({ source, anyway = false, dryRun = false }, by) {
      const yaml = readYaml(source);
      const read = readConnectionRules('value' in yaml ? yaml.value : null);
      if ('problems' in read) {
        return { done: false, missed: [], problems: read.problems.map((one) => ({ line: 1, ...one })) };
      }
      const refuses = read.rules.find(({ name }) => name === 'Own mail server');
      const missed = refuses
        ? [
            {
              peer: '192.0.2.10',
              listener: 'inside',
              rule: refuses.name,
              refusal: '554 5.7.1 Access denied',
              mails: 1204,
              lastAtMs: nowMs,
            },
          ]
        : [];
      if (dryRun || (missed.length > 0 && !anyway)) return { done: false, problems: [], missed };
      ({ rules } = read);
      version += 1;
      done('set connection rules', by);
      return { done: true, problems: [], missed: [] };
    },
    async setLimits(change, by) {
      const kept = Object.entries({ ...limits, ...change }).filter(([, value]) => value !== null);
      limits = Object.fromEntries(kept) as ReceiveLimits;
      done('set limits', by);
    },
    explain: async ({ peer }) => [
      {
        listener: 'outside',
        zone: 'outside',
        rule: rules[1] ?? null,
        steps: [{ step: 'connect', refusal: peer.startsWith('203.') ? '554 5.7.1 Access denied' : null }],
        dns: [],
      },
    ],
    refused: async () => [
      {
        atMs: nowMs,
        peer: '203.0.113.9',
        listener: 'outside',
        sender: '',
        recipient: '',
        reply: '554 5.7.1 Access denied',
        rule: 'Blocked network',
      },
    ],
  };
}
