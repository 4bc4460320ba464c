/**
 * Session events of this gateway, uses of authenticator codes, and responses of the identity provider, that are not in
 * the event log yet.
 *
 * Operators must be able to sign in while the event log is not writable, since that is when they are needed. Each event
 * is therefore stored here first, takes effect on this gateway immediately, and is appended to the event log as soon as
 * possible.
 */

import { z } from 'zod';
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
import type { Layout } from '#node/platform/config/layout.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import {
  commandMetaSchema,
  PendingEvents,
  type PendingKind,
  typedSchema,
} from '#node/storage/pending/pending-events.ts';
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

const entrySchema = z.object({ id: z.string(), event: typedSchema(), by: commandMetaSchema });

const SIGN_INS: PendingKind<OutboxEntry> = {
  name: 'sign-in',
  owner: 'web',
  schema: z.custom<OutboxEntry>((value) => entrySchema.safeParse(value).success),
  key: ({ id, event, by: actor }) => `${id} ${event.type} ${actor.requestId}`,
};

export interface SessionOutbox {
  /** Oldest first. */
  pendingSessionEvents(): readonly PendingSessionEvent[];
  /** Resolves once the event is in the event log, or after a timeout. Never rejects. */
  add(pending: OutboxEntry): Promise<void>;
  hasGrantEvent(operator: string): boolean;
  stop(): Promise<void>;
}

export function createSessionOutbox(deps: SignInDeps, layout: Layout): SessionOutbox {
  // Operators may be signing in to fix a full disk.
  const entries = new PendingEvents(layout, SIGN_INS, (error) =>
    deps.log.error({ error: error.message }, 'the sign-in state is kept in memory only'),
  );
  let sending: Promise<void> | null = null;
  async function sendAll(): Promise<void> {
    if (entries.size === 0 || !deps.models.signIn.canRecordSessions) return;
    if ((await deps.ledger.status()).writable) await entries.flush((entry) => recordEntry(deps, entry));
    else if ((await deps.ledger.offline.status()).untilMs !== null)
      entries.update((entry) => ({ ...entry, isOffline: true }));
  }
  function send(): Promise<void> {
    sending ??= sendAll().finally(() => {
      sending = null;
    });
    return sending;
  }
  const logFailure = (error: Error): void =>
    deps.log.warn({ error: error.message }, 'session changes are waiting for the event log');
  const retry = startJobs(deps.log, [
    { name: 'record sign-ins', intervalMs: RETRY_MS, detached: true, run: send },
  ]);
  return {
    pendingSessionEvents: () =>
      entries.list().filter((item): item is PendingSessionEvent => item.event.type in sessionDecider.schemas),
    hasGrantEvent: (operator) =>
      entries.list().some(({ id, event }) => id === operator && isGrantEvent(event)),
    async add(pending) {
      const isFull = entries.size >= PENDING_EVENTS_MAX;
      const isOutdated = ({ id, event }: OutboxEntry): boolean =>
        (id === pending.id && event.type === 'OperatorSessionUsed') ||
        (isFull && pending.event.at - event.at > SESSION_ABSOLUTE_MS && !raisesAlert(event));
      const outdated = entries.list().filter(isOutdated);
      entries.add(pending);
      for (const entry of outdated) entries.discard(entry);
      await tryEventLog(send().catch(logFailure));
    },
    stop: retry.stop,
  };
}

async function recordEntry(deps: SignInDeps, { id, event, by, isOffline }: OutboxEntry): Promise<true> {
  const actor = isOffline ? { ...by, reason: formatOfflineReason(deps.settings.node, by.reason) } : by;
  if (event.type === 'UseAppCode')
    await tryExecute(deps, credentialsDecider, credentialsStream(id), event, actor);
  else if (isGrantEvent(event)) await tryExecute(deps, grantDecider, grantStream(id, event.at), event, actor);
  else await tryExecute(deps, sessionDecider, sessionStream(id), event, actor);
  return true;
}

const raisesAlert = (event: OutboxEntry['event']): boolean =>
  event.type === 'OperatorSignedIn' && event.method === 'break-glass';
