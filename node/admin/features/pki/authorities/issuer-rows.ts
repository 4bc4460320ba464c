/** An external CA as the admin API lists it: its settings, its orders and its problems. */

import { X509Certificate } from 'node:crypto';
import {
  type ExternalIssuer,
  findIssuerForRequest,
  type OrderPolicy,
  type ProtocolSettings,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ExternalRequest } from '#domain/pki/certificates/external-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readOrder } from '#node/pki/ca/connectors/acme-order.ts';

export interface IssuerRow
  extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'>,
    Omit<ProtocolSettings, 'secret'>,
    OrderPolicy {
  readonly user: string | null;
  /** For ACME, the contact address registered with the CA. */
  readonly contact: string | null;
  /** For EST, when the gateway's TLS client certificate expires; null if it has none. */
  readonly identityUntilMs: number | null;
  /** Number of users with a currently valid certificate from this CA. */
  readonly issued: number;
  /** Number of users waiting for a certificate. */
  readonly waiting: number;
  /** Orders in this calendar month (UTC), without those that the CA rejected. */
  readonly ordersThisMonth: number;
  /** Users whose requests were rejected or are stalled, with the reason. May be truncated. */
  readonly problems: readonly { readonly address: string; readonly why: string }[];
  /** Number of problems omitted from `problems`, if any. */
  readonly moreProblems?: number;
}

const PROBLEMS_MAX = 20;

export function toIssuerRow({ models, nowMs }: ServiceDeps, issuer: ExternalIssuer): IssuerRow {
  const { domain, protocol, url, trust, user, account, identity } = issuer;
  const { product, organisationId, fingerprint, challengeUrl, caName } = issuer;
  const { group, ordersPerMonth, whilePending, orderFor, autoRevoke } = issuer;
  const { issuers, requests } = models.externalIssuing;
  const issuerRequests = [...requests].filter(
    ([address, request]) =>
      request.status !== 'none' && findIssuerForRequest(issuers, address, request) === issuer,
  );
  const problems = issuerRequests.flatMap(([address, request]) => {
    const problem = describeProblem(request);
    return problem === '' ? [] : [{ address, why: problem }];
  });
  const isValid = (request: ExternalRequest): boolean =>
    request.status === 'answered' &&
    request.notAfter > nowMs() &&
    models.certificates.get(request.certificate)?.status === 'known';
  return {
    domain,
    protocol,
    url,
    trust,
    product,
    organisationId,
    fingerprint,
    challengeUrl,
    caName,
    group,
    ordersPerMonth,
    whilePending,
    orderFor,
    autoRevoke,
    ordersThisMonth: models.externalIssuing.getOrderCounts(issuer, nowMs()).orders,
    user: user?.name ?? null,
    contact: account?.contact ?? null,
    identityUntilMs: identity ? new X509Certificate(identity.certificate).validToDate.getTime() : null,
    issued: issuerRequests.filter(([, request]) => isValid(request)).length,
    waiting: issuerRequests.filter(([, { status }]) => status === 'waiting').length,
    problems: problems.slice(0, PROBLEMS_MAX),
    ...(problems.length > PROBLEMS_MAX && { moreProblems: problems.length - PROBLEMS_MAX }),
  };
}

/** Empty if there is no problem. */
function describeProblem(request: ExternalRequest): string {
  if (!('why' in request)) return '';
  if (request.why !== '' || request.status !== 'waiting') return request.why;
  const problem = readOrder(request.resume)?.problem;
  return problem === undefined ? '' : `the address validation message was not accepted: ${problem}`;
}
