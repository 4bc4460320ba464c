/** Domain key discovery with sample data: one published domain, and a partner whose signing key has changed. */

import { discoverySetting } from '#domain/pki/discovery/discovery-settings.ts';
import type {
  DiscoveryService,
  DiscoveryState,
  DomainPublicationRow,
  DomainStatementRow,
} from '#node/admin/features/pki/discovery/discovery-service.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';

const statement = (digits: string): DomainStatementRow => ({
  issuedAtMs: Date.UTC(2026, 10, 2),
  signingKey: digits.repeat(32),
  keys: (['smime', 'openpgp'] as const).map((technology) => ({
    id: `${technology}/${digits.repeat(20)}`,
    technology,
    expiresAtMs: Date.UTC(2028, 10, 2),
    problem: null,
  })),
});

const publication = (domain: string): DomainPublicationRow => ({
  domain,
  ...statement('5d'),
  url: `https://openpgpkey.${domain}/.well-known/mail-domain-key/${domain}`,
  document: `v=MDK1; d=${domain}\n`,
  httpsRecord: `_mail-domain-key.${domain}. 3600 IN TXT "v=MDK1; via=https"`,
  dnssecRecords: [`${'7e'.repeat(28)}._smimecert.${domain}. 3600 IN SMIMEA 3 0 0 ${'3082'.repeat(400)}`],
});

export function demoDiscovery(
  done: (name: string, by: Actor) => void,
  logSettings: AdminServices['logSettings'],
): DiscoveryService {
  const partner = { domain: 'partner.example', via: 'https', isCovered: true } as const;
  let state: Omit<DiscoveryState, 'settings'> = {
    hasKeyServer: true,
    published: [publication('example.org')],
    unpublished: ['example.net'],
    discovered: [{ ...partner, ...statement('a1'), pending: statement('b2') }],
  };
  const findings = async () => [
    { via: 'https', status: 'current', detail: '' } as const,
    { via: 'dnssec', status: 'none', detail: '' } as const,
  ];
  function setPublication(row: DomainPublicationRow): DomainPublicationRow {
    const published = [...state.published.filter(({ domain }) => domain !== row.domain), row];
    state = { ...state, published, unpublished: state.unpublished.filter((domain) => domain !== row.domain) };
    return row;
  }
  return {
    state: async () => ({ ...state, settings: await logSettings.get(discoverySetting) }),
    async publish({ domain }, by) {
      done(`publish the keys of ${domain}`, by);
      return setPublication(publication(domain));
    },
    async withdraw({ domain }, by) {
      done(`withdraw the keys of ${domain}`, by);
      return setPublication({ ...publication(domain), keys: [] });
    },
    check: findings,
    lookUp: findings,
    async review({ signingKey, approve }, by) {
      done(`${approve ? 'approve' : 'reject'} ${signingKey}`, by);
      state = { ...state, discovered: [{ ...partner, ...statement(approve ? 'b2' : 'a1'), pending: null }] };
    },
    async forget({ domain }, by) {
      done(`forget ${domain}`, by);
      state = { ...state, discovered: [] };
    },
  };
}
