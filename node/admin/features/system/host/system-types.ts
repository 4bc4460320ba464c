/** What the admin server asks of the machines: how each one is, its run level, its processes, its log level. */
import { z } from 'zod';
import { RUN_LEVELS } from '#domain/admin/system/machine-events.ts';
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { LOG_LEVELS, type SetLogLevel } from '#node/platform/levels/log-level.ts';
import type { SetRunLevel } from '#node/platform/levels/run-level.ts';

const MINUTES_MAX = 24 * 60; // A forgotten level must not fill the disk, or hide warnings, for good.

export const runLevelRequest = z.strictObject({ level: z.enum(RUN_LEVELS) });
export const restartRequest = z.strictObject({
  process: z.enum(PROCESS_NAMES as [ProcessName, ...ProcessName[]]),
});
/** `level` null: the usual one again. */
export const logLevelRequest = z.strictObject({
  level: z.enum(LOG_LEVELS).nullable(),
  minutes: z.number().int().min(1).max(MINUTES_MAX).default(30),
});

/** Also what one gateway asks of another. */
export const machineRequest = z.discriminatedUnion('act', [
  runLevelRequest.extend({ act: z.literal('run-level') }),
  restartRequest.extend({ act: z.literal('restart') }),
  logLevelRequest.extend({ act: z.literal('log-level') }),
]);
export type MachineRequest = z.infer<typeof machineRequest>;

export interface MachineState {
  readonly hostname: string;
  readonly version: string;
  /** Null: it has always been running. */
  readonly runLevel: SetRunLevel | null;
  /** Null: the usual one. */
  readonly logLevel: SetLogLevel | null;
  /** Mails that are here: coming in or not yet through the line, not tried yet, tried in vain, and held. */
  readonly mails: {
    readonly inLine: number;
    readonly fresh: number;
    readonly deferred: number;
    readonly held: number;
  };
  readonly processes: readonly {
    readonly name: ProcessName;
    readonly isUp: boolean;
    readonly sinceMs: number | null;
  }[];
  /** False: each process is a unit of its own, and is restarted by the service manager. */
  readonly isSupervised: boolean;
  readonly bootedAtMs: number;
  /** Of the last five minutes, and the number of processors that it is to be compared with. */
  readonly load: number;
  readonly processors: number;
  readonly memoryBytes: number;
  readonly freeMemoryBytes: number;
  readonly freeDiskBytes: number;
}

export interface MachineRow {
  readonly name: string;
  /** The one that serves this page. */
  readonly isThis: boolean;
  /** Null: it does not answer. */
  readonly state: MachineState | null;
}
