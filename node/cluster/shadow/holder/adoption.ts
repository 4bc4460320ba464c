/**
 * Adopts copies of another gateway's messages: records them as adopted, then moves them into the local spool under the
 * same name. Everything derived from a message is named after its spool id, so it matches what the owner would have
 * produced. A holder is a gateway that stores the second copy of a message accepted by another one, its owner. The
 * epoch increases each time a spool is taken over or handed back.
 *
 * Only the gateway that has claimed the owner's spool decides (takeover.ts); other holders request a grant from it. A
 * crash midway is harmless: recorded messages are still among the copies and are moved at the next poll, and a moved
 * one is an ordinary spooled message.
 */

import { mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Lock } from '#domain/kernel/lock.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { FolderSync } from '#node/storage/spool/folder-sync.ts';
import { spoolFilePath } from '#node/storage/spool/spool-id.ts';
import type { OperatorActions } from '../owner/operator-actions.ts';
import { writePriorProgress } from '../protocol/prior-progress.ts';
import { onHoldMarker } from '../protocol/progress.ts';
import type { Progress } from '../protocol/shadow-protocol.ts';
import type { Admission } from './adoption-cleanup.ts';
import type { CopyStore } from './copy-store.ts';
import type { OwnerJournal } from './owner-journal.ts';
import type { SpoolState } from './takeover.ts';

const BATCH_SIZE = 200; // Messages per sync.
const ADMIT_ATTEMPTS = 25; // For a handover. With the pauses, this takes half of the owner's timeout.
const ADMIT_PAUSE_MS = 100;

export interface Grant {
  /** The requesting holder may adopt these. */
  readonly granted: readonly string[];
  /** Another gateway has these, so the copies are void. */
  readonly taken: readonly string[];
}

export interface AdoptionPorts {
  readonly layout: Layout;
  readonly self: () => string;
  readonly store: CopyStore;
  readonly getOwnerJournal: (owner: string) => OwnerJournal;
  /** Requests a grant from the claimant of the owner's spool. Returns null if it does not respond. */
  readonly requestGrant: (
    claimant: string,
    owner: string,
    epoch: number,
    ids: readonly string[],
    copyEpoch: number,
  ) => Promise<Grant | null>;
  readonly admit: (ids: readonly string[]) => Promise<Admission>;
  readonly getOperatorActions: (id: string) => Promise<OperatorActions>;
  readonly getRecordedHolds: (id: string) => Promise<readonly string[]>;
  /**
   * These messages now belong to this gateway, and have no copy yet. Called before the pipeline sees them, since it may
   * finish one quickly.
   */
  readonly onAdopting: (messages: readonly Progress[]) => void;
  readonly log: Log;
}

export class Adoption {
  readonly #ports: AdoptionPorts;
  #readyFolderSync: Promise<FolderSync> | null = null;
  /** A repeated request must not move a message that is being moved. */
  readonly #moveLock = new Lock();

  constructor(ports: AdoptionPorts) {
    this.#ports = ports;
  }

  /** Adopts those copies from this epoch that this gateway is entitled to. */
  async adopt(owner: string, epoch: number, state: SpoolState): Promise<void> {
    const ids = await this.#findAdoptable(owner, epoch, state);
    if (ids.length === 0) return;
    const adoptedCount = await this.#moveLock.run(() => this.#moveAdmitted(owner, epoch, ids, state.epoch));
    if (adoptedCount > 0)
      this.#ports.log.warn({ owner, epoch, mails: adoptedCount }, 'messages of another gateway adopted');
  }

  /** Adopts exactly these messages, from any epoch. Returns those that now belong to this gateway. */
  adoptByIds(owner: string, ids: readonly string[]): Promise<string[]> {
    return this.#moveLock.run(async () => {
      for (const { epoch, ids: storedIds } of this.#ports.store.listEpochs(owner)) {
        for (let attempt = 0; attempt < ADMIT_ATTEMPTS && ids.some((id) => storedIds.has(id)); attempt++) {
          if (attempt > 0) await sleep(ADMIT_PAUSE_MS);
          const remaining = ids.filter((id) => storedIds.has(id));
          await this.#moveAdmitted(owner, epoch, remaining, epoch);
        }
      }
      // Includes those from an earlier request whose response was lost.
      const taken = ids.filter(
        (id) => this.#ports.getOwnerJournal(owner).getAdopter(id) === this.#ports.self(),
      );
      const isMoved = this.#ports.store
        .listEpochs(owner)
        .every((stored) => !taken.some((id) => stored.ids.has(id)));
      if (!isMoved) throw new Error('adopted messages cannot enter the spool yet');
      return taken;
    });
  }

  async close(): Promise<void> {
    await this.#moveLock.idle();
    await (await this.#readyFolderSync)?.close();
  }

  #getCopyIds(owner: string, epoch: number): ReadonlySet<string> {
    return this.#ports.store.listEpochs(owner).find((stored) => stored.epoch === epoch)?.ids ?? new Set();
  }

  /** Returns the number moved. The others remain copies. */
  async #moveAdmitted(
    owner: string,
    epoch: number,
    ids: readonly string[],
    claimEpoch: number,
  ): Promise<number> {
    const admission = await this.#ports.admit(ids);
    const storedIds = this.#getCopyIds(owner, epoch);
    const owned = admission.owned.filter((id) => storedIds.has(id));
    await this.#ports.getOwnerJournal(owner).recordAdopted(owned, claimEpoch, this.#ports.self());
    await this.#ports.store.discard(owner, owned);
    const admitted = admission.ready.filter((id) => storedIds.has(id));
    await this.#move(owner, epoch, admitted.sort(), claimEpoch); // Oldest first, since ids start with the time.
    return admitted.length;
  }

  async #move(owner: string, epoch: number, ids: readonly string[], claimEpoch: number): Promise<void> {
    const { layout } = this.#ports;
    const journal = this.#ports.getOwnerJournal(owner);
    mkdirSync(layout.spoolReady, { recursive: true, mode: FOLDER_MODE });
    this.#readyFolderSync ??= FolderSync.open(layout.spoolReady);
    for (let offset = 0; offset < ids.length; offset += BATCH_SIZE) {
      const batch = ids.slice(offset, offset + BATCH_SIZE);
      await journal.recordAdopted(batch, claimEpoch, this.#ports.self());
      const actions = await Promise.all(batch.map(this.#ports.getOperatorActions));
      const holds = await Promise.all(batch.map(this.#ports.getRecordedHolds));
      const messages = batch.map((id, i) =>
        combineProgress(id, journal.getProgress(id), actions[i]!, holds[i]!),
      );
      this.#ports.onAdopting(messages);
      for (const [i, message] of messages.entries()) {
        const { bounced } = actions[i]!;
        writePriorProgress(layout, message, bounced);
        this.#ports.store.moveOut(owner, epoch, message.spoolId, spoolFilePath(layout, message.spoolId));
      }
      await (await this.#readyFolderSync).sync();
      await this.#ports.store.syncMoves(owner, epoch);
      journal.forgetProgress(batch);
    }
  }

  /** Returns the copies from this epoch that this gateway may adopt, and discards those granted to others. */
  async #findAdoptable(owner: string, epoch: number, state: SpoolState): Promise<readonly string[]> {
    const storedIds = [...this.#getCopyIds(owner, epoch)];
    const journal = this.#ports.getOwnerJournal(owner);
    const alreadyAdopted = storedIds.filter((id) => journal.getAdopter(id) === this.#ports.self());
    const undecided = storedIds.filter((id) => journal.getAdopter(id) === null);
    if (undecided.length === 0 || state.owner === owner) return alreadyAdopted;
    if (state.owner === this.#ports.self()) return [...alreadyAdopted, ...undecided];
    const grant = await this.#ports.requestGrant(state.owner, owner, state.epoch, undecided, epoch);
    if (grant === null) return alreadyAdopted;
    await this.#ports.store.discard(owner, grant.taken);
    return [...alreadyAdopted, ...grant.granted];
  }
}

/** Adds what operators have recorded in the event log to the progress that the owner has reported. */
function combineProgress(
  spoolId: string,
  reported: Progress | null,
  { deleted, deletedQueueIds, released }: OperatorActions,
  holds: readonly string[],
): Progress {
  const { recipients = [], left = [] } = reported ?? {};
  const holdMarkers = holds.length > 0 ? [onHoldMarker(holds)] : [];
  return {
    spoolId,
    recipients: [...recipients, ...deleted],
    left: [...left, ...deletedQueueIds, ...released, ...holdMarkers],
  };
}
