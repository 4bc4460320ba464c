/**
 * Removes expired items and reconciles files with rows. A file without a row is a completely written message (after a
 * crash, or after rows were lost) and gets a new row. A row without a file is reported, so that the other server can
 * restore it.
 */

import { statSync } from 'node:fs';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import type { MailboxItem, MailboxStore } from './mailbox-store.ts';

const EXPIRY_INTERVAL_MS = 60_000;
const RECONCILE_INTERVAL_MS = DAY_MS;
const BATCH_SIZE = 500;
const ORPHAN_AGE_MS = HOUR_MS; // The row of a newer file may still be being written.

export interface SweepPorts {
  readonly store: MailboxStore;
  /** Returns null if the time is not known reliably. A wrong clock must not empty the mailboxes. */
  readonly nowMs: () => number | null;
  /** The retention of a message without its own expiry. */
  readonly retentionMs: () => number;
  readonly log: Log;
}

export interface Sweep {
  /** The messages whose files are missing. */
  listLost(): MailboxItem[];
  stop(): Promise<void>;
}

export async function removeExpiredItems(store: MailboxStore, nowMs: number): Promise<void> {
  for (;;) {
    const due = await store.listDue(nowMs, BATCH_SIZE);
    await Promise.all(
      due.map(({ mailbox, row }) =>
        row.goneAtMs === undefined
          ? store.mergeItem(mailbox, { ...row, goneAtMs: row.expiresAtMs ?? nowMs })
          : store.purgeTombstone(mailbox, row),
      ),
    );
    if (due.length < BATCH_SIZE) return;
  }
}

/**
 * Removes the sender and subject from expired tombstones, which outlast the retention period. When two servers merge a row,
 * the version without them wins.
 */
export async function purgeMetadata(store: MailboxStore, nowMs: number): Promise<void> {
  for (const mailbox of await store.listMailboxNames()) {
    // `about` is the encrypted sender and subject.
    const expired = (await store.listAllItems(mailbox)).filter(
      ({ about, goneAtMs, expiresAtMs }) =>
        about !== undefined && goneAtMs !== undefined && (expiresAtMs ?? goneAtMs) <= nowMs,
    );
    await Promise.all(expired.map(({ about: _, ...row }) => store.mergeItem(mailbox, row)));
  }
  await store.compact();
}

/** Returns the messages whose files are missing. */
export async function reconcileFiles(
  store: MailboxStore,
  nowMs: number,
  retentionMs: number,
): Promise<MailboxItem[]> {
  const lost: MailboxItem[] = [];
  for (const mailbox of await store.listMailboxNames()) {
    for (const file of await store.files.list(mailbox)) {
      const row = await store.getItem(mailbox, file.name);
      if (row && row.goneAtMs === undefined && row.version === file.version) continue;
      const stats = statSync(store.filePath(mailbox, file), { throwIfNoEntry: false });
      if (!stats || nowMs - stats.mtimeMs < ORPHAN_AGE_MS) continue;
      if (row && (row.goneAtMs !== undefined || row.version > file.version))
        store.files.remove(mailbox, file);
      else {
        const atMs = Math.round(stats.mtimeMs);
        const sizeBytes = stats.size;
        await store.mergeItem(mailbox, { ...file, atMs, sizeBytes, expiresAtMs: atMs + retentionMs });
      }
    }
    for (const row of await store.listItems(mailbox))
      if (!store.files.exists(mailbox, row)) lost.push({ mailbox, row });
  }
  return lost;
}

export function startSweep({ store, nowMs, retentionMs, log }: SweepPorts): Sweep {
  let lost: MailboxItem[] = [];
  let reconciledAtMs = Number.NEGATIVE_INFINITY;

  async function sweep(): Promise<void> {
    const now = nowMs();
    if (now === null) return;
    await removeExpiredItems(store, now);
    if (performance.now() - reconciledAtMs < RECONCILE_INTERVAL_MS) return;
    reconciledAtMs = performance.now();
    lost = await reconcileFiles(store, now, retentionMs());
    if (lost.length > 0) log.error({ mails: lost.length }, 'message files are missing from the disk');
    await purgeMetadata(store, now);
  }
  const jobs = startJobs(log, [{ name: 'mailbox sweep', intervalMs: EXPIRY_INTERVAL_MS, run: sweep }]);
  return {
    listLost() {
      lost = lost.filter(({ mailbox, row }) => !store.files.exists(mailbox, row));
      return lost;
    },
    stop: jobs.stop,
  };
}
