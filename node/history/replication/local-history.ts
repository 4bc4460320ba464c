/**
 * The histories on this gateway, and how recent each is: its own, and its copies of other gateways'.
 *
 * A history's version is the time at which its origin last noticed a change. A copy takes on the version that its source
 * had when the transfer began, so equal versions mean equal contents.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readJsonFile } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { listOrigins, ORIGIN_PATTERN } from '#node/storage/history/copy-layout.ts';
import {
  beginHistoryAfterRestore,
  findPreviousHistory,
  isUnknownMark,
  type OwnHistory,
  readOwnHistory,
  restoreSchema,
  toOrigin,
  withNewMark,
  writeOwnHistory,
} from '#node/storage/history/own-history.ts';
import { JOURNALS } from '#node/storage/trace/journal.ts';

export const originSchema = z.string().regex(ORIGIN_PATTERN);

const summarySchema = z.object({
  /** The node ids that the origin has had, the latest last. */
  nodes: z.array(originSchema).min(1),
  version: z.number(),
  /** The origin's latest mark (own-history.ts) in this version. */
  mark: z.number().nullable().default(null),
  /** False during the first transfer, and for the traces that release 0.3.0 has pushed. */
  isComplete: z.boolean(),
  /** The copy was up to date when the origin stopped responding. */
  isFinal: z.boolean(),
  /** The restore with which the history began, if any. */
  restore: restoreSchema.nullable().default(null),
  /** The restore with which its gateway began another history, if any. */
  endedBy: restoreSchema.nullable().default(null),
});

export const historySummarySchema = summarySchema.extend({
  origin: originSchema,
  /** The copy has been up to date within the last seconds. */
  isFollowing: z.boolean(),
});
export type HistorySummary = z.infer<typeof historySummarySchema>;

const COPY_FOLDERS = ['historyCopies', 'reportCountCopies', 'traceReplicaIndexes'] as const;

const copyStateSchema = summarySchema.extend({
  /** Where each transfer continues, by source and part. */
  cursors: z.record(z.string(), z.string()),
  /** When release 0.3.0 last pushed traces to this copy; 0 if never. */
  pushedAtMs: z.number(),
  /** The folders in which the copy has had data. */
  folders: z.array(z.enum(COPY_FOLDERS)).default([]),
});
export type CopyState = z.infer<typeof copyStateSchema>;

/** Several polls, on a gateway that is busy. */
const FOLLOWING_MS = 30_000;
/** A rollback of the data folder by less than this time may not be noticed. */
const MARK_INTERVAL_MS = MINUTE_MS;

export interface LocalHistoryPorts {
  readonly layout: Layout;
  /** This gateway's node id. */
  readonly self: () => string;
  /** Whether the node is or was a member of this cluster. */
  readonly isKnownNode: (node: string) => boolean;
  /** Changes whenever this gateway's own history does. */
  readonly fingerprint: () => string;
}

export class LocalHistory {
  readonly #ports: LocalHistoryPorts;
  readonly #copies = new Map<string, CopyState>();
  /** When each copy was last up to date, in `performance.now()` time. */
  readonly #upToDateAt = new Map<string, number>();
  #own: OwnHistory;
  #fingerprint: string | null = null;
  #version = 0;
  #markedAt = Number.NEGATIVE_INFINITY;
  #isEnded = false;

  constructor(ports: LocalHistoryPorts) {
    this.#ports = ports;
    this.#own = readOwnHistory(ports.layout);
    for (const origin of listOrigins(ports.layout.historyCopyStates, '.json')) {
      const state = readJsonFile(this.#statePath(origin), copyStateSchema);
      if (state) this.#copies.set(origin, this.#checkFolders(origin, state));
    }
    const previous = findPreviousHistory(this.#own);
    if (previous && !this.#copies.has(previous.origin)) {
      // The backup's counts become a copy (report-tally.ts). Its other records stay in the new history.
      const { origin, restore, endedBy } = previous;
      const { nodes } = this.#own;
      this.updateCopy(origin, { nodes, restore, endedBy, version: endedBy.backupAtMs, isComplete: true });
    }
  }

  /** Null on a gateway that has never been a cluster member. */
  own(): HistorySummary | null {
    const { layout, self, isKnownNode, fingerprint } = this.#ports;
    if (!isKnownNode(self())) return null;
    if (!this.#own.nodes.includes(self()) && !this.#isEnded) {
      const own = { ...this.#own, nodes: [...this.#own.nodes, self()] };
      writeOwnHistory(layout, own);
      this.#own = own;
    }
    const current = fingerprint();
    if (current !== this.#fingerprint) {
      this.#addMark();
      this.#version = Math.max(this.#version + 1, Date.now());
    }
    this.#fingerprint = current;
    return {
      origin: toOrigin(this.#own),
      nodes: this.#own.nodes,
      version: this.#version,
      mark: this.#own.marks.at(-1) ?? null,
      isComplete: true,
      isFinal: false,
      isFollowing: true,
      restore: this.#own.restores.at(-1) ?? null,
      endedBy: null,
    };
  }

  /** True once this gateway's own history has ended. The next one begins when `web` restarts. */
  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Whether this gateway's own history continues the copy. If the copy is ahead, ends the history, as a restore does. */
  checkContinues({ origin, version, mark }: Pick<HistorySummary, 'origin' | 'version' | 'mark'>): boolean {
    if (this.#isEnded || origin !== toOrigin(this.#own)) return false;
    if (mark === null || !isUnknownMark(this.#own, mark)) return true;
    const lastCommonMs = this.#own.marks.findLast((own) => own < mark) ?? mark;
    beginHistoryAfterRestore(
      this.#ports.layout,
      this.#ports.self(),
      Math.min(lastCommonMs, version - 1),
      version,
    );
    this.#isEnded = true;
    return false;
  }

  /** Omits the copies that this data folder has brought from another cluster. */
  copies(): HistorySummary[] {
    const { layout, isKnownNode } = this.#ports;
    const pushed = [layout.traceReplicas, layout.traceReplicaIndexes].flatMap((folder) =>
      listOrigins(folder),
    );
    return [...new Set([...this.#copies.keys(), ...pushed])].flatMap((origin) => {
      const summary = summarySchema.parse(this.#copies.get(origin) ?? this.getCopy(origin));
      const isFollowing = this.isFollowing(origin);
      return summary.nodes.some(isKnownNode) ? [{ ...summary, origin, isFollowing }] : [];
    });
  }

  getCopy(origin: string): CopyState {
    const pushedAtMs = this.#readPushTime(origin);
    const state = this.#copies.get(origin);
    if (!state)
      return {
        nodes: [origin],
        version: pushedAtMs,
        mark: null,
        isComplete: false,
        isFinal: false,
        restore: null,
        endedBy: null,
        cursors: {},
        pushedAtMs,
        folders: [],
      };
    // The origin was downgraded for a while, and did not log its changes then.
    return state.pushedAtMs === pushedAtMs ? state : { ...state, cursors: {}, pushedAtMs };
  }

  /** The data that `changes` describes must be on disk. */
  updateCopy(origin: string, changes: Partial<CopyState>): void {
    const changed = { ...this.getCopy(origin), ...changes };
    const state = { ...changed, folders: [...new Set([...changed.folders, ...this.#listFolders(origin)])] };
    writeDurable(this.#statePath(origin), JSON.stringify(state));
    this.#copies.set(origin, state);
  }

  /** Retention has deleted the copy's traces, so they do not count as missing. */
  noteTracesExpired(origin: string): void {
    const folders = this.#copies.get(origin)?.folders.filter((name) => name !== 'traceReplicaIndexes');
    if (folders) this.updateCopy(origin, { folders });
  }

  /** The origin's latest node id, and whether that gateway has been restored from a backup since. */
  findOwner(origin: string): { node: string; isRestored: boolean } {
    const { nodes = [origin], endedBy = null } = this.#copies.get(origin) ?? {};
    return { node: nodes.at(-1)!, isRestored: endedBy !== null };
  }

  /** `atMs` is in `performance.now()` time. */
  markUpToDate(origin: string, atMs: number): void {
    this.#upToDateAt.set(origin, atMs);
  }

  isFollowing(origin: string): boolean {
    return performance.now() - (this.#upToDateAt.get(origin) ?? Number.NEGATIVE_INFINITY) < FOLLOWING_MS;
  }

  /** Whether the copy of this gateway's present history is up to date. */
  hasCurrentCopy(node: string): boolean {
    return [...this.#upToDateAt.keys()].some((origin) => {
      const owner = this.findOwner(origin);
      return owner.node === node && !owner.isRestored && this.isFollowing(origin);
    });
  }

  #addMark(): void {
    if (this.#isEnded || performance.now() - this.#markedAt < MARK_INTERVAL_MS) return;
    this.#markedAt = performance.now();
    const own = withNewMark(this.#own);
    try {
      writeOwnHistory(this.#ports.layout, own);
      this.#own = own;
    } catch {
      // A gateway with a full disk must still offer its history.
    }
  }

  #listFolders(origin: string): CopyState['folders'] {
    return COPY_FOLDERS.filter((name) => existsSync(join(this.#ports.layout[name], origin)));
  }

  /** An operator may have deleted part of a copy, to free space or because it was damaged. */
  #checkFolders(origin: string, state: CopyState): CopyState {
    const present = this.#listFolders(origin);
    return state.folders.every((name) => present.includes(name))
      ? state
      : { ...state, cursors: {}, isComplete: false, folders: present };
  }

  #statePath(origin: string): string {
    return join(this.#ports.layout.historyCopyStates, `${origin}.json`);
  }

  #readPushTime(origin: string): number {
    const positionFiles = JOURNALS.map((name) =>
      join(this.#ports.layout.traceReplicas, origin, `${name}.at`),
    );
    const times = positionFiles.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);
    return Math.floor(Math.max(...times));
  }
}
