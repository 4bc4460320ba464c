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
    const { revision, step, patienceMs: timeoutMs } = upgrade; // legacy name
    if (this.#lastOutcome.revision !== revision || this.#lastOutcome.kind !== outcome.kind)
      this.#lastOutcome = { revision, kind: outcome.kind, sinceMs: ports.nowMs() };
    const elapsedMs = ports.nowMs() - this.#lastOutcome.sinceMs;
    const at = Date.now();
    if (outcome.kind === 'done') {
      const mode = outcome.mode ?? upgrade.way;
      if (mode && elapsedMs >= (STABLE_AFTER_MS[step] ?? 0))
        await ports.record({ type: 'AdvanceUpgrade', revision, way: mode, at });
    } else if (
      outcome.kind === 'failed' ||
      (outcome.kind === 'waiting' && this.#isOverdue(upgrade, ports, elapsedMs))
    ) {
      const timeoutNote = outcome.kind === 'waiting' ? `, after ${Math.round(timeoutMs / 60_000)} min` : '';
      const cause = `${outcome.reason.slice(0, CAUSE_CHARS_MAX)}${timeoutNote}`;
      await ports.record({ type: 'StopUpgrade', revision, cause, at });
    }
  }

  /** A new version that flaps, or keeps restarting this process, must not reset the timeout. */
  #isOverdue(upgrade: Upgrade, { node }: UpgradeJobPorts, elapsedMs: number): boolean {
    const isVerifying =
      getUpgradingGateway(upgrade)?.node === node && (upgrade.step === 'check' || upgrade.step === 'accept');
    const { at, patienceMs: timeoutMs } = upgrade; // legacy name
    return (isVerifying ? Date.now() - at : elapsedMs) > timeoutMs;
  }
}

async function watchPeer(node: string, { isResponding, name }: UpgradeJobPorts): Promise<StepOutcome> {
  if ((await isResponding(node)) !== false) return { kind: 'in-progress', reason: '' };
  return { kind: 'waiting', reason: `it is not responding to ${name}` };
}
