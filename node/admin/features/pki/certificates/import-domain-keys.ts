/**
 * Assigns the certificates and keys in an imported file to domains: a private key to our mail domains, to decrypt for all
 * their addresses, and a public one to a partner's, to encrypt to all of them.
 */

import { domainKeysAddress, parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { allowsMailUsage, certificateDomains, isCa } from '#node/formats/crypto/x509/mail-usage.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { ImportEntry } from './certificates-types.ts';
import { errorNote, keyNote, type Note } from './import-notes.ts';
import { assignKey } from './key-assignments.ts';
import { fingerprintFromId } from './known-certificates.ts';

export interface DomainKey {
  /** Describes the certificate or the public key. */
  readonly entry: ImportEntry;
  /** Identifies the key pair: the digest of a certificate's public key, or an OpenPGP fingerprint. */
  readonly keyPairId: string;
  /** The file contains its private key. */
  readonly isOwn: boolean;
  readonly domains: readonly string[];
  /** Why a partner's key cannot be used as a domain key. */
  readonly problem: Note | null;
}

interface KeyOrigin extends Pick<DomainKey, 'isOwn'> {
  /**
   * The domains that the operator gave for the file. Without any, a key gets the domains that it names. An ordinary
   * address does not count, or one user's key could receive the mail of everyone at the same provider.
   */
  readonly listedDomains: readonly string[];
}

export function toSmimeDomainKey(
  entry: ImportEntry,
  certificate: X509Certificate,
  { isOwn, listedDomains }: KeyOrigin,
): DomainKey {
  const isUsable = allowsMailUsage(certificate, 'encrypt') || allowsMailUsage(certificate, 'sign');
  const usageProblem = isUsable ? null : keyNote('notForEmail');
  const problem = isCa(certificate) ? keyNote('isCa') : usageProblem;
  return {
    entry,
    keyPairId: certificate.publicKeySha256,
    isOwn,
    domains: listedDomains.length > 0 ? listedDomains : certificateDomains(certificate),
    problem,
  };
}

export function toOpenPgpDomainKey(entry: ImportEntry, { isOwn, listedDomains }: KeyOrigin): DomainKey {
  const namedDomains = (entry.about?.addresses ?? []).flatMap(
    (address) => parseDomainKeysAddress(address) ?? [],
  );
  const problem = entry.revoked ? keyNote('ownerRevoked') : null;
  return {
    entry,
    keyPairId: fingerprintFromId(entry.id ?? ''),
    isOwn,
    domains: listedDomains.length > 0 ? listedDomains : [...new Set(namedDomains)],
    problem,
  };
}

const isInternalDomain = ({ models }: ServiceDeps, domain: string): boolean =>
  models.users.findDomain(domainKeysAddress(domain)) !== null;

/** The addresses under which a private key is recorded, whichever addresses it contains. */
export function listOwnerAddresses(
  deps: ServiceDeps,
  keys: readonly DomainKey[],
  keyPairId: string,
): string[] {
  const domains = new Set(keys.flatMap((key) => (key.keyPairId === keyPairId ? key.domains : [])));
  return [...domains].filter((domain) => isInternalDomain(deps, domain)).map(domainKeysAddress);
}

/** Returns one entry for each key and domain. `imported` are the other entries of the same file. */
export async function assignDomainKeys(
  deps: ServiceDeps,
  keys: readonly DomainKey[],
  imported: readonly ImportEntry[],
  actor: Actor,
  mode: { isPreview: boolean },
): Promise<ImportEntry[]> {
  const entries: ImportEntry[] = [];
  const hasFailed = imported.some(({ what, outcome }) => what === 'private-key' && outcome === 'refused');
  for (const key of keys) {
    const base = { ...key.entry, what: 'domain-key' } as const;
    if (key.domains.length === 0) entries.push({ ...base, outcome: 'refused', ...keyNote('noDomain') });
    for (const domain of key.domains) {
      const problem =
        findProblem(deps, key, domain, actor.atMs) ?? (hasFailed ? keyNote('keyRejected') : null);
      const result = problem
        ? ({ outcome: 'refused', ...problem } as const)
        : await assignToDomain(deps, key, domain, actor, mode);
      entries.push({ ...base, name: domain, ...result });
    }
  }
  return entries;
}

function findProblem(deps: ServiceDeps, key: DomainKey, domain: string, atMs: number): Note | null {
  if (key.isOwn) return isInternalDomain(deps, domain) ? null : keyNote('foreignDomain');
  if (isInternalDomain(deps, domain)) return keyNote('ownDomain');
  if (key.problem) return key.problem;
  if ((key.entry.about?.notAfterMs ?? Infinity) <= atMs) return keyNote('expiredAskPartner');
  const fingerprint = fingerprintFromId(key.entry.id ?? '');
  const certificate = deps.models.certificates.get(fingerprint);
  const states = [certificate?.status, certificate?.trust, deps.models.partnerKeys.get(fingerprint)?.status];
  return states.includes('revoked') || states.includes('distrusted') ? keyNote('revokedOrDistrusted') : null;
}

async function assignToDomain(
  deps: ServiceDeps,
  { entry, isOwn }: DomainKey,
  domain: string,
  actor: Actor,
  { isPreview }: { isPreview: boolean },
): Promise<Pick<ImportEntry, 'outcome' | keyof Note>> {
  const id = entry.id ?? '';
  const note = isOwn ? keyNote('ownDomainKey') : keyNote('partnerDomainKey');
  if (deps.models.keyAssignments.get(domain).keys.some(({ key }) => key === id))
    return { outcome: 'already-known', ...note };
  if (isPreview) return { outcome: 'new', ...note };
  try {
    await assignKey(
      deps,
      { id, to: domain, type: 'AssignKey' },
      metaForStep(actor, `assign|${id}|${domain}`),
    );
    return { outcome: 'imported', ...note };
  } catch (error) {
    if (!(error instanceof AdminRefusal)) throw error;
    return { outcome: 'refused', ...errorNote(error) };
  }
}
