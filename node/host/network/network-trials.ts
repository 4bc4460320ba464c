/**
 * Applies each network change on trial, and rolls it back unless it is confirmed in time.
 *
 * The rollback plan is synced to disk before anything is touched, and a plan found at start-up is carried out. The
 * deadline uses the monotonic clock. Neither a reboot nor a wrong clock can therefore make a trial permanent.
 */
import { join } from 'node:path';
import { Lock } from '#domain/kernel/lock.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import {
  applyPlan,
  type NetworkPlan,
  NetworkRefusal,
  planChange,
  waitUntilApplied,
} from './apply-network.ts';
import type { NetworkChange } from './network-change.ts';
import type { EndedTrial, NetworkDaemon, Trial } from './network-port.ts';

const RESPONSE_GRACE_MS = 1000; // Lets the gateway record the action and respond to the browser.
const UNDO_RETRY_MS = 15_000; // systemd refuses to start a service more than five times in ten seconds.

interface SavedState {
  /** The trial in progress. `back` is its rollback plan. */
  readonly open: { readonly id: string; readonly change: NetworkChange; readonly back: NetworkPlan } | null;
  readonly last: EndedTrial | null;
}

export class NetworkTrials implements Omit<NetworkDaemon, 'state' | 'power'> {
  readonly #root: string;
  readonly #file: string;
  readonly #log: Log;
  #state: SavedState;
  #stage: Trial['stage'] = 'undoing';
  #deadlineMs = 0;
  #timer: NodeJS.Timeout | undefined;
  readonly #lock = new Lock();

  constructor(root: string, log: Log) {
    this.#root = root;
    this.#file = join(root, 'var/lib/sealgate-network/trial.json');
    this.#log = log;
    this.#state = JSON.parse(readTextIfExists(this.#file) ?? '{"open":null,"last":null}') as SavedState;
  }

  async trials(): ReturnType<NetworkDaemon['trials']> {
    const { open, last } = this.#state;
    const leftMs = Math.max(0, Math.round(this.#deadlineMs - performance.now()));
    return { trial: open && { id: open.id, change: open.change, stage: this.#stage, leftMs }, last };
  }

  begin({ id, change, seconds }: Parameters<NetworkDaemon['begin']>[0]): Promise<void> {
    return this.#lock.run(async () => {
      if (this.#state.open)
        throw new NetworkRefusal('Another change is awaiting confirmation. Keep it or revert it first.');
      const { plan, rollback } = await planChange(this.#root, change);
      this.#save({ ...this.#state, open: { id, change, back: rollback } });
      this.#log.warn({ trial: id, change }, 'applying a network change on trial');
      this.#stage = 'applying';
      this.#deadlineMs = performance.now() + seconds * 1000;
      this.#schedule(RESPONSE_GRACE_MS, () => this.#apply(plan, change, seconds * 1000));
    });
  }

  keep({ id }: { id: string }): Promise<void> {
    return this.#lock.run(async () => {
      this.#requireOpenTrial(id);
      if (this.#stage !== 'waits')
        throw new NetworkRefusal('The change is not in effect yet. Wait a moment.');
      this.#closeTrial('kept', '');
    });
  }

  undo({ id }: { id: string }): Promise<void> {
    return this.#lock.run(async () => {
      this.#requireOpenTrial(id);
      this.#stage = 'undoing';
      this.#schedule(RESPONSE_GRACE_MS, () => this.#rollBack('asked'));
    });
  }

  /** Rolls back an open trial. Called at start-up and shutdown, because nothing else supervises it. */
  interrupt(): Promise<void> {
    return this.#lock.run(() => this.#rollBack('interrupted'));
  }

  #requireOpenTrial(id: string): void {
    if (this.#state.open?.id !== id || this.#stage === 'undoing')
      throw new NetworkRefusal(
        'This change is no longer awaiting confirmation. Check the current network settings.',
      );
  }

  /** The time for the confirmation starts when the change is in effect. */
  async #apply(plan: NetworkPlan, change: NetworkChange, trialMs: number): Promise<void> {
    try {
      await applyPlan(this.#root, plan);
      await waitUntilApplied(this.#root, change);
    } catch (error) {
      return this.#rollBack('failed', (error as Error).message);
    }
    this.#stage = 'waits';
    this.#deadlineMs = performance.now() + trialMs;
    this.#schedule(trialMs, () => this.#rollBack('not-confirmed'));
  }

  async #rollBack(outcome: EndedTrial['end'], problem = ''): Promise<void> {
    const { open } = this.#state;
    if (!open) return;
    this.#stage = 'undoing';
    try {
      await applyPlan(this.#root, open.back);
      this.#closeTrial(outcome, problem);
    } catch (error) {
      this.#log.error(
        { trial: open.id, error: (error as Error).message },
        'network rollback failed; will retry',
      );
      this.#schedule(UNDO_RETRY_MS, () => this.#rollBack(outcome, problem));
    }
  }

  #closeTrial(outcome: EndedTrial['end'], problem: string): void {
    const id = this.#state.open?.id ?? '';
    this.#save({ open: null, last: { id, end: outcome, problem, atMs: Date.now() } });
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#log.warn(
      { trial: id, end: outcome, problem },
      outcome === 'kept' ? 'network change confirmed' : 'network change rolled back',
    );
  }

  #save(state: SavedState): void {
    writeDurable(this.#file, JSON.stringify(state));
    this.#state = state;
  }

  /** Replaces any scheduled step, even one whose timer has already fired. */
  #schedule(waitMs: number, work: () => Promise<void>): void {
    clearTimeout(this.#timer);
    const timer = setTimeout(
      () => void this.#lock.run(async () => (this.#timer === timer ? work() : undefined)),
      waitMs,
    );
    this.#timer = timer;
  }
}
