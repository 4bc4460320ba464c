/** Key servers for admin API tests: a directory that knows everyone, and a server that does not respond. */
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import type { KeySearchService } from '#node/admin/features/pki/key-search/key-search-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

const DAY = 86_400_000;

export function demoKeySearch(done: (name: string, by: Actor) => void): KeySearchService {
  let search = keySearchSchema.parse({
    sources: [
      {
        kind: 'ldap',
        name: 'Partner directory',
        server: 'ldap://directory.partner.example',
        addresses: ['partner.example'],
      },
      { kind: 'wkd', name: 'Web servers of partners', vouches: true },
    ],
  });
  return {
    state: async () => ({ search, hasResolver: false }),
    set: async (request, by) => {
      search = request.search;
      done('set key search', by);
    },
    find: async ({ address }) => {
      const about = {
        fingerprint: '5a'.repeat(32),
        addresses: [address],
        issuer: 'CN=Partner Mail CA',
        notBeforeMs: Date.now() - DAY,
        notAfterMs: Date.now() + 300 * DAY,
      };
      const id = `smime/${about.fingerprint}`;
      const entry = { what: 'certificate', name: address, outcome: 'new', note: '', id, about } as const;
      return [
        { source: 'Partner directory', problem: '', keys: [{ entry, base64: 'AAAA' }] },
        { source: 'Web servers of partners', problem: 'no answer within 10000 ms', keys: [] },
      ];
    },
  };
}
