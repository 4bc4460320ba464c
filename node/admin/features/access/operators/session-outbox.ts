/**
 * Session events of this gateway, uses of authenticator codes, and responses of the identity provider, that are not in
 * the event log yet.
 *
 * Operators must be able to sign in while the event log is not writable, since that is when they are needed. Each event
 * is therefore stored here first, takes effect on this gateway immediately, and is appended to the event log as soon as
 * possible.
 */

import {
  type CredentialsCommand,
  credentialsDecider,
  credentialsStream,
} from '#domain/admin/operators/credentials.ts';
import { type GrantEvent, grantDecider, grantStream } from '#domain/admin/operators/provider-grant.ts';
import {
  SESSION_ABSOLUTE_MS,
  type SessionEvent,
  sessionDecider,
  sessionStream,
} from '#domain/admin/operators/session.ts';
import { formatOfflineReason } from '#domain/cluster/merged-reason.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { LocalStore } from './local-store.ts';
import { type SignInDeps, tryEventLog, tryExecute } from './sign-in-deps.ts';

const RETRY_MS = 5_000; // A sign-out must reach the other gateways soon after they return.
const PENDING_EVENTS_MAX = 2_000; // About 1 MB. Beyond that, events of expired sessions are dropped.

interface PendingSessionEvent {
  readonly id: string;
  readonly event: SessionEvent;
  readonly by: Actor;
}

/** An authenticator code that was accepted while its use could not be recorded. `id` is the operator. */
interface PendingCodeUse extends Omit<PendingSessionEvent, 'event'> {
  readonly event: Extract<CredentialsCommand, { type: 'UseAppCode' }>;
}

/** `id` is the operator. Unlike the others, it takes effect only once it is in the event log. */
interface PendingGrantEvent extends Omit<PendingSessionEvent, 'event'> {
  readonly event: GrantEvent;
}

const isGrantEvent = (event: OutboxEntry['event']): event is GrantEvent => event.type in grantDecider.schemas;

/** `isOffline` is set once the entry has had to wait for a majority. */
type OutboxEntry = (PendingSessionEvent | PendingCodeUse | PendingGrantEvent) & {
  readonly isOffline?: boolean;
};

export interface SessionOutbox {
  /** Oldest first. */
  pendingSessionEvents(): readonly PendingSessionEvent[];
  /** Resolves once the event is in the event log, or after a timeout. Never rejects. */
  add(pending: OutboxEntry): Promise<void>;
  hasGrantEvent(operator: string): boolean;
  stop(): void;
}

export function createSessionOutbox(deps: SignInDeps, store: LocalStore): SessionOutbox {
  let pendingEvents = store.load() as OutboxEntry[];
  let sending: Promise<void> | null = null;
  const save = (next: OutboxEntry[]): void => {
    pendingEvents = next;
    store.save(next);
  };
  async function markAsOffline(): Promise<void> {
    if ((await deps.ledger.offline.status()).untilMs === null) return;
    if (pendingEvents.every(({ isOffline }) => isOffline)) return;
    save(pendingEvents.map((pending) => ({ ...pending, isOffline: true })));
  }
  async function sendAll(): Promise<void> {
    if (!deps.models.signIn.canRecordSessions) return;
    if (!(await deps.ledger.status()).writable) return markAsOffline();
    for (let pending = pendingEvents[0]; pending !== undefined; pending = pendingEvents[0]) {
      const { id, event, isOffline } = pending;
      const actor = isOffline
        ? { ...pending.by, reason: formatOfflineReason(deps.settings.node, pending.by.reason) }
        : pending.by;
      if (event.type === 'UseAppCode')
        await tryExecute(deps, credentialsDecider, credentialsStream(id), event, actor);
      else if (isGrantEvent(event))
        await tryExecute(deps, grantDecider, grantStream(id, event.at), event, actor);
      else await tryExecute(deps, sessionDecider, sessionStream(id), event, actor);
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
  const timer = setInterval(() => {
    if (pendingEvents.length > 0) void send();
  }, RETRY_MS).unref();
  return {
    pendingSessionEvents: () =>
      pendingEvents.filter((item): item is PendingSessionEvent => item.event.type in sessionDecider.schemas),
    hasGrantEvent: (operator) =>
      pendingEvents.some(({ id, event }) => id === operator && isGrantEvent(event)),
    async add(pending) {
      const isOutdated = ({ id, event }: OutboxEntry): boolean =>
        (id === pending.id && event.type === 'OperatorSessionUsed') ||
        (pendingEvents.length >= PENDING_EVENTS_MAX &&
          pending.event.at - event.at > SESSION_ABSOLUTE_MS &&
          !raisesAlert(event));
      save([...pendingEvents.filter((item) => !isOutdated(item)), pending]);
      await tryEventLog(send());
    },
    stop: () => clearInterval(timer),
  };
}

const raisesAlert = (event: OutboxEntry['event']): boolean =>
  event.type === 'OperatorSignedIn' && event.method === 'break-glass';
