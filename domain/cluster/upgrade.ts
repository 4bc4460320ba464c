/**
 * A new version for all gateways, one after the other: that it is wanted, whose turn it is, and how far that one is. Each gateway
 * does its own steps (node/host/upgrade/upgrade-steps.ts). One upgrade at a time; stream `upgrade`.
 *
 *   wait ─▶ drain ─▶ install ─▶ check ─▶ accept ─▶ the next gateway, or complete
 *     └───────┴─────────┴─────────┴────────┴─────▶ stopped, until an operator goes on or calls it off
 *
 * The version before has to read every event that a new one writes here: they run side by side while they are written.
 */
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

export const UPGRADE_STREAM = 'upgrade';

export const UPGRADE_STEPS = ['wait', 'drain', 'install', 'check', 'accept'] as const;
export type UpgradeStep = (typeof UPGRADE_STEPS)[number];

/**
 * `hand-over`: it gives its mails to the others. `pause`: it accepts none, and keeps those that wait. `none`: it is drained already,
 * or no other gateway accepts mail.
 */
export type DrainMode = 'hand-over' | 'pause' | 'none';

export interface UpgradedGateway {
  readonly node: string;
  readonly name: string;
}

/** How a gateway goes about its turn; it finds that out itself. */
export interface UpgradeMode {
  readonly drain: DrainMode;
  /** Somebody installs the version on its machine. */
  readonly byHand: boolean;
  /** The version that it ran before. */
  readonly from: string;
}

interface UpgradeRequest {
  readonly version: string;
  /** In the order of their turns. */
  readonly gateways: readonly UpgradedGateway[];
  /** How long a gateway may be silent or unwell in one step. */
  readonly patienceMs: number; // legacy name
  /** No gateway hands over its mails. */
  readonly withoutDrain: boolean;
}

export interface Upgrade extends UpgradeRequest {
  readonly state: 'running' | 'stopped' | 'complete' | 'called-off';
  /** So many of `gateways` are upgraded; it is the turn of the next. */
  readonly done: number;
  readonly step: UpgradeStep;
  /** Null in the step `wait`. */
  readonly way: UpgradeMode | null;
  /** Why it has stopped, a sentence; else empty. */
  readonly cause: string;
  /** The number of its events so far, with those of earlier upgrades: what a gateway had seen when it acts. */
  readonly revision: number;
  /** Of the last event. */
  readonly at: Instant;
}

export type UpgradeCommand = { readonly at: Instant } & (
  | ({ readonly type: 'BeginUpgrade' } & UpgradeRequest)
  /** The step of `revision` is done. */
  | { readonly type: 'AdvanceUpgrade'; readonly revision: number; readonly way: UpgradeMode }
  | { readonly type: 'StopUpgrade'; readonly revision: number; readonly cause: string }
  /** `members`: node ids of today; who was removed meanwhile is left out. */
  | { readonly type: 'ResumeUpgrade'; readonly members: readonly string[]; readonly withoutDrain: boolean }
  | { readonly type: 'CallOffUpgrade' }
);

export type UpgradeEvent = { readonly at: Instant } & (
  | ({ readonly type: 'UpgradeBegun' } & UpgradeRequest)
  | {
      readonly type: 'UpgradeStepBegun';
      readonly name: string;
      readonly step: UpgradeStep;
      readonly way: UpgradeMode;
    }
  | { readonly type: 'GatewayUpgraded'; readonly name: string; readonly version: string }
  | {
      readonly type: 'UpgradeStopped';
      readonly name: string;
      readonly step: UpgradeStep;
      readonly cause: string;
    }
  | {
      readonly type: 'UpgradeResumed';
      readonly gateways: readonly UpgradedGateway[];
      readonly step: UpgradeStep;
      readonly withoutDrain: boolean;
    }
  | { readonly type: 'UpgradeEnded'; readonly end: 'complete' | 'called-off' }
);

export type UpgradeRefusal = 'another-upgrade' | 'no-upgrade' | 'nothing-to-upgrade';

/** State: the last one, or null. */
export const upgradeDecider: Decider<UpgradeCommand, UpgradeEvent, Upgrade | null, UpgradeRefusal> = {
  zero: null,
  decide,
  evolve,
  schemas: {
    UpgradeBegun: 1,
    UpgradeStepBegun: 1,
    GatewayUpgraded: 1,
    UpgradeStopped: 1,
    UpgradeResumed: 1,
    UpgradeEnded: 1,
  },
};

/** Whose turn it is, also while it is stopped; null: no upgrade is under way. */
export const turnOf = (upgrade: Upgrade | null): UpgradedGateway | null =>
  upgrade?.state === 'running' || upgrade?.state === 'stopped'
    ? (upgrade.gateways[upgrade.done] ?? null)
    : null;

/** A gateway at fault stays without mail: nobody knows what it would do with it. */
export const keepsDrained = (upgrade: Upgrade | null, node: string): boolean =>
  turnOf(upgrade)?.node === node && upgrade?.step !== 'wait' && upgrade?.step !== 'accept';

/** What the step before has seen to may be true no more, after the time that an operator needs. */
const RESUMED_AT: Readonly<Record<UpgradeStep, UpgradeStep>> = {
  wait: 'wait',
  drain: 'wait',
  install: 'drain',
  check: 'check',
  accept: 'accept',
};

type Decided = Decision<UpgradeEvent, UpgradeRefusal>;

function decide(command: UpgradeCommand, upgrade: Upgrade | null): Decided {
  const { at } = command;
  const turn = turnOf(upgrade);
  if (command.type === 'BeginUpgrade') {
    const { version, gateways, patienceMs, withoutDrain } = command;
    if (turn !== null)
      return upgrade?.state === 'running' && upgrade.version === version
        ? accept()
        : refuse('another-upgrade');
    if (gateways.length === 0) return refuse('nothing-to-upgrade');
    return accept({ type: 'UpgradeBegun', version, gateways, patienceMs, withoutDrain, at });
  }
  if (upgrade === null || turn === null)
    return command.type === 'ResumeUpgrade' ? refuse('no-upgrade') : accept();
  const { name } = turn;
  const isStale =
    'revision' in command && (command.revision !== upgrade.revision || upgrade.state !== 'running');
  if (isStale) return accept();
  switch (command.type) {
    case 'AdvanceUpgrade': {
      const step = UPGRADE_STEPS[UPGRADE_STEPS.indexOf(upgrade.step) + 1];
      if (step) return accept({ type: 'UpgradeStepBegun', name, step, way: command.way, at });
      const upgraded = { type: 'GatewayUpgraded', name, version: upgrade.version, at } as const;
      return accept(upgraded, ...completed(upgrade.gateways.length - upgrade.done - 1, at));
    }
    case 'StopUpgrade':
      return accept({ type: 'UpgradeStopped', name, step: upgrade.step, cause: command.cause, at });
    case 'ResumeUpgrade': {
      if (upgrade.state === 'running') return accept();
      const { members } = command;
      const gateways = upgrade.gateways.filter(
        ({ node }, index) => index < upgrade.done || members.includes(node),
      );
      const step = members.includes(turn.node) ? RESUMED_AT[upgrade.step] : 'wait';
      const withoutDrain = upgrade.withoutDrain || command.withoutDrain;
      const resumed = { type: 'UpgradeResumed', gateways, step, withoutDrain, at } as const;
      return accept(resumed, ...completed(gateways.length - upgrade.done, at));
    }
    case 'CallOffUpgrade':
      return accept({ type: 'UpgradeEnded', end: 'called-off', at });
  }
}

const completed = (left: number, at: Instant): UpgradeEvent[] =>
  left === 0 ? [{ type: 'UpgradeEnded', end: 'complete', at }] : [];

function evolve(upgrade: Upgrade | null, event: UpgradeEvent): Upgrade | null {
  const counted = { revision: (upgrade?.revision ?? 0) + 1, at: event.at };
  if (event.type === 'UpgradeBegun') {
    const { version, gateways, patienceMs, withoutDrain } = event;
    const request = { version, gateways, patienceMs, withoutDrain };
    return { ...request, state: 'running', done: 0, step: 'wait', way: null, cause: '', ...counted };
  }
  if (upgrade === null) return null;
  const before = { ...upgrade, ...counted };
  switch (event.type) {
    case 'UpgradeStepBegun':
      return { ...before, step: event.step, way: event.way };
    case 'GatewayUpgraded':
      return { ...before, done: upgrade.done + 1, step: 'wait', way: null };
    case 'UpgradeStopped':
      return { ...before, state: 'stopped', cause: event.cause };
    case 'UpgradeResumed': {
      const { gateways, step, withoutDrain } = event;
      const way = step === 'wait' ? null : upgrade.way;
      return { ...before, state: 'running', cause: '', gateways, step, way, withoutDrain };
    }
    case 'UpgradeEnded':
      return { ...before, state: event.end };
  }
}
