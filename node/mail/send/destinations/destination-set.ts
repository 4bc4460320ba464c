/** The active destinations, created on demand and dropped when idle. They share one connection limit. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type RetrySettings, waitAfter } from '../attempts/retry-schedule.ts';
import { type Destination, type DestinationPorts, destination } from './destination.ts';

const CONNECTIONS_MAX = 500; // The default limit is 1,024 file descriptors, shared between message files and sockets.
const CONNECTIONS_FAIR = 2; // Per destination, once half of all connections are in use.
export const SUSPEND_MS_MAX = 300_000; // A recovered server is noticed within five minutes.

/** The ports that all destinations share. */
export type SharedPorts = Pick<
  DestinationPorts,
  'dial' | 'connectionSettings' | 'connectionsMax' | 'providerOf' | 'noteSession' | 'now' | 'log'
>;

export interface DestinationSet {
  at(spec: DestinationSpec): Destination;
  /** The destination with this key, if it is active or has state to remember. */
  known(key: string): Destination | null;
  /** Starts all runnable jobs and drops idle destinations. */
  pump(): void;
  stop(timeoutMs: number): Promise<void>;
}

export function destinationSet(
  shared: SharedPorts,
  retry: RetrySettings,
  hooks: Pick<DestinationPorts, 'mayCarry' | 'onReachable'>,
): DestinationSet {
  const destinations = new Map<string, Destination>();

  /** When connections are scarce, destinations that already have several get no more. */
  function mayOpen(open: number): boolean {
    let all = 0;
    for (const item of destinations.values()) all += item.open;
    if (all < CONNECTIONS_MAX / 2) return true;
    return all < CONNECTIONS_MAX && open < CONNECTIONS_FAIR;
  }

  return {
    at(spec) {
      const known = destinations.get(spec.key);
      if (known) return known;
      const result = destination(spec, {
        ...shared,
        ...hooks,
        waitAfter: (failures) => Math.min(waitAfter(failures, retry), SUSPEND_MS_MAX),
        mayOpen,
      });
      destinations.set(spec.key, result);
      return result;
    },
    known: (key) => destinations.get(key) ?? null,
    pump() {
      for (const [key, item] of destinations) {
        item.pump();
        if (item.forgettable) destinations.delete(key);
      }
    },
    async stop(timeoutMs) {
      await Promise.all([...destinations.values()].map((item) => item.stop(timeoutMs)));
    },
  };
}
