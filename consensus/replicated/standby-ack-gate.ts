/**
 * Synchronous replication for a pair without a witness. While the standby is alive (`alive/<standby>`), the only voter
 * acknowledges an append once it is durable on the standby too. Otherwise the voter continues alone and counts the
 * unreplicated events. A pair is a cluster of two gateways.
 */
import type { LogClock } from '../checkpoints.ts';
import type { Position } from '../event-log.ts';
import {
  type KeyValueQuorum,
  QuorumError,
  rangeValues,
  readOnlyTxn,
  type Watch,
} from '../key-value-quorum.ts';
import { ackKey, decodeAck } from './quorum-keys.ts';

const POLL_MS = 500; // Poll interval while appends are waiting. Bounds the delay that a lost watch can cause.

export interface StandbyOptions {
  /** Node id of the standby. */
  readonly standby: string;
}

export interface StandbyGatePorts extends StandbyOptions {
  readonly quorum: KeyValueQuorum;
  readonly clock: LogClock;
  readonly timeoutMs: number;
}

export class StandbyAckGate {
  readonly #ports: StandbyGatePorts;
  readonly #waiting: { position: Position; resolve: () => void }[] = [];
  readonly #watches = new Map<string, Watch>();
  #acked: Position = 0n;
  #isAlive = true; // Assumed until the first poll.
  #hasPolled = false;
  #polling: Promise<void> | null = null;
  #cancelPoll: (() => void) | null = null;
  #closed = false;

  constructor(ports: StandbyGatePorts) {
    this.#ports = ports;
  }

  /** Reads the standby's state, which may lack events from before this gateway's restart. */
  start(): void {
    void this.#poll();
  }

  /** How many events up to `head` the standby lacks. Zero while it is alive, because it is then about to get them. */
  countUnreplicated(head: Position): bigint {
    return this.#isAlive || head < this.#acked ? 0n : head - this.#acked;
  }

  /** Resolves when the standby has the log up to `last`, or is down. */
  async wait({ last }: { last: Position }): Promise<void> {
    if (last <= this.#acked) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ position: last, resolve });
    void this.#poll();
    await promise;
  }

  close(): void {
    this.#closed = true;
    this.#cancelPoll?.();
    for (const watch of this.#watches.values()) watch.stop();
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }

  #poll(): Promise<void> {
    this.#polling ??= this.#readStandby().finally(() => {
      this.#polling = null;
    });
    return this.#polling;
  }

  async #readStandby(): Promise<void> {
    const { quorum, standby, clock, timeoutMs } = this.#ports;
    const keys = [ackKey(standby), `alive/${standby}`];
    this.#cancelPoll?.();
    for (const key of keys) this.#watchKey(key);
    try {
      const txn = readOnlyTxn(keys.map((key) => ({ key })));
      const { results } = await quorum.txn(txn, { timeoutMs });
      const [ack, alive] = results.map((result) => rangeValues(result)[0]);
      if (ack) this.#recordAck(ack.value);
      this.#isAlive = alive !== undefined;
      this.#hasPolled = true;
      this.#release();
    } catch (error) {
      if (!(error instanceof QuorumError)) throw error;
    }
    if ((this.#waiting.length > 0 || !this.#hasPolled) && !this.#closed) {
      this.#cancelPoll = clock.schedule(POLL_MS, () => void this.#poll());
    }
  }

  /** Takes acknowledgements straight from the watch. Whether the standby is alive is left to the next poll. */
  #watchKey(key: string): void {
    if (this.#watches.has(key) || this.#closed) return;
    const watch = this.#ports.quorum.watch({ key }, (changes) => {
      for (const { type, value } of changes) if (type === 'put') this.#recordAck(value.value);
      this.#release();
      // Also poll while idle, because operators see the standby's state as of the last poll.
      const hasLeft = changes.some(({ type }) => type !== 'put');
      if (this.#waiting.length > 0 || !this.#isAlive || hasLeft) void this.#poll();
    });
    this.#watches.set(key, watch);
    const onEnded = (): boolean => this.#watches.delete(key);
    watch.done.then(onEnded, onEnded);
  }

  #recordAck(value: Uint8Array): void {
    const ack = decodeAck(value);
    if (ack && ack.position > this.#acked) this.#acked = ack.position;
  }

  #release(): void {
    const waiters = this.#waiting.splice(0);
    for (const waiter of waiters) {
      if (!this.#isAlive || waiter.position <= this.#acked) waiter.resolve();
      else this.#waiting.push(waiter);
    }
  }
}
