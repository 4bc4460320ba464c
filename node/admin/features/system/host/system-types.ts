/** Hosts in the admin API: state, run level, processes and log level. */

import { z } from 'zod';
import { POWER_ACTIONS, RUN_LEVELS } from '#domain/admin/system/machine-events.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { PROCESS_NAMES, type ProcessName } from '#node/host/supervisor/process-table.ts';
import { routeSettings } from '#node/platform/config/send-settings.ts';
import { LOG_LEVELS, type LogLevelOverride } from '#node/platform/levels/log-level.ts';
import type { RunLevelState } from '#node/platform/levels/run-level.ts';

const MINUTES_MAX = 24 * 60; // A forgotten log level must not fill the disk or hide warnings forever.

export const runLevelRequest = z.strictObject({ level: z.enum(RUN_LEVELS) });
export const restartRequest = z.strictObject({
  process: z.enum(PROCESS_NAMES as [ProcessName, ...ProcessName[]]),
});
/** A null `level` restores the default. */
export const logLevelRequest = z.strictObject({
  level: z.enum(LOG_LEVELS).nullable(),
  minutes: z.number().int().min(1).max(MINUTES_MAX).default(30),
});

export const powerRequest = z.strictObject({
  action: z.enum(POWER_ACTIONS),
  /** Proceed even if the cluster would lose its majority. */
  force: z.boolean().default(false),
});
const PASSWORD = /^[^\0\r\n]{1,1000}$/;
const OAUTH_SECRET = /^[^\0]{1,30000}$/;

/** The password applies to the routes that have exactly these values. */
export const routePasswordRequest = routeSettings
  .pick({ otherHosts: true, port: true, tls: true, oauth: true })
  .extend({
    host: z.string().min(1).max(300),
    user: z.string().min(1).max(320),
    /** With `oauth`: a client secret, a certificate with its private key (PEM), or a service account's JSON key. */
    password: z.string(),
  })
  .refine(({ oauth, password }) => (oauth ? OAUTH_SECRET : PASSWORD).test(password), {
    path: ['password'],
    message: FIELD_MESSAGES.longLine,
  });
export type RoutePassword = z.infer<typeof routePasswordRequest>;

/** Also sent between gateways. */
export const machineRequest = z.discriminatedUnion('act', [
  runLevelRequest.extend({ act: z.literal('run-level') }),
  restartRequest.extend({ act: z.literal('restart') }),
  logLevelRequest.extend({ act: z.literal('log-level') }),
  powerRequest.extend({ act: z.literal('power') }),
  routePasswordRequest.safeExtend({ act: z.literal('route-password') }),
]);
export type MachineRequest = z.infer<typeof machineRequest>;

export interface MachineState {
  readonly hostname: string;
  readonly version: string;
  /** Null if the run level has never been changed. */
  readonly runLevel: RunLevelState | null;
  /** Null for the default level. */
  readonly logLevel: LogLevelOverride | null;
  /** Messages on this host: being received or processed, not yet attempted, deferred, and quarantined. */
  readonly mails: {
    readonly inLine: number;
    readonly fresh: number;
    readonly deferred: number;
    readonly held: number;
  };
  readonly processes: readonly {
    readonly name: ProcessName;
    readonly isUp: boolean;
    /** It is not up yet, and the gateway is waiting for it. Absent if the host runs an older version. */
    readonly isStarting?: boolean;
    readonly sinceMs: number | null;
  }[];
  /** If false, each process is a separate unit that the service manager restarts. */
  readonly isSupervised: boolean;
  /**
   * Whether operators can reboot and shut down the host. `disabled`: the service `sealgate-network` is not running.
   * Absent if this is not an appliance, or runs an older version.
   */
  readonly power?: 'available' | 'disabled';
  /** Whether the cluster's event log becomes read-only without this host. */
  readonly isNeededForMajority?: boolean;
  readonly bootedAtMs: number;
  /** The five-minute load average; compare it with `processors`. */
  readonly load: number;
  readonly processors: number;
  readonly memoryBytes: number;
  readonly freeMemoryBytes: number;
  readonly freeDiskBytes: number;
}

export interface MachineRow {
  readonly name: string;
  /** Whether this is the host that serves the request. */
  readonly isThis: boolean;
  /** Null if it does not respond. */
  readonly state: MachineState | null;
}
