/**
 * Defers a message that would be signed by the built-in CA while its author's certificate from an external CA is
 * pending, if that CA is configured so. The wait counts from the message's arrival, so a restart does not extend it.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import { listIssuersForAddress } from '#domain/pki/certificates/external-issuers.ts';
import { CERTIFICATE_PENDING } from '#node/mail/workers/fault.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import {
  acceptsOrders,
  findIssuerForUser,
  findPendingIssuer,
  needsOrder,
  type OrderDeps,
  prefetchDirectoryData,
} from '#node/pki/ca/external-orders.ts';
import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';

const WAIT_REASON = "the sender's certificate from the external CA has not arrived yet";
const POLL_MS = 1000;

class CertificatePending extends Error {
  readonly code = CERTIFICATE_PENDING;
  readonly subcode: ErrorSubcode = 'sender-certificate-pending';
}

interface WaitPorts extends OrderDeps {
  readonly nowMs: () => number;
  readonly waitMs: number;
  readonly isWritable: () => Promise<boolean>;
}

export interface CertificateWaits {
  /** Rejects if the message has to wait instead of using the author's certificate for the key `keyId`. */
  check(address: string, keyId: string, receivedAtMs: number): Promise<void>;
  /** Whether a message that is to be signed would have to wait. */
  wouldWait(address: string, receivedAtMs: number): boolean;
  hasWaitingMessage(address: string): boolean;
  /** Records why a message is deferred. Call it without a subcode once it no longer is. */
  onWait(spoolId: string, subcode: ErrorSubcode | undefined): void;
  /** Retries the waiting messages as soon as a wait is over. */
  releaseJob(retry: (spoolId: string) => void): Job;
}

export function createCertificateWaits(ports: WaitPorts): CertificateWaits {
  const { nowMs, waitMs, isWritable } = ports;
  const waitingSpoolIds = new Set<string>();
  /** By address: the latest deadline of the user's waiting messages. */
  const waitDeadlines = new Map<string, number>();

  return {
    async check(author, keyId, receivedAtMs) {
      const address = addressKey(author);
      // A clock that was set back must not extend the wait.
      if (!mayWait(ports, address) || Math.abs(nowMs() - receivedAtMs) >= waitMs) return;
      if (findBuiltInKeyId(ports, address) !== keyId) return;
      await prefetchDirectoryData(ports, [address]);
      // If the certificate has arrived during the lookup, the next attempt uses it.
      const mustWait = isCertificateExpected(ports, address)
        ? await isWritable()
        : findBuiltInKeyId(ports, address) === null;
      if (!mustWait) return;
      waitDeadlines.set(address, Math.max(waitDeadlines.get(address) ?? 0, receivedAtMs + waitMs));
      throw new CertificatePending(WAIT_REASON);
    },
    wouldWait: (address, receivedAtMs) =>
      Math.abs(nowMs() - receivedAtMs) < waitMs && isCertificateExpected(ports, addressKey(address)),
    hasWaitingMessage: (address) => waitDeadlines.has(addressKey(address)),
    onWait(spoolId, subcode) {
      if (subcode === 'sender-certificate-pending') waitingSpoolIds.add(spoolId);
      else waitingSpoolIds.delete(spoolId);
    },
    releaseJob: (retry) => ({
      name: 'release messages that waited for a certificate',
      intervalMs: POLL_MS,
      run() {
        const finished = [...waitDeadlines].filter(
          ([address, untilMs]) => untilMs <= nowMs() || !isCertificateExpected(ports, address),
        );
        for (const [address] of finished) waitDeadlines.delete(address);
        if (finished.length > 0) for (const spoolId of waitingSpoolIds) retry(spoolId);
      },
    }),
  };
}

const mayWait = ({ models }: WaitPorts, address: string): boolean =>
  listIssuersForAddress(models.externalIssuing.issuers, address).some(
    ({ whilePending }) => whilePending === 'wait',
  );

/** The key with which the user signs, if the built-in CA certified it. */
function findBuiltInKeyId({ models, nowMs }: WaitPorts, address: string): string | null {
  const signature = selectCurrentSmimeKeys(models, address, nowMs(), 0)?.signature;
  return signature && models.certificates.get(signature.certificate)?.origin === 'own-ca'
    ? signature.keyId
    : null;
}

/** A message does not wait for an order that was rejected or cannot be placed. */
function isCertificateExpected(ports: WaitPorts, address: string): boolean {
  const { models, nowMs } = ports;
  const user = models.users.findEnrolled(address);
  if (!user || !mayWait(ports, address) || findBuiltInKeyId(ports, address) === null) return false;
  const pending = findPendingIssuer(models, address);
  if (pending) return pending.whilePending === 'wait';
  const latest = models.certificates.get(models.externalIssuing.findLatestCertificate(address)?.sha256 ?? '');
  // The CA's clock may be ahead of ours.
  if (latest?.status === 'known' && latest.facts.notBefore > nowMs()) return true;
  if (!needsOrder(models, user, nowMs())) return false;
  const issuer = findIssuerForUser(ports, user);
  return issuer === 'unknown' || (issuer?.whilePending === 'wait' && acceptsOrders(models, issuer, nowMs()));
}
