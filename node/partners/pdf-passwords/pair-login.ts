/**
 * Signs a recipient in to the portal with a pair's password: records the attempt, has `keys` compare the password, and
 * records the success. A pair is one sender and one recipient, who share a PDF password.
 *
 * Lockouts of the pair and of the network address are in the event log, so they apply on every gateway. An unknown pair
 * is indistinguishable from a wrong password. Rejects with the errors of `keys` and the event log (`no-quorum`
 * unless the gateway works offline).
 */

import { createHash } from 'node:crypto';
import { foldStream } from '#domain/kernel/decider.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfAddressDecider, pdfAddressStream } from '#domain/partners/pdf/pdf-address.ts';
import {
  OFFLINE_NUMBER_MIN,
  type PdfPair,
  pairVisibleTo,
  pdfPairStream,
  replyPasswords,
} from '#domain/partners/pdf/pdf-pair.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { toNetworkKey } from '#node/platform/auth/lockout.ts';
import { type CommandMeta, execute, metaForStep } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type PairId, type PairPorts, readPair } from './pair-passwords.ts';

type Ledger = Pick<LedgerPort, 'readStream' | 'append'>;

const DIGEST_CHARS = 32; // 128 bits, so addresses do not collide.

function ipAddressStream(address: string): string {
  const digest = createHash('sha256')
    .update(`pdf-address|${toNetworkKey(address)}`)
    .digest('hex');
  return pdfAddressStream(digest.slice(0, DIGEST_CHARS));
}

/**
 * When the address's lockout ends for this account, or 0 if it is not locked. An account that was unlocked after the
 * address's last failure is exempt, though its own lockout still applies.
 */
export async function ipLockedUntil(
  ledger: Ledger,
  address: string,
  pair: PairId,
  atMs: number,
): Promise<number> {
  const { lockedUntil, lastEventAt } = foldStream(
    pdfAddressDecider,
    await ledger.readStream(ipAddressStream(address)),
  );
  if (atMs >= lockedUntil) return 0;
  const stream = pdfAccessStream(pair.sender, pair.recipient);
  const { unlockedAt = 0 } = foldStream(pdfAccessDecider, await ledger.readStream(stream));
  return unlockedAt >= lastEventAt ? 0 : lockedUntil;
}

export async function recordIpAttempt(
  ledger: Ledger,
  address: string,
  outcome: 'wrong' | 'correct',
  meta: CommandMeta,
): Promise<void> {
  const type = outcome === 'wrong' ? 'RecordIpFailure' : 'ClearIpFailures';
  const step = metaForStep(meta, 'address');
  await execute(ledger, pdfAddressDecider, ipAddressStream(address), { type, at: meta.atMs }, step);
}

export interface LoginPorts {
  readonly ledger: Ledger & PairPorts['ledger'];
  readonly keys: Pick<KeysPort, 'checkPdfPassword'>;
}

export type LoginResult =
  /** The version is that of the event that carries the password. A session ends when its password does. */
  | { readonly kind: 'authenticated'; readonly passwordVersion: number }
  | { readonly kind: 'wrong' }
  /** The message's password was made on the other side of a partition, and is not known here yet. */
  | { readonly kind: 'unavailable' }
  | { readonly kind: 'locked'; readonly untilMs: number };

interface Credentials {
  readonly password: string;
  /** The time of the message being replied to, whose password is accepted as well as the current one. */
  readonly messageSentAtMs: number;
  /** The number of that message's password, if it was made offline. */
  readonly offlinePasswordNumber?: number | undefined;
}

async function isFromOtherPartition(
  ledger: LoginPorts['ledger'],
  { passwords, version }: PdfPair,
  offlinePasswordNumber: number | undefined,
): Promise<boolean> {
  if (version > 0 && passwords.length === 0) return false; // Erased.
  if (offlinePasswordNumber !== undefined && offlinePasswordNumber >= OFFLINE_NUMBER_MIN)
    return !passwords.some((entry) => entry.version === offlinePasswordNumber);
  if (passwords.some((entry) => entry.version < OFFLINE_NUMBER_MIN)) return false;
  return (await ledger.offline?.status())?.active === true;
}

export async function logIn(
  ports: LoginPorts,
  pair: PairId,
  { password, messageSentAtMs, offlinePasswordNumber }: Credentials,
  meta: CommandMeta,
  /** False if a second factor follows. Until then, the attempt counts as failed. */
  isFinalStep = true,
): Promise<LoginResult> {
  const state = await readPair(ports.ledger, pair);
  if (await isFromOtherPartition(ports.ledger, state, offlinePasswordNumber)) return { kind: 'unavailable' };
  const passwords = replyPasswords(pairVisibleTo(state, offlinePasswordNumber), messageSentAtMs);
  if (passwords.length === 0) return { kind: 'wrong' };
  // A comparison that fails to run must not count. Its result is withheld until the attempt has been recorded.
  const stream = pdfPairStream(pair.sender, pair.recipient);
  let matchedVersion: number | null = null;
  for (const { version } of passwords) {
    if (await ports.keys.checkPdfPassword({ stream, version, password })) matchedVersion ??= version;
  }
  const accessStream = pdfAccessStream(pair.sender, pair.recipient);
  const attempt = { type: 'AttemptPdfLogin', at: meta.atMs } as const;
  const attemptMeta = metaForStep(meta, 'attempt');
  const attempted = await execute(ports.ledger, pdfAccessDecider, accessStream, attempt, attemptMeta);
  if (attempted.kind === 'refused') {
    const { lockedUntil } = foldStream(pdfAccessDecider, await ports.ledger.readStream(accessStream));
    return { kind: 'locked', untilMs: lockedUntil };
  }
  if (matchedVersion === null) return { kind: 'wrong' };
  if (isFinalStep) {
    const success = { type: 'CompletePdfLogin', at: meta.atMs } as const;
    await execute(ports.ledger, pdfAccessDecider, accessStream, success, metaForStep(meta, 'success'));
  }
  return { kind: 'authenticated', passwordVersion: matchedVersion };
}
