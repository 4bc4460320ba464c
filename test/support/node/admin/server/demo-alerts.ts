/** In-memory alert channels and history, for admin UI tests. */
import type { AlertsService, ChannelRow } from '#node/admin/features/monitoring/alerts/alerts-service.ts';

export function demoAlarms(nowMs: number): AlertsService {
  const failure = { sinceMs: nowMs - 600_000, lastMs: nowMs, problem: 'status 503' };
  let channels: ChannelRow[] = [
    { name: 'chat', kind: 'webhook', target: 'https://chat.example', least: 'red', sentAtMs: null, failure },
    {
      name: 'team',
      kind: 'mail',
      target: 'it@example.org',
      least: 'amber',
      sentAtMs: nowMs - 3_600_000,
      failure: null,
    },
  ];
  const without = (name: string): ChannelRow[] => channels.filter((one) => one.name !== name);
  const alarm = {
    code: 'queue-stuck',
    severity: 'amber',
    sentence: '',
    page: '/mail-flow/queue',
    of: 'gateway',
  } as const;
  return {
    pageUrl: async () => ({ url: 'https://gateway.example.org:8443' }),
    channels: async () => channels,
    async setChannel({ name, kind, least, target = '' }) {
      channels = [...without(name), { name, kind, least, target, sentAtMs: null, failure: null }];
    },
    async removeChannel({ name }) {
      channels = without(name);
    },
    test: async ({ name }) => ({
      problem: channels.find((one) => one.name === name)?.failure?.problem ?? null,
    }),
    history: async () => [
      { ...alarm, facts: { count: 3, hours: 2 }, sinceMs: nowMs - 7_200_000, endedAtMs: nowMs - 3_600_000 },
    ],
  };
}
