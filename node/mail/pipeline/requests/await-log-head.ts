/** Keeps a message from overtaking a change of rules or keys that was recorded before the message was accepted. */

import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { catchUp } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const WAIT_MS = 5000; // It takes milliseconds, unless `ledger` is down. Mail must flow then too.

interface Ports extends Pick<MailContext, 'feed'> {
  readonly models: Pick<MailContext['models'], 'position'>;
  readonly ledger: Pick<LedgerPort, 'head'>;
}

/**
 * Waits for the local head rather than for `logHead` itself, which may be from another gateway or from before a restore.
 * Never rejects.
 */
export async function awaitLogHead(ports: Ports, logHead: LogHead): Promise<void> {
  if (ports.models.position >= BigInt(logHead.position)) return;
  await withTimeout(catchUp(ports), WAIT_MS).catch(() => {});
}
