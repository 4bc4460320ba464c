/** The settings in the event log, kept in memory, for admin API tests. */
import type { Setting } from '#domain/kernel/setting.ts';
import type { DiscoverySettings } from '#domain/pki/discovery/discovery-settings.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

const DISCOVERY: DiscoverySettings = { enabled: true, only: [], except: ['private.example'] };

function commandName(name: string, value: unknown): string {
  if (name === 'domainKeyDiscovery') return `discover ${(value as DiscoverySettings).only.join() || 'all'}`;
  return name === 'ownerNotices' ? `owner notices ${value}` : `set ${name}`;
}

export function demoLogSettings(done: (name: string, by: Actor) => void): AdminServices['logSettings'] {
  const values = new Map<string, unknown>([['domainKeyDiscovery', DISCOVERY]]);
  return {
    get: async <Value>({ name, zero }: Setting<Value>) =>
      values.has(name) ? (values.get(name) as Value) : zero,
    async set({ name }, value, by) {
      values.set(name, value);
      done(commandName(name, value), by);
    },
  };
}
