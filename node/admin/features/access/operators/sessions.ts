/**
 * Operator sessions as this gateway knows them: those in the event log, plus pending events from the outbox. A
 * session's `stamp` is a digest of the account at sign-in, and its `generation` is the version of the operator's second
 * factors.
 *
 * A session ends on idle timeout, on absolute timeout and on sign-out. It also ends when the account changes, or
 * the identity provider no longer confirms it. That needs no event, because each request compares the session with the
 * current account.
 */
import { createHash } from 'node:crypto';
import {
  isSessionActive,
  type OperatorSignInMethod,
  type Session,
  sessionDecider,
} from '#domain/admin/operators/session.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { CodeClaims } from './code-claims.ts';
import type { OperatorsService } from './operators-service.ts';
import type { SessionOutbox } from './session-outbox.ts';
import type { SignInDeps } from './sign-in-deps.ts';

export interface SessionDeps extends SignInDeps {
  readonly outbox: SessionOutbox;
  readonly codes: CodeClaims;
}

export type Account = NonNullable<Awaited<ReturnType<OperatorsService['findAccount']>>>;

export interface SessionRow {
  readonly id: string;
  readonly operator: string;
  readonly method: OperatorSignInMethod;
  readonly address: string;
  readonly openedAtMs: number;
  /** May lag the last request by a few minutes. */
  readonly usedAtMs: number;
}

const DIGEST_CHARS = 32; // 128 bits.
/** Requests that the browser sent before it received a new token must not sign the operator out. */
export const TOKEN_OVERLAP_MS = 10_000;

export const shortDigest = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, DIGEST_CHARS);

export function findSession({ models, outbox, nowMs }: SessionDeps, id: string): Session | null {
  return outbox
    .pendingSessionEvents()
    .filter(
      (entry) => entry.id === id && (entry.event.type !== 'OperatorSignedIn' || entry.event.at <= nowMs()),
    )
    .reduce(
      (session, { event }) => sessionDecider.evolve(session, event),
      models.signIn.sessions.get(id) ?? null,
    );
}

/** Includes ended sessions. */
export function listKnownSessions(deps: SessionDeps): [string, Session][] {
  const ids = new Set([
    ...deps.models.signIn.sessions.keys(),
    ...deps.outbox.pendingSessionEvents().map(({ id }) => id),
  ]);
  return [...ids].flatMap((id): [string, Session][] => {
    const session = findSession(deps, id);
    return session === null ? [] : [[id, session]];
  });
}

/** The session that a cookie's token belongs to. `isReplaced`: the token was replaced a moment ago. */
export function findSessionByToken(
  deps: SessionDeps,
  token: string,
): { id: string; isReplaced: boolean } | null {
  const digest = shortDigest(token);
  const found = findSessionByDigest(deps, digest);
  if (!found) return null;
  const [id, session] = found;
  if (digest === (session.token ?? id)) return { id, isReplaced: false };
  const isInOverlap =
    digest === (session.previousToken ?? id) && deps.nowMs() - session.provenAt <= TOKEN_OVERLAP_MS;
  return isInOverlap ? { id, isReplaced: true } : null;
}

/** A session's ID is the digest of its first token. */
function findSessionByDigest(deps: SessionDeps, digest: string): [string, Session] | undefined {
  const original = findSession(deps, digest);
  if (original) return [digest, original];
  return listKnownSessions(deps).find(
    ([, { token, previousToken }]) => token === digest || previousToken === digest,
  );
}

/** The password hash has a random salt, so this digest cannot be used to guess the password. */
export function accountDigest({ models: { signIn } }: SignInDeps, { id, passwordHash }: Account): string {
  return shortDigest(JSON.stringify([passwordHash, signIn.timesDisabled(id), signIn.getSubject(id)]));
}

/** Whether the account is unchanged since the session was opened. */
export function matchesAccount(deps: SignInDeps, id: string, session: Session, account: Account): boolean {
  const { generation, keeps: survivingSessionId } = deps.models.signIn.getCredentials(account.id);
  const hasSameFactors = generation === session.generation || survivingSessionId === id;
  if (deps.models.signIn.lacksConfirmation(session, deps.nowMs())) return false;
  return account.enabled && hasSameFactors && session.stamp === accountDigest(deps, account);
}

export const toSessionRow = (
  id: string,
  { operator, method, address, openedAt, usedAt }: Session,
): SessionRow => ({
  id,
  operator,
  method,
  address,
  openedAtMs: openedAt,
  usedAtMs: usedAt,
});

/** Newest first. */
export async function listActiveSessions(
  deps: SessionDeps,
  operators: OperatorsService,
): Promise<SessionRow[]> {
  const rows: SessionRow[] = [];
  for (const [id, session] of listKnownSessions(deps)) {
    const account = isSessionActive(session, deps.nowMs())
      ? await operators.findAccount(session.operator)
      : null;
    if (account && matchesAccount(deps, id, session, account)) rows.push(toSessionRow(id, session));
  }
  return rows.sort((a, b) => b.openedAtMs - a.openedAtMs);
}

/** If `isEverywhere` is false, other gateways will accept the session until the event log is writable again. */
export async function endSession(
  deps: SessionDeps,
  id: string,
  actor: Actor,
): Promise<{ isEverywhere: boolean }> {
  await deps.outbox.add({ id, event: { type: 'OperatorSessionEnded', at: actor.atMs }, by: actor });
  return { isEverywhere: deps.models.signIn.sessions.get(id)?.isEnded !== false };
}
