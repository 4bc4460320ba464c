/**
 * Keeps keepalived configured as the gateway's last heartbeat asks, and sets its VRRP priority from the gateway's
 * health level (docs/development/adr/0024-service-address.md).
 *
 * A gateway takes the addresses only from one with a worse health level, because the holder outranks its equals. VRRP waits
 * three advertisements before a takeover. There is no other delay after a failed check.
 */

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { replaceFile } from '#node/platform/files/atomic/replace-file.ts';
import { respondsToHttp } from '#node/platform/ipc/is-listening.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { filterAssignedAddresses, localAddresses } from '#node/platform/service-address/local-addresses.ts';
import type { AddressPlan, HealthLevel, Heartbeat, HelperState } from './address-port.ts';
import { managedConfig } from './keepalived-config.ts';
import { findKeepalived, type Keepalived, startKeepalived } from './keepalived-process.ts';
import { placeAddresses } from './placement.ts';

const TICK_MS = 400;
const CHECK_INTERVAL_MS = 1000;
const CHECK_TIMEOUT_MS = 2000;
const HEARTBEAT_TIMEOUT_MS = 4000;
const RETRY_MS = 3000;
/** A keepalived that has run for this long is no longer reported as failing. */
const STABLE_AFTER_MS = 5000;

/** The highest that VRRP allows, since 255 is reserved for the owner of an address (RFC 5798 §5.2.4). */
const READY_HOLDER_PRIORITY = 254;
const BASE_PRIORITY = { ready: 50, degraded: 30, 'not-ready': 20 } as const;

/** Any `ready` gateway outranks a `degraded` one, which outranks a `not-ready` one. Within a level, the holder wins. */
export function vrrpPriority(
  healthLevel: Exclude<HealthLevel, 'down'>,
  isHolder: boolean,
  configured: number,
): number {
  if (healthLevel === 'ready') return isHolder ? READY_HOLDER_PRIORITY : BASE_PRIORITY.ready + configured;
  return BASE_PRIORITY[healthLevel] + Number(isHolder);
}

/** Connects only to this machine. */
async function acceptsMail(health: AddressPlan['health']): Promise<boolean> {
  const isLocal =
    isLoopback(health.address) || filterAssignedAddresses([health.address], localAddresses()).length > 0;
  return isLocal && respondsToHttp(health, '/readyz', CHECK_TIMEOUT_MS);
}

export class AddressHolder {
  readonly #folder: string;
  readonly #log: Log;
  readonly #priorityFile: string;
  readonly #jobs: { stop(): Promise<void> };
  #lastHeartbeat: Heartbeat & { readonly atMs: number } = { plan: null, isComplete: false, atMs: -Infinity };
  #acceptsMail = false;
  #problem: HelperState['problem'] = null;
  #keepalived: Keepalived | null = null;
  #startedAtMs = -Infinity;
  #priority = 0;

  constructor(folder: string, log: Log) {
    this.#folder = folder;
    this.#log = log;
    this.#priorityFile = join(folder, 'priority');
    const check = async (): Promise<void> => {
      const { plan } = this.#lastHeartbeat;
      this.#acceptsMail = plan !== null && (await acceptsMail(plan.health));
    };
    this.#jobs = startJobs(log, [
      { name: 'check readiness', intervalMs: CHECK_INTERVAL_MS, run: check, detached: true },
      { name: 'run keepalived', intervalMs: TICK_MS, run: () => this.#reconcile() },
    ]);
  }

  heartbeat(heartbeat: Heartbeat): HelperState {
    this.#lastHeartbeat = { ...heartbeat, atMs: performance.now() };
    return { standing: this.#healthLevel(), problem: this.#problem };
  }

  /** Resolves when the addresses are released. */
  async stop(): Promise<void> {
    await this.#jobs.stop();
    await this.#release(null);
  }

  #healthLevel(): HealthLevel {
    const hasAdminUi = performance.now() - this.#lastHeartbeat.atMs < HEARTBEAT_TIMEOUT_MS;
    if (!this.#acceptsMail) return hasAdminUi ? 'not-ready' : 'down';
    return hasAdminUi && this.#lastHeartbeat.isComplete ? 'ready' : 'degraded';
  }

  async #release(problem: HelperState['problem']): Promise<void> {
    if (problem && !isDeepStrictEqual(problem, this.#problem))
      this.#log.error(problem, 'this gateway cannot hold the service address');
    this.#problem = problem;
    await this.#keepalived?.stop();
    this.#keepalived = null;
  }

  async #reconcile(): Promise<void> {
    const { plan } = this.#lastHeartbeat;
    const healthLevel = this.#healthLevel();
    if (plan === null || healthLevel === 'down') return this.#release(null);
    const local = localAddresses();
    const placement = placeAddresses(plan, local);
    if ('unplaced' in placement) return this.#release({ code: 'no-interface', detail: placement.unplaced });
    const running = this.#keepalived;
    if (running?.failure) return this.#release({ code: 'keepalived-failed', detail: running.failure });
    if (running && (running.hasLostInterface || !isDeepStrictEqual(running.addresses, placement.addresses)))
      return this.#release(null);
    const [present] = filterAssignedAddresses(plan.addresses, local);
    this.#setPriority(vrrpPriority(healthLevel, present !== undefined, plan.priority), healthLevel);
    const config = managedConfig(plan, placement, this.#priorityFile);
    const sinceStartMs = performance.now() - this.#startedAtMs;
    if (running) {
      if (sinceStartMs > STABLE_AFTER_MS) this.#problem = null;
      return running.configure(config);
    }
    // keepalived would delete such an address, and cut the machine off.
    if (present !== undefined) return this.#release({ code: 'own-address', detail: present });
    const program = findKeepalived();
    if (program === undefined) return this.#release({ code: 'keepalived-missing', detail: '' });
    if (this.#problem?.code !== 'keepalived-failed') this.#problem = null;
    else if (sinceStartMs < RETRY_MS) return;
    this.#startedAtMs = performance.now();
    const setup = { program, folder: this.#folder, log: this.#log };
    this.#keepalived = startKeepalived(setup, placement.addresses, config);
  }

  #setPriority(priority: number, healthLevel: HealthLevel): void {
    if (priority === this.#priority) return;
    replaceFile(this.#priorityFile, `${priority - 1}\n`); // keepalived adds it to its configured priority of 1.
    this.#priority = priority;
    this.#log.info({ standing: healthLevel, priority }, 'VRRP priority changed');
  }
}
