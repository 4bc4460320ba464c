/**
 * What has happened to sessions on this gateway and is not in the log yet.
 *
 * Operators must get in when the log takes no changes: that is when they are needed. So each fact is kept here first, counts on
 * this gateway at once, and goes into the log as soon as it can.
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

const RETRY_MS = 5_000; // A sign-out must reach the other gateways soon after they are back.
const FACTS_MAX = 2_000; // About 1 MB. Beyond that, those of sessions that are long over are given up.

interface SessionFact {
  readonly id: string;
  readonly event: SessionEvent;
  readonly by: Actor;
}

export interface SessionOutbox {
  /** Oldest first. */
  waiting(): readonly SessionFact[];
  /** Resolves, always, when the log has it, or when it is clear that this takes longer. */
  add(fact: SessionFact): Promise<void>;
  stop(): void;
}

/** Where the facts outlast the process. */
interface Shelf {
  read(): string | null;
  write(text: string): void;
}

export function outboxFile(layout: Layout): Shelf {
  const path = join(layout.web, 'sessions.json');
  return { read: () => readTextIfExists(path), write: (text) => writeDurable(path, text) };
}

export function sessionOutbox(deps: SignInDeps, shelf: Shelf): SessionOutbox {
  let facts = shelved(deps, shelf);
  let sending: Promise<void> | null = null;
  const keep = (next: SessionFact[]): void => {
    facts = next;
    try {
      shelf.write(JSON.stringify(facts));
    } catch (error) {
      // A full disk is one of the things that operators sign in for.
      deps.log.error({ error: (error as Error).message }, 'sessions are kept in memory only');
    }
  };
  async function sendAll(): Promise<void> {
    if (!deps.models.signIn.takesSessions || !(await deps.ledger.status()).writable) return;
    for (let fact = facts[0]; fact !== undefined; fact = facts[0]) {
      await attempt(deps, sessionDecider, sessionStream(fact.id), fact.event, fact.by);
      keep(facts.filter((item) => item !== fact));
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
        (facts.length >= FACTS_MAX && fact.event.at - event.at > SESSION_ABSOLUTE_MS && !alarms(event));
      keep([...facts.filter((item) => !isOutdated(item)), fact]);
      await withTimeout(send());
    },
    stop: () => clearInterval(timer),
  };
}

const alarms = (event: SessionEvent): boolean =>
  event.type === 'OperatorSignedIn' && event.method === 'break-glass';

function shelved({ log }: SignInDeps, shelf: Shelf): SessionFact[] {
  try {
    return [...(JSON.parse(shelf.read() ?? '[]') as SessionFact[])];
  } catch (error) {
    log.error({ error: (error as Error).message }, 'cannot read pending session changes');
    return [];
  }
}
