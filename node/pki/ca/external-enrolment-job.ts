/** Background jobs that order, collect and revoke certificates at external CAs. They run on one gateway at a time. */

import { randomUUID } from 'node:crypto';
import { type ExternalIssuer, issuerId } from '#domain/pki/certificates/external-issuers.ts';
import { hasFailed } from '#domain/pki/certificates/external-request.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { CaSettings } from './ca-ports.ts';
import {
  type EnrolmentSubject,
  type IssuerPorts,
  isBeingSent,
  requestFromIssuer,
} from './external-enrolment.ts';
import {
  acceptsOrders,
  findIssuerForUser,
  findPendingIssuer,
  findUnavailableIssuers,
  isEligibleForOrder,
  needsOrder,
  prefetchDirectoryData,
  shouldContinueOrder,
} from './external-orders.ts';

const POLL_MS = 10_000; // Short, because a new user's first message may be waiting.
const ORDERS_MAX = 50; // Per round, so that a large roll-out does not delay the users whose mail is waiting.

export interface ExternalCertificatesOptions {
  readonly ports: IssuerPorts;
  readonly settings: CaSettings;
  readonly node: string;
  readonly log: Log;
  /** Whether this gateway is the one that runs the job, and the log is writable. */
  readonly isActive: () => Promise<boolean>;
  /** Whether a message is waiting for this user's certificate. */
  readonly hasWaitingMessage?: (address: string) => boolean;
}

/** Returns a function that stops the jobs without waiting for a slow issuer. */
export function startExternalEnrolment(options: ExternalCertificatesOptions): () => void {
  const job = { intervalMs: POLL_MS, detached: true };
  return startJobs(options.log, [
    { name: 'external-enrolment', ...job, run: (signal) => enrolDueUsers(options, signal) },
    { name: 'external-revocation', ...job, run: (signal) => revokeIfOrdered(options, signal) },
  ]).stop;
}

/** Without a certificate from an external CA, the connectors are never loaded. */
async function revokeIfOrdered(options: ExternalCertificatesOptions, signal: AbortSignal): Promise<void> {
  if (options.ports.models.externalIssuing.listOrderedCertificates().length === 0) return;
  const { revokeDueCertificates } = await import('./external-revocation.ts');
  await revokeDueCertificates(options, signal);
}

/** One round. Pending requests come first, because their outcome shows whether the issuer is reachable. */
export async function enrolDueUsers(
  options: ExternalCertificatesOptions,
  signal: AbortSignal,
): Promise<void> {
  const { ports, isActive } = options;
  const shouldContinue = async (): Promise<boolean> => !signal.aborted && (await isActive());
  if (ports.models.externalIssuing.issuers.length === 0 || !(await shouldContinue())) return;
  if ((await continuePendingRequests(options, shouldContinue)) === 'interrupted') return;
  await placeOrders(options, shouldContinue);
}

async function continuePendingRequests(
  options: ExternalCertificatesOptions,
  shouldContinue: () => Promise<boolean>,
): Promise<'finished' | 'interrupted'> {
  const { ports } = options;
  const { models, nowMs } = ports;
  const unavailable = findUnavailableIssuers(models, nowMs(), { ignoreDueBy: nowMs() });
  for (const [address, request] of models.externalIssuing.requests) {
    if (request.status !== 'waiting' || nowMs() < request.askAt || isBeingSent(request, nowMs())) continue;
    const issuer = findPendingIssuer(models, address);
    if (!issuer || unavailable.has(issuerId(issuer)) || !shouldContinueOrder(models, address)) continue;
    if (!(await shouldContinue())) return 'interrupted';
    await prefetchDirectoryData(ports, [address]);
    if (!(await submit(options, issuer, address))) unavailable.add(issuerId(issuer));
  }
  return 'finished';
}

/** Users whose mail is waiting come first. */
async function placeOrders(
  options: ExternalCertificatesOptions,
  shouldContinue: () => Promise<boolean>,
): Promise<void> {
  const { ports, hasWaitingMessage = () => false } = options;
  const { models, nowMs } = ports;
  const due = [...models.users.listEnrolledUsers()]
    .filter((user) => needsOrder(models, user, nowMs()))
    .map(({ address }) => address)
    .sort((a, b) => Number(hasWaitingMessage(b)) - Number(hasWaitingMessage(a)));
  await prefetchDirectoryData(ports, due);
  const unavailable = findUnavailableIssuers(models, nowMs());
  let orders = 0;
  for (const address of due) {
    // A round takes a while, in which users and connections may change.
    const user = models.users.findEnrolled(address);
    const issuer = user && findIssuerForUser(ports, user);
    if (!issuer || issuer === 'unknown' || unavailable.has(issuerId(issuer))) continue;
    if (!isEligibleForOrder(issuer, user) || !acceptsOrders(models, issuer, nowMs())) continue;
    if (!needsOrder(models, user, nowMs())) continue;
    if (++orders > ORDERS_MAX || !(await shouldContinue())) return;
    if (!(await submit(options, issuer, address))) unavailable.add(issuerId(issuer));
  }
}

/** Returns false if the issuer is unavailable. */
async function submit(
  { ports, settings, node, log }: ExternalCertificatesOptions,
  issuer: ExternalIssuer,
  address: string,
): Promise<boolean> {
  const { url } = issuer;
  const meta = { requestId: randomUUID(), actor: `node/${node}`, reason: 'external CA', atMs: ports.nowMs() };
  const { models } = ports;
  const user: EnrolmentSubject = {
    address,
    name: models.users.findEnrolled(address)?.name ?? '',
    reuseRejectedKey: true,
    needsOrder() {
      const current = models.users.findEnrolled(address);
      return current !== null && needsOrder(models, current, ports.nowMs());
    },
  };
  try {
    const result = await requestFromIssuer(ports, settings, issuer, user, meta);
    await ports.waitForModels();
    if (result.kind === 'refused')
      log.warn({ address, url, why: result.why }, 'certificate request rejected');
    if (result.kind !== 'waits' || !hasFailed(result)) return true;
    log.warn({ url, why: result.why }, 'external CA is unavailable');
    return false;
  } catch (error) {
    log.warn({ address, url, error: (error as Error).message }, 'certificate not requested');
    return true;
  }
}
