/** Domain keys, which are recorded like the keys of a user with the RFC 3183 name. */
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { userDecider, userStream } from '#domain/users/user.ts';
import { createKeys, renewOwnKey } from '#node/admin/features/pki/certificates/create-keys.ts';
import { fingerprintFromId } from '#node/admin/features/pki/certificates/known-certificates.ts';
import { loadOpenPgpKeys } from '#node/admin/features/pki/certificates/lazy-openpgp.ts';
import { parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { findAssignedKeys, isIssuerRevoked } from '#node/pki/ca/certified-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface SharedKey {
  /** The certificate or key ID: `smime/…` or `openpgp/…`. */
  readonly id: string;
  readonly technology: 'smime' | 'openpgp';
  /** When it expires; null if it never does. */
  readonly endsAtMs: number | null;
}

export interface DomainKeyList {
  /** The OpenPGP key that certifies users' keys; null if none is in use. */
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

export function domainKeysService(deps: ServiceDeps & { readonly ca: CertificateAuthority }) {
  const { models } = deps;
  return {
    async list(): Promise<DomainKeyList> {
      const companyKey = models.ownKeys.companyKey();
      const domains: DomainKeyList['domains'][number][] = [];
      for (const { domain } of [...models.users.domains()]) {
        const keys = listCurrentKeys(models, domain);
        const assignedKeys = await listAssignedKeys(deps, domain);
        const assigned = assignedKeys.filter(({ id }) => !keys.some((key) => key.id === id));
        domains.push({ domain, keys, ...(assigned.length > 0 && { assigned }) });
      }
      return {
        company:
          companyKey?.status === 'active' ? toOpenPgpKey(companyKey.facts.fingerprint ?? '', null) : null,
        domains: domains.sort((a, b) => (a.domain < b.domain ? -1 : 1)),
      };
    },
    /**
     * Creates or renews the domain's keys: a new certificate, or a new encryption subkey for the same OpenPGP key.
     * Returns their IDs.
     */
    async renew(
      { domain, technology }: { domain: string; technology: 'smime' | 'openpgp' },
      actor: Actor,
    ): Promise<string[]> {
      const address = parseDomainInput(domain);
      const current = models.users.findEnrolled(domainKeysAddress(address))?.openPgp;
      if (technology === 'openpgp' && current && models.ownKeys.get(current.keyId)?.status === 'active') {
        await renewOwnKey(deps, current.fingerprint, actor);
        return [`openpgp/${current.fingerprint}`];
      }
      return createKeys(deps, { address, technology, forceReissue: true }, actor);
    },
    /** Stops signing with the domain's keys and distributing them. Mail encrypted to them is still decrypted. */
    async retire({ domain }: { domain: string }, actor: Actor) {
      if (models.domainPublications.getState(parseDomainInput(domain))?.keys.length)
        throw new AdminRefusal('not-allowed', 'discovery.withdrawFirst');
      const stream = userStream(domainKeysAddress(parseDomainInput(domain)));
      await perform(deps, userDecider, stream, { type: 'RemoveUser' }, actor);
    },
  };
}

const toOpenPgpKey = (fingerprint: string, endsAtMs: number | null): SharedKey => ({
  id: `openpgp/${fingerprint}`,
  technology: 'openpgp',
  endsAtMs,
});

function listCurrentKeys(models: ReadModels, domain: string): SharedKey[] {
  const { users, certificates } = models;
  const domainUser = users.findEnrolled(domainKeysAddress(domain));
  const ids = new Set([domainUser?.smime?.signature.certificate, domainUser?.smime?.encryption.certificate]);
  const smime = [...ids].flatMap((id): SharedKey[] => {
    const certificate = id === undefined ? null : certificates.get(id);
    return certificate?.status === 'known' && !isIssuerRevoked(models, certificate)
      ? [{ id: `smime/${id}`, technology: 'smime', endsAtMs: certificate.facts.notAfter }]
      : [];
  });
  return domainUser?.openPgp
    ? [...smime, toOpenPgpKey(domainUser.openPgp.fingerprint, domainUser.openPgp.notAfter)]
    : smime;
}

/** Only those whose private key the gateway has. */
async function listAssignedKeys({ models, nowMs }: ServiceDeps, domain: string): Promise<SharedKey[]> {
  const keys: SharedKey[] = [];
  for (const { key: id } of models.keyAssignments.get(domain).keys) {
    const fingerprint = fingerprintFromId(id);
    const [smime] = findAssignedKeys(models, fingerprint, domain);
    const ownKey = id.startsWith('openpgp/') ? models.ownKeys.findByFingerprint(fingerprint) : null;
    if (smime) keys.push({ id, technology: 'smime', endsAtMs: smime.certificate.facts.notAfter });
    else if (ownKey) {
      const { describeKey } = await loadOpenPgpKeys();
      const { expiresAtMs } = await describeKey(fromBase64Url(ownKey.facts.publicKey), nowMs());
      keys.push(toOpenPgpKey(fingerprint, expiresAtMs));
    }
  }
  return keys;
}
