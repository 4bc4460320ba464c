/** In-memory external CAs, for admin API tests. */

import type { IssuerRow, IssuersService } from '#node/admin/features/pki/authorities/issuers-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export function demoIssuers(nowMs: number, done: (name: string, by: Actor) => void): IssuersService {
  const rows = new Map<string, IssuerRow>();
  let isConfirmed = false;
  return {
    list: async () => [...rows.values()],
    async set(
      { domain, protocol, url, user, trust, contact, product, group, ordersPerMonth, autoRevoke },
      by,
    ) {
      const refused = { address: 'eve@example.org', why: 'unknown in the directory' };
      const counts = {
        identityUntilMs: null,
        issued: 12,
        waiting: 1,
        ordersThisMonth: 13,
        problems: [refused],
      };
      rows.set(domain, {
        ...(autoRevoke && { autoRevoke }),
        domain,
        protocol,
        url,
        user,
        trust,
        contact,
        product,
        group,
        ordersPerMonth: ordersPerMonth ?? undefined,
        ...counts,
      });
      done(`issuer of ${domain}`, by);
    },
    test: async () => ({
      problem: null,
      choices: [{ setting: 'product', id: 'secure_email_mailbox', name: 'Secure Email for Individual' }],
    }),
    forecast: async () => ({ orders: 120, overLimit: 33 }),
    revocations: async () =>
      [...rows.values()]
        .filter(() => !isConfirmed)
        .map(() => ({
          id: 'smime/4f2a',
          address: 'max@example.org',
          serial: '1c9e07d2',
          url: 'https://former.example/est',
          why: 'the CA is no longer connected',
        })),
    async confirmRevocations({ ids }, by) {
      isConfirmed = true;
      done(`revocation of ${ids.join(', ')}`, by);
    },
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
