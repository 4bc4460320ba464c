/** In-memory DKIM keys of one mail domain, for admin API tests. */
import type { MailChecks } from '#domain/mail/dkim/mail-checks.ts';
import type { DkimKeysRow, DkimService } from '#node/admin/features/mail/dkim/dkim-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

const DAY = 86_400_000;

export function demoDkim(nowMs: number, done: (name: string, by: Actor) => void): DkimService {
  const row = (name: string, status: DkimKeysRow['status'], sinceMs: number): DkimKeysRow => ({
    name,
    status,
    sinceMs,
    records: ['', '-ed'].map((suffix) => {
      const host = `${name}${suffix}._domainkey.example.org`;
      const text = `v=DKIM1; k=${suffix ? 'ed25519' : 'rsa'}; p=${status === 'revoked' ? '' : 'MIIBIjANBgkqhkiG9w0B'.repeat(suffix ? 1 : 18)}`;
      return { name: host, text, zoneLine: `${host}. 3600 IN TXT "${text}"` };
    }),
    recordsUntilMs: status === 'former' ? sinceMs + 14 * DAY : null,
  });
  let keys = [row('sealgate1', 'former', nowMs - 3 * DAY), row('sealgate2', 'signing', nowMs - 3 * DAY)];
  let checks: MailChecks = { listeners: [], seals: true, sealer: null };
  const change = (name: string, status: DkimKeysRow['status']): DkimKeysRow => {
    const changed = row(name, status, nowMs);
    keys = keys.map((one) => (one.name === name ? changed : one));
    return changed;
  };
  return {
    state: async () => ({
      domains: [{ domain: 'example.org', keys }],
      checks,
      listeners: ['outside'],
      resultsName: 'gateway.example.org',
    }),
    async make(_, by) {
      const made = row(`sealgate${keys.length + 1}`, 'new', nowMs);
      keys = [...keys, made];
      done('make DKIM keys', by);
      return made;
    },
    look: async ({ name }) =>
      keys
        .filter((one) => one.name === name)
        .flatMap(({ records }) =>
          records.map((record) => ({ name: record.name, found: 'missing' as const })),
        ),
    async use({ name }, by) {
      for (const { status, name: other } of keys) if (status === 'signing') change(other, 'former');
      change(name, 'signing');
      done('use DKIM keys', by);
    },
    async stop(_, by) {
      for (const { status, name } of keys) if (status === 'signing') change(name, 'former');
      done('stop DKIM', by);
    },
    async revoke({ name }, by) {
      done('revoke DKIM keys', by);
      return change(name, 'revoked');
    },
    async chooseChecks(chosen, by) {
      checks = chosen;
      done('choose mail checks', by);
    },
  };
}
