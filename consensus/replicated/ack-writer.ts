/**
 * Publishes how much of the log is durable on this gateway, as `ack/<node>`. The trimmer waits for it, and in a pair so
 * do the voter's appends. A pair is a cluster of two gateways: one votes and the other is its standby.
 */
import type { LogClock } from '../checkpoints.ts';
import type { Head } from '../event-log.ts';
import { type KeyValueQuorum, QuorumError } from '../key-value-quorum.ts';
import { ackKey, encodeAck } from './quorum-keys.ts';

const RENEW_MS = 60 * 60 * 1000; // An unchanged ack is rewritten as a sign of life. After seven days of silence a gateway counts as gone.

export interface AckPorts {
  readonly quorum: KeyValueQuorum;
  readonly node: string;
  readonly clock: LogClock;
  readonly head: () => Head;
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

export class AckWriter {
  readonly #ports: AckPorts;
  #acked = -1n;
  #ackedMs = 0;
  #running: Promise<void> | null = null;
  #rerunRequested = false;
  #cancelTimer: (() => void) | null = null;
  #closed = false;

  constructor(ports: AckPorts) {
    this.#ports = ports;
  }

  /** Writes any change every `intervalMs` until `close`. */
  start(): void {
    const tick = (): void => {
      void this.write();
      this.#cancelTimer = this.#ports.clock.schedule(this.#ports.intervalMs, tick);
    };
    tick();
  }

  /** Writes the current head unless it is already published. One write runs at a time. */
  write(): Promise<void> {
    this.#rerunRequested = true;
    this.#running ??= this.#run().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer?.();
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#rerunRequested && !this.#closed) {
      this.#rerunRequested = false;
      const { quorum, node, clock, timeoutMs } = this.#ports;
      const { position, hash, generation } = this.#ports.head();
      const isPublished = position === this.#acked && clock.elapsedMs() - this.#ackedMs < RENEW_MS;
      if (isPublished) continue;
      const value = encodeAck({ position, hash, generation, atMs: clock.nowMs() });
      try {
        await quorum.txn(
          { compare: [], success: [{ type: 'put', key: ackKey(node), value }] },
          { timeoutMs },
        );
        this.#acked = position;
        this.#ackedMs = clock.elapsedMs();
      } catch (error) {
        if (!(error instanceof QuorumError)) throw error; // The next tick retries.
      }
    }
  }
}
