/**
 * The verdict for a certificate that is trusted by its path: that of the first valid path without revocations, or else
 * of the least bad one.
 */
import type { SignatureProblem } from '#domain/mail/structure/verdict.ts';
import type { CertificatePath } from '#node/formats/crypto/x509/path-builder.ts';
import type { PathFault, PathProblem } from '#node/formats/crypto/x509/path-validation.ts';
import { isSignatureUnaffected } from '#node/formats/crypto/x509/revocation.ts';
import type { CertificateStatus } from '#node/pki/revocation/port.ts';

const PATHS_MAX = 4; // For a mesh of cross-certificates. Each path may cost a full timeout.

/** Any other problem is reported as `not-trusted`. */
const PROBLEMS: Readonly<Partial<Record<PathProblem, SignatureProblem>>> = {
  expired: 'expired',
  'not-yet-valid': 'expired',
  'wrong-usage': 'wrong-usage',
  'weak-algorithm': 'weak-algorithm',
};

export interface PathVerdict {
  readonly problem: SignatureProblem | null;
  /** For the problem `unsupported`: the algorithm with which a CA signed. */
  readonly unknownMethod?: string;
  /** Revocation could not be checked, because no CRL or responder is named or known. */
  readonly isRevocationUnchecked: boolean;
  /** When a certificate on the path was revoked, if that was too late to matter. Otherwise null. */
  readonly revokedLaterAtMs: number | null;
  /** Leaf first, anchor last. Null if there is no path. */
  readonly path: CertificatePath | null;
  /** No trust anchor was reached, as opposed to a path that is invalid. */
  readonly isUnanchored?: true;
}

/** `provenAtMs` is the time by which a time stamp proves that the signature existed, or null. */
export function isRevokedAsOf(
  status: CertificateStatus,
  provenAtMs: number | null,
): status is CertificateStatus & { kind: 'revoked' } {
  return status.kind === 'revoked' && (provenAtMs === null || !isSignatureUnaffected(status, provenAtMs));
}

/** `getStatuses` returns the status of each certificate except the anchor. */
export async function evaluatePaths(
  paths: Generator<CertificatePath, PathFault>,
  provenAtMs: number | null,
  getStatuses: (path: CertificatePath) => Promise<readonly CertificateStatus[]>,
): Promise<PathVerdict> {
  const compromisedKeys = new Set<string>();
  let best: PathVerdict | null = null;
  for (let checked = 0; checked < PATHS_MAX;) {
    const next = paths.next();
    if (next.done) return best ?? toFaultVerdict(next.value);
    const path = next.value;
    // Another certificate for a compromised key does not help.
    if (path.some(({ publicKeySha256 }) => compromisedKeys.has(publicKeySha256))) continue;
    checked += 1;
    const statuses = await getStatuses(path);
    const verdict = { ...summarise(statuses, provenAtMs), path };
    if (verdict.problem === null && !verdict.isRevocationUnchecked) return verdict;
    if (statuses[0] && isRevokedAsOf(statuses[0], provenAtMs)) return verdict; // The leaf's issuer is the same on every path.
    if (best === null || severity(verdict) < severity(best)) best = verdict;
    for (const [index, status] of statuses.entries()) {
      const isCompromised = status.kind === 'revoked' && /Compromise$/.test(status.reason);
      if (isCompromised) compromisedKeys.add(path[index]!.publicKeySha256);
    }
  }
  return best!;
}

export const noPathVerdict = (problem: SignatureProblem): PathVerdict => ({
  problem,
  isRevocationUnchecked: false,
  revokedLaterAtMs: null,
  path: null,
});

function toFaultVerdict({ problem, certificate }: PathFault): PathVerdict {
  if (problem === 'no-path') return { ...noPathVerdict('not-trusted'), isUnanchored: true };
  if (problem === 'unsupported-algorithm')
    return { ...noPathVerdict('unsupported'), unknownMethod: certificate.signatureAlgorithm.name };
  return noPathVerdict(PROBLEMS[problem] ?? 'not-trusted');
}

function summarise(
  statuses: readonly CertificateStatus[],
  provenAtMs: number | null,
): Omit<PathVerdict, 'path'> {
  if (statuses.some((status) => isRevokedAsOf(status, provenAtMs))) return noPathVerdict('revoked');
  const unknown = statuses.filter((status) => status.kind === 'unknown');
  if (unknown.some(({ noSource }) => !noSource)) return noPathVerdict('revocation-unknown');
  const revokedTimes = statuses.flatMap((status) => (status.kind === 'revoked' ? [status.atMs] : []));
  const revokedLaterAtMs = revokedTimes.length > 0 ? Math.min(...revokedTimes) : null;
  return { problem: null, isRevocationUnchecked: unknown.length > 0, revokedLaterAtMs };
}

function severity({ problem }: PathVerdict): number {
  if (problem === null) return 0;
  return problem === 'revoked' ? 2 : 1;
}
