/**
 * Finds every private key that has ever been able to decrypt an address's mail: the user's and the domain's, including
 * retired and revoked ones, and any that an operator ever assigned to either. Signing-only keys are excluded.
 */
import { fromBase64Url, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { reachStream } from '#domain/pki/partners/key-assignments.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { clockOf, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { certifiedKeys } from '#node/pki/ca/certified-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { OwnKey } from '#projections/own-keys.ts';
import type { RecoverableKey } from './certificates-types.ts';
import { fingerprintIn } from './known-certificates.ts';
import { openPgpKeys } from './lazy-openpgp.ts';

export interface FoundKey {
  readonly row: RecoverableKey;
  readonly key: OwnKey;
  /** For S/MIME; latest expiry first. */
  readonly certificates: readonly KnownCertificate[];
}

export async function recoverableKeys(deps: ServiceDeps, address: string): Promise<FoundKey[]> {
  const { models } = deps;
  const domain = address.slice(address.lastIndexOf('@') + 1);
  const found = new Map<string, FoundKey>();
  const add = async (item: Omit<FoundKey, 'row'>, reach: RecoverableKey['reach']): Promise<void> => {
    const { keyId } = item.key.facts;
    if (!found.has(keyId))
      found.set(keyId, { ...item, row: await rowOf(item, reach, address, clockOf(deps)) });
  };
  const addOwn = async (owner: string, reach: RecoverableKey['reach']): Promise<void> => {
    for (const item of smimeKeys(deps, owner)) await add(item, reach);
    for (const key of models.ownKeys.ofAddress(owner))
      if (isOpenPgpDecryptionKey(key)) await add({ key, certificates: [] }, reach);
  };
  await addOwn(address, 'person');
  for (const [target, reach] of [
    [address, 'address'],
    [domain, 'domain'],
  ] as const) {
    for (const id of await everAssigned(deps, target)) {
      const fingerprint = fingerprintIn(id);
      const owners = models.certificates.get(fingerprint)?.facts.addresses ?? [];
      for (const item of owners.flatMap((owner) => smimeKeys(deps, owner)))
        if (item.certificates.some(({ facts }) => facts.sha256 === fingerprint)) await add(item, reach);
      const key = id.startsWith('openpgp/') ? models.ownKeys.ofFingerprint(fingerprint) : null;
      if (key && isOpenPgpDecryptionKey(key)) await add({ key, certificates: [] }, reach);
    }
  }
  await addOwn(domainKeysAddress(domain), 'domain');
  return [...found.values()];
}

const isOpenPgpDecryptionKey = ({ facts }: OwnKey): boolean =>
  facts.technology === 'openpgp' && facts.usage !== 'sign';

/** A recertified key has several certificates. */
function smimeKeys({ models }: ServiceDeps, address: string): Omit<FoundKey, 'row'>[] {
  const decrypting = certifiedKeys(models, address).filter(({ certificate }) =>
    certificate.facts.usages.includes('encrypt'),
  );
  const byKey = Map.groupBy(decrypting, ({ key }) => key);
  return [...byKey].map(([key, pairs]) => ({
    key,
    certificates: pairs
      .map(({ certificate }) => certificate)
      .sort((a, b) => b.facts.notAfter - a.facts.notAfter),
  }));
}

/** The IDs of all keys ever assigned to an address or domain. */
async function everAssigned({ ledger }: ServiceDeps, target: string): Promise<Set<string>> {
  const events = await ledger.readStream(reachStream(target));
  return new Set(
    events
      .filter(({ kind }) => kind === 'KeyAssigned')
      .map(({ payload }) => (parseCanonicalJson(payload) as { key: string }).key),
  );
}

async function rowOf(
  { key, certificates }: Omit<FoundKey, 'row'>,
  reach: RecoverableKey['reach'],
  address: string,
  nowMs: number,
): Promise<RecoverableKey> {
  const others = (addresses: readonly string[]): string[] =>
    [...new Set(addresses)].filter((item) => item.toLowerCase() !== address.toLowerCase());
  const { keyId, fingerprint, publicKey } = key.facts;
  const [newest] = certificates;
  if (newest) {
    const { sha256, subject } = newest.facts;
    return {
      keyId,
      id: `smime/${sha256}`,
      name: subject,
      fromMs: Math.min(...certificates.map(({ facts }) => facts.notBefore)),
      untilMs: newest.facts.notAfter,
      state: key.status === 'active' && newest.status === 'revoked' ? 'revoked' : key.status,
      reach,
      alsoFor: others(certificates.flatMap(({ facts }) => facts.addresses)),
    };
  }
  const { describeKey } = await openPgpKeys();
  const about = await describeKey(fromBase64Url(publicKey), nowMs);
  return {
    keyId,
    id: `openpgp/${fingerprint}`,
    name: about.userIds[0] ?? about.fingerprint,
    fromMs: about.createdAtMs,
    untilMs: about.expiresAtMs,
    state: key.status,
    reach,
    alsoFor: others(about.addresses),
  };
}
