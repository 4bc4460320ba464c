/** Finds what the event log already says about a certificate: an operator's trust or distrust, or a revocation by our own CA. */

import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { findOwnIssuer } from '#node/pki/ca/own-issuer.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { resolveCertificateForOrganisation } from '#projections/upload-trust.ts';
import { findRecord } from './ca-pools.ts';
import { isRevokedAsOf } from './path-verdict.ts';

/** A problem that is on record, or else how the certificate is to be validated. */
type RecordedVerdict = SignatureProblem | 'trusted' | 'by-path';

interface VerdictRequest {
  readonly leaf: X509Certificate;
  readonly provenAtMs: number | null;
  readonly allowedAnchors?: readonly X509Certificate[];
}

export function findRecordedVerdict(
  models: ReadModels,
  { leaf, provenAtMs, allowedAnchors }: VerdictRequest,
  { isExplicitlyTrusted }: { readonly isExplicitlyTrusted: boolean },
): RecordedVerdict {
  const record = findRecord(models, leaf);
  const verdict = toVerdict(record && resolveCertificateForOrganisation(models, record, null), provenAtMs);
  // Our own certificates are trusted without a path, which would have shown this.
  const issuer = record && findOwnIssuer(models, record);
  if (toVerdict(issuer, provenAtMs) === 'revoked') return 'revoked';
  if (verdict === 'trusted' && allowedAnchors !== undefined) return 'by-path';
  return verdict === 'by-path' && isExplicitlyTrusted ? 'trusted' : verdict;
}

/** The verdict recorded by an operator or our own CA. */
function toVerdict(record: KnownCertificate | null, provenAtMs: number | null): RecordedVerdict {
  if (!record) return 'by-path';
  const { revocation } = record;
  const status = revocation && ({ kind: 'revoked', atMs: revocation.at, reason: revocation.reason } as const);
  if (record.status === 'revoked' && (!status || isRevokedAsOf(status, provenAtMs))) return 'revoked';
  if (record.trust === 'distrusted') return 'not-trusted';
  return record.trust === 'trusted' ? 'trusted' : 'by-path';
}
