/** Copies mailboxes, lost content and failed sign-ins from one webmail server to another. */

import type { ReplicatedRow } from '#node/partners/webmail/protocol/link-port.ts';
import { type ServerClient, ServerError } from './server-client.ts';

const CONCURRENCY = 4;

interface CopyResult {
  /** False if another gateway holds the replication lease. */
  readonly hasLease: boolean;
  /** Whether `to` has every change up to `last`. */
  readonly isComplete: boolean;
  /** The number of the last change of `from`. */
  readonly last: number;
}

/**
 * Copies changes from one webmail server to another, since the servers make no connections themselves. Rows can be
 * merged in any order, so an interrupted or duplicated run is harmless. `holder` is this gateway's name. Rejects with
 * `ServerError`.
 */
export async function copyMailboxes(
  from: ServerClient,
  to: ServerClient,
  holder: string,
): Promise<CopyResult> {
  const acquireLease = () => from.acquireLease({ body: { holder } });
  const { granted, store, last } = await acquireLease();
  let { number: cursor } = await to.getReplicationCursor({ params: { store } });
  while (cursor < last) {
    const { changes } = await from.changes({ query: { after: String(cursor) } });
    const newest = changes.at(-1);
    if (!newest) break;
    if (!granted) return { hasLease: false, isComplete: false, last };
    const rows = changes.map(({ key, row }) => ({ key, row }));
    await copyRows(from, to, rows);
    cursor = newest.number;
    await to.putReplicationCursor({ params: { store }, body: { number: cursor } });
    await acquireLease(); // Renews the lease.
  }
  return { hasLease: granted, isComplete: true, last };
}

/**
 * Shares failed sign-ins, so that a second server does not give an attacker more guesses. `cursor` is the previous
 * result. Rejects with `ServerError`.
 */
export async function copyFailedSignIns(
  from: ServerClient,
  to: ServerClient,
  cursor: string,
): Promise<string> {
  // `right` records the successful sign-ins.
  const { mark: next, failures, right } = await from.failedSignIns({ query: { after: cursor } });
  if (failures.length > 0 || Object.keys(right).length > 0)
    await to.mergeFailedSignIns({ body: { failures, right } });
  return next;
}

/** Restores content that is missing from the disk of `to`. */
export async function replaceLost(from: ServerClient, to: ServerClient): Promise<void> {
  const { rows } = await to.listLostRows();
  await copyContents(from, to, rows);
}

async function copyRows(from: ServerClient, to: ServerClient, rows: readonly ReplicatedRow[]): Promise<void> {
  const response = await to.mergeRows({ body: { rows } });
  const missingKeys = new Set(response.wanted);
  const missing = rows.filter(({ key }) => missingKeys.has(key));
  await copyContents(from, to, missing);
}

async function copyContent(from: ServerClient, to: ServerClient, { key, row }: ReplicatedRow): Promise<void> {
  const [, mailbox = '', name = ''] = key.split('/');
  const params = { mailbox, name };
  try {
    const content = await from.getItem({ params });
    await to.putItem({ params, query: { row: JSON.stringify(row) }, content });
  } catch (error) {
    if (error instanceof ServerError && error.status === 404) return; // Deleted in the meantime. The next run copies its updated row.
    throw error;
  }
}

async function copyContents(
  from: ServerClient,
  to: ServerClient,
  rows: readonly ReplicatedRow[],
): Promise<void> {
  const remaining = [...rows];
  const worker = async (): Promise<void> => {
    for (let row = remaining.shift(); row; row = remaining.shift()) await copyContent(from, to, row);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, worker));
}
