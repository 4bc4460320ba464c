/** In-memory tokens for admin UI tests. They cannot be used to call the API. */
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { TokenRow, TokensService } from '#node/admin/server/rest/tokens-service.ts';

const DAY_MS = 86_400_000;

export function demoTokens(nowMs: number, done: (name: string, by: Actor) => void): TokensService {
  const made = { maker: 'operator/anna', organisation: null, madeAtMs: nowMs - 100 * DAY_MS };
  let rows: TokenRow[] = [
    { ...made, id: 'prometheus-3fa9c1', scope: ['metrics'], untilMs: nowMs + 200 * DAY_MS, state: 'valid' },
    {
      ...made,
      id: 'staff-77b0de',
      scope: ['people', 'certificates:read'],
      untilMs: nowMs - DAY_MS,
      state: 'expired',
    },
  ];
  return {
    list: async () => rows,
    async make({ name, scope, days, organisation }, by) {
      const [id, untilMs] = [`${name}-0a1b2c`, nowMs + days * DAY_MS];
      rows = [
        { id, maker: by.actor, scope, organisation, madeAtMs: nowMs, untilMs, state: 'valid' },
        ...rows,
      ];
      done('make token', by);
      return { id, token: `sgt_${'x'.repeat(43)}`, untilMs };
    },
    async revoke({ id }, by) {
      rows = rows.map((row) => (row.id === id ? { ...row, state: 'revoked' } : row));
      done('revoke token', by);
    },
    find: async () => null,
    once: () => Promise.reject(new Error('no token of the demo calls')),
  };
}
