/**
 * Brings an upgrade about. It runs on every gateway, and none of them leads: the one whose turn it is does its steps and records them,
 * the others watch that it answers. The first fault that anybody sees stops the upgrade.
 */
import { turnOf, type Upgrade, type UpgradeCommand, type UpgradeStep } from '#domain/cluster/upgrade.ts';
import { type StepOutcome, type StepPorts, upgradeSteps } from './upgrade-steps.ts';

/** A process that ends soon after each start is up at some looks. */
const STEADY_MS: Partial<Record<UpgradeStep, number>> = { check: 5000 };
const CAUSE_CHARS_MAX = 2000;

export interface JobPorts extends StepPorts {
  /** Of this gateway. */
  readonly name: string;
  /** Whether another gateway answers; null: nobody can say, because there is no majority here. */
  answers(node: string): Promise<boolean | null>;
  record(command: UpgradeCommand): Promise<void>;
  /** Monotonic. */
  nowMs(): number;
}

export class UpgradeJob {
  /** What the step of this gateway waits for, a sentence; else empty. */
  waitsFor = '';
  /** What the looks have found without a break, and since when. */
  #found = { revision: 0, kind: '', sinceMs: 0 };

  /** Rejects with the errors of the log; what could not be recorded is found again at a later look. */
  async look(upgrade: Upgrade | null, ports: JobPorts): Promise<void> {
    const turn = turnOf(upgrade);
    if (upgrade?.state !== 'running' || turn === null) return;
    const isOwn = turn.node === ports.node;
    const outcome = await (isOwn ? upgradeSteps(upgrade, ports) : watched(turn.node, ports)).catch(
      ({ message }: Error): StepOutcome => ({ kind: 'waits', why: message }),
    );
    this.waitsFor = isOwn && outcome.kind !== 'done' ? outcome.why : '';
    const { revision, step, patienceMs } = upgrade;
    if (this.#found.revision !== revision || this.#found.kind !== outcome.kind)
      this.#found = { revision, kind: outcome.kind, sinceMs: ports.nowMs() };
    const lastsMs = ports.nowMs() - this.#found.sinceMs;
    const at = Date.now();
    if (outcome.kind === 'done') {
      const way = outcome.way ?? upgrade.way;
      if (way && lastsMs >= (STEADY_MS[step] ?? 0))
        await ports.record({ type: 'AdvanceUpgrade', revision, way, at });
    } else if (
      outcome.kind === 'fault' ||
      (outcome.kind === 'waits' && this.#isOverdue(upgrade, ports, lastsMs))
    ) {
      const waited = outcome.kind === 'waits' ? `, after ${Math.round(patienceMs / 60_000)} min` : '';
      const cause = `${outcome.why.slice(0, CAUSE_CHARS_MAX)}${waited}`;
      await ports.record({ type: 'StopUpgrade', revision, cause, at });
    }
  }

  /** A new version that is well and unwell in turns, or starts this process again and again, must not begin the count anew. */
  #isOverdue(upgrade: Upgrade, { node }: JobPorts, lastsMs: number): boolean {
    const isTried = turnOf(upgrade)?.node === node && (upgrade.step === 'check' || upgrade.step === 'accept');
    return (isTried ? Date.now() - upgrade.at : lastsMs) > upgrade.patienceMs;
  }
}

async function watched(node: string, { answers, name }: JobPorts): Promise<StepOutcome> {
  if ((await answers(node)) !== false) return { kind: 'goes-on', why: '' };
  return { kind: 'waits', why: `it does not answer ${name}` };
}
