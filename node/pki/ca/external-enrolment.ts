/**
 * Obtains a user's certificate from an external issuer: generates the key and CSR, submits it through the protocol's
 * connector, validates the response and activates the certificate. Until then the user signs as before.
 *
 * Every outcome is recorded in the log, so that any gateway can continue.
 */

import type { StoredEvent } from '#consensus/event-log.ts';
import { addressKey } from '#domain/formats/address/address.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { certificateDecider, certificateStream } from '#domain/pki/certificates/certificate.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import {
  type ExternalRequest,
  type ExternalRequestCommand,
  externalRequestDecider,
  externalRequestStream,
  formatOverdueReason,
  formatUnusableReason,
  groupField,
  hasFailed,
  lastIssuedCertificate,
  OVERDUE_MS,
  requestForIssuer,
} from '#domain/pki/certificates/external-request.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { type UserRefusal, userDecider, userStream } from '#domain/users/user.ts';
import type { DecryptionKey } from '#node/formats/crypto/cms/recipient-match.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import {
  type CommandMeta,
  errorCode,
  execute,
  isUnavailable,
  loadState,
  metaForStep,
  toNewEvent,
  tryAppend,
} from '#node/storage/ledger/execute.ts';
import type { CaPorts, CaSettings } from './ca-ports.ts';
import { findUpdatedSmimeKeys } from './certified-keys.ts';
import {
  type Connector,
  type EnrolmentPorts,
  type IssuerResponse,
  toShortLine,
} from './connectors/connector.ts';
import { findNameForCertificate, isAtLimit, type OrderDeps } from './external-orders.ts';
import { readIssued, recordIssued } from './issued-certificate.ts';
import { createUserCsr } from './user-csr.ts';

export interface IssuerPorts extends EnrolmentPorts, CaPorts, OrderDeps {
  readonly keys: CaPorts['keys'] & EnrolmentPorts['keys'];
  /** Resolves once the read models have caught up with the log. */
  readonly waitForModels: () => Promise<void>;
}

export interface EnrolmentSubject {
  readonly address: string;
  readonly name: string;
  /**
   * After a rejection, reuse the existing key. If false, a new one is generated, since an operator may have changed the
   * key type.
   */
  readonly reuseRejectedKey: boolean;
  /** Checked against current read models before a new order, since another caller may just have got a certificate. */
  readonly needsOrder?: () => boolean;
}

export type EnrolmentResult =
  | { readonly kind: 'issued'; readonly certificate: string; readonly notAfterMs: number }
  /**
   * The request is pending, and the next attempt is at `askAtMs`. `why` describes the problem, and is empty if the
   * issuer just needs more time and is not overdue. These names are part of the admin API.
   */
  | { readonly kind: 'waits'; readonly askAtMs: number; readonly why: string }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'not-possible'; readonly refusal: OrderRefusal };

type OrderRefusal = UserRefusal | 'not-our-domain' | 'order-limit';

interface Order {
  readonly settings: CaSettings;
  readonly issuer: ExternalIssuer;
  readonly subject: EnrolmentSubject;
}

type PendingRequest = Extract<ExternalRequest, { status: 'waiting' }>;

const BACKOFF_MIN_MS = 60_000;
const BACKOFF_MAX_MS = HOUR_MS; // Recovers within an hour of the issuer.
const POLL_BACKOFF_MAX_MS = DAY_MS;
const RETRY_DELAY_MAX_MS = 30 * DAY_MS; // Caps the time that a server may ask for.

/** How long other gateways leave a request to the one that is sending it. */
const SEND_LEASE_MS = 3 * MINUTE_MS;
const RETRY_REASON = 'retrying a failed request to an external CA';

/** Prevents two jobs in this process from both taking the last order that the monthly limit allows. */
const orderLock = new Lock();

/** The gateway that records a request also sends it. The CA might charge for a duplicate. */
export const isBeingSent = ({ since, askAt: retryAt, resume }: PendingRequest, atMs: number): boolean =>
  retryAt === since && resume === '' && Math.abs(atMs - since) < SEND_LEASE_MS;

export async function requestFromIssuer(
  ports: IssuerPorts,
  settings: CaSettings,
  issuer: ExternalIssuer,
  subject: EnrolmentSubject,
  meta: CommandMeta,
): Promise<EnrolmentResult> {
  const address = addressKey(subject.address);
  const stream = externalRequestStream(address);
  const stored = await ports.ledger.readStream(stream);
  const state = requestForIssuer(foldStream(externalRequestDecider, stored), issuer.url);
  // RFC 7030 §4.2.3: do not retry before the time that the server gave.
  if (state.status === 'waiting' && !hasFailed(state) && state.askAt > meta.atMs) {
    return { kind: 'waits', askAtMs: state.askAt, why: state.why };
  }
  const sentByOtherGateway = { kind: 'waits', askAtMs: meta.atMs + SEND_LEASE_MS, why: '' } as const;
  if (state.status === 'waiting' && isBeingSent(state, meta.atMs)) return sentByOtherGateway;
  const isRetry = state.status === 'waiting' && (hasFailed(state) || state.askAt === state.since);
  if (isRetry && !(await claimRetry(ports, stream, stored, state, meta))) return sentByOtherGateway;
  const pending =
    state.status === 'waiting'
      ? state
      : await orderLock.run(() =>
          createRequest(ports, { settings, issuer, subject: { ...subject, address } }, stored, meta),
        );
  if (pending === null) return sentByOtherGateway;
  if ('refusal' in pending) return { kind: 'not-possible', refusal: pending.refusal };
  const response = await sendRequest(ports, issuer, address, pending);
  return recordResponse(ports, address, pending, response, meta);
}

async function sendRequest(
  ports: IssuerPorts,
  issuer: ExternalIssuer,
  address: string,
  pending: PendingRequest,
): Promise<IssuerResponse> {
  const { request, renews, resume } = pending;
  const connector = await loadConnector(issuer);
  const enrolment = connector.enrol(ports, issuer, {
    address,
    person: findNameForCertificate(ports, address),
    requestedAtMs: pending.since,
    csr: fromBase64Url(request),
    keyId: pending.keyId,
    previous: await findRenewableCertificate(ports, renews, address),
    resume,
  });
  // The CA may have issued, so an unexpected error must also delay the next attempt.
  return enrolment.catch((error: Error): IssuerResponse => {
    if (isUnavailable(error)) throw error;
    return { kind: 'failed', reason: error.message };
  });
}

async function recordResponse(
  ports: IssuerPorts,
  address: string,
  pending: PendingRequest,
  response: IssuerResponse,
  meta: CommandMeta,
): Promise<EnrolmentResult> {
  const stream = externalRequestStream(address);
  const at = ports.nowMs();
  const submit = (command: ExternalRequestCommand) =>
    execute(ports.ledger, externalRequestDecider, stream, command, metaForStep(meta, 'answer'));
  const refuse = async (why: string): Promise<EnrolmentResult> => {
    await submit({ type: 'RefuseExternalRequest', why, at });
    return { kind: 'refused', why };
  };
  switch (response.kind) {
    case 'refused':
      return refuse(response.reason);
    case 'failed':
    case 'pending': {
      const deferral = toDeferral(pending, response, at);
      await submit(deferral);
      return { kind: 'waits', askAtMs: deferral.askAt, why: deferral.why };
    }
    case 'issued': {
      const issued = readIssued(response.certificates, pending.request, address, at);
      if (issued.kind === 'unusable') return refuse(formatUnusableReason(issued.reason));
      try {
        await recordIssued(ports, issued, { address, keyId: pending.keyId }, { ...meta, atMs: at });
      } catch (error) {
        if (isUnavailable(error) || errorCode(error) === 'version-conflict') throw error;
        return refuse(formatUnusableReason((error as Error).message)); // A retry would fail the same way.
      }
      await activateCertificate(ports, address, { ...meta, atMs: at });
      const { sha256, notAfterMs } = issued.leaf;
      return { kind: 'issued', certificate: sha256, notAfterMs };
    }
  }
}

function toDeferral(
  pending: PendingRequest,
  response: Extract<IssuerResponse, { kind: 'failed' | 'pending' }>,
  at: number,
): Extract<ExternalRequestCommand, { type: 'DeferExternalRequest' }> {
  const isPending = response.kind === 'pending';
  const since = isPending ? (response.sinceMs ?? pending.since) : pending.since;
  return {
    type: 'DeferExternalRequest',
    askAt: nextAttemptAt(since, response.askAtMs ?? null, at),
    why: isPending ? describePending(response, at - pending.since) : response.reason,
    resume: isPending ? response.resume : pending.resume,
    expectedResume: pending.resume,
    at,
  };
}

/** Empty until the request is overdue. */
function describePending(
  { status }: Extract<IssuerResponse, { kind: 'pending' }>,
  pendingMs: number,
): string {
  return pendingMs > OVERDUE_MS ? formatOverdueReason(status && toShortLine(status)) : '';
}

/**
 * An operator may retry a failed or interrupted request at any time, so each retry is recorded first. Returns false if
 * one is running.
 */
async function claimRetry(
  { ledger }: IssuerPorts,
  stream: string,
  stored: readonly StoredEvent[],
  { why, resume, askAt: claimedUntil }: PendingRequest,
  meta: CommandMeta,
): Promise<boolean> {
  const at = meta.atMs;
  if (stored.at(-1)?.reason === RETRY_REASON && at < claimedUntil) return false;
  const claim = { type: 'ExternalRequestPutOff', askAt: at + SEND_LEASE_MS, why, resume, at } as const;
  const claimMeta = { ...metaForStep(meta, 'retry'), reason: RETRY_REASON };
  const newEvent = toNewEvent(externalRequestDecider, stream, claim, claimMeta, 0);
  return tryAppend(ledger, [newEvent], { stream, version: stored.length }, 0);
}

/** Waits a quarter of the time elapsed so far, so that an issuer that takes days does not cause thousands of events. */
function nextAttemptAt(since: number, retryAtMs: number | null, at: number): number {
  const backoffMs = (at - since) / 4;
  if (retryAtMs === null)
    return Math.round(at + Math.min(BACKOFF_MAX_MS, Math.max(BACKOFF_MIN_MS, backoffMs)));
  const retryAt = Math.max(retryAtMs, at + Math.min(POLL_BACKOFF_MAX_MS, backoffMs));
  return Math.round(Math.min(retryAt, at + RETRY_DELAY_MAX_MS));
}

/**
 * Records the request before sending it, because the certificate is useless if the key is lost. Returns null if another
 * caller got there first.
 */
async function createRequest(
  ports: IssuerPorts,
  order: Order,
  stored: readonly StoredEvent[],
  meta: CommandMeta,
): Promise<PendingRequest | { readonly refusal: OrderRefusal } | null> {
  const { issuer, subject } = order;
  if (subject.needsOrder || issuer.ordersPerMonth !== undefined) await ports.waitForModels();
  if (subject.needsOrder?.() === false) return null;
  if (isAtLimit(ports.models, issuer, meta.atMs)) return { refusal: 'order-limit' };
  const { address, reuseRejectedKey } = subject;
  const { url } = issuer;
  const stream = externalRequestStream(address);
  const before = foldStream(externalRequestDecider, stored);
  const state = requestForIssuer(before, url);
  const newEvents = [];
  let csr: { readonly keyId: string; readonly request: string };
  if (state.status === 'refused' && reuseRejectedKey) csr = { keyId: state.keyId, request: state.request };
  else {
    const created = await createCsr(ports, order, lastIssuedCertificate(state), meta);
    if (created.kind === 'refused') return created;
    csr = { keyId: created.key.keyId, request: toBase64Url(created.request) };
    newEvents.push(created.key.buildEvent(1));
  }
  const requested = {
    type: 'ExternallyRequested',
    ...csr,
    issuer: url,
    ...groupField(issuer),
    at: meta.atMs,
  } as const;
  newEvents.unshift(toNewEvent(externalRequestDecider, stream, requested, metaForStep(meta, 'request'), 0));
  if (!(await tryAppend(ports.ledger, newEvents, { stream, version: stored.length }, 0))) return null;
  return externalRequestDecider.evolve(before, requested) as PendingRequest;
}

/** Generates a key that the issuer accepts, and its CSR. `lastIssued` is the fingerprint of the certificate to renew. */
async function createCsr(
  ports: IssuerPorts,
  { settings, issuer, subject }: Order,
  lastIssued: string | null,
  meta: CommandMeta,
) {
  const { address, name } = subject;
  const connector = await loadConnector(issuer);
  const renewed = await findRenewableCertificate(ports, lastIssued, address);
  const algorithm = (await connector.requiredKey?.(ports, issuer)) ?? undefined;
  const { requiresRsa } = connector;
  const options = { address, name, subject: renewed?.certificate.subject.der, algorithm, requiresRsa };
  return createUserCsr(ports, settings, options, meta);
}

/**
 * The certificate to renew, provided that the request can have the same names (RFC 7030 §4.2.2): the subject is copied,
 * and the address is the only alternative name.
 */
async function findRenewableCertificate(
  { ledger }: IssuerPorts,
  sha256: string | null,
  address: string,
): Promise<DecryptionKey | null> {
  if (sha256 === null) return null;
  const recorded = await loadState(ledger, certificateDecider, certificateStream(sha256));
  if (recorded.status !== 'known') return null; // Revoked: nothing to renew.
  const certificate = readCertificate(fromBase64Url(recorded.facts.der));
  const [name, ...others] = certificate.extensions.subjectAltName;
  const hasSameNames = others.length === 0 && name?.kind === 'rfc822' && name.value === address;
  const { keyId } = recorded.facts;
  if (!hasSameNames || keyId === null) return null;
  // A renewal is signed with the old key, which may have been retired because it is lost.
  const key = await loadState(ledger, keyRecordDecider, keyStream(keyId));
  return key.status === 'active' ? { keyId, certificate } : null;
}

export async function activateCertificate(
  ports: IssuerPorts,
  address: string,
  meta: CommandMeta,
): Promise<void> {
  await ports.waitForModels();
  const smime = findUpdatedSmimeKeys(ports.models, address, meta.atMs);
  if (!smime) return;
  const command = { type: 'ProvisionSmime', smime, at: meta.atMs } as const;
  await execute(ports.ledger, userDecider, userStream(address), command, metaForStep(meta, 'use'));
}

/** Most gateways have no external CA, so `protect` starts without the connectors. */
async function loadConnector({ protocol }: ExternalIssuer): Promise<Connector> {
  const { CONNECTORS } = await import('./connectors/connectors.ts');
  return CONNECTORS[protocol];
}
