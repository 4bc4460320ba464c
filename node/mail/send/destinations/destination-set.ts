/** The active destinations, created on demand and dropped when idle. They share one connection limit. */

import type { DestinationSpec } from '#node/mail/routing/mailer-table.ts';
import { type RetrySettings, retryDelayMs } from '../attempts/retry-schedule.ts';
import { Destination, type DestinationPorts } from './destination.ts';

const CONNECTIONS_MAX = 500; // The default limit is 1,024 file descriptors, shared between message files and sockets.
const FAIR_SHARE_CONNECTIONS = 2; // Per destination, once half of all connections are in use.
export const SUSPEND_MS_MAX = 300_000; // A recovered server is noticed within five minutes.

/** The ports that all destinations share. */
export type SharedPorts = Pick<
  DestinationPorts,
  'dial' | 'connectionSettings' | 'connectionsMax' | 'findProvider' | 'recordSession' | 'now' | 'log'
>;

export interface DestinationSet {
  getOrCreate(spec: DestinationSpec): Destination;
  /** The destination with this key, if it is active or has state to remember. */
  find(key: string): Destination | null;
  /** Starts all runnable jobs and drops idle destinations. */
  pump(): void;
  /** Replaces every destination, because the routes have changed. */
  retireAll(): void;
  stop(timeoutMs: number): Promise<void>;
}

export function createDestinationSet(
  shared: SharedPorts,
  retry: RetrySettings,
  hooks: Pick<DestinationPorts, 'canSend' | 'onReachable'>,
): DestinationSet {
  const destinations = new Map<string, Destination>();
  /** Destinations of earlier routes that are finishing their last messages. */
  const retired = new Set<Destination>();

  /** When connections are scarce, destinations that already have several get no more. */
  function mayOpen(open: number): boolean {
    let total = 0;
    for (const destination of destinations.values()) total += destination.openConnections;
    for (const destination of retired) total += destination.openConnections;
    if (total < CONNECTIONS_MAX / 2) return true;
    return total < CONNECTIONS_MAX && open < FAIR_SHARE_CONNECTIONS;
  }

  return {
    getOrCreate(spec) {
      const existing = destinations.get(spec.key);
      if (existing) return existing;
      const created = new Destination(spec, {
        ...shared,
        ...hooks,
        retryDelayMs: (failures) => Math.min(retryDelayMs(failures, retry), SUSPEND_MS_MAX),
        mayOpen,
      });
      destinations.set(spec.key, created);
      return created;
    },
    find: (key) => destinations.get(key) ?? null,
    pump() {
      for (const [key, destination] of destinations) {
        destination.pump();
        if (destination.isDisposable) destinations.delete(key);
      }
      for (const destination of retired) if (destination.isDisposable) retired.delete(destination);
    },
    retireAll() {
      const outdated = [...destinations.values()];
      destinations.clear(); // First, because their waiting jobs come back for new destinations.
      for (const destination of outdated) {
        retired.add(destination);
        destination.retire();
      }
    },
    async stop(timeoutMs) {
      await Promise.all(
        [...destinations.values(), ...retired].map((destination) => destination.stop(timeoutMs)),
      );
    },
  };
}
