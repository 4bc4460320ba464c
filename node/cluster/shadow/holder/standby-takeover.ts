/**
 * The standby's side of a takeover without a claim. A pair without a witness has no etcd while its voter is down, so
 * the standby adopts the voter's messages once the voter has been silent for `cluster.takeoverAfterMs`.
 *
 * The voter may be alive behind a network partition. Each such message therefore stays *unclaimed*, and is not copied, until the
 * voter has decided which of the two keeps it (standby-check.ts). A voter that has never asked, because it runs an
 * earlier release, would not learn of a takeover and is not taken over.
 */

import { Lock } from '#domain/kernel/lock.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { ShadowCounts } from '../protocol/counts-file.ts';
import { findPair } from '../protocol/holder-choice.ts';
import { extractOnHoldParts } from '../protocol/progress.ts';
import {
  type MessageState,
  UNCLAIMED_MAX,
  type UnclaimedRequest,
  type UnclaimedResponse,
} from '../protocol/shadow-protocol.ts';
import { nsToMs, STANDBY_CHECK_MS, STEP_MS_MAX } from '../protocol/timing.ts';
import type { OwnerJournal } from './owner-journal.ts';

const SILENCE_THRESHOLD_MS = 3 * STANDBY_CHECK_MS; // From here on, the status reports the voter as silent.

export type UnclaimedNotes = Pick<
  OwnerJournal,
  | 'unclaimed'
  | 'recordUnclaimed'
  | 'recordKept'
  | 'recordReturned'
  | 'ownerSupportsUnclaimed'
  | 'recordOwnerSupport'
  | 'getProgress'
  | 'forgetProgress'
>;

export interface StandbyTakeoverPorts {
  readonly view: () => ClusterView | null;
  readonly takeoverAfterMs: () => number | 'never';
  readonly nowNs: () => bigint;
  readonly nowMs: () => number;
  readonly getOwnerJournal: (owner: string) => UnclaimedNotes;
  /** The ids of the copies held for this owner. */
  readonly listCopyIds: (owner: string) => readonly string[];
  /** False while a promise to the owner is in force. */
  readonly canClaim: (owner: string) => boolean;
  /** Moves these copies into the local spool. If it rejects, it is retried. */
  readonly adopt: (owner: string, ids: readonly string[]) => Promise<unknown>;
  /** In the order of the ids. */
  readonly getMessageStates: (ids: readonly string[]) => Promise<MessageState[]>;
  /** Removes these messages, and their copies if they have not been moved yet. */
  readonly returnToOwner: (owner: string, ids: readonly string[]) => Promise<void>;
  /** Our epoch; null while our own spool is claimed or returning. */
  readonly settledEpoch: () => number | null;
  /** True if the owner's spool has been claimed since this epoch. */
  readonly isOutdated: (owner: string, epoch: number) => boolean;
  readonly newRoundId: () => string;
  readonly log: Log;
}

export class StandbyTakeover {
  readonly #ports: StandbyTakeoverPorts;
  /** Counted only while this process runs, so it starts again after a restart. */
  #silentMs = 0;
  #lastTickNs: bigint;
  #dueAtMs = 0;
  /** The last list sent to each owner. A decision about an earlier one is ignored. */
  readonly #rounds = new Map<string, string>();
  readonly #lock = new Lock();
  #isAdopting = false;

  constructor(ports: StandbyTakeoverPorts) {
    this.#ports = ports;
    this.#lastTickNs = ports.nowNs();
  }

  /** The voter, if this gateway is the standby of a pair. */
  #voter(): string | null {
    const view = this.#ports.view();
    const pair = view && !view.superseded ? findPair(view) : null;
    return pair && pair.standby === view?.self ? pair.voter : null;
  }

  #self(): string {
    return this.#ports.view()?.self ?? '';
  }

  #otherGateways(): string[] {
    const { members = [], self } = this.#ports.view() ?? {};
    return members.flatMap(({ node, role }) => (node === self || role === 'witness' ? [] : [node]));
  }

  /** True once the voter has been silent for long enough. This gateway then delivers everything that it has. */
  get isAlone(): boolean {
    const { takeoverAfterMs, view, getOwnerJournal, canClaim } = this.#ports;
    const voter = this.#voter();
    const limitMs = takeoverAfterMs();
    if (voter === null || limitMs === 'never' || this.#silentMs < limitMs || view()?.quorum) return false;
    return getOwnerJournal(voter).ownerSupportsUnclaimed && canClaim(voter);
  }

  /** Ignores removed owners, which query their messages when they rejoin (hand-back.ts). */
  isUnclaimed(id: string): boolean {
    return this.#otherGateways().some((owner) => this.#ports.getOwnerJournal(owner).unclaimed.has(id));
  }

  status(): Pick<ShadowCounts, 'takeover' | 'takenOver'> {
    const { getOwnerJournal } = this.#ports;
    const takenOver = this.#otherGateways().reduce(
      (sum, owner) => sum + getOwnerJournal(owner).unclaimed.size,
      0,
    );
    return { takeover: this.#takeoverStatus(), takenOver };
  }

  #takeoverStatus(): ShadowCounts['takeover'] {
    const { takeoverAfterMs, view, getOwnerJournal } = this.#ports;
    const node = this.#voter();
    if (node === null || view()?.quorum) return null;
    if (this.isAlone) return { node, outlook: 'done', atMs: null };
    if (this.#silentMs < SILENCE_THRESHOLD_MS) return null;
    if (takeoverAfterMs() === 'never') return { node, outlook: 'never', atMs: null };
    if (!getOwnerJournal(node).ownerSupportsUnclaimed) return { node, outlook: 'older-release', atMs: null };
    return { node, outlook: 'due', atMs: this.#dueAtMs };
  }

  /** Call several times a second. */
  tick(): void {
    const { nowNs, nowMs, takeoverAfterMs, view, log } = this.#ports;
    const stepMs = Math.min(nsToMs(nowNs() - this.#lastTickNs), STEP_MS_MAX);
    this.#lastTickNs = nowNs();
    this.#silentMs = this.#voter() === null || view()?.quorum ? 0 : this.#silentMs + stepMs;
    const limitMs = takeoverAfterMs();
    const dueAtMs = limitMs === 'never' ? 0 : nowMs() + Math.max(0, limitMs - this.#silentMs);
    if (Math.abs(dueAtMs - this.#dueAtMs) > STEP_MS_MAX) this.#dueAtMs = dueAtMs; // Jitter would rewrite the counts.
    if (this.#isAdopting) return;
    this.#isAdopting = true;
    this.#lock
      .run(() => this.#adopt())
      .catch((error: Error) => log.warn({ error: error.message }, 'takeover did not succeed yet'))
      .finally(() => {
        this.#isAdopting = false;
      });
  }

  async #adopt(): Promise<void> {
    const { getOwnerJournal, listCopyIds, adopt, log } = this.#ports;
    const voter = this.#voter();
    const due = voter !== null && this.isAlone ? listCopyIds(voter) : [];
    if (voter !== null && due.length > 0) await getOwnerJournal(voter).recordUnclaimed(due, this.#self());
    for (const owner of this.#otherGateways()) {
      const { unclaimed } = getOwnerJournal(owner);
      const ids = unclaimed.size === 0 ? [] : listCopyIds(owner).filter((id) => unclaimed.has(id));
      if (ids.length === 0) continue;
      await adopt(owner, ids);
      log.warn({ owner, mails: ids.length }, 'messages of the silent voter adopted without a majority');
    }
  }

  recordContact(node: string): void {
    if (node === this.#voter()) this.#silentMs = 0;
  }

  /** Applies the owner's decision, and lists the messages that still need one. */
  respond(owner: string, { epoch, yourEpoch, decision }: UnclaimedRequest): Promise<UnclaimedResponse> {
    const {
      getOwnerJournal,
      getMessageStates,
      returnToOwner,
      settledEpoch,
      isOutdated,
      newRoundId,
      takeoverAfterMs,
    } = this.#ports;
    this.recordContact(owner);
    return this.#lock.run(async () => {
      const journal = getOwnerJournal(owner);
      await journal.recordOwnerSupport();
      if (decision && decision.round === this.#rounds.get(owner) && !isOutdated(owner, epoch)) {
        const isUndecided = (id: string): boolean => journal.unclaimed.has(id);
        // The decision is worded from the owner's point of view.
        const returned = decision.mine.filter(isUndecided);
        const kept = decision.yours.filter(isUndecided);
        await journal.recordKept(kept, epoch, this.#self());
        // Record this first. A message that is missing here while it is unclaimed would be reported as finished.
        await Promise.all(returned.map((id) => journal.recordReturned(id)));
        journal.forgetProgress([...kept, ...returned]);
        if (returned.length > 0) await returnToOwner(owner, returned);
      }
      const round = newRoundId();
      this.#rounds.set(owner, round);
      const ids = [...journal.unclaimed].slice(0, UNCLAIMED_MAX);
      const unmovedIds = new Set(ids.length === 0 ? [] : this.#ports.listCopyIds(owner));
      const states = ids.length === 0 ? [] : await getMessageStates(ids);
      const limitMs = takeoverAfterMs();
      return {
        afterMs: limitMs === 'never' ? null : limitMs,
        round,
        isReady: settledEpoch() === yourEpoch,
        messages: ids.map((id, i) => ({
          id,
          state: unmovedIds.has(id) ? 'unknown' : states[i]!,
          wasOnHold: [...extractOnHoldParts(journal.getProgress(id)?.left ?? [])],
        })),
      };
    });
  }

  /** Resolves when the work in progress has ended. */
  async close(): Promise<void> {
    await this.#lock.idle();
  }
}
