/**
 * The name of this gateway's own history (docs/development/adr/0037-history-replication-and-retention.md).
 *
 * A member that is restored from a backup begins a new history, because the other gateways have more of the old one. So
 * does one whose data folder was put back to an earlier state, for example with a snapshot of its virtual machine.
 */
import { hash } from 'node:crypto';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

export const restoreSchema = z.object({
  atMs: z.number(),
  backupAtMs: z.number(),
  /** If the gateway noticed the restore only while running: what it counted after this time belongs to the new history. */
  copiedUntilMs: z.number().optional(),
});
export type Restore = z.infer<typeof restoreSchema>;

const ownHistorySchema = z.object({
  /** The node ids that this data folder has had, the latest last. Empty until it becomes a cluster member. */
  nodes: z.array(z.string()),
  /** The latest last. */
  restores: z.array(restoreSchema).default([]),
  /** Times at which the history has changed, the latest last. Each is saved here before another gateway learns of it. */
  marks: z.array(z.number()).default([]),
});
export type OwnHistory = z.infer<typeof ownHistorySchema>;

const MARKS_MAX = 1000;

type OwnHistoryLayout = Pick<Layout, 'historyOrigin'>;

export const readOwnHistory = ({ historyOrigin }: OwnHistoryLayout): OwnHistory =>
  readJsonFile(historyOrigin, ownHistorySchema) ?? { nodes: [], restores: [], marks: [] };

export const writeOwnHistory = ({ historyOrigin }: OwnHistoryLayout, history: OwnHistory): void =>
  writeDurable(historyOrigin, JSON.stringify(history));

/** The data folder must have been a cluster member. */
export function toOrigin({ nodes, restores }: Omit<OwnHistory, 'marks'>): string {
  const restore = restores.at(-1);
  return restore ? `restored-${hash('sha256', `${nodes[0]} ${restore.atMs}`).slice(0, 16)}` : nodes[0]!;
}

/** The history that the latest restore has ended. */
export interface PreviousHistory {
  readonly origin: string;
  /** The restore with which it began, if any. */
  readonly restore: Restore | null;
  readonly endedBy: Restore;
}

export function findPreviousHistory({ nodes, restores }: OwnHistory): PreviousHistory | null {
  const endedBy = restores.at(-1);
  if (!endedBy) return null;
  const earlier = restores.slice(0, -1);
  return { origin: toOrigin({ nodes, restores: earlier }), restore: earlier.at(-1) ?? null, endedBy };
}

/** For the restored data folder of the member `node`. Takes effect when `web` next starts. */
export function beginHistoryAfterRestore(
  layout: OwnHistoryLayout,
  node: string,
  backupAtMs: number,
  copiedUntilMs?: number,
): void {
  const { nodes, restores } = readOwnHistory(layout);
  const atMs = Math.max(Date.now(), backupAtMs + 1);
  writeOwnHistory(layout, {
    nodes: [...new Set([...nodes, node])],
    restores: [...restores, { atMs, backupAtMs, copiedUntilMs }],
    marks: [],
  });
}

export const withNewMark = (history: OwnHistory): OwnHistory => ({
  ...history,
  marks: [...history.marks, Math.max(Date.now(), (history.marks.at(-1) ?? 0) + 1)].slice(-MARKS_MAX),
});

/** Whether a copy with this mark has records that the data folder has lost. */
export const isUnknownMark = ({ marks }: OwnHistory, mark: number): boolean =>
  !marks.includes(mark) && (marks.length < MARKS_MAX || mark > marks[0]!);
