/** Selects the discovered domain keys to encrypt to. They are the last resort, after personal and assigned keys. */
import { getDomain } from '#domain/formats/address/address.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { DiscoveredDomain, DomainKey } from '#domain/pki/discovery/discovered-domain.ts';
import { coversAddress } from '#domain/pki/discovery/discovery-settings.ts';
import type { FailedLookup } from '#domain/policy/facts.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import type { ReadModels } from '#projections/read-models.ts';

export const isDiscoverable = ({ discoverySettings, users }: ReadModels, address: string): boolean =>
  coversAddress(discoverySettings.settings, address) && users.findDomain(address) === null;

/** Null unless discovery applies to the address and has found its domain. */
export const findDiscoveredDomain = (models: ReadModels, address: string): DiscoveredDomain =>
  isDiscoverable(models, address) ? models.discoveredDomains.getState(getDomain(address)) : null;

export interface DiscoveredKeys {
  readonly smime: Uint8Array | null;
  readonly openpgp: Uint8Array | null;
  /** Where they came from, for the message trace. */
  readonly origin: Reason;
  /** Set if the domain has published a key that cannot be used. That is not a withdrawal. */
  readonly unusable?: FailedLookup;
}

export function findDiscoveredKeys(
  models: ReadModels,
  address: string,
  nowMs: number,
): DiscoveredKeys | null {
  const discovered = findDiscoveredDomain(models, address);
  if (!discovered) return null;
  const { keys, via } = discovered.accepted;
  const domain = getDomain(address);
  const usable = keys.filter((key) => checkDomainKey(models, key, nowMs) === null);
  const unusable = keys.filter((key) => !usable.includes(key));
  const [firstUnusable] = unusable;
  const keyBytes = (technology: DomainKey['technology']): Uint8Array | null => {
    const key = usable.find((candidate) => candidate.technology === technology);
    return key ? fromBase64Url(key.bytes) : null;
  };
  const date = new Date(discovered.since).toISOString().slice(0, 10);
  return {
    smime: keyBytes('smime'),
    openpgp: keyBytes('openpgp'),
    origin: reason(`domainKeyLookup.${keys.length === 0 ? 'withdrawn' : via}`, { domain, date }),
    ...(firstUnusable && {
      unusable: {
        failure: 'key-lookup-failed',
        methods: unusable.map(({ technology }) => technology),
        why: `the domain key of ${domain} is ${checkDomainKey(models, firstUnusable, nowMs)}, and has not been replaced or withdrawn`,
        isKeyKnown: true,
      },
    }),
  };
}

/** An operator's decision about the same certificate or key also applies to the discovered copy. */
export function checkDomainKey(
  { certificates, partnerKeys }: ReadModels,
  { technology, fingerprint, expiresAt }: DomainKey,
  nowMs: number,
): 'expired' | 'revoked' | 'distrusted' | null {
  const certificate = technology === 'smime' ? certificates.get(fingerprint) : null;
  const status = (technology === 'smime' ? certificate : partnerKeys.get(fingerprint))?.status;
  if (status === 'revoked') return 'revoked';
  if (status === 'distrusted' || certificate?.trust === 'distrusted') return 'distrusted';
  return expiresAt !== null && expiresAt <= nowMs ? 'expired' : null;
}
