/**
 * Asks external CAs to revoke the certificates of users who have left, and those that were revoked on the gateway. What is
 * due follows from the log, so any gateway can continue. A revocation is outstanding until the CA or an operator has
 * confirmed it, or the certificate has expired.
 */

import { randomUUID } from 'node:crypto';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream, type Instant } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import {
  certificateDecider,
  certificateStream,
  type RevocationReason,
} from '#domain/pki/certificates/certificate.ts';
import { type ExternalIssuer, findIssuerForRequest } from '#domain/pki/certificates/external-issuers.ts';
import {
  externalRevocationDecider,
  externalRevocationStream,
} from '#domain/pki/certificates/external-revocation.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { OrderedCertificate } from '#projections/external-issuing.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { RevocationResponse } from './connectors/connector.ts';
import { CONNECTORS } from './connectors/connectors.ts';
import type { IssuerPorts } from './external-enrolment.ts';
import { revokeCertificate } from './revoke-certificate.ts';

/** A wrong filter can retire everyone, and revocation is final. The key stays on the gateway, so waiting is safe. */
const RETIRED_GRACE_MS = 7 * DAY_MS;

export interface DueRevocation {
  readonly certificate: OrderedCertificate;
  readonly reason: RevocationReason;
  /** Null if the CA is no longer connected. */
  readonly issuer: ExternalIssuer | null;
  /** Why the CA has not revoked it; empty before the first attempt. */
  readonly problem: string;
}

export function listDueRevocations(
  { externalIssuing, certificates }: Pick<ReadModels, 'externalIssuing' | 'certificates'>,
  at: Instant,
): DueRevocation[] {
  return externalIssuing.listOrderedCertificates().flatMap((certificate) => {
    const { sha256, address, autoRevoke, notAfter, departure } = certificate;
    const state = externalIssuing.getRevocation(sha256);
    if (!autoRevoke || notAfter <= at || state.status === 'confirmed') return [];
    const hasLeft =
      departure !== null && (departure.account === null || at >= departure.at + RETIRED_GRACE_MS);
    const reason = certificates.get(sha256)?.revocation?.reason ?? (hasLeft ? 'cessationOfOperation' : null);
    if (reason === null) return [];
    const issuer = findIssuerForRequest(externalIssuing.issuers, address, certificate);
    return [
      {
        certificate,
        reason,
        issuer,
        problem: checkRevocationSupport(issuer) ?? (state.status === 'failed' ? state.why : ''),
      },
    ];
  });
}

/** Returns the reason that the gateway cannot request a revocation, or null if it can. */
function checkRevocationSupport(issuer: ExternalIssuer | null): string | null {
  if (!issuer) return 'the CA is no longer connected';
  return CONNECTORS[issuer.protocol].revoke
    ? null
    : `${issuer.protocol.toUpperCase()} cannot revoke certificates`;
}

interface RevocationOptions {
  readonly ports: IssuerPorts;
  readonly node: string;
  /** Whether this gateway is the one that runs the job, and the log is writable. */
  readonly isActive: () => Promise<boolean>;
}

/**
 * One round. A CA that fails is not contacted again in it. Its other certificates go first in the next round, unless it
 * has said when to retry.
 */
export async function revokeDueCertificates(
  { ports, node, isActive }: RevocationOptions,
  signal: AbortSignal,
): Promise<void> {
  const { models, ledger, nowMs } = ports;
  const failures = new Map<ExternalIssuer, Extract<RevocationResponse, { kind: 'failed' }>>();
  for (const { certificate, reason, issuer } of listDueRevocations(models, nowMs())) {
    const { sha256 } = certificate;
    const state = models.externalIssuing.getRevocation(sha256);
    const isInUse = models.certificates.get(sha256)?.status === 'known';
    const failure = issuer && failures.get(issuer);
    const isSkipped = failure && failure.askAtMs === undefined;
    const shouldContactIssuer =
      issuer &&
      !checkRevocationSupport(issuer) &&
      !isSkipped &&
      (state.status !== 'failed' || state.askAt <= nowMs());
    if (!isInUse && !shouldContactIssuer) continue;
    if (signal.aborted || !(await isActive())) return;
    const auditReason = certificate.departure ? 'the user has left' : 'revoked on the gateway';
    const meta = { requestId: randomUUID(), actor: `node/${node}`, reason: auditReason, atMs: nowMs() };
    if (isInUse) await revokeCertificate(ports, sha256, reason, metaForStep(meta, 'local'));
    if (!shouldContactIssuer) continue;
    const response = failure ?? (await requestRevocation(ports, issuer, sha256, reason));
    if (response.kind === 'failed') failures.set(issuer, response);
    const stream = externalRevocationStream(sha256);
    await execute(ledger, externalRevocationDecider, stream, toRevocationCommand(response, nowMs()), meta);
  }
}

function toRevocationCommand(
  response: RevocationResponse,
  at: Instant,
): Parameters<typeof externalRevocationDecider.decide>[0] {
  if (response.kind === 'revoked') return { type: 'ConfirmExternalRevocation', by: 'ca', at };
  // A rejection is retried too, since the account may be given the missing right.
  let retryAt = at;
  if (response.kind === 'refused') retryAt = at + DAY_MS;
  else if (response.kind === 'failed' && response.askAtMs) retryAt = response.askAtMs;
  return { type: 'FailExternalRevocation', problem: response.reason, askAt: retryAt, at };
}

async function requestRevocation(
  ports: IssuerPorts,
  issuer: ExternalIssuer,
  sha256: string,
  reason: RevocationReason,
): Promise<RevocationResponse> {
  try {
    const certificate = await loadRecordedCertificate(ports, sha256);
    return await CONNECTORS[issuer.protocol].revoke!(ports, issuer, { certificate, reason });
  } catch (error) {
    return { kind: 'failed', reason: (error as Error).message };
  }
}

/** Reads it from its first event, because the read models no longer have an erased user's certificate. */
export async function loadRecordedCertificate(
  { ledger }: Pick<IssuerPorts, 'ledger'>,
  sha256: string,
): Promise<X509Certificate> {
  const stored = await ledger.readStream(certificateStream(sha256));
  const first = foldStream(certificateDecider, stored.slice(0, 1));
  if (first.status === 'absent') throw new Error(`no certificate ${sha256} in the log`);
  return readCertificate(fromBase64Url(first.facts.der));
}
