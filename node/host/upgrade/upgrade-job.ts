/**
 * Drives a rolling upgrade. It runs on every gateway, without a leader: the gateway whose turn it is performs and
 * records its steps, and the others check that it responds. The first failure that any of them sees stops the upgrade.
 */
import {
  getUpgradingGateway,
  type Upgrade,
  type UpgradeCommand,
  type UpgradeStep,
} from '#domain/cluster/upgrade.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { runUpgradeStep, type StepOutcome, type StepPorts } from './upgrade-steps.ts';

/** How long a step must keep succeeding before it is recorded, since a process in a crash loop is still up at some polls. */
const STABLE_AFTER_MS: Partial<Record<UpgradeStep, number>> = { check: 5000 };
const CAUSE_CHARS_MAX = 2000;

export interface UpgradeJobPorts extends StepPorts {
  /** This gateway's name. */
  readonly name: string;
  /** Whether another gateway responds. Null if unknown, because there is no majority here. */
  isResponding(node: string): Promise<boolean | null>;
  record(command: UpgradeCommand): Promise<void>;
  /** Monotonic. */
  nowMs(): number;
}

export class UpgradeJob {
  /** A sentence describing what this gateway's step is waiting for, or empty. */
  waitsFor = '';
  /** The outcome of consecutive polls, and when it was first seen. */
  #lastOutcome = { revision: 0, kind: '', sinceMs: 0 };

  /** Rejects with the log's errors. An outcome that could not be recorded is found again at the next poll. */
  async poll(upgrade: Upgrade | null, ports: UpgradeJobPorts): Promise<void> {
    const currentGateway = getUpgradingGateway(upgrade);
    if (upgrade?.state !== 'running' || currentGateway === null) return;
    const isThisGateway = currentGateway.node === ports.node;
    const outcome = await (isThisGateway
      ? runUpgradeStep(upgrade, ports)
      : watchPeer(currentGateway.node, ports)
    ).catch(({ message }: Error): StepOutcome => ({ kind: 'waiting', reason: message }));
    this.waitsFor = isThisGateway && outcome.kind !== 'done' ? outcome.reason : '';
    const elapsedMs = this.#trackOutcome(upgrade.revision, outcome, ports);
    const command = decideCommand(upgrade, outcome, elapsedMs, ports.node);
    if (command) await ports.record(command);
  }

  /** Returns how long the polls have had this kind of outcome. */
  #trackOutcome(revision: number, { kind }: StepOutcome, ports: UpgradeJobPorts): number {
    if (this.#lastOutcome.revision !== revision || this.#lastOutcome.kind !== kind)
      this.#lastOutcome = { revision, kind, sinceMs: ports.nowMs() };
    return ports.nowMs() - this.#lastOutcome.sinceMs;
  }
}

/** What to record for an outcome that has lasted `elapsedMs`, or null to keep polling. `node` is this gateway. */
function decideCommand(
  upgrade: Upgrade,
  outcome: StepOutcome,
  elapsedMs: number,
  node: string,
): UpgradeCommand | null {
  const { revision, step, patienceMs: timeoutMs } = upgrade; // legacy name
  const at = Date.now();
  if (outcome.kind === 'done') {
    const mode = outcome.mode ?? upgrade.way;
    const isStable = elapsedMs >= (STABLE_AFTER_MS[step] ?? 0);
    return mode && isStable ? { type: 'AdvanceUpgrade', revision, way: mode, at } : null;
  }
  const hasTimedOut = outcome.kind === 'waiting' && isOverdue(upgrade, node, elapsedMs);
  if (outcome.kind !== 'failed' && !hasTimedOut) return null;
  const timeoutNote = hasTimedOut ? `, after ${Math.round(timeoutMs / MINUTE_MS)} min` : '';
  const cause = `${outcome.reason.slice(0, CAUSE_CHARS_MAX)}${timeoutNote}`;
  return { type: 'StopUpgrade', revision, cause, at };
}

/** A new version that flaps, or keeps restarting this process, must not reset the timeout. */
function isOverdue(upgrade: Upgrade, node: string, elapsedMs: number): boolean {
  const isVerifying =
    getUpgradingGateway(upgrade)?.node === node && (upgrade.step === 'check' || upgrade.step === 'accept');
  const { at, patienceMs: timeoutMs } = upgrade; // legacy name
  return (isVerifying ? Date.now() - at : elapsedMs) > timeoutMs;
}

async function watchPeer(node: string, { isResponding, name }: UpgradeJobPorts): Promise<StepOutcome> {
  if ((await isResponding(node)) !== false) return { kind: 'in-progress', reason: '' };
  return { kind: 'waiting', reason: `it is not responding to ${name}` };
}
