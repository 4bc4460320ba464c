/** Checks that a user's keys are active and that their certificates are neither revoked nor about to expire. */

import type { Instant } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  type Certificate,
  type CertificateDetails,
  certificateDecider,
  certificateStream,
} from '#domain/pki/certificates/certificate.ts';
import type { IssuingCas } from '#domain/pki/certificates/issuing.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import type { CertifiedKey, SmimeKeys } from '#domain/users/user.ts';
import { BACKDATE_MS } from '#node/formats/crypto/x509/certificate-content.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import type { CaPorts } from './ca-ports.ts';
import { readCa, readIssuingCas } from './own-ca.ts';

/** A month, so that recipients' cached copies are replaced before they expire. */
export const RENEW_BEFORE_MS = 30 * DAY_MS;
const TRUNCATED_MS_MAX = 999;

type RecordedCertificate = Exclude<Certificate, { status: 'absent' }>;

/** The issue time, derived from `notBefore`, which is backdated and truncated to whole seconds. */
export const issuedAt = ({ notBefore }: Pick<CertificateDetails, 'notBefore'>): Instant =>
  notBefore + BACKDATE_MS + TRUNCATED_MS_MAX;

/**
 * Whether a user's certificate must be replaced because its issuer is revoked. One issued after the revocation is kept
 * for as long as that CA still issues, because its replacement would be no better.
 */
export const isDueForRevokedIssuer = (
  { authorityId, facts }: Pick<RecordedCertificate, 'authorityId' | 'facts'>,
  { revocation }: Pick<RecordedCertificate, 'revocation'>,
  issuing: IssuingCas,
): boolean => revocation !== null && (authorityId !== issuing.people || revocation.at > issuedAt(facts));

/** Ignores the post-quantum keys. A certificate that is older than `issuedSince` is not usable. */
export async function areKeysUsable(
  { ledger }: Pick<CaPorts, 'ledger'>,
  { signature, encryption, notAfter }: SmimeKeys,
  at: Instant,
  issuedSince = 0,
): Promise<boolean> {
  if (notAfter < at + RENEW_BEFORE_MS) return false;
  const isUsableFor = (key: CertifiedKey, usage: Usage) =>
    isUsable(ledger, key, { usage, issuedSince, validFrom: at });
  return (await isUsableFor(signature, 'sign')) && (await isUsableFor(encryption, 'encrypt'));
}

/** Whether the user has as many usable post-quantum keys as the profile requires. */
export async function hasPostQuantumKeys(
  { ledger }: Pick<CaPorts, 'ledger'>,
  { postQuantum = [] }: SmimeKeys,
  requiredCount: number,
  at: Instant,
): Promise<boolean> {
  const usable = await Promise.all(
    postQuantum.map((key) => isUsable(ledger, key, { validFrom: at, validUntil: at + RENEW_BEFORE_MS })),
  );
  return usable.filter(Boolean).length >= requiredCount;
}

type Usage = 'sign' | 'encrypt';

interface Requirements {
  readonly usage?: Usage;
  readonly issuedSince?: Instant;
  readonly validFrom: Instant;
  readonly validUntil?: Instant;
}

async function isUsable(
  ledger: CaPorts['ledger'],
  { keyId, certificate }: CertifiedKey,
  { usage, issuedSince = 0, validFrom, validUntil = 0 }: Requirements,
): Promise<boolean> {
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  const issued = await loadState(ledger, certificateDecider, certificateStream(certificate));
  if (key.status !== 'active' || issued.status !== 'known') return false;
  if (issuedAt(issued.facts) < issuedSince || issued.facts.notAfter < validUntil) return false;
  if (issued.facts.notBefore > validFrom) return false; // It was issued while a clock was ahead.
  if (await isIssuerRevoked(ledger, issued)) return false;
  return issued.trust !== 'distrusted' && (usage === undefined || issued.facts.usages.includes(usage));
}

async function isIssuerRevoked(
  ledger: CaPorts['ledger'],
  { authorityId, facts }: RecordedCertificate,
): Promise<boolean> {
  const issuer = authorityId === null ? null : await readCa({ ledger }, authorityId);
  if (!issuer) return false;
  const stream = certificateStream(issuer.facts.sha256);
  const state = await loadState(ledger, certificateDecider, stream);
  if (state.status !== 'revoked') return false;
  return isDueForRevokedIssuer({ authorityId, facts }, state, (await readIssuingCas({ ledger })).state);
}

/** Whether a certificate was revoked for key compromise. Such a key must not be certified again. */
export async function isCompromised(
  { ledger }: Pick<CaPorts, 'ledger'>,
  { signature, encryption }: SmimeKeys,
): Promise<boolean> {
  const revocations = await Promise.all(
    [signature, encryption].map(async ({ certificate }) => {
      const state = await loadState(ledger, certificateDecider, certificateStream(certificate));
      return state.status === 'revoked' ? state.revocation?.reason : undefined;
    }),
  );
  return revocations.includes('keyCompromise');
}
