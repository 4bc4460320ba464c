/**
 * Selects the certificate or key for encrypting to an external user, or explains why there is none.
 *
 * `models.reach` holds the keys that operators assigned to addresses and domains. Its `namesOf` returns an address with
 * and without its subaddress tag.
 */

import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type Candidate, chooseCandidate } from '#domain/pki/certificates/certificate-selection.ts';
import { prefersPostQuantum } from '#domain/pki/partners/partner.ts';
import type { FailedLookup } from '#domain/policy/facts.ts';
import { type Reason, reason, reasonList, uniqueReasons } from '#domain/policy/reasons.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { isPostQuantum } from '#node/formats/crypto/x509/post-quantum.ts';
import {
  type CertificateValidator,
  type EncryptionCandidate,
  LookupFailed,
} from '#node/pki/validation/port.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { AssignedKey } from '#projections/reach.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { certificatesSeenBy, partnerKeysSeenBy } from '#projections/upload-trust.ts';

export interface KeySelection {
  readonly found: Uint8Array | null;
  readonly why: Reason;
  /** Set if a certificate may be usable but could not be validated. */
  readonly unchecked?: FailedLookup | undefined;
}

/**
 * Tries the exact address, then the address without its tag, then keys assigned to the domain. If the exact address has
 * a key of either technology, there is no fallback to another address's key.
 */
async function firstFound(
  models: ReadModels,
  address: string,
  nowMs: number,
  organisation: string | null,
  find: (name: string, assigned: readonly AssignedKey[]) => Promise<KeySelection>,
): Promise<KeySelection> {
  const all = models.reach.namesOf(address);
  const names = hasKeyOfItsOwn(models, address, nowMs, organisation) ? all.slice(0, 1) : all;
  const reasons: Reason[] = [];
  let unchecked: FailedLookup | undefined;
  for (const [index, name] of names.entries()) {
    const found = await find(name, models.reach.keysFor(name, index === all.length - 1));
    if (found.found) return found;
    reasons.push(found.why);
    unchecked ??= found.unchecked;
  }
  return { found: null, why: reasonList(uniqueReasons(reasons)), ...(unchecked && { unchecked }) };
}

function hasKeyOfItsOwn(
  models: ReadModels,
  address: string,
  nowMs: number,
  organisation: string | null,
): boolean {
  const isUnexpired = (end: number | null): boolean => end === null || end > nowMs;
  return (
    certificatesSeenBy(models, address, organisation).some(
      ({ trust, status, facts }) =>
        trust === 'trusted' && status !== 'revoked' && isUnexpired(facts.notAfter),
    ) ||
    partnerKeysSeenBy(models, address, organisation).some(
      ({ status, facts }) => status === 'trusted' && isUnexpired(facts.expiresAt),
    )
  );
}

export type EncryptionValidator = Pick<CertificateValidator, 'mayEncrypt' | 'isRevoked'>;

/** The certificate to encrypt to. Without `organisation`, only one that every organisation may use. */
export function certificateFor(
  models: ReadModels,
  address: string,
  validator: EncryptionValidator,
  nowMs: number,
  organisation: string | null = null,
): Promise<KeySelection> {
  return firstFound(models, address, nowMs, organisation, async (name, assigned) => {
    const byAddress = certificatesSeenBy(models, name, organisation);
    const trusted = byAddress.filter(({ trust }) => trust === 'trusted');
    const fromAssignments = assigned.flatMap(({ key, since }): KnownCertificate[] => {
      const known = models.certificates.get(key.replace(/^smime\//, ''));
      // A CA is assigned for the certificates that it issues, never to encrypt to.
      if (!known || known.trust === 'distrusted' || known.facts.usages.includes('ca')) return [];
      if (isIn(trusted, known)) return [];
      return [{ ...known, trust: 'trusted', trustSince: since }]; // Assigning a certificate implies trusting it.
    });
    const others = byAddress.filter((item) => !isIn(fromAssignments, item));
    const pinned = models.partners.pinnedKey(name);
    const known = [...others, ...fromAssignments].map((item) =>
      pinned === `smime/${item.facts.sha256}` ? { ...item, isPinned: true } : item,
    );
    if (!prefersPostQuantum(models.partners.inForce(name)))
      return encryptionCertificate(known, validator, nowMs);
    const first = known.filter(({ facts }) => isPostQuantum(readCertificate(fromBase64Url(facts.der)).spki));
    const found = await encryptionCertificate(first, validator, nowMs);
    return found.found ? found : encryptionCertificate(known, validator, nowMs);
  });
}

/** The OpenPGP key to encrypt to. */
export function openPgpKeyFor(
  models: ReadModels,
  address: string,
  nowMs: number,
  organisation: string | null = null,
): Promise<KeySelection> {
  return firstFound(models, address, nowMs, organisation, async (name, assigned) => {
    const byAddress = partnerKeysSeenBy(models, name, organisation);
    const trusted = byAddress.filter(({ status }) => status === 'trusted');
    const fromAssignments = assigned.flatMap(({ key, since }): KnownPartnerKey[] => {
      const known = models.partnerKeys.get(key.replace(/^openpgp\//, ''));
      if (!known || known.status === 'distrusted' || known.status === 'revoked') return [];
      if (isIn(trusted, known)) return [];
      return [{ ...known, status: 'trusted', importedAtMs: since }];
    });
    const others = byAddress.filter((item) => !isIn(fromAssignments, item));
    return encryptionKey([...others, ...fromAssignments], nowMs, models.partners.pinnedKey(name));
  });
}

const isIn = <K extends { readonly firstPosition: bigint }>(byAddress: readonly K[], item: K): boolean =>
  byAddress.some((other) => other.firstPosition === item.firstPosition);

export async function encryptionCertificate(
  known: readonly EncryptionCandidate[],
  validator: EncryptionValidator,
  nowMs: number,
): Promise<KeySelection> {
  if (known.length === 0) return { found: null, why: reason('cause.noCertificate') };
  const validPaths = new Set<string>();
  const unknown = new Map<string, FailedLookup>();
  const candidates: (Candidate & { certificate: KnownCertificate })[] = [];
  for (const certificate of known) {
    const candidate = candidateOf(certificate);
    const isCurrent = !candidate.revoked && certificate.facts.notAfter >= nowMs;
    const noteUnknown = (error: unknown): false => {
      if (!(error instanceof LookupFailed)) throw error;
      unknown.set(candidate.id, error.lookup);
      return false;
    };
    const hasValidPath =
      candidate.trust === 'by-path' &&
      isCurrent &&
      (await validator.mayEncrypt(certificate).catch(noteUnknown));
    if (hasValidPath) validPaths.add(candidate.id);
    const needsCheck = candidate.trust !== 'distrusted' && isCurrent && !hasValidPath;
    const revoked = needsCheck && (await validator.isRevoked(certificate));
    candidates.push({ ...candidate, revoked: candidate.revoked || revoked, certificate });
  }
  const choice = chooseCandidate(candidates, 'encrypt', nowMs, (c) => validPaths.has(c.id));
  if (choice.inUse) return { found: fromBase64Url(choice.inUse.certificate.facts.der), why: '' };
  const isUnchecked = ({ candidate, why }: (typeof choice.unfit)[number]): boolean =>
    why === 'not-trusted' && unknown.has(candidate.id);
  const reasons = choice.unfit.map((u) =>
    reason(`unusable.${isUnchecked(u) ? 'unchecked' : u.why}`, { id: u.candidate.id.slice(0, 16) }),
  );
  const first = choice.unfit.find(isUnchecked);
  const unchecked = first && { unchecked: unknown.get(first.candidate.id) };
  return { found: null, why: reasonList(reasons), ...unchecked };
}

function candidateOf(certificate: KnownCertificate): Candidate {
  const { facts } = certificate;
  return {
    id: facts.sha256,
    publicKeyId: facts.publicKeySha256,
    trust: certificate.trust,
    trustSince: certificate.trustSince,
    firstSeen: Number(certificate.firstPosition),
    notBefore: facts.notBefore,
    notAfter: facts.notAfter,
    revoked: certificate.status === 'revoked',
    usages: facts.usages,
  };
}

/** `pinned` is the id of the key that was trusted on first use, which ranks below any that an operator trusts. */
export function encryptionKey(
  keys: readonly KnownPartnerKey[],
  nowMs: number,
  pinned: string | null = null,
): KeySelection {
  if (keys.length === 0) return { found: null, why: reason('cause.noKey') };
  const trustOf = ({ status, fingerprint }: KnownPartnerKey): Candidate['trust'] => {
    if (status === 'untrusted' && pinned === `openpgp/${fingerprint}`) return 'by-path';
    return status === 'revoked' ? 'distrusted' : status;
  };
  const candidates = keys.map((key) => ({
    id: key.fingerprint,
    publicKeyId: key.fingerprint,
    trust: trustOf(key),
    trustSince: key.importedAtMs,
    firstSeen: Number(key.firstPosition),
    notBefore: key.facts.createdAt,
    notAfter: key.facts.expiresAt,
    revoked: key.status === 'revoked',
    usages: key.facts.usages,
    key,
  }));
  const choice = chooseCandidate(candidates, 'encrypt', nowMs, () => true);
  if (choice.inUse) return { found: fromBase64Url(choice.inUse.key.facts.publicKey), why: '' };
  const reasons = choice.unfit.map((u) => reason(`unusable.${u.why}`, { id: u.candidate.id.slice(0, 16) }));
  return { found: null, why: reasonList(reasons) };
}
