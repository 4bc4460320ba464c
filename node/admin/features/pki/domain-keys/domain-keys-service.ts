/** The keys of whole mail domains: recorded like those of a person with the name of RFC 3183. */
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import { createKeys } from '#node/admin/features/pki/certificates/create-keys.ts';
import { renewOwnKey } from '#node/admin/features/pki/certificates/renew-own-key.ts';
import { domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { DomainKeysService, SharedKey } from './domain-keys-types.ts';

export function domainKeysService(
  deps: ServiceDeps & { readonly authority: CertificateAuthority },
): DomainKeysService {
  const { models } = deps;
  return {
    async list() {
      const company = models.ownKeys.companyKey();
      const domains = [...models.people.domains()].map(({ domain }) => ({
        domain,
        keys: keysOf(models, domain),
      }));
      return {
        company: company && openPgp(company.facts.fingerprint ?? '', null),
        domains: domains.sort((a, b) => (a.domain < b.domain ? -1 : 1)),
      };
    },
    async renew({ domain, technology }, by) {
      const address = domainOf(domain);
      const present = models.people.person(domainKeysAddress(address))?.openPgp;
      if (technology === 'openpgp' && present && models.ownKeys.get(present.keyId)?.status === 'active') {
        await renewOwnKey(deps, present.fingerprint, by);
        return [`openpgp/${present.fingerprint}`];
      }
      return createKeys(deps, { address, technology, isAnew: true }, by);
    },
    async retire({ domain }, by) {
      const stream = personStream(domainKeysAddress(domainOf(domain)));
      await perform(deps, personDecider, stream, { type: 'RemovePerson', at: by.atMs }, by);
    },
  };
}

const openPgp = (fingerprint: string, endsAtMs: number | null): SharedKey => ({
  id: `openpgp/${fingerprint}`,
  technology: 'openpgp',
  endsAtMs,
});

function keysOf({ people, certificates }: ReadModels, domain: string): SharedKey[] {
  const own = people.person(domainKeysAddress(domain));
  const ids = new Set([own?.smime?.signature.certificate, own?.smime?.encryption.certificate]);
  const smime = [...ids].flatMap((id): SharedKey[] => {
    const known = id === undefined ? null : certificates.get(id);
    return known ? [{ id: `smime/${id}`, technology: 'smime', endsAtMs: known.facts.notAfter }] : [];
  });
  return own?.openPgp ? [...smime, openPgp(own.openPgp.fingerprint, own.openPgp.notAfter)] : smime;
}
