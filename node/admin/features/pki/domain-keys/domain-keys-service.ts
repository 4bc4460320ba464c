/** Domain keys, which are recorded like the keys of a user with the RFC 3183 name. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { personDecider, personStream } from '#domain/users/person.ts';
import { createKeys, renewOwnKey } from '#node/admin/features/pki/certificates/create-keys.ts';
import { fingerprintIn } from '#node/admin/features/pki/certificates/known-certificates.ts';
import { openPgpKeys } from '#node/admin/features/pki/certificates/lazy-openpgp.ts';
import { domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { keysOfAssigned } from '#node/pki/ca/certified-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface SharedKey {
  /** The certificate or key ID: `smime/…` or `openpgp/…`. */
  readonly id: string;
  readonly technology: 'smime' | 'openpgp';
  /** Null if it never expires. */
  readonly endsAtMs: number | null;
}

export interface SharedKeys {
  /** The OpenPGP key that certifies users' keys; null if none has been needed yet. */
  readonly company: SharedKey | null;
  readonly domains: readonly {
    readonly domain: string;
    /** The current keys. Earlier ones are used only for decryption. */
    readonly keys: readonly SharedKey[];
    /** Other keys that are assigned to the domain, such as a previous gateway's. They only decrypt. Omitted if there are none. */
    readonly assigned?: readonly SharedKey[];
  }[];
}

export type DomainKeysService = ReturnType<typeof domainKeysService>;

export function domainKeysService(deps: ServiceDeps & { readonly authority: CertificateAuthority }) {
  const { models } = deps;
  return {
    async list(): Promise<SharedKeys> {
      const company = models.ownKeys.companyKey();
      const domains: SharedKeys['domains'][number][] = [];
      for (const { domain } of [...models.people.domains()]) {
        const keys = keysOf(models, domain);
        const all = await assignedKeysOf(deps, domain);
        const assigned = all.filter(({ id }) => !keys.some((key) => key.id === id));
        domains.push({ domain, keys, ...(assigned.length > 0 && { assigned }) });
      }
      return {
        company: company && openPgp(company.facts.fingerprint ?? '', null),
        domains: domains.sort((a, b) => (a.domain < b.domain ? -1 : 1)),
      };
    },
    /**
     * Creates or renews the domain's keys: a new certificate, or a new encryption subkey for the same OpenPGP key.
     * Returns their IDs.
     */
    async renew(
      { domain, technology }: { domain: string; technology: 'smime' | 'openpgp' },
      by: Actor,
    ): Promise<string[]> {
      const address = domainOf(domain);
      const current = models.people.person(domainKeysAddress(address))?.openPgp;
      if (technology === 'openpgp' && current && models.ownKeys.get(current.keyId)?.status === 'active') {
        await renewOwnKey(deps, current.fingerprint, by);
        return [`openpgp/${current.fingerprint}`];
      }
      return createKeys(deps, { address, technology, isAnew: true }, by);
    },
    /** Stops signing with the domain's keys and distributing them. Mail encrypted to them is still decrypted. */
    async retire({ domain }: { domain: string }, by: Actor) {
      if (models.domainPublications.stateOf(domainOf(domain))?.keys.length)
        throw new AdminRefusal('not-allowed', 'discovery.withdrawFirst');
      const stream = personStream(domainKeysAddress(domainOf(domain)));
      await perform(deps, personDecider, stream, { type: 'RemovePerson' }, by);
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

/** Only those whose private key the gateway has. */
async function assignedKeysOf({ models, nowMs }: ServiceDeps, domain: string): Promise<SharedKey[]> {
  const keys: SharedKey[] = [];
  for (const { key: id } of models.reach.of(domain).keys) {
    const fingerprint = fingerprintIn(id);
    const [smime] = keysOfAssigned(models, fingerprint, domain);
    const own = id.startsWith('openpgp/') ? models.ownKeys.ofFingerprint(fingerprint) : null;
    if (smime) keys.push({ id, technology: 'smime', endsAtMs: smime.certificate.facts.notAfter });
    else if (own) {
      const { describeKey } = await openPgpKeys();
      const { expiresAtMs } = await describeKey(fromBase64Url(own.facts.publicKey), nowMs());
      keys.push(openPgp(fingerprint, expiresAtMs));
    }
  }
  return keys;
}
