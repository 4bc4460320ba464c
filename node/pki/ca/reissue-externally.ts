/** The part of a bulk reissue that concerns users of external CAs. Their requests in the log show how far each has got. */

import type { Instant } from '#domain/kernel/decider.ts';
import { type ExternalIssuer, issuerId, issuerOfRequest } from '#domain/pki/certificates/external-issuers.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import type { EnrolledPerson } from '#projections/people.ts';
import type { CaSettings } from './ca-ports.ts';
import { activateCertificate, type IssuerPorts, requestFromIssuer } from './external-enrolment.ts';
import { issuerOfUser, lookUp, pendingAt, takesOrders, unavailableIssuers } from './external-orders.ts';

export interface ExternalOrders {
  readonly ports: IssuerPorts;
  readonly settings: CaSettings;
}

/** The next step for a user who still has an old certificate. */
export type Route = {
  readonly person: EnrolledPerson;
} /** `keepsOrdered`: the external CA's new certificate is only for signing. */ & (
  | { readonly kind: 'built-in'; readonly keepsOrdered: boolean }
  /** Without an issuer, the certificate has arrived and only needs to be put to use. */
  | { readonly kind: 'order'; readonly issuer: ExternalIssuer | null }
  | { readonly kind: 'ordered' }
  /** By the monthly limit, or because the CA or the directory is unavailable. */
  | { readonly kind: 'blocked' }
  | { readonly kind: 'failed'; readonly why: string }
);

export async function routesFor(
  { ports }: ExternalOrders,
  people: readonly EnrolledPerson[],
  begunAt: Instant,
): Promise<Route[]> {
  await lookUp(
    ports,
    people.map(({ address }) => address),
  );
  const unavailable = unavailableIssuers(ports.models, ports.nowMs());
  return people.map((person) => routeFor(ports, person, begunAt, unavailable));
}

function routeFor(
  ports: IssuerPorts,
  person: EnrolledPerson,
  begunAt: Instant,
  unavailable: ReadonlySet<string>,
): Route {
  const { models, nowMs } = ports;
  const { address } = person;
  const latest = models.externalIssuing.latestOf(address);
  if (latest && latest.at >= begunAt) {
    const known = models.certificates.get(latest.sha256);
    if (known?.status !== 'known') return { person, kind: 'failed', why: 'the new certificate was revoked' };
    if (known.facts.notBefore > nowMs()) return { person, kind: 'ordered' };
    const isInUse = person.smime?.signature.certificate === latest.sha256;
    return isInUse
      ? { person, kind: 'built-in', keepsOrdered: true }
      : { person, kind: 'order', issuer: null };
  }
  if (pendingAt(models, address)) return { person, kind: 'ordered' };
  const issuer = issuerOfUser(ports, person);
  if (issuer === null) return { person, kind: 'built-in', keepsOrdered: false };
  const request = models.externalIssuing.requestOf(address);
  const isRefused = request.status === 'refused' && request.at >= begunAt;
  if (isRefused && issuerOfRequest(models.externalIssuing.issuers, address, request))
    return { person, kind: 'failed', why: request.why };
  if (issuer === 'unknown' || unavailable.has(issuerId(issuer)) || !takesOrders(models, issuer, nowMs()))
    return { person, kind: 'blocked' };
  return { person, kind: 'order', issuer };
}

/** Returns why the user's route has not advanced, or null. The CA's response is read from the log by `routesFor`. */
export async function orderFor(
  { ports, settings }: ExternalOrders,
  { person: { address } }: Route,
  begunAt: Instant,
  meta: CommandMeta,
): Promise<string | null> {
  const { models } = ports;
  await ports.seen();
  const person = models.people.person(address);
  // The previous order may have reached the limit, or found the CA unavailable.
  const route = person && routeFor(ports, person, begunAt, unavailableIssuers(models, ports.nowMs()));
  if (route?.kind !== 'order') return null;
  if (route.issuer === null) {
    await activateCertificate(ports, address, meta);
    await ports.seen();
    const isInUse =
      models.people.person(address)?.smime?.signature.certificate ===
      models.externalIssuing.latestOf(address)?.sha256;
    return isInUse ? null : 'the new certificate cannot be used';
  }
  const subject = { address, name: route.person.name, keepsRefusedKey: false };
  const result = await requestFromIssuer(ports, settings, route.issuer, subject, meta);
  return result.kind === 'not-possible' && result.refusal !== 'order-limit' ? result.refusal : null;
}
