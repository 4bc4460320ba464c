/** Responds to other gateways' queries about which gateway has adopted a message (shadow-protocol.ts). */

import type { Request, Result } from '#node/platform/ipc/port.ts';
import type { AdoptedResponse, ShadowPort } from '../protocol/shadow-protocol.ts';
import type { CopyStore } from './copy-store.ts';
import type { OwnerJournal } from './owner-journal.ts';
import type { Takeover } from './takeover.ts';

export interface AdoptionQueriesPorts {
  readonly self: () => string;
  readonly store: CopyStore;
  readonly getOwnerJournal: (owner: string) => OwnerJournal;
  readonly takeover: Takeover;
  /** This gateway owns the message and has not finished it. */
  readonly owns: (id: string) => boolean;
}

/** A result that is sent as status 503. */
export const UNAVAILABLE = Symbol('unavailable');

export class AdoptionQueries {
  readonly #ports: AdoptionQueriesPorts;
  /** Owners that have returned and asked what was adopted, with their epoch at that time. No more of their messages are granted. */
  readonly #returnEpochs = new Map<string, number>();

  constructor(ports: AdoptionQueriesPorts) {
    this.#ports = ports;
  }

  /**
   * Handles a returning owner's query. Every copy here from before its new epoch counts as adopted, even if it has not
   * been moved yet. That is recorded before responding, because the owner drops those messages.
   */
  async listAdopted(
    owner: string,
    { since, epoch, ids }: Request<ShadowPort['adopted']>,
  ): Promise<AdoptedResponse> {
    const { store, getOwnerJournal, self } = this.#ports;
    const journal = getOwnerJournal(owner);
    this.#returnEpochs.set(owner, epoch);
    const storedIds = new Set<string>();
    for (const stored of store.listEpochs(owner)) {
      if (stored.epoch >= epoch) continue;
      for (const id of stored.ids) storedIds.add(id);
    }
    const presentIds = ids.filter((id) => storedIds.has(id));
    await journal.recordAdopted(presentIds, epoch, self());
    const adopted = journal.adoptedSince(since, ids);
    const byNode = Map.groupBy(adopted, (id) => journal.getAdopter(id) ?? '');
    byNode.delete(self());
    const granted = [...byNode].map(([node, nodeIds]) => ({ node, ids: nodeIds }));
    return { ids: adopted, claimants: journal.claimantsSince(since), granted };
  }

  /** Responds with 503 unless this gateway currently decides about these messages. */
  async grant(
    holder: string,
    { of: owner, epoch, ids }: Request<ShadowPort['grant']>,
    copyEpoch: number,
  ): Promise<Result<ShadowPort['grant']> | typeof UNAVAILABLE> {
    const { store, getOwnerJournal, takeover, self } = this.#ports;
    const state = takeover.getSpoolState(owner);
    const isClaimant = state !== null && state.owner === self() && state.epoch === epoch;
    if (!isClaimant || (this.#returnEpochs.get(owner) ?? 0) > epoch) return UNAVAILABLE;
    const journal = getOwnerJournal(owner);
    const storedIds = new Set<string>();
    for (const stored of store.listEpochs(owner)) for (const id of stored.ids) storedIds.add(id);
    const granted = ids.filter(
      (id) => !storedIds.has(id) && (journal.getAdopter(id, copyEpoch) ?? holder) === holder,
    );
    await journal.recordAdopted(granted, epoch, holder, copyEpoch);
    const grantedIds = new Set(granted);
    return { granted, taken: ids.filter((id) => !grantedIds.has(id)) };
  }

  /** Responds with 503 until the takeover has processed all local copies of these messages. */
  async listTakenOver({
    of: owner,
    since,
    ids,
  }: Request<ShadowPort['taken-over']>): Promise<Result<ShadowPort['taken-over']> | typeof UNAVAILABLE> {
    const { store, getOwnerJournal, owns } = this.#ports;
    const isStored = (id: string): boolean => store.listEpochs(owner).some((stored) => stored.ids.has(id));
    if (ids.some(isStored)) return UNAVAILABLE;
    // The gateway that first took a message over may since have been removed, along with its journal.
    const journal = getOwnerJournal(owner);
    const taken = ids.filter(
      (id) => journal.getAdopter(id, since) !== null || journal.unclaimed.has(id) || owns(id),
    );
    return { taken };
  }
}
