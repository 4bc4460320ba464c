/** The part of a bulk reissue that concerns users of external CAs. Their requests in the log show the progress of each. */

import type { Instant } from '#domain/kernel/decider.ts';
import {
  type ExternalIssuer,
  findIssuerForRequest,
  issuerId,
} from '#domain/pki/certificates/external-issuers.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import type { EnrolledUser } from '#projections/users.ts';
import type { CaSettings } from './ca-ports.ts';
import { activateCertificate, type IssuerPorts, requestFromIssuer } from './external-enrolment.ts';
import {
  acceptsOrders,
  findIssuerForUser,
  findPendingIssuer,
  findUnavailableIssuers,
  prefetchDirectoryData,
} from './external-orders.ts';

export interface ExternalOrders {
  readonly ports: IssuerPorts;
  readonly settings: CaSettings;
}

/**
 * The next step for a user who still has an old certificate. `keepExternalCertificate` means that the external CA's new
 * certificate is only for signing.
 */
export type ReissueRoute = {
  readonly user: EnrolledUser;
} & (
  | { readonly kind: 'built-in'; readonly keepExternalCertificate: boolean }
  /** Without an issuer, the certificate has arrived and only needs to be activated. */
  | { readonly kind: 'order'; readonly issuer: ExternalIssuer | null }
  | { readonly kind: 'ordered' }
  /** Blocked by the monthly limit, or because the CA or the directory is unavailable. */
  | { readonly kind: 'blocked' }
  | { readonly kind: 'failed'; readonly reason: string }
);

export async function planRoutes(
  { ports }: ExternalOrders,
  users: readonly EnrolledUser[],
  startedAt: Instant,
): Promise<ReissueRoute[]> {
  await prefetchDirectoryData(
    ports,
    users.map(({ address }) => address),
  );
  const unavailable = findUnavailableIssuers(ports.models, ports.nowMs());
  return users.map((user) => planRoute(ports, user, startedAt, unavailable));
}

function planRoute(
  ports: IssuerPorts,
  user: EnrolledUser,
  startedAt: Instant,
  unavailable: ReadonlySet<string>,
): ReissueRoute {
  const { models, nowMs } = ports;
  const { address } = user;
  const latest = models.externalIssuing.findLatestCertificate(address);
  if (latest && latest.at >= startedAt) {
    const certificate = models.certificates.get(latest.sha256);
    if (certificate?.status !== 'known')
      return { user, kind: 'failed', reason: 'the new certificate was revoked' };
    if (certificate.facts.notBefore > nowMs()) return { user, kind: 'ordered' };
    const isInUse = user.smime?.signature.certificate === latest.sha256;
    return isInUse
      ? { user, kind: 'built-in', keepExternalCertificate: true }
      : { user, kind: 'order', issuer: null };
  }
  if (findPendingIssuer(models, address)) return { user, kind: 'ordered' };
  const issuer = findIssuerForUser(ports, user);
  if (issuer === null) return { user, kind: 'built-in', keepExternalCertificate: false };
  const request = models.externalIssuing.getRequest(address);
  const isRefused = request.status === 'refused' && request.at >= startedAt;
  if (isRefused && findIssuerForRequest(models.externalIssuing.issuers, address, request))
    return { user, kind: 'failed', reason: request.why };
  if (issuer === 'unknown' || unavailable.has(issuerId(issuer)) || !acceptsOrders(models, issuer, nowMs()))
    return { user, kind: 'blocked' };
  return { user, kind: 'order', issuer };
}

/** Returns the reason that no progress was made, or null. The CA's response is read from the log by `planRoutes`. */
export async function placeReissueOrder(
  { ports, settings }: ExternalOrders,
  { user: { address } }: ReissueRoute,
  startedAt: Instant,
  meta: CommandMeta,
): Promise<string | null> {
  const { models } = ports;
  await ports.waitForModels();
  const user = models.users.findEnrolled(address);
  // The previous order may have reached the limit, or found the CA unavailable.
  const route = user && planRoute(ports, user, startedAt, findUnavailableIssuers(models, ports.nowMs()));
  if (route?.kind !== 'order') return null;
  if (route.issuer === null) {
    await activateCertificate(ports, address, meta);
    await ports.waitForModels();
    const isInUse =
      models.users.findEnrolled(address)?.smime?.signature.certificate ===
      models.externalIssuing.findLatestCertificate(address)?.sha256;
    return isInUse ? null : 'the new certificate cannot be used';
  }
  const subject = { address, name: route.user.name, reuseRejectedKey: false };
  const result = await requestFromIssuer(ports, settings, route.issuer, subject, meta);
  return result.kind === 'not-possible' && result.refusal !== 'order-limit' ? result.refusal : null;
}
