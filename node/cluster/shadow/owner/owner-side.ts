/** This gateway as the owner of its spool: keeps copies of its messages on other gateways and controls what it may deliver. */

import { join } from 'node:path';
import { callGateway, callInBatches } from '../protocol/call-gateway.ts';
import { createFencePublisher, type FencePublisher } from '../protocol/fence-file.ts';
import { resolveShadowMode } from '../protocol/holder-choice.ts';
import type { SidePorts } from '../protocol/shadow-ports.ts';
import type { MessageState } from '../protocol/shadow-protocol.ts';
import { writeSpoolPolicy } from '../protocol/spool-policy.ts';
import { fenceMarginMs } from '../protocol/timing.ts';
import { Copier } from './copier.ts';
import { Drain } from './drain.ts';
import { GrantNotifier } from './grant-notifier.ts';
import { HolderNotifier } from './holder-notifier.ts';
import { queryAdopted, queryTakenOver, queryUnclaimed } from './holder-queries.ts';
import { dropMessages, listLocalMessages } from './local-messages.ts';
import { MessageRegistry } from './message-registry.ts';
import { loadOperatorActions } from './operator-actions.ts';
import { OwnSpool, type OwnSpoolPorts } from './own-spool.ts';
import { readOwnState, writeOwnState } from './own-state.ts';
import { CopyReconciler } from './reconcile.ts';
import { RestoredSpool } from './restored-spool.ts';
import { createRetainedOriginals, type RetainedOriginals } from './retained-originals.ts';
import { StandbyCheck } from './standby-check.ts';
import { listPartsOnHold, readMessageStates } from './waiting-messages.ts';

/** What the owner side needs from the holder side. */
export type HolderCallbacks = Pick<
  OwnSpoolPorts,
  'takeOver' | 'retainMessages' | 'onPossibleDuplicates' | 'isAlone' | 'isUnclaimed'
>;

/** The parts refer to each other, so each one reaches those that are created after it through a callback. */
export class OwnerSide {
  readonly registry: MessageRegistry;
  readonly notifier: HolderNotifier;
  readonly copier: Copier;
  readonly originals: RetainedOriginals;
  readonly reconciler: CopyReconciler;
  readonly fence: FencePublisher;
  readonly standbyCheck: StandbyCheck;
  readonly ownSpool: OwnSpool;
  readonly drain: Drain;
  readonly restored: RestoredSpool;
  readonly #ports: SidePorts;
  readonly #grants: GrantNotifier;
  #lastPolicy = '';

  constructor(ports: SidePorts, holderCallbacks: HolderCallbacks) {
    const { settings, layout, client, view, nowNs, log } = ports;
    this.#ports = ports;
    this.registry = new MessageRegistry(nowNs);
    const epoch = (): number | null => this.ownSpool.epoch();
    this.notifier = new HolderNotifier({ client, epoch, onDeposed: this.#onDeposed });
    this.copier = new Copier({
      discard: (node, spoolId) => this.notifier.discard(node, spoolId),
      isDiscarding: (node, spoolId) => this.notifier.isDiscarding(node, spoolId),
      hasPendingDiscards: (node) => this.notifier.hasPendingDiscards(node),
      client,
      view,
      epoch,
      nowNs,
      canHold: (node) => this.ownSpool.canHold(node) && this.restored.isSettled(node),
      onDeposed: this.#onDeposed,
      prefersSpeed: () => settings.cluster.takeoverAfterMs !== 'never',
    });
    this.#grants = new GrantNotifier(join(layout.shadow, 'grants.json'));
    this.originals = createRetainedOriginals(layout, log);
    this.reconciler = this.#createReconciler(holderCallbacks);
    this.fence = createFencePublisher(layout.sendFence, ports.bootId);
    this.standbyCheck = this.#createStandbyCheck(holderCallbacks);
    this.ownSpool = this.#createOwnSpool(holderCallbacks);
    this.drain = this.#createDrain(holderCallbacks);
    this.restored = this.#createRestoredSpool();
  }

  /** Whether the 250 reply waits for a copy. It does until the cluster state is known. */
  mode(): 'require' | 'prefer' | 'off' {
    const view = this.#ports.view();
    return view === null ? 'require' : resolveShadowMode(this.#ports.settings.spool.shadow, view);
  }

  isAccepting(): boolean {
    return !this.drain.isDraining && !this.#ports.view()?.superseded;
  }

  /** Publishes to `receive` and `protect` how messages are named and copied. */
  publishPolicy(): void {
    const { view, layout } = this.#ports;
    const self = view()?.self;
    if (self === undefined) return;
    const idPrefix = { node: self, epoch: this.ownSpool.epochForNewIds() };
    const policy = { v: 1, ...idPrefix, shadow: this.mode(), accepting: this.isAccepting() } as const;
    if (JSON.stringify(policy) === this.#lastPolicy) return;
    writeSpoolPolicy(layout.spoolPolicy, policy);
    this.#lastPolicy = JSON.stringify(policy);
  }

  getMessageStates(ids: readonly string[]): Promise<MessageState[]> {
    return readMessageStates(this.#ports.layout, ids, (queueId) => this.drain.isHolding(queueId));
  }

  readonly #onDeposed = (epoch: number, owner: string): void => this.ownSpool.onDeposed(epoch, owner);

  #isMember(node: string): boolean {
    return this.#ports.view()?.members.some((member) => member.node === node) ?? true;
  }

  async #requestAdoption(holder: string, ids: readonly string[]): Promise<readonly string[] | null> {
    const epoch = this.ownSpool.epoch();
    if (epoch === null) return null;
    const options = { onDeposed: this.#onDeposed };
    return (await callGateway(this.#ports.client, holder, 'take', { epoch, ids }, options))?.taken ?? null;
  }

  async #listRemoteCopies(node: string): Promise<string[] | null> {
    const epoch = this.ownSpool.epoch();
    // This query voids all copies that nobody adopted, so it must wait until ownership is settled here and known to the
    // holder.
    if (epoch === null || this.ownSpool.isReturning || !this.restored.isSettled(node)) return null;
    const notify = async (ids: readonly string[]): Promise<boolean> =>
      (await queryAdopted(this.#ports, node, 0, epoch, ids)) !== null;
    if (!(await this.#grants.notify(node, notify)) || this.ownSpool.epoch() !== epoch) return null;
    const options = { onDeposed: this.#onDeposed };
    const response = await callGateway(this.#ports.client, node, 'held', { epoch }, options);
    return this.ownSpool.epoch() === epoch ? (response?.ids ?? null) : null;
  }

  #createReconciler({ isUnclaimed }: HolderCallbacks): CopyReconciler {
    const { layout, view, nowNs, log } = this.#ports;
    return new CopyReconciler({
      layout,
      registry: this.registry,
      copier: this.copier,
      notifier: this.notifier,
      originals: this.originals,
      view,
      listRemoteCopies: (node) => this.#listRemoteCopies(node),
      nowNs,
      log,
      isUnclaimed,
      ownSpool: () => this.ownSpool,
      drain: () => this.drain,
    });
  }

  #createStandbyCheck(holderCallbacks: HolderCallbacks): StandbyCheck {
    const { settings, layout, ledger, view, nowNs, log } = this.#ports;
    return new StandbyCheck({
      view,
      nowNs,
      getMessageStates: (ids) => this.getMessageStates(ids),
      log,
      waitMs() {
        const { takeoverAfterMs } = settings.cluster;
        return takeoverAfterMs === 'never' ? 0 : Math.min(takeoverAfterMs, settings.spool.selfFenceGraceMs);
      },
      epoch: () => this.ownSpool.epochForNewIds(),
      request: (node, request) => queryUnclaimed(this.#ports, node, request),
      canDecide: () => this.ownSpool.epoch() !== null && !this.ownSpool.isReturning,
      mayBeMissing: (node, id) => this.ownSpool.isDropped(id) || !this.restored.isSettled(node),
      partsOnHold: () => listPartsOnHold(layout, (queueId) => this.drain.isHolding(queueId)),
      hasOperatorActions: async (id) => {
        const actions = await loadOperatorActions(ledger, id, view()?.self);
        return Object.values(actions).flat().length > 0;
      },
      relinquish: (ids) => this.ownSpool.relinquish(ids),
      onPossibleDuplicates: holderCallbacks.onPossibleDuplicates,
      onSettled: () => this.reconciler.scheduleReconcile(),
    });
  }

  #createOwnSpool(holderCallbacks: HolderCallbacks): OwnSpool {
    const { settings, layout, client, cluster, nowNs, log } = this.#ports;
    const statePath = join(layout.shadow, 'own.json');
    const { leaseTtlMs } = settings.cluster;
    return new OwnSpool({
      ...holderCallbacks,
      standbyCheck: this.standbyCheck,
      cluster,
      registry: this.registry,
      isRegistryComplete: () => this.reconciler.isComplete,
      mayHaveUnknownCopy: (id) => this.reconciler.mayHaveUnknownCopy(id),
      // A removed gateway cannot claim anything.
      pendingHolders: () => this.notifier.pendingHolders().filter((node) => this.#isMember(node)),
      nowNs,
      nowMs: Date.now,
      leaseTtlMs,
      marginMs: fenceMarginMs(leaseTtlMs),
      graceMs: settings.spool.selfFenceGraceMs,
      load: () => readOwnState(statePath),
      save: (state) => writeOwnState(statePath, state),
      publishFence: this.fence.publish,
      requestPromise: async (node, epoch, forMs) =>
        (await callGateway(client, node, 'not-claimed', { epoch, forMs }, { onDeposed: this.#onDeposed }))
          ?.promised ?? null,
      queryAdopted: async (node, since, epoch, ids) => {
        const response = await queryAdopted(this.#ports, node, since, epoch, ids);
        if (response !== null) this.#grants.record(response.granted);
        return response;
      },
      queryTakenOver: (formerNode, since, ids) => queryTakenOver(this.#ports, formerNode, since, ids),
      listMessagesOnDisk: async () => {
        const { live, retained } = await listLocalMessages(layout);
        return [...new Set([...live, ...retained])];
      },
      dropMessages: async (ids) => dropMessages(layout, new Set(ids), 'cluster', Date.now()),
      onReturned: () => this.reconciler.reset(),
      isCopyingDisabled: () => this.mode() === 'off',
      onEpochChanged: () => this.publishPolicy(),
      log,
    });
  }

  #createDrain(holderCallbacks: HolderCallbacks): Drain {
    const { layout, view, log } = this.#ports;
    return new Drain({
      layout,
      registry: this.registry,
      notifier: this.notifier,
      requestAdoption: (holder, ids) => this.#requestAdoption(holder, ids),
      querySuccessors: (holder, ids) => queryTakenOver(this.#ports, holder, Number.MAX_SAFE_INTEGER, ids),
      scheduleReconcile: () => this.reconciler.scheduleReconcile(),
      relinquish: async (ids) => {
        await this.ownSpool.relinquish(ids);
        this.reconciler.onHandedOver(ids);
      },
      onPossibleDuplicates: holderCallbacks.onPossibleDuplicates,
      lacksOriginal: (id) => this.reconciler.lacksOriginal(id),
      canCopy: () => this.copier.canCopy(),
      isCopyingDisabled: () => this.mode() === 'off',
      isMember: (node) => this.#isMember(node),
      getNodeName: (node) => view()?.members.find((member) => member.node === node)?.name ?? node,
      onChange: () => this.publishPolicy(),
      log,
    });
  }

  #createRestoredSpool(): RestoredSpool {
    const { layout, client, view, log } = this.#ports;
    return new RestoredSpool({
      layout,
      view,
      log,
      queryCopies: async (node) => {
        const epoch = this.ownSpool.epoch();
        if (epoch === null || !this.standbyCheck.isClear(node)) return null;
        const options = { segment: 'all', onDeposed: this.#onDeposed } as const;
        return (await callGateway(client, node, 'held', { epoch }, options))?.ids ?? null;
      },
      requestAdoption: (node, ids) => callInBatches(ids, (chunk) => this.#requestAdoption(node, chunk)),
      onSettled: () => this.reconciler.scheduleReconcile(),
    });
  }
}
