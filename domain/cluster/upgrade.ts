/**
 * A rolling upgrade: the target version, the gateway whose turn it is, and its current step. Each gateway performs its
 * own steps (node/host/upgrade/upgrade-steps.ts). Only one upgrade runs at a time. Stream `upgrade`.
 *
 *   wait ─▶ drain ─▶ install ─▶ check ─▶ accept ─▶ the next gateway, or complete
 *     └───────┴─────────┴─────────┴────────┴─────▶ stopped, until an operator resumes or cancels it
 *
 * The previous version must be able to read every event that a new one writes here, because both run side by side.
 */
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';

export const UPGRADE_STREAM = 'upgrade';

export const UPGRADE_STEPS = ['wait', 'drain', 'install', 'check', 'accept'] as const;
export type UpgradeStep = (typeof UPGRADE_STEPS)[number];

/**
 * `hand-over`: the gateway hands its messages to the others. `pause`: it accepts no new mail and keeps its queue.
 * `none`: it is already drained, or no other gateway accepts mail.
 */
export type DrainMode = 'hand-over' | 'pause' | 'none';

export interface UpgradedGateway {
  readonly node: string;
  readonly name: string;
}

/** How a gateway performs its upgrade. It determines this itself. */
export interface UpgradeMode {
  readonly drain: DrainMode;
  /** An operator installs the version manually. */
  readonly byHand: boolean;
  /** The version it ran before. */
  readonly from: string;
}

interface UpgradeRequest {
  readonly version: string;
  /** In upgrade order. */
  readonly gateways: readonly UpgradedGateway[];
  /** The step timeout: how long a gateway may be unresponsive or unhealthy in one step. */
  readonly patienceMs: number; // legacy name
  /** No gateway hands over its messages. */
  readonly withoutDrain: boolean;
}

export interface Upgrade extends UpgradeRequest {
  readonly state: 'running' | 'stopped' | 'complete' | 'called-off';
  /** The number of upgraded gateways, which is also the index of the current one. */
  readonly done: number;
  readonly step: UpgradeStep;
  /** How the current gateway upgrades. Null in the `wait` step. */
  readonly way: UpgradeMode | null;
  /** A sentence explaining why it stopped; otherwise empty. */
  readonly cause: string;
  /** The number of events in the stream, including earlier upgrades. Commands carry it so that stale ones are ignored. */
  readonly revision: number;
  /** Time of the last event. */
  readonly at: Instant;
}

export type UpgradeCommand = Timed<
  | ({ type: 'BeginUpgrade' } & UpgradeRequest)
  /** The step that was current at `revision` is complete. */
  | { type: 'AdvanceUpgrade'; revision: number; way: UpgradeMode }
  | { type: 'StopUpgrade'; revision: number; cause: string }
  /** `members` are the current node ids. Gateways removed in the meantime are skipped. */
  | { type: 'ResumeUpgrade'; members: readonly string[]; withoutDrain: boolean }
  | { type: 'CancelUpgrade' }
>;

export type UpgradeEvent = Timed<
  | ({ type: 'UpgradeBegun' } & UpgradeRequest)
  /** `way` is the gateway's upgrade mode. */
  | { type: 'UpgradeStepBegun'; name: string; step: UpgradeStep; way: UpgradeMode }
  | { type: 'GatewayUpgraded'; name: string; version: string }
  | { type: 'UpgradeStopped'; name: string; step: UpgradeStep; cause: string }
  | { type: 'UpgradeResumed'; gateways: readonly UpgradedGateway[]; step: UpgradeStep; withoutDrain: boolean }
  | { type: 'UpgradeEnded'; end: 'complete' | 'called-off' }
>;

export type UpgradeRefusal = 'another-upgrade' | 'no-upgrade' | 'nothing-to-upgrade';

/** The gateway whose turn it is, even while the upgrade is stopped; null if none is in progress. */
export const getUpgradingGateway = (upgrade: Upgrade | null): UpgradedGateway | null =>
  upgrade?.state === 'running' || upgrade?.state === 'stopped'
    ? (upgrade.gateways[upgrade.done] ?? null)
    : null;

/** A gateway whose upgrade failed stays drained, because it cannot be trusted with mail. */
export const shouldStayDrained = (upgrade: Upgrade | null, node: string): boolean =>
  getUpgradingGateway(upgrade)?.node === node && upgrade?.step !== 'wait' && upgrade?.step !== 'accept';

/** The step to resume at. The previous step's result may be stale by the time an operator resumes. */
const RESUME_STEP: Readonly<Record<UpgradeStep, UpgradeStep>> = {
  wait: 'wait',
  drain: 'wait',
  install: 'drain',
  check: 'check',
  accept: 'accept',
};

/** The state is the latest upgrade, or null. */
export const upgradeDecider: Decider<UpgradeCommand, UpgradeEvent, Upgrade | null, UpgradeRefusal> = {
  initialState: null,
  schemas: {
    UpgradeBegun: 1,
    UpgradeStepBegun: 1,
    GatewayUpgraded: 1,
    UpgradeStopped: 1,
    UpgradeResumed: 1,
    UpgradeEnded: 1,
  },

  decide(command, upgrade) {
    const { at } = command;
    if (command.type === 'BeginUpgrade') return decideBegin(command, upgrade);
    const current = getUpgradingGateway(upgrade);
    if (upgrade === null || current === null)
      return command.type === 'ResumeUpgrade' ? refuse('no-upgrade') : accept();
    const { name } = current;
    const isStale =
      'revision' in command && (command.revision !== upgrade.revision || upgrade.state !== 'running');
    if (isStale) return accept();
    switch (command.type) {
      case 'AdvanceUpgrade': {
        const step = UPGRADE_STEPS[UPGRADE_STEPS.indexOf(upgrade.step) + 1];
        if (step) return accept({ type: 'UpgradeStepBegun', name, step, way: command.way, at });
        const upgraded = { type: 'GatewayUpgraded', name, version: upgrade.version, at } as const;
        return accept(upgraded, ...completionEvents(upgrade.gateways.length - upgrade.done - 1, at));
      }
      case 'StopUpgrade':
        return accept({ type: 'UpgradeStopped', name, step: upgrade.step, cause: command.cause, at });
      case 'ResumeUpgrade':
        return decideResume(command, upgrade, current);
      case 'CancelUpgrade':
        return accept({ type: 'UpgradeEnded', end: 'called-off', at });
    }
  },

  evolve(upgrade, event) {
    const nextRevision = { revision: (upgrade?.revision ?? 0) + 1, at: event.at };
    if (event.type === 'UpgradeBegun') {
      const { version, gateways, patienceMs, withoutDrain } = event; // legacy name
      const request = { version, gateways, patienceMs, withoutDrain }; // legacy name
      return { ...request, state: 'running', done: 0, step: 'wait', way: null, cause: '', ...nextRevision };
    }
    if (upgrade === null) return null;
    const next = { ...upgrade, ...nextRevision };
    switch (event.type) {
      case 'UpgradeStepBegun':
        return { ...next, step: event.step, way: event.way };
      case 'GatewayUpgraded':
        return { ...next, done: upgrade.done + 1, step: 'wait', way: null };
      case 'UpgradeStopped':
        return { ...next, state: 'stopped', cause: event.cause };
      case 'UpgradeResumed': {
        const { gateways, step, withoutDrain } = event;
        const mode = step === 'wait' ? null : upgrade.way;
        return { ...next, state: 'running', cause: '', gateways, step, way: mode, withoutDrain };
      }
      case 'UpgradeEnded':
        return { ...next, state: event.end };
    }
  },
};

function decideBegin(
  command: UpgradeCommand & { type: 'BeginUpgrade' },
  upgrade: Upgrade | null,
): Decision<UpgradeEvent, UpgradeRefusal> {
  const { version, gateways, patienceMs, withoutDrain, at } = command; // legacy name
  if (getUpgradingGateway(upgrade) !== null) {
    const isRepeated = upgrade?.state === 'running' && upgrade.version === version;
    return isRepeated ? accept() : refuse('another-upgrade');
  }
  if (gateways.length === 0) return refuse('nothing-to-upgrade');
  return accept({ type: 'UpgradeBegun', version, gateways, patienceMs, withoutDrain, at }); // legacy name
}

function decideResume(
  command: UpgradeCommand & { type: 'ResumeUpgrade' },
  upgrade: Upgrade,
  current: UpgradedGateway,
): Decision<UpgradeEvent, UpgradeRefusal> {
  if (upgrade.state === 'running') return accept();
  const { members, at } = command;
  const gateways = upgrade.gateways.filter(
    ({ node }, index) => index < upgrade.done || members.includes(node),
  );
  const step = members.includes(current.node) ? RESUME_STEP[upgrade.step] : 'wait';
  const withoutDrain = upgrade.withoutDrain || command.withoutDrain;
  const resumed = { type: 'UpgradeResumed', gateways, step, withoutDrain, at } as const;
  return accept(resumed, ...completionEvents(gateways.length - upgrade.done, at));
}

const completionEvents = (remaining: number, at: Instant): UpgradeEvent[] =>
  remaining === 0 ? [{ type: 'UpgradeEnded', end: 'complete', at }] : [];
