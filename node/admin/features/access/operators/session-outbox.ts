/**
 * Session events of this gateway that are not in the event log yet.
 *
 * Operators must be able to sign in while the event log is not writable, since that is when they are needed. Each event
 * is therefore stored here first, takes effect on this gateway immediately, and is appended to the event log as soon as
 * possible.
 */
import { join } from 'node:path';
import {
  SESSION_ABSOLUTE_MS,
  type SessionEvent,
  sessionDecider,
  sessionStream,
} from '#domain/admin/operators/session.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { attempt, type SignInDeps, withTimeout } from './sign-in-deps.ts';

const RETRY_MS = 5_000; // A sign-out must reach the other gateways soon after they return.
const PENDING_EVENTS_MAX = 2_000; // About 1 MB. Beyond that, events of expired sessions are dropped.

interface PendingSessionEvent {
  readonly id: string;
  readonly event: SessionEvent;
  readonly by: Actor;
}

export interface SessionOutbox {
  /** Oldest first. */
  waiting(): readonly PendingSessionEvent[];
  /** Resolves once the event is in the event log, or after a timeout. Never rejects. */
  add(pending: PendingSessionEvent): Promise<void>;
  stop(): void;
}

/** Persists the events across restarts. */
interface OutboxStore {
  read(): string | null;
  write(text: string): void;
}

export function outboxFile(layout: Layout): OutboxStore {
  const path = join(layout.web, 'sessions.json');
  return { read: () => readTextIfExists(path), write: (text) => writeDurable(path, text) };
}

export function sessionOutbox(deps: SignInDeps, store: OutboxStore): SessionOutbox {
  let pendingEvents = loadPendingEvents(deps, store);
  let sending: Promise<void> | null = null;
  const save = (next: PendingSessionEvent[]): void => {
    pendingEvents = next;
    try {
      store.write(JSON.stringify(pendingEvents));
    } catch (error) {
      // Not fatal: operators may be signing in to fix a full disk.
      deps.log.error({ error: (error as Error).message }, 'sessions are kept in memory only');
    }
  };
  async function sendAll(): Promise<void> {
    if (!deps.models.signIn.takesSessions || !(await deps.ledger.status()).writable) return;
    for (let pending = pendingEvents[0]; pending !== undefined; pending = pendingEvents[0]) {
      await attempt(deps, sessionDecider, sessionStream(pending.id), pending.event, pending.by);
      save(pendingEvents.filter((item) => item !== pending));
    }
  }
  function send(): Promise<void> {
    sending ??= sendAll()
      .catch((error: Error) =>
        deps.log.warn({ error: error.message }, 'session changes are waiting for the event log'),
      )
      .finally(() => {
        sending = null;
      });
    return sending;
  }
  const timer = setInterval(() => void (pendingEvents.length > 0 && send()), RETRY_MS).unref();
  return {
    waiting: () => pendingEvents,
    async add(pending) {
      const isOutdated = ({ id, event }: PendingSessionEvent): boolean =>
        (id === pending.id && event.type === 'OperatorSessionUsed') ||
        (pendingEvents.length >= PENDING_EVENTS_MAX &&
          pending.event.at - event.at > SESSION_ABSOLUTE_MS &&
          !raisesAlert(event));
      save([...pendingEvents.filter((item) => !isOutdated(item)), pending]);
      await withTimeout(send());
    },
    stop: () => clearInterval(timer),
  };
}

const raisesAlert = (event: SessionEvent): boolean =>
  event.type === 'OperatorSignedIn' && event.method === 'break-glass';

function loadPendingEvents({ log }: SignInDeps, store: OutboxStore): PendingSessionEvent[] {
  try {
    return [...(JSON.parse(store.read() ?? '[]') as PendingSessionEvent[])];
  } catch (error) {
    log.error({ error: (error as Error).message }, 'cannot read pending session changes');
    return [];
  }
}
