/**
 * What operators have done to one machine. The machine itself holds the state, since it must obey also while the log takes no
 * changes: these events tell who did what, and why.
 */
import { accept, type Decider, type Instant } from '#domain/kernel/decider.ts';

/** `draining`: takes no new mail, and delivers what it has. `stopped`: no mail moves. */
export const RUN_LEVELS = ['running', 'draining', 'stopped'] as const;
export type RunLevel = (typeof RUN_LEVELS)[number];

export type MachineAction =
  | { readonly type: 'RunLevelSet'; readonly level: RunLevel }
  | { readonly type: 'ProcessRestarted'; readonly process: string }
  /** `level` null: the usual one again. */
  | { readonly type: 'LogLevelSet'; readonly level: string | null; readonly minutes: number }
  | {
      readonly type: 'ServerCertificateSet';
      readonly server: string;
      readonly source: 'own-ca' | 'uploaded' | 'acme';
      /** Hex; empty for the own authority, which records what it issues. */
      readonly sha256: string;
    }
  | {
      readonly type: 'ServerCertificateOrdered';
      readonly server: string;
      readonly directory: string;
      readonly names: readonly string[];
    }
  | { readonly type: 'ServerCertificateOrderEnded'; readonly server: string }
  /** `change`: JSON of what was asked for. */
  | { readonly type: 'NetworkChangeTried'; readonly trial: string; readonly change: string }
  | { readonly type: 'NetworkChangeKept'; readonly trial: string }
  | { readonly type: 'NetworkChangeUndone'; readonly trial: string; readonly cause: string };

type MachineEvent = MachineAction & { readonly at: Instant };

export const machineStream = (node: string): string => `machine/${node}`;

/** The command is the event: it has happened, and nothing is left to refuse. */
export const machineEventsDecider: Decider<MachineEvent, MachineEvent, null, never> = {
  zero: null,
  decide: (act) => accept(act),
  evolve: () => null,
  schemas: {
    RunLevelSet: 1,
    ProcessRestarted: 1,
    LogLevelSet: 1,
    ServerCertificateSet: 1,
    ServerCertificateOrdered: 1,
    ServerCertificateOrderEnded: 1,
    NetworkChangeTried: 1,
    NetworkChangeKept: 1,
    NetworkChangeUndone: 1,
  },
};
