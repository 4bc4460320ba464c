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
const FACTS_MAX = 2_000; // About 1 MB. Beyond that, events of expired sessions are dropped.

interface SessionFact {
  readonly id: string;
  readonly event: SessionEvent;
  readonly by: Actor;
}

export interface SessionOutbox {
  /** Oldest first. */
  waiting(): readonly SessionFact[];
  /** Resolves once the event is in the event log, or after a timeout. Never rejects. */
  add(fact: SessionFact): Promise<void>;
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
  let facts = loadFacts(deps, store);
  let sending: Promise<void> | null = null;
  const save = (next: SessionFact[]): void => {
    facts = next;
    try {
      store.write(JSON.stringify(facts));
    } catch (error) {
      // Not fatal: operators may be signing in to fix a full disk.
      deps.log.error({ error: (error as Error).message }, 'sessions are kept in memory only');
    }
  };
  async function sendAll(): Promise<void> {
    if (!deps.models.signIn.takesSessions || !(await deps.ledger.status()).writable) return;
    for (let fact = facts[0]; fact !== undefined; fact = facts[0]) {
      await attempt(deps, sessionDecider, sessionStream(fact.id), fact.event, fact.by);
      save(facts.filter((item) => item !== fact));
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
  const timer = setInterval(() => void (facts.length > 0 && send()), RETRY_MS).unref();
  return {
    waiting: () => facts,
    async add(fact) {
      const isOutdated = ({ id, event }: SessionFact): boolean =>
        (id === fact.id && event.type === 'OperatorSessionUsed') ||
        (facts.length >= FACTS_MAX && fact.event.at - event.at > SESSION_ABSOLUTE_MS && !raisesAlert(event));
      save([...facts.filter((item) => !isOutdated(item)), fact]);
      await withTimeout(send());
    },
    stop: () => clearInterval(timer),
  };
}

const raisesAlert = (event: SessionEvent): boolean =>
  event.type === 'OperatorSignedIn' && event.method === 'break-glass';

function loadFacts({ log }: SignInDeps, store: OutboxStore): SessionFact[] {
  try {
    return [...(JSON.parse(store.read() ?? '[]') as SessionFact[])];
  } catch (error) {
    log.error({ error: (error as Error).message }, 'cannot read pending session changes');
    return [];
  }
}
