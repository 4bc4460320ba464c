/** The destinations that mails wait for: created on demand, forgotten when idle, sharing the connections there are. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type RetrySettings, waitAfter } from '../attempts/retry-schedule.ts';
import { type Destination, type DestinationPorts, destination } from './destination.ts';

const CONNECTIONS_MAX = 500; // File descriptors are 1,024 by default; mails and sockets share them.
const CONNECTIONS_FAIR = 2; // For each destination once half of all connections are in use.
export const SUSPEND_MS_MAX = 300_000; // A server that came back is noticed within five minutes.

/** What the scheduler is given for all destinations. */
export type SharedPorts = Pick<
  DestinationPorts,
  'dial' | 'linkSettings' | 'connectionsMax' | 'providerOf' | 'noteSession' | 'now' | 'log'
>;

export interface DestinationSet {
  at(spec: DestinationSpec): Destination;
  /** The one with this key, when it is at work or remembers something. */
  known(key: string): Destination | null;
  /** Starts what may start, and forgets the idle ones. */
  pump(): void;
  stop(withinMs: number): Promise<void>;
}

export function destinationSet(
  shared: SharedPorts,
  retry: RetrySettings,
  ties: Pick<DestinationPorts, 'mayCarry' | 'onReachable'>,
): DestinationSet {
  const destinations = new Map<string, Destination>();

  /** Fair when connections are scarce: those who have many get no more. */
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
        ...ties,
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
    async stop(withinMs) {
      await Promise.all([...destinations.values()].map((item) => item.stop(withinMs)));
    },
  };
}
