/**
 * Starts the replicated spool in the `peer` process: copies of our accepted messages on other gateways, and of theirs
 * here.
 *
 * It publishes `spool/shadow.json` for `receive` and `protect`, `spool/fence.json` for `send`, and the counts. It
 * receives local notifications on two sockets (progress-server.ts) and requests from other gateways on its routes.
 */

import { mkdirSync } from 'node:fs';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import { type ClusterView, listOtherGateways } from '#node/storage/ledger/cluster-port.ts';
import { isSpoolId, isSystemMailId } from '#node/storage/spool/spool-id.ts';
import { DeliveryList } from './duplicates/delivery-list.ts';
import { DuplicateFinder } from './duplicates/duplicate-finder.ts';
import { createAdoptionCleanup } from './holder/adoption-cleanup.ts';
import { createHolderSide, type HolderSide } from './holder/holder-side.ts';
import { DrainTrigger } from './owner/drain-trigger.ts';
import { createHolderReachability, createLostHolderDetector } from './owner/holder-availability.ts';
import { findOriginalFile } from './owner/local-messages.ts';
import { createOwnerSide } from './owner/owner-side.ts';
import { type DeliveredNotification, serveProgress } from './owner/progress-server.ts';
import { type ShadowCounts, writeCounts } from './protocol/counts-file.ts';
import { drainRoute } from './protocol/drain-protocol.ts';
import { readBootId } from './protocol/fence-file.ts';
import { extractOutcomes } from './protocol/progress.ts';
import type { ShadowPorts, SidePorts } from './protocol/shadow-ports.ts';
import { uncopiedRoute } from './protocol/uncopied.ts';

const TICK_MS = 250;
const DUPLICATES_TICK_MS = 1000;
const SWEEP_INTERVAL_MS = 30_000;

export interface Shadow {
  readonly routes: readonly PeerRoute[];
  counts(): ShadowCounts;
  /** Whether a silent gateway may have messages that are neither decided nor taken over. */
  isTakeoverPending(): boolean;
  stop(): Promise<void>;
}

export async function startShadow(ports: ShadowPorts): Promise<Shadow> {
  const { layout, log, cluster } = ports;
  mkdirSync(layout.shadow, { recursive: true, mode: FOLDER_MODE });
  let view: ClusterView | null = null;
  let adopted = 0;
  const sharedPorts: SidePorts = {
    ...ports,
    view: () => view,
    nowNs: () => process.hrtime.bigint(),
    bootId: readBootId(),
  };
  const isInSpool = (id: string): boolean =>
    registry.get(id) !== undefined || findOriginalFile(layout, id) !== null;
  const holder: HolderSide = createHolderSide(sharedPorts, {
    admit: (ids) => admit(ids),
    onAdopting(messages) {
      adopted += messages.length;
      for (const progress of messages) {
        registry.register(progress.spoolId, null);
        registry.addProgress(progress);
      }
    },
    isInLocalSpool: (id) =>
      drain.isHandingOver(id) || ownSpool.mayBeDroppedAgain(id) || (!ownSpool.isDropped(id) && isInSpool(id)),
    owns: (id) => !ownSpool.isInDoubt(id) && isInSpool(id),
    getMessageStates: (ids) => owner.getMessageStates(ids),
    settledEpoch: () => (ownSpool.isReturning ? null : ownSpool.epoch()),
    relinquish: (ids) => ownSpool.relinquish(ids),
    onRestored: () => reconciler.scheduleReconcile(),
  });
  const deliveryList = new DeliveryList(layout.shadowDeliveries);
  const duplicates = new DuplicateFinder({
    list: deliveryList,
    client: ports.client,
    otherGateways: () => (view ? listOtherGateways(view).map(({ node }) => node) : []),
    isOutOfContact: (node) =>
      !view?.quorum ||
      ownSpool.isReturning ||
      ports.isUnresponsive(node) ||
      !view.members.some((member) => member.node === node && member.alive),
    nowMs: Date.now,
  });
  const owner = createOwnerSide(sharedPorts, {
    takeOver: (node) => holder.takeover.takeOver(node),
    async retainMessages(node, ids) {
      const state = holder.takeover.getSpoolState(node);
      if (state !== null && state.owner === view?.self)
        await holder.getOwnerJournal(node).recordAdopted(ids, state.epoch, state.owner, state.epoch - 1);
    },
    onPossibleDuplicates: (ids, formerMember) => duplicates.addSuspects(ids, formerMember),
    isAlone: () => holder.standby.isAlone,
    isUnclaimed: (id) => holder.standby.isUnclaimed(id),
  });
  const { registry, ownSpool, reconciler, drain, restored } = owner;
  const admit = createAdoptionCleanup(layout, ownSpool);
  const isSuperseded = (): boolean => view?.superseded === true;
  const drainTrigger = new DrainTrigger(drain, () => performance.now());
  const reachability = createHolderReachability({
    ...sharedPorts,
    isRequired: () => owner.mode() === 'require',
  });
  const checkHolders = createLostHolderDetector(
    sharedPorts.nowNs,
    (node) => reconciler.onHolderLost(node),
    () => reconciler.scheduleReconcile(),
  );
  function onDelivered({ spoolId: id, queueId, to }: DeliveredNotification): void {
    ownSpool.onDelivered(id);
    const message = registry.get(id);
    if (message?.neverCopied || message?.reportQueueIds.has(queueId)) return;
    if (!isSpoolId(id) || owner.mode() === 'off' || view?.members.length === 1) return;
    // The gateway that accepted an adopted message may have delivered it without being able to say so.
    const isAdopted = !id.startsWith(`${view?.self}.`);
    duplicates.onDelivered({ id, to, holder: isAdopted ? null : (message?.holder ?? null) });
  }
  const servers = await serveProgress({
    ...owner,
    onDelivered,
    layout,
    log,
    isRequired: () => owner.mode() === 'require',
    accepting: () => (view === null ? null : owner.accepting()),
    lacksReplicaTarget: () => view === null || reachability.noneReachable,
    isSuperseded,
  });
  const subscription = cluster.follow((latest) => {
    view = latest;
    drainTrigger.update(latest);
    ownSpool.onView(latest);
    owner.publishPolicy();
    void holder.takeover.poll(latest);
  });
  /** Without a quorum the leases are stale, so a holder that has failed stays registered. */
  const isLost = (node: string): boolean => view?.quorum === false && ports.isUnresponsive(node);
  const uncopied = (): string[] => {
    const ids = new Set(reconciler.uncopied());
    for (const [id, message] of registry.entries())
      if (message.holder !== null && isLost(message.holder)) ids.add(id);
    return [...ids];
  };
  const counts = (): ShadowCounts => ({
    ...registry.counts(isLost),
    held: holder.store.count,
    heldFor: holder.store.countsByOwner(),
    ...holder.standby.status(),
    adopted,
    ...duplicates.counts(),
    returning: ownSpool.isReturning || ownSpool.isHandingBack,
    leaving: drain.isDraining,
    refusing: isSuperseded() || (owner.mode() === 'require' && reachability.noneReachable),
  });
  function hasUndecidedCopy(node: string): boolean {
    const isUndecided = (id: string): boolean =>
      extractOutcomes(holder.getOwnerJournal(node).getProgress(id)?.left ?? []).length === 0 &&
      !isSystemMailId(id);
    return holder.store.listEpochs(node).some(({ ids }) => [...ids].some(isUndecided));
  }
  function isTakeoverPending(): boolean {
    const others = view ? listOtherGateways(view) : [];
    // A third gateway may hold copies too. It takes them over when the owner's lease expires.
    const hasOtherHolders = others.length > 1 && view?.quorum === true;
    return others.some(
      ({ node, alive }) =>
        ports.isUnresponsive(node) && ((hasOtherHolders && alive) || hasUndecidedCopy(node)),
    );
  }
  let lastCounts = '';
  const publishCounts = (): void => {
    const text = JSON.stringify(counts());
    if (text === lastCounts) return;
    writeCounts(layout.shadowCounts, counts());
    lastCounts = text;
  };
  const tick = async (): Promise<void> => {
    await ownSpool.tick();
    if (view !== null) drainTrigger.update(view);
    await drain.tick().catch((error: Error) => {
      log.error({ error: error.message }, 'messages were not handed over');
    });
    checkHolders(view);
    reachability.poll();
    restored.poll();
    void holder.takeover.poll(null);
    if (view !== null && !ownSpool.isReturning) void reconciler.compareWhenDue();
    void reconciler.repairCopies();
  };
  /** Separate from `tick`, which can wait for seconds for a gateway that is down. */
  const tickPair = async (): Promise<void> => {
    owner.standbyCheck.tick();
    holder.standby.tick();
    ownSpool.publish();
    publishCounts();
  };
  const onError = (error: Error): void =>
    log.error({ error: error.message }, 'maintenance of message copies failed');
  const tickers = [
    poll(TICK_MS, tick, onError),
    poll(TICK_MS, tickPair, onError),
    poll(DUPLICATES_TICK_MS, () => duplicates.save(), onError),
    poll(DUPLICATES_TICK_MS, () => duplicates.compareWhenDue(), onError),
    poll(SWEEP_INTERVAL_MS, holder.sweepNotes, onError),
  ];

  return {
    routes: [
      ...holder.routes,
      deliveryList.route,
      drainRoute(drain),
      uncopiedRoute({ uncopied, lacksOriginal: (id) => reconciler.lacksOriginal(id) }),
    ],
    counts,
    isTakeoverPending,
    async stop() {
      subscription.stop();
      reconciler.stop();
      for (const stopTicker of tickers) await stopTicker();
      await owner.standbyCheck.close();
      ownSpool.close();
      owner.notifier.stop();
      await servers.stop();
      reconciler.saveProgress();
      await duplicates.save().catch(onError);
      await deliveryList.close();
      await owner.originals.stop();
      await holder.stop();
    },
  };
}
