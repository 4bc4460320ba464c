/** In-memory external CAs, for admin API tests. */

import type { IssuerRow, IssuersService } from '#node/admin/features/pki/authorities/issuers-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export function demoIssuers(nowMs: number, done: (name: string, by: Actor) => void): IssuersService {
  const rows = new Map<string, IssuerRow>();
  return {
    list: async () => [...rows.values()],
    async set({ domain, protocol, url, user, trust, contact, product }, by) {
      const refused = { address: 'eve@example.org', why: 'unknown in the directory' };
      const counts = { identityUntilMs: null, issued: 12, waiting: 1, problems: [refused] };
      rows.set(domain, { domain, protocol, url, user, trust, contact, product, ...counts });
      done(`issuer of ${domain}`, by);
    },
    test: async () => ({
      problem: null,
      choices: [{ setting: 'product', id: 'secure_email_mailbox', name: 'Secure Email for Individual' }],
    }),
    async remove({ domain }, by) {
      rows.delete(domain);
      done(`no issuer of ${domain}`, by);
    },
    async request({ address }, by) {
      done(`request for ${address}`, by);
      return { kind: 'waits', askAtMs: nowMs + 3_600_000, why: '' };
    },
  };
}
