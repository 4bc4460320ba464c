/**
 * Supervises this gateway's departure from the cluster (domain/cluster/departure.ts). The `peer` process notices the
 * departure itself and hands over the messages (node/cluster/shadow/owner/drain.ts). Once drained, and once the others
 * have its history, the gateway removes itself like any other member. If either stalls, it aborts and accepts mail again.
 *
 * All state is in the log and on disk, so a restart resumes the departure with a fresh one-minute timeout.
 */

import { randomUUID } from 'node:crypto';
import { CLUSTER_STREAM, type Cluster, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand } from '#domain/cluster/cluster-messages.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import { type DrainState, isDrained } from '#node/cluster/shadow/protocol/drain-protocol.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type Execution, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { HandoverState } from './history-handover.ts';

const STALL_TIMEOUT_MS = 60_000; // Longer than a first delivery attempt to a responsive server, and longer than recreating a copy.
const HISTORY_STALL =
  'no other gateway has copied its history for a minute; one must be running and have enough disk space';

export interface OwnDeparturePorts {
  /** This gateway's node id. */
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly log: Log;
  /** Drain progress; null if `peer` does not respond. */
  getDrainState(): Promise<DrainState | null>;
  /** Null if `web` does not respond. */
  getHistoryHandover(sinceMs: number): Promise<HandoverState | null>;
  nowMs(): number;
}

export class OwnDeparture {
  readonly #ports: OwnDeparturePorts;
  /** The departure that the following fields refer to. */
  #departureStartedAt = 0;
  /** Messages left at the last poll; null if they were not counted. Any change counts as progress. */
  #messagesLeft: number | null = null;
  #progressAtMs = 0;
  /** The wait for the others to copy the history; null until the gateway is drained. */
  #handover: { readonly sinceMs: number; progress: number | null; progressAtMs: number } | null = null;

  constructor(ports: OwnDeparturePorts) {
    this.#ports = ports;
  }

  /** Rejects with the log's errors. Unfinished work is retried at the next poll. */
  async poll(departure: Departure | null): Promise<void> {
    const { node, getDrainState } = this.#ports;
    if (departure?.node !== node || departure.givenUp !== '') return;
    if (departure.at !== this.#departureStartedAt) this.#restartStallTimer();
    const state = await getDrainState();
    if (departure.at !== this.#departureStartedAt || state === null || !isDrained(state))
      this.#handover = null;
    this.#departureStartedAt = departure.at;
    if (state === null || !state.draining) return this.#restartStallTimer();
    if (isDrained(state)) {
      this.#restartStallTimer(); // It may still adopt messages from a gateway that fails now.
      if (departure.aim === 'out') await this.#leaveAfterHandover(departure);
      return;
    }
    if (state.left !== this.#messagesLeft) this.#restartStallTimer(state.left);
    else if (this.#ports.nowMs() - this.#progressAtMs > STALL_TIMEOUT_MS)
      await this.#abort(departure, describeStall(state));
  }

  #restartStallTimer(left: number | null = null): void {
    this.#messagesLeft = left;
    this.#progressAtMs = this.#ports.nowMs();
  }

  async #leaveAfterHandover(departure: Departure): Promise<void> {
    const { getHistoryHandover, nowMs } = this.#ports;
    this.#handover ??= { sinceMs: Date.now(), progress: null, progressAtMs: nowMs() };
    const handover = this.#handover;
    const state = await getHistoryHandover(handover.sinceMs);
    if (state?.isDone) return this.#leave(departure);
    if (state !== null && state.progress !== handover.progress) {
      handover.progress = state.progress;
      handover.progressAtMs = nowMs();
    } else if (nowMs() - handover.progressAtMs > STALL_TIMEOUT_MS) {
      await this.#abort(departure, HISTORY_STALL);
    }
  }

  async #leave({ node, at: startedAt }: Departure): Promise<void> {
    const result = await this.#execute((at) => ({ type: 'CompleteDeparture', node, startedAt, at }));
    // It is refused if other members have left since the departure began.
    if (result.kind === 'refused')
      await this.#abort({ node, at: startedAt }, clusterRefusalError(result.refusal).message);
    else if (result.events.length > 0) this.#ports.log.warn({}, 'has left the cluster');
  }

  async #abort({ node, at: startedAt }: Pick<Departure, 'node' | 'at'>, reason: string): Promise<void> {
    await this.#execute((at) => ({ type: 'AbortDeparture', node, startedAt, reason, at }));
    this.#ports.log.warn({ why: reason }, 'does not leave the cluster');
  }

  async #execute(buildCommand: (at: number) => ClusterCommand): Promise<Execution<unknown, Cluster, string>> {
    const { ledger, node } = this.#ports;
    const stored = await ledger.readStream(CLUSTER_STREAM);
    const reason = stored.findLast(({ kind }) => kind === 'DepartureBegun')?.reason ?? '';
    const atMs = Date.now();
    const meta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs };
    return execute(ledger, clusterDecider, CLUSTER_STREAM, buildCommand(atMs), meta);
  }
}

function describeStall({
  left,
  inLine: inPipeline,
  queued,
  held: quarantined,
  waitsFor,
}: DrainState): string {
  const reason = waitsFor === '' ? '' : `; ${waitsFor}`;
  return `${left} messages are left (${inPipeline} being processed, ${queued} queued, ${quarantined} quarantined)${reason}, and nothing has moved for a minute`;
}
