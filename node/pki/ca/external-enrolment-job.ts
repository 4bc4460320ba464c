/**
 * Background job that requests certificates from external issuers, for users who already sign and before old
 * certificates expire. No message waits for it. It runs on one gateway at a time.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type ExternalIssuer, issuerOfAddress } from '#domain/pki/certificates/external-issuers.ts';
import { type ExternalRequest, requestForIssuer } from '#domain/pki/certificates/external-request.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaSettings } from './ca-ports.ts';
import { type IssuerPorts, requestFromIssuer } from './external-enrolment.ts';
import { RENEW_BEFORE_MS } from './key-status.ts';

const POLL_MS = 10_000; // Short, so that a new user has the external certificate in time for their second message.
const RETRY_REJECTED_MS = DAY_MS; // The user may have been added to a directory meanwhile.

export interface ExternalCertificatesOptions {
  readonly ports: IssuerPorts;
  readonly settings: CaSettings;
  readonly node: string;
  readonly log: Log;
  /** Whether this gateway is the one that runs the job, and the log is writable. */
  readonly isActive: () => Promise<boolean>;
}

interface DuePerson {
  readonly address: string;
  readonly name: string;
  readonly issuer: ExternalIssuer;
}

/** Returns a function that stops the job without waiting for a slow issuer. */
export function startExternalEnrolment(options: ExternalCertificatesOptions): () => void {
  const run = (signal: AbortSignal): Promise<void> => enrolDuePeople(options, signal);
  return startJobs(options.log, [{ name: 'external-enrolment', intervalMs: POLL_MS, run, detached: true }])
    .stop;
}

/** One round. An issuer that does not respond is skipped until the next. */
export async function enrolDuePeople(
  options: ExternalCertificatesOptions,
  signal: AbortSignal,
): Promise<void> {
  const { ports, settings, node, log, isActive } = options;
  const unreachable = new Set<string>();
  for (const { address, name, issuer } of findDuePeople(ports.models, ports.nowMs())) {
    const { url } = issuer;
    if (unreachable.has(url)) continue;
    const actor = `node/${node}`;
    const meta = { requestId: randomUUID(), actor, reason: 'external CA', atMs: ports.nowMs() };
    try {
      if (signal.aborted || !(await isActive())) return;
      const person = { address, name, keepsRefusedKey: true };
      const result = await requestFromIssuer(ports, settings, issuer, person, meta);
      if (result.kind === 'refused')
        log.warn({ address, url, why: result.why }, 'certificate request rejected');
      if (result.kind !== 'waits' || result.why === '') continue;
      unreachable.add(url);
      log.warn({ url, why: result.why }, 'external CA is unavailable');
    } catch (error) {
      if (signal.aborted) return;
      log.warn({ address, url, error: (error as Error).message }, 'certificate not requested');
    }
  }
}

/** Pending requests come first, because their outcome shows whether the issuer is reachable. */
function findDuePeople({ people, externalIssuing, certificates }: ReadModels, at: Instant): DuePerson[] {
  const { issuers } = externalIssuing;
  if (issuers.length === 0) return [];
  const waiting: DuePerson[] = [];
  const others: DuePerson[] = [];
  const unreachable = new Set<string>();
  for (const { address, name, smime } of people.people()) {
    const issuer = issuerOfAddress(issuers, address);
    if (!issuer) continue;
    const request = requestForIssuer(externalIssuing.requestOf(addressKey(address)), issuer.url);
    if (request.status === 'waiting') {
      if (request.askAt <= at) waiting.push({ address, name, issuer });
      else if (request.why !== '') unreachable.add(issuer.url);
    } else if (smime && !isDomainKeyAddress(address) && isDue(request, certificates, at))
      others.push({ address, name, issuer });
  }
  return [...waiting, ...others].filter(({ issuer }) => !unreachable.has(issuer.url));
}

/** Partners have assigned this exact certificate to the domain, so our own CA renews it, and only when it expires. */
const isDomainKeyAddress = (address: string): boolean => domainOfKeys(address) !== null;

function isDue(
  request: Exclude<ExternalRequest, { status: 'waiting' }>,
  certificates: ReadModels['certificates'],
  at: Instant,
): boolean {
  if (request.status === 'none') return true;
  if (request.status === 'refused') return at >= request.at + RETRY_REJECTED_MS;
  const known = certificates.get(request.certificate);
  if (known?.status !== 'known') return true; // Revoked.
  const { notBefore, notAfter } = known.facts;
  // Some CAs issue certificates that last only weeks.
  return at > notAfter - Math.min(RENEW_BEFORE_MS, (notAfter - notBefore) / 3);
}
