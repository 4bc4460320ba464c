/**
 * Carries out the membership changes that operators have requested in the log (departures, replacements and
 * switchovers), so that no client has to wait for them. It runs alongside the reconciler, which then adjusts etcd.
 *
 * All steps are idempotent. A step that fails, for example without a majority, is retried at the next poll.
 */

import { EtcdRefusal } from '#consensus/etcd/call-failure.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { pause } from '#node/platform/runtime/pause.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { OwnDeparture, type OwnDeparturePorts } from './own-departure.ts';
import { ReplacementJob, type ReplacementPorts } from './replacement-job.ts';
import { SwitchoverJob, type SwitchoverPorts } from './switchover-job.ts';

const POLL_MS = 1000;

export type MembershipPorts = Omit<OwnDeparturePorts & ReplacementPorts & SwitchoverPorts, 'nowMs'>;

export class MembershipJobs {
  readonly #gateways: MembershipPorts['gateways'];
  readonly #log: Log;
  readonly #departure: OwnDeparture;
  readonly #replacement: ReplacementJob;
  readonly #switchover: SwitchoverJob;
  readonly #stop = new AbortController();
  #running: Promise<void> = Promise.resolve();

  constructor(ports: MembershipPorts) {
    this.#gateways = ports.gateways;
    this.#log = ports.log;
    const jobPorts = { ...ports, nowMs: () => performance.now() };
    this.#departure = new OwnDeparture(jobPorts);
    this.#replacement = new ReplacementJob(jobPorts);
    this.#switchover = new SwitchoverJob(jobPorts);
  }

  start(): void {
    this.#running = this.#loop();
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #loop(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#poll();
      await pause(POLL_MS, signal);
    }
  }

  async #poll(): Promise<void> {
    try {
      await this.#switchover.poll();
      await this.#departure.poll(this.#gateways.departure);
      await this.#replacement.poll();
    } catch (error) {
      if (errorCode(error) === null && !(error instanceof EtcdRefusal)) throw error;
      this.#log.debug({ problem: (error as Error).message }, 'membership change postponed');
    }
  }
}
