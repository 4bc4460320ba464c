/**
 * Gets certificates from external issuers without anybody asking: for people who sign already, and before the old one ends.
 * No mail waits for it. On one gateway at a time.
 */

import { randomUUID } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import type { Instant } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type ExternalIssuer, issuerOfAddress } from '#domain/pki/certificates/external-issuers.ts';
import { type ExternalRequest, seenBy } from '#domain/pki/certificates/external-request.ts';
import { domainOfKeys } from '#domain/users/domain-keys.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { CaSettings } from './ca-ports.ts';
import { type IssuerPorts, requestFromIssuer } from './external-enrolment.ts';
import { RENEW_BEFORE_MS } from './key-status.ts';

const POLL_MS = 10_000; // Whoever signs the first mail by our own authority has the other certificate for the next one.
const RETRY_REJECTED_MS = DAY_MS; // Somebody may have entered the person in a directory meanwhile.

export interface ExternalCertificatesOptions {
  readonly ports: IssuerPorts;
  readonly settings: CaSettings;
  readonly node: string;
  readonly log: Log;
  /** Whether this gateway does it now, of all that could, and changes can be recorded. */
  readonly isActive: () => Promise<boolean>;
}

interface DuePerson {
  readonly address: string;
  readonly name: string;
  readonly issuer: ExternalIssuer;
}

/** Gives the function that stops it; an issuer that takes its time is not waited for. */
export function startExternalEnrolment(options: ExternalCertificatesOptions): () => void {
  const run = (signal: AbortSignal): Promise<void> => enrolDuePeople(options, signal);
  return startJobs(options.log, [{ name: 'external-enrolment', intervalMs: POLL_MS, run, detached: true }])
    .stop;
}

/** One round. An issuer that does not answer is left alone until the next. */
export async function enrolDuePeople(
  options: ExternalCertificatesOptions,
  signal: AbortSignal,
): Promise<void> {
  const { ports, settings, node, log, isActive } = options;
  const silent = new Set<string>();
  for (const { address, name, issuer } of findDuePeople(ports.models, ports.nowMs())) {
    const { url } = issuer;
    if (silent.has(url)) continue;
    const actor = `node/${node}`;
    const meta = { requestId: randomUUID(), actor, reason: 'other authority', atMs: ports.nowMs() };
    try {
      if (signal.aborted || !(await isActive())) return;
      const end = await requestFromIssuer(
        ports,
        settings,
        issuer,
        { address, name, keepsRefusedKey: true },
        meta,
      );
      if (end.kind === 'refused') log.warn({ address, url, why: end.why }, 'certificate request rejected');
      if (end.kind !== 'waits' || end.why === '') continue;
      silent.add(url);
      log.warn({ url, why: end.why }, 'external CA is unavailable');
    } catch (error) {
      if (signal.aborted) return;
      log.warn({ address, url, error: (error as Error).message }, 'certificate not requested');
    }
  }
}

/** Who waits comes first: what became of their requests tells whether the issuer answers at all. */
function findDuePeople({ people, externalIssuing, certificates }: ReadModels, at: Instant): DuePerson[] {
  const { issuers } = externalIssuing;
  if (issuers.length === 0) return [];
  const waiting: DuePerson[] = [];
  const others: DuePerson[] = [];
  const silent = new Set<string>();
  for (const { address, name, smime } of people.people()) {
    const issuer = issuerOfAddress(issuers, address);
    if (!issuer) continue;
    const request = seenBy(externalIssuing.requestOf(addressKey(address)), issuer.url);
    if (request.status === 'waiting') {
      if (request.askAt <= at) waiting.push({ address, name, issuer });
      else if (request.why !== '') silent.add(issuer.url);
    } else if (smime && !isOfDomain(address) && isDue(request, certificates, at))
      others.push({ address, name, issuer });
  }
  return [...waiting, ...others].filter(({ issuer }) => !silent.has(issuer.url));
}

/** Partners have assigned this very certificate to the domain: our own authority renews it, and only at its end. */
const isOfDomain = (address: string): boolean => domainOfKeys(address) !== null;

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
  // Some authorities issue for weeks only.
  return at > notAfter - Math.min(RENEW_BEFORE_MS, (notAfter - notBefore) / 3);
}
