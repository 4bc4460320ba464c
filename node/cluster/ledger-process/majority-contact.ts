/**
 * Tracks this gateway's last contact with a majority, and the current outage.
 *
 * The time of the last contact is kept on disk, so that a restart does not extend the limit for offline changes, and a
 * machine that has been off for a month does not start offline with month-old credentials.
 */
import type { LogStatus } from '#consensus/event-log.ts';
import { REPLICATION_TIMING } from '#consensus/replicated/timing.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

/** An election or a restart of etcd is over sooner, and needs no offline changes. */
const OUTAGE_MIN_MS = 2000;
const SAVE_CONTACT_INTERVAL_MS = 60_000;
/** The log still counts as writable for this long after the link has failed. */
const OUTAGE_DETECTION_MS = REPLICATION_TIMING.pollMs + REPLICATION_TIMING.pollTimeoutMs;

export interface MajorityContactDeps {
  readonly layout: Pick<Layout, 'majorityContact'>;
  readonly limitMs: number | 'off';
  readonly log: { status(): LogStatus };
  /** Whether every gateway can read the events that a merge appends. */
  isSupported(): Promise<boolean>;
  nowMs(): number;
}

export class MajorityContact {
  readonly #deps: MajorityContactDeps;
  #savedContactMs: number | null;
  #contactMs: number | null;
  #outageSinceMs: number | null = null;

  constructor(deps: MajorityContactDeps) {
    this.#deps = deps;
    this.#savedContactMs = Number(readTextIfExists(deps.layout.majorityContact)) || null;
    this.#contactMs = this.#savedContactMs;
  }

  /** When offline changes stop being allowed. */
  get untilMs(): number | null {
    const { limitMs } = this.#deps;
    return limitMs === 'off' || this.#contactMs === null ? null : this.#contactMs + limitMs;
  }

  get upToDateAtMs(): number | null {
    return this.#contactMs === null ? null : this.#contactMs - OUTAGE_DETECTION_MS;
  }

  /** Uses the absolute time difference, so that setting the clock back does not extend the limit for long. */
  isRecent(): boolean {
    const { limitMs, nowMs } = this.#deps;
    return limitMs !== 'off' && this.#contactMs !== null && Math.abs(nowMs() - this.#contactMs) < limitMs;
  }

  isCutOff(): boolean {
    const { log, nowMs } = this.#deps;
    return (
      log.status().writeBlocker === 'no-quorum' &&
      this.#outageSinceMs !== null &&
      Math.abs(nowMs() - this.#outageSinceMs) >= OUTAGE_MIN_MS
    );
  }

  async poll(): Promise<void> {
    const { layout, log, isSupported, nowMs } = this.#deps;
    const { writable, writeBlocker, mode, localHead, quorumHead } = log.status();
    this.#outageSinceMs = writeBlocker === 'no-quorum' ? (this.#outageSinceMs ?? nowMs()) : null;
    if (!writable || mode === 'single' || localHead < (quorumHead ?? 0n)) return;
    const now = nowMs();
    if (this.#savedContactMs === null || Math.abs(now - this.#savedContactMs) >= SAVE_CONTACT_INTERVAL_MS) {
      if (!(await isSupported())) return;
      writeDurable(layout.majorityContact, String(now));
      this.#savedContactMs = now;
    }
    this.#contactMs = now;
  }
}
