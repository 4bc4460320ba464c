/**
 * Sessions of signed-in operators as this gateway knows them: those in the log, with what waits in its outbox.
 *
 * A session ends when it was idle for too long, after its absolute time, and on sign-out. It also ends with a change of the
 * account. That needs no event of its own, since each request compares the session with the account of now.
 */
import { createHash } from 'node:crypto';
import {
  isRunning,
  type Session,
  type SignInMethod,
  sessionDecider,
} from '#domain/admin/operators/session.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { OperatorsPort } from './operators-types.ts';
import type { SessionOutbox } from './session-outbox.ts';
import type { SignInParts } from './sign-in-deps.ts';

export interface SessionParts extends SignInParts {
  readonly outbox: SessionOutbox;
}

export type Account = NonNullable<Awaited<ReturnType<OperatorsPort['credential']>>>;

export interface SessionRow {
  readonly id: string;
  readonly operator: string;
  readonly method: SignInMethod;
  readonly address: string;
  readonly openedAtMs: number;
  /** Up to some minutes before the last request. */
  readonly usedAtMs: number;
}

const DIGEST_CHARS = 32; // 128 bits.

export const digestOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, DIGEST_CHARS);

export function sessionOf({ models, outbox, nowMs }: SessionParts, id: string): Session | null {
  return outbox
    .waiting()
    .filter((fact) => fact.id === id && (fact.event.type !== 'OperatorSignedIn' || fact.event.at <= nowMs()))
    .reduce(
      (session, { event }) => sessionDecider.evolve(session, event),
      models.signIn.sessions.get(id) ?? null,
    );
}

/** Ended ones, too. */
export function knownSessions(parts: SessionParts): [string, Session][] {
  const ids = new Set([
    ...parts.models.signIn.sessions.keys(),
    ...parts.outbox.waiting().map(({ id }) => id),
  ]);
  return [...ids].flatMap((id): [string, Session][] => {
    const session = sessionOf(parts, id);
    return session === null ? [] : [[id, session]];
  });
}

/** The hash of a password has a random salt, so nothing can be tried against this. */
export function stampOf({ models: { signIn } }: SignInParts, { id, passwordHash }: Account): string {
  return digestOf(JSON.stringify([passwordHash, signIn.timesDisabled(id), signIn.subjectOf(id)]));
}

/** Whether the account is still the one that the session was opened with. */
export function fitsAccount(parts: SignInParts, id: string, session: Session, account: Account): boolean {
  const { generation, keeps } = parts.models.signIn.credentialsOf(account.id);
  const hasSameFactors = generation === session.generation || keeps === id;
  return account.enabled && hasSameFactors && session.stamp === stampOf(parts, account);
}

export const rowOf = (id: string, { operator, method, address, openedAt, usedAt }: Session): SessionRow => ({
  id,
  operator,
  method,
  address,
  openedAtMs: openedAt,
  usedAtMs: usedAt,
});

/** Newest first. */
export async function openSessions(parts: SessionParts, operators: OperatorsPort): Promise<SessionRow[]> {
  const rows: SessionRow[] = [];
  for (const [id, session] of knownSessions(parts)) {
    const account = isRunning(session, parts.nowMs()) ? await operators.credential(session.operator) : null;
    if (account && fitsAccount(parts, id, session, account)) rows.push(rowOf(id, session));
  }
  return rows.sort((a, b) => b.openedAtMs - a.openedAtMs);
}

/** `isEverywhere` false: other gateways know the session, and learn of its end only when the log takes changes again. */
export async function endSession(
  parts: SessionParts,
  id: string,
  by: Actor,
): Promise<{ isEverywhere: boolean }> {
  await parts.outbox.add({ id, event: { type: 'OperatorSessionEnded', at: by.atMs }, by });
  return { isEverywhere: parts.models.signIn.sessions.get(id)?.isEnded !== false };
}
