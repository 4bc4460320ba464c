/**
 * This gateway as the owner of its spool: its epoch, until when it may deliver, and how it returns after a takeover.
 * The epoch increases each time a spool is taken over or handed back.
 *
 * - Copied messages may be delivered until shortly before our lease expires, or while every holder has promised not to
 *   take over. `send` is given that time (fence-file.ts) and needs a verdict after it.
 * - A changed epoch means that messages on this disk may belong to others. No old message is sent until every claimant
 *   has reported which ones were adopted. Those are dropped here, and the rest continue under a new epoch. We wait for
 *   a silent claimant; if it has failed too, only for the grace period (a delay is worse than a duplicate).
 * - In a pair without a witness, the standby takes over without etcd. The voter then also needs its confirmation
 *   (standby-check.ts), and a standby that is alone needs none (standby-takeover.ts).
 * - A removed gateway delivers nothing. After it rejoins, its old messages wait until every other gateway has reported
 *   which of them it took over (hand-back.ts).
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { isInternalNoticeId, isSharedNoticeId } from '#node/storage/spool/spool-id.ts';
import type { FenceState } from '../protocol/fence-file.ts';
import type { Verdict } from '../protocol/local-protocol.ts';
import { FOREVER_NS, msToNs, nsToMs, STEP_MS_MAX } from '../protocol/timing.ts';
import type { MessageRegistry } from './message-registry.ts';
import type { OwnState } from './own-state.ts';
import { PromiseRequests, type PromiseRequestsPorts } from './promise-requests.ts';
import type { StandbyCheck } from './standby-check.ts';

const DROPPED_RETENTION_MS = HOUR_MS;
const UNMATCHED_PREFIX = '!'; // No spool id has this prefix, so every message needs a verdict.
const HAND_BACK_INTERVAL_MS = 1000;

export interface OwnSpoolPorts extends PromiseRequestsPorts {
  readonly cluster: Pick<ClusterPort, 'renewSpool'>;
  readonly registry: MessageRegistry;
  /** True once the registry has been compared with all other gateways since startup and since the last return. */
  readonly isRegistryComplete: () => boolean;
  /** An unreachable gateway may have a copy although none is registered. */
  readonly mayHaveUnknownCopy: (id: string) => boolean;
  readonly standbyCheck: Pick<StandbyCheck, 'openUntilNs' | 'blocks' | 'isSettled'>;
  /** This gateway is the standby of a pair and has given up waiting for the voter. */
  readonly isAlone: () => boolean;
  /** The message was adopted without a claim, and its previous owner has not decided about it yet. */
  readonly isUnclaimed: (id: string) => boolean;
  readonly nowMs: () => number;
  readonly leaseTtlMs: number;
  readonly graceMs: number;
  readonly load: () => OwnState | null;
  readonly save: (state: OwnState) => void;
  readonly publishFence: (fence: FenceState) => void;
  /** Returns which of these the claimant has adopted or granted, and the claimants before it. Null if it does not respond. */
  readonly queryAdopted: (
    node: string,
    since: number,
    epoch: number,
    ids: readonly string[],
  ) => Promise<{ readonly ids: readonly string[]; readonly claimants: readonly string[] } | null>;
  /** Returns which of these messages of the removed gateway were taken over. Null until every gateway can respond. */
  readonly queryTakenOver: (
    formerNode: string,
    since: number,
    ids: readonly string[],
  ) => Promise<readonly string[] | null>;
  /** All messages with any file on this gateway. */
  readonly listMessagesOnDisk: () => Promise<string[]>;
  /** Removes the local files of messages that other gateways now own. */
  readonly dropMessages: (ids: readonly string[]) => Promise<void>;
  /** Returns true once that gateway's spool is claimed by another (possibly this one), so that it can deliver nothing more. */
  readonly takeOver: (node: string) => Promise<boolean>;
  /** Keeps these messages here even if that gateway adopted them. It learns this when it returns. */
  readonly retainMessages: (node: string, ids: readonly string[]) => Promise<void>;
  readonly onPossibleDuplicates: (ids: readonly string[], formerMember?: string) => void;
  /** Called when everything on disk is known to be ours. Earlier copies become void once the holders learn that. */
  readonly onReturned: () => void;
  readonly isCopyingDisabled: () => boolean;
  readonly onEpochChanged: () => void;
  readonly log: Log;
}

export class OwnSpool {
  readonly #ports: OwnSpoolPorts;
  #state: OwnState | null;
  #view: ClusterView | null = null;
  #leaseUntilNs = 0n;
  #isResuming = false;
  #waitedMs = 0;
  #lastTickNs = 0n;
  #lastPublished = '';
  readonly #dropped: Set<string>;
  readonly #promises: PromiseRequests;
  readonly #idsBeforeRemoval: Set<string>;
  #nextHandBackNs = 0n;

  constructor(ports: OwnSpoolPorts) {
    this.#ports = ports;
    this.#promises = new PromiseRequests(ports);
    this.#state = ports.load();
    this.#dropped = new Set(this.#state?.dropped.map(({ id }) => id));
    this.#idsBeforeRemoval = new Set(this.#state?.former?.flatMap(({ ids }) => ids));
  }

  /** The epoch for requests to holders; null unless this gateway is known to own its spool. */
  epoch(): number | null {
    if (this.#state === null) return null;
    const { epoch, returning } = this.#state;
    return returning === null || returning.renewed ? epoch : null;
  }

  /** The epoch for naming new messages. */
  epochForNewIds(): number {
    return this.#state?.epoch ?? 0;
  }

  /** True from when this gateway learns of a takeover until the ownership of all its messages is settled. */
  get isReturning(): boolean {
    return this.#state?.returning != null;
  }

  /** True while messages from before this gateway's removal wait for the other gateways' reports. */
  get isHandingBack(): boolean {
    return this.#idsBeforeRemoval.size > 0;
  }

  /** Another gateway has taken the message permanently. */
  isDropped(id: string): boolean {
    return this.#dropped.has(id);
  }

  /** Another gateway has the message or may have it, so it is neither delivered nor copied. */
  isInDoubt(id: string): boolean {
    if (this.#state === null || this.#dropped.has(id) || this.#idsBeforeRemoval.has(id)) return true;
    const { returning, epoch } = this.#state;
    return returning !== null && !(returning.renewed && id.startsWith(this.#prefix(epoch)));
  }

  /** True if an outstanding query could report the message as adopted, which would drop it a second time. */
  mayBeDroppedAgain(id: string): boolean {
    return this.#idsBeforeRemoval.has(id) || (this.isReturning && this.#dropped.has(id));
  }

  onView(view: ClusterView): void {
    this.#view = view;
    if (view.superseded) {
      this.publish();
      return;
    }
    const self = view.members.find(({ node }) => node === view.self);
    if (!self) return;
    if (this.#state === null) {
      const isOwner = self.spoolOwner === view.self;
      const returning = isOwner ? null : { since: 0, claimants: [self.spoolOwner], renewed: false };
      this.#save({ v: 1, epoch: self.spoolEpoch, returning, dropped: [] });
    } else if (self.spoolOwner !== view.self) this.onDeposed(self.spoolEpoch, self.spoolOwner);
    else if (self.spoolEpoch > this.#state.epoch && !this.#isResuming) {
      // We renewed it in an earlier run that ended before saving the new epoch.
      this.#markReturning([], { renewed: true });
      this.#save({ ...this.#state, epoch: self.spoolEpoch });
    }
    this.#leaseUntilNs = view.leaseUntilNs ?? 0n;
    this.publish();
  }

  /** Called when etcd or a holder reports that another gateway has taken over. */
  onDeposed(epoch: number, owner: string): void {
    if (this.#state === null || epoch <= this.#state.epoch) return;
    const { returning } = this.#state;
    const isKnown = returning !== null && !returning.renewed && returning.claimants.includes(owner);
    if (isKnown) return;
    this.#ports.log.warn({ epoch, owner }, 'the spool of this gateway was taken over');
    this.#markReturning([owner], { renewed: false });
    this.publish();
  }

  #markReturning(claimants: readonly string[], { renewed }: { readonly renewed: boolean }): void {
    if (this.#state === null) return;
    const known = this.#state.returning?.claimants ?? [];
    const self = this.#view?.self;
    const merged = [...new Set([...known, ...claimants])].filter((node) => node !== self);
    const since = this.#state.returning?.since ?? this.#state.epoch;
    this.#save({ ...this.#state, returning: { since, claimants: merged, renewed } });
  }

  #save(state: OwnState): void {
    this.#ports.save(state);
    this.#state = state;
    this.#ports.onEpochChanged();
  }

  /** Call several times a second. Never rejects. */
  async tick(): Promise<void> {
    const stepMs = nsToMs(this.#ports.nowNs() - this.#lastTickNs);
    this.#lastTickNs = this.#ports.nowNs();
    // Count only the time in which this process could have received a response.
    this.#waitedMs = this.isReturning ? this.#waitedMs + Math.min(stepMs, STEP_MS_MAX) : 0;
    try {
      await this.#requestPromises();
      if (this.isReturning && !this.#isResuming) await this.#resumeAfterTakeover();
      if (this.isHandingBack) await this.#handBack();
    } catch (error) {
      this.#ports.log.warn({ error: (error as Error).message }, 'own spool: not settled yet');
    }
    this.publish();
  }

  fence(): FenceState {
    const { standbyCheck, graceMs } = this.#ports;
    if (this.#view?.superseded) return { openUntilNs: 0n, askUnless: UNMATCHED_PREFIX, graceMs };
    const ownedNs: bigint = this.#ownedUntilNs();
    const checkedNs: bigint = standbyCheck.openUntilNs;
    return {
      openUntilNs: ownedNs < checkedNs ? ownedNs : checkedNs,
      askUnless: this.#exemptPrefix(),
      graceMs,
    };
  }

  /** Until when no gateway can claim the spool. */
  #ownedUntilNs(): bigint {
    if (this.#ports.isCopyingDisabled()) return FOREVER_NS;
    const leaseNs = this.#leaseUntilNs - msToNs(this.#ports.marginMs);
    const deadlines = [leaseNs, this.#promises.untilNs, 0n];
    return deadlines.reduce((latest, deadline) => (latest > deadline ? latest : deadline));
  }

  /** The id prefix of the messages that need no verdict; empty if none needs one. */
  #exemptPrefix(): string {
    if (this.#state === null) return '';
    const { returning, epoch } = this.#state;
    if (returning !== null && !returning.renewed) return UNMATCHED_PREFIX;
    const hasMessagesInDoubt =
      returning !== null || this.#dropped.size > 0 || this.#idsBeforeRemoval.size > 0;
    return hasMessagesInDoubt ? this.#prefix(epoch) : '';
  }

  #prefix(epoch: number): string {
    return `${this.#view?.self ?? UNMATCHED_PREFIX}.${epoch}.`;
  }

  publish(): void {
    const fence = this.fence();
    const text = `${fence.openUntilNs} ${fence.askUnless} ${fence.graceMs}`;
    if (text === this.#lastPublished) return;
    this.#ports.publishFence(fence);
    this.#lastPublished = text;
  }

  /** Closes the fence, because claims made after this process stops would go unnoticed. */
  close(): void {
    this.#leaseUntilNs = 0n;
    this.#promises.clear();
    this.publish();
  }

  verdict(id: string): Verdict {
    if (this.#dropped.has(id)) return 'drop';
    const { registry, standbyCheck, isAlone, nowNs } = this.#ports;
    if (isInternalNoticeId(id)) return 'proceed'; // Even a removed gateway must be able to send its alerts.
    if (this.#view?.superseded || this.#idsBeforeRemoval.has(id)) return 'wait';
    if (isSharedNoticeId(id)) return 'proceed'; // A notification that has a copy is named after it.
    if (isAlone() || registry.get(id)?.neverCopied) return 'proceed';
    if (this.isInDoubt(id) || standbyCheck.blocks(id)) return 'wait';
    return nowNs() < this.#ownedUntilNs() || !this.#mayHaveCopy(id) ? 'proceed' : 'wait';
  }

  #mayHaveCopy(id: string): boolean {
    const { isRegistryComplete, registry, mayHaveUnknownCopy } = this.#ports;
    const message = registry.get(id);
    if (message?.neverCopied) return false;
    // Until all gateways have reported what they hold, a message without a known holder may still have one.
    return !isRegistryComplete() || message?.holder !== null || mayHaveUnknownCopy(id);
  }

  /** Call after a delivery. Reports the message once if a gateway that claimed the spool meanwhile can have it too. */
  onDelivered(id: string): void {
    const { registry, isUnclaimed, nowNs, marginMs, onPossibleDuplicates } = this.#ports;
    const isOwned = nowNs() - msToNs(marginMs) < this.#ownedUntilNs() && !this.isInDoubt(id);
    const message = registry.get(id);
    // The previous owner of an unclaimed message reports it, once it knows whether both have sent it.
    if (isOwned || !message || message.isPossibleDuplicate || !this.#mayHaveCopy(id) || isUnclaimed(id))
      return;
    message.isPossibleDuplicate = true;
    onPossibleDuplicates([id]);
  }

  /** Requests promises only if the lease was not renewed in time, because a promise also keeps the holders from taking over. */
  async #requestPromises(): Promise<void> {
    const { isRegistryComplete, nowNs, leaseTtlMs } = this.#ports;
    const epoch = this.epoch();
    const isLeaseAtRisk = this.#leaseUntilNs - nowNs() < msToNs(leaseTtlMs) / 2n;
    if (!isLeaseAtRisk) this.#promises.clear(); // The lease is healthy, so promises are no longer needed.
    if (epoch === null || this.isReturning || !isLeaseAtRisk || !isRegistryComplete()) return;
    await this.#promises.renew(epoch);
  }

  /** While we rely on promises, only holders that have promised may get copies. Checked before and after each copy. */
  canHold(node: string): boolean {
    return this.#promises.canHold(node);
  }

  async #resumeAfterTakeover(): Promise<void> {
    this.#isResuming = true;
    try {
      if (!(await this.#renewEpoch())) return;
      const adopted = await this.#fetchAdoptedIds();
      if (adopted === null) return;
      await this.relinquish([...adopted]);
      const messages = await this.#ports.listMessagesOnDisk();
      if (!this.#state?.returning?.renewed) return; // Taken over again meanwhile.
      for (const id of messages) if (!this.#dropped.has(id)) this.#ports.registry.registerFromDisk(id);
      this.#ports.onReturned();
      this.#save({ ...this.#state, returning: null });
      this.#ports.log.warn({ epoch: this.#state.epoch, dropped: adopted.size }, 'back under a new epoch');
    } finally {
      this.#isResuming = false;
    }
  }

  /** Gives up messages that another gateway has taken permanently: records them first, then removes their files. */
  async relinquish(ids: readonly string[]): Promise<void> {
    const atMs = this.#ports.nowMs();
    if (this.#state === null) return;
    // A message that the standby still lists must not look finished here, or both gateways would drop it.
    const { isSettled } = this.#ports.standbyCheck;
    const retained = this.#state.dropped.filter(
      (entry) => !isSettled || atMs - entry.atMs < DROPPED_RETENTION_MS,
    );
    for (const id of ids) this.#dropped.add(id);
    this.#save({ ...this.#state, dropped: [...retained, ...ids.map((id) => ({ id, atMs }))] });
    await this.#ports.dropMessages(ids);
    for (const id of ids) this.#ports.registry.forget(id);
  }

  /** Removes remnants of dropped messages, left if the pipeline was working on them or after a crash. */
  async removeDroppedRemnants(ids: readonly string[]): Promise<void> {
    const dropped = ids.filter((id) => this.#dropped.has(id));
    if (dropped.length > 0) await this.#ports.dropMessages(dropped);
  }

  /** Clears the dropped mark from messages that are about to become ours again. Durable when it returns. */
  reclaim(ids: readonly string[]): void {
    const reclaimed = new Set(ids.filter((id) => this.#dropped.has(id)));
    if (this.#state === null || reclaimed.size === 0) return;
    this.#save({ ...this.#state, dropped: this.#state.dropped.filter(({ id }) => !reclaimed.has(id)) });
    for (const id of reclaimed) this.#dropped.delete(id);
  }

  async #handBack(): Promise<void> {
    const { queryTakenOver, nowNs, log } = this.#ports;
    if (this.#state === null || !this.#view?.quorum || nowNs() < this.#nextHandBackNs) return;
    this.#nextHandBackNs = nowNs() + msToNs(HAND_BACK_INTERVAL_MS);
    const taken = new Set<string>();
    for (const { node, since, ids } of this.#state.former ?? []) {
      const response = await queryTakenOver(node, since, ids);
      if (response === null) return;
      for (const id of response) taken.add(id);
    }
    await this.relinquish([...taken]);
    this.#save({ ...this.#state, former: [] });
    log.warn(
      { kept: this.#idsBeforeRemoval.size - taken.size, dropped: taken.size },
      'messages handed back to the cluster',
    );
    this.#idsBeforeRemoval.clear();
  }

  /** Reclaims the spool in etcd under a new epoch. Returns true once that is done. */
  async #renewEpoch(): Promise<boolean> {
    if (this.#state?.returning?.renewed) return true;
    if (!this.#view?.quorum) return false;
    const { renewed, epoch } = await this.#ports.cluster.renewSpool(this.#view.spoolEpoch);
    if (!renewed || !this.#state?.returning || this.#view.spoolEpoch > epoch) return false;
    // Copies from earlier epochs now belong to their holders, and nothing has been copied under this one yet.
    for (const id of this.#ports.registry.ids()) this.#ports.registry.register(id, null);
    this.#save({ ...this.#state, epoch, returning: { ...this.#state.returning, renewed: true } });
    return true;
  }

  /** Returns null while a claimant whose response is needed stays silent. No old message is sent until then. */
  async #fetchAdoptedIds(): Promise<Set<string> | null> {
    const { epoch, returning } = this.#state ?? {};
    if (epoch === undefined || !returning) return null;
    const oldIds = (await this.#ports.listMessagesOnDisk()).filter(
      (id) => !id.startsWith(this.#prefix(epoch)) && !this.#ports.isUnclaimed(id),
    );
    const adopted = new Set<string>();
    const unresponsive: string[] = [];
    for (const node of this.#eachClaimant(returning.claimants)) {
      const response = await this.#ports.queryAdopted(node, returning.since, epoch, oldIds);
      if (response === null) unresponsive.push(node);
      for (const id of response?.ids ?? []) adopted.add(id);
      this.#addClaimants(response?.claimants ?? []);
    }
    if (unresponsive.length === 0) return adopted;
    const takenOver = await Promise.all(unresponsive.map((node) => this.#ports.takeOver(node)));
    if (takenOver.includes(false)) {
      this.#waitedMs = 0;
      return null;
    }
    if (this.#waitedMs < this.#ports.graceMs) return null;
    const retained = oldIds.filter((id) => !adopted.has(id));
    for (const node of unresponsive) await this.#ports.retainMessages(node, retained);
    this.#ports.onPossibleDuplicates(retained);
    return adopted;
  }

  /** Yields each claimant once, including those that the responses add meanwhile. */
  *#eachClaimant(known: readonly string[]): Generator<string> {
    const queried = new Set<string>();
    let candidates = known;
    for (;;) {
      const next = candidates.find((node) => !queried.has(node));
      if (next === undefined) return;
      queried.add(next);
      yield next;
      candidates = this.#state?.returning?.claimants ?? [];
    }
  }

  #addClaimants(claimants: readonly string[]): void {
    const returning = this.#state?.returning;
    if (!this.#state || !returning || claimants.every((node) => returning.claimants.includes(node))) return;
    this.#markReturning(claimants, { renewed: returning.renewed });
  }
}
