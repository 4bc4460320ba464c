/** The dependencies that the modules of `protect` and the mail services of `web` share. Each module picks the ones it needs. */

import type { Language } from '#domain/kernel/language.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { ClockMonitor } from '#node/platform/clock/clock-watch.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { CommandMeta } from '#node/storage/ledger/execute.ts';
import type { ModelsFeed } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { SystemQueuePorts } from '#node/storage/queue/queue-writer.ts';
import { type OpenedFile, openSealedFile } from '#node/storage/spool/sealed-file.ts';
import type { ReadModels } from '#projections/read-models.ts';

export interface MailContext extends SystemQueuePorts {
  readonly settings: Settings;
  readonly node: string;
  readonly hostname: string;
  readonly models: ReadModels;
  readonly feed: Pick<ModelsFeed, 'waitForPosition'>;
  readonly nowMs: () => number;
  /** If absent, the clock is trusted. */
  readonly clock?: ClockMonitor;
  readonly log: Log;
}

/** Whether `atMs` has passed, even if the local clock is ahead of the other gateways'. */
export const hasPassed = ({ nowMs, clock }: Pick<MailContext, 'nowMs' | 'clock'>, atMs: number): boolean =>
  nowMs() - (clock?.uncertainty()?.earlierMs ?? 0) >= atMs;

/** The audit data of a command that this gateway issues on its own. */
export function nodeMeta(node: string, requestId: string, reason: string, atMs: number): CommandMeta {
  return { requestId, actor: `node/${node}`, reason, atMs };
}

/** The language of the address's mail domain; English for an external address. */
export const getAddressLanguage = ({ users }: Pick<ReadModels, 'users'>, address: string): Language =>
  users.findDomain(address)?.settings.language ?? 'en';

/** Resolves when the read models include everything that is in the event log now. */
export async function catchUp(
  ports: Pick<MailContext, 'feed'> & { readonly ledger: Pick<LedgerPort, 'head'> },
): Promise<void> {
  await ports.feed.waitForPosition((await ports.ledger.head()).position);
}

/** Decrypts a password or private key that is stored in the event log. */
export async function openSecret(keys: Pick<KeysPort, 'openToken'>, token: string): Promise<string> {
  return Buffer.from(await keys.openToken({ purpose: 'server-password', token })).toString('utf8');
}

/** Opens a sealed file for the duration of `use`. */
export async function withSealedFile<Header, Result>(
  path: string,
  keys: Pick<KeysPort, 'openSealedKey'>,
  use: (file: OpenedFile<Header>) => Result | Promise<Result>,
): Promise<Result> {
  const file = await openSealedFile<Header>(path, (box) => keys.openSealedKey({ box }));
  try {
    return await use(file);
  } finally {
    file.close();
  }
}
