/**
 * Brings about what operators have asked for of the members, as it stands in the log, so that nobody has to wait for it:
 * a gateway that shall leave does, with nothing left on it, and another one takes the place of a member. Works beside the
 * steward, which brings the engine to what follows.
 *
 * All steps may be done again; what cannot be done now, without a majority for instance, is done at a later look.
 */

import type { Log } from '#node/platform/runtime/log.ts';
import { pause } from '#node/storage/ledger/client.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import { OwnDeparture, type OwnDeparturePorts } from './own-departure.ts';
import { ReplacementJob, type ReplacementPorts } from './replacement-job.ts';

const POLL_MS = 1000;

export type MembershipPorts = Omit<OwnDeparturePorts & ReplacementPorts, 'nowMs'>;

export class MembershipJobs {
  readonly #gateways: MembershipPorts['gateways'];
  readonly #log: Log;
  readonly #departure: OwnDeparture;
  readonly #replacement: ReplacementJob;
  readonly #stop = new AbortController();
  #running: Promise<void> = Promise.resolve();

  constructor(ports: MembershipPorts) {
    this.#gateways = ports.gateways;
    this.#log = ports.log;
    const timed = { ...ports, nowMs: () => performance.now() };
    this.#departure = new OwnDeparture(timed);
    this.#replacement = new ReplacementJob(timed);
  }

  start(): void {
    this.#running = this.#goOn();
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #goOn(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      await this.#look();
      await pause(POLL_MS, signal);
    }
  }

  async #look(): Promise<void> {
    try {
      await this.#departure.look(this.#gateways.departure);
      await this.#replacement.look();
    } catch (error) {
      if (errorCode(error) === null) throw error;
      this.#log.debug({ problem: (error as Error).message }, 'what was asked of the members is done later');
    }
  }
}
