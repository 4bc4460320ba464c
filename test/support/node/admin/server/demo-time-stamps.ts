/** In-memory time stamp servers, for admin API tests. */

import type {
  TimeStampServerRow,
  TimeStampsService,
} from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export function demoTimeStamps(nowMs: number, done: (name: string, by: Actor) => void): TimeStampsService {
  const rows = new Map<string, TimeStampServerRow>();
  const add = (url: string, user: string | null, policy: string | null): void => {
    const authority = { name: 'CN=Time Root, O=Time Ltd', fingerprint: 'ab'.repeat(32), notAfterMs: nowMs };
    rows.set(url, { url, user, policy, trusted: [authority] });
  };
  add('https://time.example/tsa', 'example-org', '1.3.6.1.4.1.4146.2.3');
  add('https://clock.example/', null, null);
  return {
    servers: async () => [...rows.values()],
    async set({ url, user = null, policy = null }, by) {
      add(url, user, policy);
      done('set time stamp server', by);
    },
    async remove({ url }, by) {
      rows.delete(url);
      done('remove time stamp server', by);
    },
    try: async ({ url }) =>
      url.includes('clock')
        ? { ok: false, why: 'connect ECONNREFUSED' }
        : { ok: true, atMs: nowMs, authority: 'CN=Time Server 3, O=Time Ltd', tookMs: 87 },
  };
}
