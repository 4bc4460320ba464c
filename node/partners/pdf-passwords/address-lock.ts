/** Wrong passwords from one address, counted in the log, so that all gateways of a cluster know of them. */
import { createHash } from 'node:crypto';
import { foldStream } from '#domain/kernel/decider.ts';
import { pdfAccessDecider, pdfAccessStream } from '#domain/partners/pdf/pdf-access.ts';
import { pdfAddressDecider, pdfAddressStream } from '#domain/partners/pdf/pdf-address.ts';
import { networkOf } from '#node/platform/auth/lockout.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { PairName } from './pair-passwords.ts';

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
