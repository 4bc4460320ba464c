/**
 * A partner's login with the password of a pair: attempt recorded, password compared inside `keys`, success recorded.
 *
 * For the portal, on any gateway; the lock-out is of the pair, in the log. An unknown pair and a wrong password look
 * alike to the stranger. Errors: those of the log (`no-quorum`: nobody can log in now) and of `keys`.
 */

import { createHash } from 'node:crypto';
import { foldStream } from '#domain/kernel/decider.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfAddressDecider, pdfAddressStream } from '#domain/partners/pdf/pdf-address.ts';
import { pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { replyPasswords } from '#domain/partners/pdf/reply-passwords.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { networkOf } from '#node/platform/auth/lockout.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { type PairName, readPair } from './pair-passwords.ts';

/** Wrong passwords from one address, counted in the log, so that all gateways of a cluster know of them. */
type Ledger = Pick<LedgerPort, 'readStream' | 'append'>;

const DIGEST_CHARS = 32; // 128 bits: no two addresses are one.

function streamOf(address: string): string {
  const digest = createHash('sha256')
    .update(`pdf-address|${networkOf(address)}`)
    .digest('hex');
  return pdfAddressStream(digest.slice(0, DIGEST_CHARS));
}

/**
 * Until when an attempt from there for this account is not looked at; 0 = now. An account that was unlocked since the
 * address failed last is let through: its own lock-out goes on to count.
 */
export async function addressLockedUntil(
  ledger: Ledger,
  address: string,
  pair: PairName,
  atMs: number,
): Promise<number> {
  const { lockedUntil, last } = foldStream(pdfAddressDecider, await ledger.readStream(streamOf(address)));
  if (atMs >= lockedUntil) return 0;
  const stream = pdfAccessStream(pair.sender, pair.recipient);
  const { unlockedAt = 0 } = foldStream(pdfAccessDecider, await ledger.readStream(stream));
  return unlockedAt >= last ? 0 : lockedUntil;
}

export async function recordAddress(
  ledger: Ledger,
  address: string,
  end: 'wrong' | 'right',
  meta: CommandMeta,
): Promise<void> {
  const type = end === 'wrong' ? 'FailPdfAddress' : 'ClearPdfAddress';
  const own = { ...meta, requestId: `${meta.requestId}|address` };
  await execute(ledger, pdfAddressDecider, streamOf(address), { type, at: meta.atMs }, own);
}

export interface LoginPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'checkPdfPassword'>;
}

export type LoginResult =
  /** `password`: version of the event that carries it; a session under another one has ended. */
  | { readonly kind: 'in'; readonly password: number }
  | { readonly kind: 'wrong' }
  | { readonly kind: 'locked'; readonly untilMs: number };

export async function logIn(
  ports: LoginPorts,
  pair: PairName,
  /** `writtenAt`: of the letter that is answered, whose own password counts besides the one in force. */
  { password, writtenAt }: { readonly password: string; readonly writtenAt: number },
  meta: CommandMeta,
  /** False: something is asked for besides; until then the attempt counts as one that failed. */
  completes = true,
): Promise<LoginResult> {
  const passwords = replyPasswords(await readPair(ports.ledger, pair), writtenAt);
  if (passwords.length === 0) return { kind: 'wrong' };
  const access = pdfAccessStream(pair.sender, pair.recipient);
  const attempt = { type: 'AttemptPdfLogin', at: meta.atMs } as const;
  const attempted = await execute(ports.ledger, pdfAccessDecider, access, attempt, {
    ...meta,
    requestId: `${meta.requestId}|attempt`,
  });
  if (attempted.kind === 'refused') {
    const state = foldStream(pdfAccessDecider, await ports.ledger.readStream(access));
    return { kind: 'locked', untilMs: state.lockedUntil };
  }
  const stream = pdfPairStream(pair.sender, pair.recipient);
  let matchedVersion: number | null = null;
  for (const { version } of passwords) {
    if (await ports.keys.checkPdfPassword({ stream, version, password })) matchedVersion ??= version;
  }
  if (matchedVersion === null) return { kind: 'wrong' };
  if (!completes) return { kind: 'in', password: matchedVersion };
  await execute(
    ports.ledger,
    pdfAccessDecider,
    access,
    { type: 'CompletePdfLogin', at: meta.atMs },
    { ...meta, requestId: `${meta.requestId}|success` },
  );
  return { kind: 'in', password: matchedVersion };
}
