/** This gateway as the owner of its spool: keeps copies of its messages on other gateways and controls what it may deliver. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { listProofRequests, removeProofRequest } from '#node/storage/queue/proof-requests.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';
import { parseQueueFileName } from '#node/storage/queue/queue-header.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import { callGateway, callInBatches, shadowRequest } from '../protocol/call-gateway.ts';
import { createFencePublisher, type FencePublisher } from '../protocol/fence-file.ts';
import { resolveShadowMode } from '../protocol/holder-choice.ts';
import type { SidePorts } from '../protocol/shadow-ports.ts';
import {
  type AdoptedResponse,
  type MessageState,
  SHADOW_RESPONSES,
  type UnclaimedRequest,
  type UnclaimedResponse,
} from '../protocol/shadow-protocol.ts';
import { writeSpoolPolicy } from '../protocol/spool-policy.ts';
import { FENCE_MARGIN_MS } from '../protocol/timing.ts';
import { type Copier, createCopier } from './copier.ts';
import { Drain } from './drain.ts';
import { GrantNotifier } from './grant-notifier.ts';
import { createHolderNotifier, type HolderNotifier } from './holder-notifier.ts';
import { listFileNames, listLocalMessages } from './local-messages.ts';
import { MessageRegistry } from './message-registry.ts';
import { loadOperatorActions } from './operator-actions.ts';
import { OwnSpool, type OwnSpoolPorts } from './own-spool.ts';
import { readOwnState, writeOwnState } from './own-state.ts';
import { CopyReconciler } from './reconcile.ts';
import { RestoredSpool } from './restored-spool.ts';
import { createRetainedOriginals, type RetainedOriginals } from './retained-originals.ts';
import { StandbyCheck } from './standby-check.ts';
import { listPartsOnHold, readMessageStates } from './waiting-messages.ts';

export interface OwnerSide {
  readonly registry: MessageRegistry;
  readonly notifier: HolderNotifier;
  readonly originals: RetainedOriginals;
  readonly copier: Copier;
  readonly reconciler: CopyReconciler;
  readonly ownSpool: OwnSpool;
  readonly standbyCheck: StandbyCheck;
  readonly getMessageStates: (ids: readonly string[]) => Promise<MessageState[]>;
  readonly fence: FencePublisher;
  readonly drain: Drain;
  readonly restored: RestoredSpool;
  /** Whether the 250 reply waits for a copy. It does until the cluster state is known. */
  readonly mode: () => 'require' | 'prefer' | 'off';
  readonly accepting: () => boolean;
  /** Publishes to `receive` and `protect` how messages are named and copied. */
  readonly publishPolicy: () => void;
}

/** What the owner side needs from the holder side. */
export type HolderCallbacks = Pick<
  OwnSpoolPorts,
  'takeOver' | 'retainMessages' | 'onPossibleDuplicates' | 'isAlone' | 'isUnclaimed'
>;

export function createOwnerSide(ports: SidePorts, holderCallbacks: HolderCallbacks): OwnerSide {
  const { settings, layout, client, cluster, view, nowNs, log } = ports;
  const registry = new MessageRegistry(nowNs);
  const epoch = (): number | null => ownSpool.epoch();
  const onDeposed = (currentEpoch: number, owner: string): void => ownSpool.onDeposed(currentEpoch, owner);
  const requestAdoption = async (
    holder: string,
    ids: readonly string[],
  ): Promise<readonly string[] | null> => {
    const currentEpoch = epoch();
    if (currentEpoch === null) return null;
    const response = await callGateway(client, holder, 'take', { epoch: currentEpoch, ids }, { onDeposed });
    return response?.taken ?? null;
  };
  const notifier = createHolderNotifier({ client, epoch, onDeposed });
  const canHold = (node: string): boolean => ownSpool.canHold(node) && restored.isSettled(node);
  const isMember = (node: string): boolean => view()?.members.some((member) => member.node === node) ?? true;
  const prefersSpeed = (): boolean => settings.cluster.takeoverAfterMs !== 'never';
  const copier = createCopier({ ...notifier, client, view, epoch, nowNs, canHold, onDeposed, prefersSpeed });
  const grants = new GrantNotifier(join(layout.shadow, 'grants.json'));
  const listRemoteCopies = async (node: string): Promise<string[] | null> => {
    const currentEpoch = epoch();
    // This query voids all copies that nobody adopted, so it must wait until ownership is settled here and known to the
    // holder.
    if (currentEpoch === null || ownSpool.isReturning || !restored.isSettled(node)) return null;
    const notify = async (ids: readonly string[]): Promise<boolean> =>
      (await queryAdopted(ports, node, 0, currentEpoch, ids)) !== null;
    if (!(await grants.notify(node, notify)) || epoch() !== currentEpoch) return null;
    const response = await callGateway(client, node, 'held', { epoch: currentEpoch }, { onDeposed });
    return epoch() === currentEpoch ? (response?.ids ?? null) : null;
  };
  const originals = createRetainedOriginals(layout, log);
  const reconciler: CopyReconciler = new CopyReconciler({
    layout,
    registry,
    copier,
    notifier,
    originals,
    view,
    listRemoteCopies,
    nowNs,
    log,
    isUnclaimed: holderCallbacks.isUnclaimed,
    ownSpool: () => ownSpool,
    drain: () => drain,
  });
  const accepting = (): boolean => !drain.isDraining && !view()?.superseded;
  const mode = (): 'require' | 'prefer' | 'off' => {
    const currentView = view();
    return currentView === null ? 'require' : resolveShadowMode(settings.spool.shadow, currentView);
  };
  let lastPolicy = '';
  const publishPolicy = (): void => {
    const self = view()?.self;
    if (self === undefined) return;
    const idPrefix = { node: self, epoch: ownSpool.epochForNewIds() };
    const policy = { v: 1, ...idPrefix, shadow: mode(), accepting: accepting() } as const;
    if (JSON.stringify(policy) === lastPolicy) return;
    writeSpoolPolicy(layout.spoolPolicy, policy);
    lastPolicy = JSON.stringify(policy);
  };
  const fence = createFencePublisher(layout.sendFence, ports.bootId);
  const statePath = join(layout.shadow, 'own.json');
  const { leaseTtlMs } = settings.cluster;
  const getMessageStates = (ids: readonly string[]): Promise<MessageState[]> =>
    readMessageStates(layout, ids, (queueId) => drain.isHolding(queueId));
  const standbyCheck: StandbyCheck = new StandbyCheck({
    view,
    nowNs,
    getMessageStates,
    log,
    waitMs() {
      const { takeoverAfterMs } = settings.cluster;
      return takeoverAfterMs === 'never' ? 0 : Math.min(takeoverAfterMs, settings.spool.selfFenceGraceMs);
    },
    epoch: () => ownSpool.epochForNewIds(),
    request: (node, request) => queryUnclaimed(ports, node, request),
    canDecide: () => epoch() !== null && !ownSpool.isReturning,
    mayBeMissing: (node, id) => ownSpool.isDropped(id) || !restored.isSettled(node),
    partsOnHold: () => listPartsOnHold(layout, (queueId) => drain.isHolding(queueId)),
    async hasOperatorActions(id) {
      const actions = await loadOperatorActions(ports.ledger, id, view()?.self);
      return Object.values(actions).flat().length > 0;
    },
    relinquish: (ids) => ownSpool.relinquish(ids),
    onPossibleDuplicates: holderCallbacks.onPossibleDuplicates,
    onSettled: () => reconciler.scheduleReconcile(),
  });
  const ownSpool: OwnSpool = new OwnSpool({
    ...holderCallbacks,
    standbyCheck,
    cluster,
    registry,
    isRegistryComplete: () => reconciler.isComplete,
    mayHaveUnknownCopy: (id) => reconciler.mayHaveUnknownCopy(id),
    pendingHolders: () => notifier.pendingHolders().filter(isMember), // A removed gateway cannot claim anything.
    nowNs,
    nowMs: Date.now,
    leaseTtlMs,
    // At most a third of the TTL, or a short lease would leave no open time between renewals.
    marginMs: Math.min(FENCE_MARGIN_MS, Math.floor(leaseTtlMs / 3)),
    graceMs: settings.spool.selfFenceGraceMs,
    load: () => readOwnState(statePath),
    save: (state) => writeOwnState(statePath, state),
    publishFence: fence.publish,
    requestPromise: async (node, epoch, forMs) =>
      (await callGateway(client, node, 'not-claimed', { epoch, forMs }, { onDeposed }))?.promised ?? null,
    async queryAdopted(node, since, epoch, ids) {
      const response = await queryAdopted(ports, node, since, epoch, ids);
      if (response !== null) grants.record(response.granted);
      return response;
    },
    queryTakenOver: (formerNode, since, ids) => queryTakenOver(ports, formerNode, since, ids),
    listMessagesOnDisk: async () => {
      const { live, retained } = await listLocalMessages(layout);
      return [...new Set([...live, ...retained])];
    },
    dropMessages: async (ids) => dropMessages(layout, new Set(ids), 'cluster', Date.now()),
    onReturned: () => reconciler.reset(),
    isCopyingDisabled: () => mode() === 'off',
    onEpochChanged: publishPolicy,
    log,
  });
  const drain: Drain = new Drain({
    layout,
    registry,
    notifier,
    requestAdoption,
    querySuccessors: (holder, ids) => queryTakenOver(ports, holder, Number.MAX_SAFE_INTEGER, ids),
    scheduleReconcile: () => reconciler.scheduleReconcile(),
    async relinquish(ids) {
      await ownSpool.relinquish(ids);
      reconciler.onHandedOver(ids);
    },
    onPossibleDuplicates: holderCallbacks.onPossibleDuplicates,
    lacksOriginal: (id) => reconciler.lacksOriginal(id),
    canCopy: () => copier.canCopy(),
    isCopyingDisabled: () => mode() === 'off',
    isMember,
    getNodeName: (node) => view()?.members.find((member) => member.node === node)?.name ?? node,
    onChange: publishPolicy,
    log,
  });
  const restored: RestoredSpool = new RestoredSpool({
    layout,
    view,
    log,
    async queryCopies(node) {
      const currentEpoch = epoch();
      if (currentEpoch === null || !standbyCheck.isClear(node)) return null;
      const options = { segment: 'all', onDeposed } as const;
      return (await callGateway(client, node, 'held', { epoch: currentEpoch }, options))?.ids ?? null;
    },
    requestAdoption: (node, ids) => callInBatches(ids, (chunk) => requestAdoption(node, chunk)),
    onSettled: () => reconciler.scheduleReconcile(),
  });
  return {
    registry,
    notifier,
    originals,
    copier,
    reconciler,
    ownSpool,
    standbyCheck,
    getMessageStates,
    fence,
    drain,
    restored,
    mode,
    accepting,
    publishPolicy,
  };
}

/** Returns null without a response. An earlier release adopts nothing without a claim. */
async function queryUnclaimed(
  { client }: SidePorts,
  node: string,
  request: UnclaimedRequest,
): Promise<UnclaimedResponse | null> {
  const response = await client.request(node, shadowRequest('unclaimed', request)).catch(() => null);
  if (response?.status === 404) return { afterMs: null, round: '', isReady: true, messages: [] };
  if (response?.status !== 200) return null;
  return SHADOW_RESPONSES.unclaimed.safeParse(parseJsonOrNull(response.body.toString('utf8'))).data ?? null;
}

/** Returns null until every other gateway has responded. */
async function queryTakenOver(
  { client, view }: SidePorts,
  formerNode: string,
  since: number,
  ids: readonly string[],
): Promise<string[] | null> {
  const { members = [], self } = view() ?? {};
  const others = members.filter(({ node, role }) => node !== self && role !== 'witness');
  if (others.some(({ alive }) => !alive)) return null;
  const responses = await Promise.all(
    others.map(({ node }) =>
      callInBatches(ids, async (chunk) => {
        const query = { of: formerNode, since, ids: chunk };
        return (await callGateway(client, node, 'taken-over', query))?.taken ?? null;
      }),
    ),
  );
  return responses.includes(null) ? null : [...new Set(responses.flatMap((taken) => taken ?? []))];
}

/** Queries which of our messages were adopted while this gateway was offline. Returns null without a response. */
async function queryAdopted(
  { client }: SidePorts,
  node: string,
  since: number,
  epoch: number,
  ids: readonly string[],
): Promise<AdoptedResponse | null> {
  const responses = await callInBatches(ids, async (chunk) => {
    const query = { since, epoch, ids: chunk };
    const response = await callGateway(client, node, 'adopted', query);
    return response && [response];
  });
  if (responses === null) return null;
  return {
    ids: responses.flatMap((response) => response.ids),
    claimants: [...new Set(responses.flatMap((response) => response.claimants))],
    granted: responses.flatMap((response) => response.granted),
  };
}

/**
 * Removes the local originals, quarantined parts, proof requests and queue entries of messages that other gateways took over.
 *
 * Queue entries are removed by a command to `send`, because only it knows which are being delivered.
 */
function dropMessages(layout: Layout, ids: ReadonlySet<string>, actor: string, nowMs: number): void {
  for (const folder of [layout.spoolReady, layout.spoolRetained, layout.spoolQuarantine, layout.spoolDone]) {
    for (const name of listFileNames(folder)) {
      if (ids.has(extractSpoolId(name) ?? '')) rmSync(join(folder, name), { force: true });
    }
  }
  for (const id of listProofRequests(layout))
    if (ids.has(extractSpoolId(id) ?? '')) removeProofRequest(layout, id);
  for (const name of listFileNames(layout.queueReady)) {
    const queueId = parseQueueFileName(name);
    if (queueId === null || !ids.has(extractSpoolId(name) ?? '')) continue;
    submitQueueCommand(layout, { command: 'delete', queueId, by: actor }, nowMs);
  }
}
