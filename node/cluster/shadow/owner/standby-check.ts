/**
 * The voter's side of a takeover without a claim (standby-takeover.ts). A lease proves nothing to the voter of a
 * pair, which runs the only etcd. It therefore asks the standby every second what it has adopted, and delivers a copied
 * message only while the last response guarantees that the standby has not, or once the standby has been silent for
 * long enough to be presumed dead.
 *
 * Other gateways are queried until they return an empty list, because they may have been the standby before.
 */
import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { findPair } from '../protocol/holder-choice.ts';
import {
  type MessageState,
  UNCLAIMED_MAX,
  type UnclaimedRequest,
  type UnclaimedResponse,
} from '../protocol/shadow-protocol.ts';
import {
  FOREVER_NS,
  fenceMarginMs,
  msToNs,
  nsToMs,
  QUERY_TIMEOUT_MS,
  STANDBY_CHECK_MS,
  STEP_MS_MAX,
} from '../protocol/timing.ts';

/** After a failed request, the standby counts as unresponsive until the next request has failed. */
const FAILURE_VALID_MS = STANDBY_CHECK_MS + QUERY_TIMEOUT_MS + STEP_MS_MAX;

export interface StandbyCheckPorts {
  readonly view: () => ClusterView | null;
  readonly nowNs: () => bigint;
  /** How long copied messages wait for a standby that does not respond. */
  readonly waitMs: () => number;
  readonly epoch: () => number;
  /** Returns null without a response. */
  readonly request: (node: string, request: UnclaimedRequest) => Promise<UnclaimedResponse | null>;
  /** False while the ownership of our messages is being settled after a claim. */
  readonly canDecide: () => boolean;
  /** In the order of the ids. */
  readonly getMessageStates: (ids: readonly string[]) => Promise<MessageState[]>;
  /** The message may be missing here although this gateway has not finished it: it was given up, or a backup lacked it. */
  readonly mayBeMissing: (node: string, id: string) => boolean;
  /** For each waiting message, the addresses and queue ids that are on hold here. */
  readonly partsOnHold: () => ReadonlyMap<string, readonly string[]>;
  /** An operator has deleted, bounced or released part of the message. */
  readonly hasOperatorActions: (id: string) => Promise<boolean>;
  readonly relinquish: (ids: readonly string[]) => Promise<void>;
  readonly onPossibleDuplicates: (ids: readonly string[]) => void;
  /** Called when the last message has one owner again. Those kept here have lost their copy. */
  readonly onSettled: () => void;
  readonly log: Log;
}

interface PeerCheck {
  /** Until then, the other gateway has adopted nothing except `listed`. */
  knownUntilNs: bigint;
  listed: ReadonlySet<string>;
  /** Its last response listed nothing. */
  isClear: boolean;
  /** Time since its last response, counted only while this process runs. */
  silentMs: number;
  failedNs: bigint | null;
  dueNs: bigint;
  decision: UnclaimedRequest['decision'];
}

export class StandbyCheck {
  readonly #ports: StandbyCheckPorts;
  readonly #checks = new Map<string, PeerCheck>();
  readonly #running = new Map<string, Promise<void>>();
  #lastTickNs: bigint;

  constructor(ports: StandbyCheckPorts) {
    this.#ports = ports;
    this.#lastTickNs = ports.nowNs();
  }

  #getCheck(node: string): PeerCheck {
    const check = this.#checks.get(node) ?? {
      knownUntilNs: 0n,
      listed: new Set<string>(),
      isClear: false,
      silentMs: 0,
      failedNs: null,
      dueNs: 0n,
      decision: null,
    };
    this.#checks.set(node, check);
    return check;
  }

  /** The gateways that may have adopted our messages without a claim. */
  #possibleAdopters(): { node: string; check: PeerCheck; isStandby: boolean }[] {
    const view = this.#ports.view();
    if (view === null || view.superseded) return [];
    const pair = findPair(view);
    return view.members.flatMap(({ node, role }) => {
      if (node === view.self || role === 'witness') return [];
      const check = this.#getCheck(node);
      const isStandby = node === pair?.standby;
      return isStandby || !check.isClear ? [{ node, check, isStandby }] : [];
    });
  }

  #presumedDeadUntilNs({ silentMs, failedNs }: PeerCheck): bigint {
    return failedNs === null || silentMs < this.#ports.waitMs() ? 0n : failedNs + msToNs(FAILURE_VALID_MS);
  }

  /** Until when every message may be delivered, as far as a takeover without a claim is concerned. */
  get openUntilNs(): bigint {
    let untilNs = FOREVER_NS;
    for (const { check, isStandby } of this.#possibleAdopters()) {
      const validUntilNs = isStandby ? check.knownUntilNs : FOREVER_NS;
      const knownNs = check.listed.size > 0 ? 0n : validUntilNs;
      const deadNs = this.#presumedDeadUntilNs(check);
      const openNs = knownNs > deadNs ? knownNs : deadNs;
      if (openNs < untilNs) untilNs = openNs;
    }
    return untilNs;
  }

  /** True if the message must wait, because another gateway has adopted it or has not said so yet. */
  blocks(id: string): boolean {
    const nowNs = this.#ports.nowNs();
    return this.#possibleAdopters().some(
      ({ check, isStandby }) =>
        nowNs >= this.#presumedDeadUntilNs(check) &&
        (check.listed.has(id) || (isStandby && nowNs >= check.knownUntilNs)),
    );
  }

  /** True if this gateway's last response listed nothing. */
  isClear(node: string): boolean {
    return this.#getCheck(node).isClear;
  }

  /** True if no gateway can still list a message that we have given up. */
  get isSettled(): boolean {
    return this.#possibleAdopters().every(({ check }) => check.isClear);
  }

  /** Call several times a second. */
  tick(): void {
    const { nowNs, log } = this.#ports;
    const stepMs = Math.min(nsToMs(nowNs() - this.#lastTickNs), STEP_MS_MAX);
    this.#lastTickNs = nowNs();
    for (const { node, check } of this.#possibleAdopters()) {
      check.silentMs += stepMs;
      if (this.#running.has(node) || nowNs() < check.dueNs) continue;
      check.dueNs = nowNs() + msToNs(STANDBY_CHECK_MS);
      const running = this.#query(node)
        .catch((error: Error) =>
          log.warn({ node, error: error.message }, 'adopted messages: not settled yet'),
        )
        .finally(() => this.#running.delete(node));
      this.#running.set(node, running);
    }
  }

  /** Resolves when the work in progress has ended. */
  async close(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  async #query(node: string): Promise<void> {
    const { nowNs, view, epoch, request, canDecide } = this.#ports;
    const check = this.#getCheck(node);
    const startedNs = nowNs();
    const getPeerEpoch = (): number =>
      view()?.members.find((member) => member.node === node)?.spoolEpoch ?? 0;
    const peerEpoch = getPeerEpoch();
    const decision = canDecide() ? check.decision : null;
    check.decision = null;
    const response = await request(node, { epoch: epoch(), yourEpoch: peerEpoch, decision });
    if (response === null) {
      check.failedNs = nowNs();
      return;
    }
    const { messages, isReady } = response;
    check.silentMs = 0;
    check.failedNs = null;
    if (check.listed.size > 0 && messages.length === 0) this.#ports.onSettled();
    check.listed = new Set(messages.map(({ id }) => id));
    check.isClear = messages.length === 0;
    check.knownUntilNs = responseValidUntilNs(response, startedNs);
    if (check.isClear || !isReady || !canDecide() || getPeerEpoch() !== peerEpoch) return;
    check.decision = await this.#decide(node, response);
    check.dueNs = 0n;
  }

  /** Gives up the messages that the other gateway keeps before informing it, so that none is delivered by both. */
  async #decide(node: string, { round, messages }: UnclaimedResponse): Promise<PeerCheck['decision']> {
    const { getMessageStates, mayBeMissing, hasOperatorActions, relinquish, onPossibleDuplicates, log } =
      this.#ports;
    const states = await getMessageStates(messages.map(({ id }) => id));
    const onHold = this.#ports.partsOnHold();
    const keptIds: string[] = [];
    const relinquishedIds: string[] = [];
    for (const [i, { id, state: remote, wasOnHold }] of messages.entries()) {
      const local = states[i]!;
      if (mayBeMissing(node, id)) relinquishedIds.push(id);
      else if (local === 'finished') {
        keptIds.push(id);
        if (remote === 'finished') onPossibleDuplicates([id]);
      } else if (remote === 'finished') relinquishedIds.push(id);
      else {
        const shouldKeep =
          local === 'unknown' || remote === 'unknown'
            ? haveHoldsChanged(wasOnHold, onHold.get(id)) || (await hasOperatorActions(id))
            : isAhead(local, remote, wasOnHold);
        if (shouldKeep) keptIds.push(id);
        else relinquishedIds.push(id);
      }
    }
    if (relinquishedIds.length > 0) await relinquish(relinquishedIds);
    log.warn(
      { node, kept: keptIds.length, dropped: relinquishedIds.length },
      'messages adopted without a majority settled',
    );
    return { round, mine: keptIds, yours: relinquishedIds };
  }
}

/** Until when the other gateway will have adopted nothing except the messages in this response. */
function responseValidUntilNs({ afterMs, messages }: UnclaimedResponse, requestedNs: bigint): bigint {
  if (messages.length === UNCLAIMED_MAX) return 0n; // The list may be incomplete.
  if (afterMs === null) return FOREVER_NS;
  return requestedNs + msToNs(afterMs - fenceMarginMs(afterMs));
}

const haveHoldsChanged = (before: readonly string[], current: readonly string[] | undefined): boolean =>
  current !== undefined && new Set(before).symmetricDifference(new Set(current)).size > 0;

type WaitingState = Exclude<MessageState, string>;

/** True if a recipient was finished, put on hold or released here, and the other gateway would undo that. */
function isAhead(local: WaitingState, remote: WaitingState, wasOnHold: readonly string[]): boolean {
  return remote.pending.some((address) => {
    if (!local.pending.includes(address)) return true;
    const isOnHold = local.onHold.includes(address);
    return isOnHold !== wasOnHold.includes(address) && isOnHold !== remote.onHold.includes(address);
  });
}
