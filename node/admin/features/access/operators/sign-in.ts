/** Operator sign-in: opens a session after authentication, and resolves a session to the caller of a procedure. */

import { randomBytes } from 'node:crypto';
import { TRPCError } from '@trpc/server';
import { hasFactor } from '#domain/admin/operators/credentials.ts';
import { FIRST_OPERATOR } from '#domain/admin/operators/operator.ts';
import {
  isSessionActive,
  type OperatorSignInMethod,
  SESSION_IDLE_MS,
  type Session,
} from '#domain/admin/operators/session.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { waitForCluster } from '#node/admin/server/api/cluster-sync.ts';
import type { AdminContext, Caller } from '#node/admin/server/api/context.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import {
  type Authenticated,
  type AuthenticationFailure,
  Authenticator,
  type Credentials,
} from './authenticator.ts';
import { createOidcSignIn, type OidcSignIn } from './oidc-sign-in.ts';
import type { OperatorRow, OperatorsService } from './operators-service.ts';
import {
  type Account,
  accountDigest,
  endSession,
  findSession,
  findSessionByToken,
  listKnownSessions,
  matchesAccount,
  type SessionDeps,
  shortDigest,
} from './sessions.ts';
import { getSignInPolicy, selfActor } from './sign-in-deps.ts';

const TOKEN_BYTES = 32;
/** Activity is recorded at this interval, not per request. A session may therefore idle out this much early, but never late. */
const ACTIVITY_RECORD_INTERVAL_MS = 5 * MINUTE_MS;
export const RECENT_AUTH_MS = 10 * MINUTE_MS; // Long enough for one task with several dangerous steps.

const newToken = (): string => randomBytes(TOKEN_BYTES).toString('base64url');

const toCaller = (operator: OperatorRow, access: AccessRules): Caller => ({
  actor: `operator/${operator.id}`,
  name: operator.id,
  roles: operator.roles,
  ownRoles: operator.ownRoles,
  procedures: access.allowedProcedures(operator),
  areas: access.changeableAreas(operator),
  organisation: operator.organisation,
  mustChangePassword: operator.mustChange,
});

interface SessionStart {
  readonly method: OperatorSignInMethod;
  readonly address: string;
  readonly authenticatedAtMs: number;
  readonly needsLocalFactor?: boolean;
}

/** A 2FA code from the command line. `run` is a random value shared by all requests of one command. */
interface CommandCode {
  readonly code: string;
  readonly run: string;
}

/** A TRPCError, because the command line is authenticated before any middleware could convert the refusal. */
const notAllowed = (text: RefusalText): TRPCError =>
  new TRPCError({
    code: 'PRECONDITION_FAILED',
    message: text.message,
    cause: new AdminRefusal('not-allowed', text),
  });

/** For callers without a sign-in form. Throws if the code cannot be checked, or the operator has to wait for another. */
function isAccepted(result: Authenticated | AuthenticationFailure): result is Authenticated {
  if (result.kind === 'no-codes-now') throw notAllowed(refusalText('general.processNotResponding'));
  if (result.kind !== 'next-code') return result.kind === 'authenticated';
  throw notAllowed(refusalText('signIn.codeReserved', { seconds: Math.ceil(result.waitMs / 1000) }));
}

export class SignIn {
  readonly deps: SessionDeps;
  readonly operators: OperatorsService;
  readonly authenticator: Authenticator;
  readonly provider: OidcSignIn;
  readonly sessions = {
    count: (): number =>
      listKnownSessions(this.deps).filter(([, session]) => isSessionActive(session, this.deps.nowMs()))
        .length,
  };
  readonly #access: AccessRules;
  /** A code is valid only once, but a command makes several requests. */
  readonly #commandRuns = new Map<string, { readonly isVerified: Promise<boolean>; usedMs: number }>();

  constructor(deps: SessionDeps, operators: OperatorsService, access: AccessRules) {
    this.#access = access;
    this.deps = deps;
    this.operators = operators;
    this.authenticator = new Authenticator(deps, operators);
    this.provider = createOidcSignIn(deps, operators);
  }

  get counts(): Authenticator['counts'] {
    return this.authenticator.counts;
  }

  /** Returns the token for the session cookie. */
  async open(
    account: Account,
    { method, address, authenticatedAtMs, needsLocalFactor = false }: SessionStart,
  ): Promise<string> {
    const { deps } = this;
    const token = newToken();
    const operator = account.id;
    const at = deps.nowMs();
    const { generation } = deps.models.signIn.getCredentials(operator);
    const sessionFields = { operator, method, address, stamp: accountDigest(deps, account), generation };
    const event = {
      type: 'OperatorSignedIn',
      ...sessionFields,
      provenAt: Math.min(authenticatedAtMs, at),
      ...(needsLocalFactor && { needsLocalFactor }),
      at,
    } as const;
    this.counts.signedIn += 1;
    deps.log[method === 'break-glass' ? 'warn' : 'info']({ operator, address, method }, 'signed in');
    await deps.outbox.add({ id: shortDigest(token), event, by: selfActor(operator, at) });
    return token;
  }

  /** Records that the session's operator has re-authenticated. With `setToken`, the session gets a new token. */
  async confirm(
    id: string,
    operator: string,
    method: OperatorSignInMethod,
    setToken: ((token: string) => void) | null,
  ): Promise<void> {
    const token = newToken();
    const actor = selfActor(operator, this.deps.nowMs());
    const event = {
      type: 'OperatorConfirmed',
      method,
      ...(setToken && { token: shortDigest(token) }),
      at: actor.atMs,
    } as const;
    await this.deps.outbox.add({ id, event, by: actor });
    setToken?.(token);
  }

  /** Re-authenticates a session's operator. One who signed in through the provider has no password, only a passkey or code. */
  async reauthenticate({ operator, method }: Session, credentials: Credentials, address: string) {
    if (method !== 'provider')
      return this.authenticator.reauthenticate({ ...credentials, name: operator }, address);
    const account = await this.operators.findAccount(operator);
    if (account === null || !hasFactor(this.deps.models.signIn.getCredentials(operator)))
      return { kind: 'use-provider' } as const;
    return this.authenticator.verifySecondFactor(
      { kind: 'authenticated', account, method },
      credentials,
      address,
      'confirmation',
    );
  }

  async signOut(token: string): Promise<void> {
    const id = findSessionByToken(this.deps, token)?.id ?? '';
    const session = findSession(this.deps, id);
    if (session?.isEnded === false)
      await endSession(this.deps, id, selfActor(session.operator, this.deps.nowMs()));
  }

  /** Returns the caller with current roles, or null if the session has ended. Polling is not user activity. */
  async resolveSession(
    token: string,
    { isUserActivity }: { isUserActivity: boolean },
  ): Promise<Caller | null> {
    const { deps } = this;
    if (findSessionByToken(deps, token) === null) await waitForCluster(deps); // Another gateway may have just issued it.
    const { id, isReplaced } = findSessionByToken(deps, token) ?? { id: '', isReplaced: false };
    const account = await this.operators.findAccount(findSession(deps, id)?.operator ?? '');
    const session = findSession(deps, id);
    const at = deps.nowMs();
    if (!session || !account || !isSessionActive(session, at) || !matchesAccount(deps, id, session, account))
      return null;
    if (isUserActivity && at - session.usedAt >= ACTIVITY_RECORD_INTERVAL_MS) {
      void deps.outbox.add({ id, event: { type: 'OperatorSessionUsed', at }, by: selfActor(account.id, at) });
    }
    const requiresReauthentication = deps.models.signIn.settings.policy.confirmDangerous;
    return {
      ...this.#buildCaller(account, session.method),
      session: {
        id,
        isRecent: !isReplaced && at - session.provenAt <= RECENT_AUTH_MS,
        requiresReauthentication,
      },
    };
  }

  /** Authenticates an operator named on the command line, for one request. Failures return null and count towards lockout. */
  async authenticateCommandLine(
    name: string,
    password: string,
    commandCode: CommandCode | null,
  ): Promise<Caller | null> {
    const address = 'command line';
    const firstFactor = await this.authenticator.verifyPassword(name, password, address);
    // The break-glass account is only for the admin UI, where its use is recorded. It is not needed on the host.
    if (firstFactor.kind !== 'authenticated' || firstFactor.method !== 'password') return null;
    if (this.authenticator.hasExpiredPassword(firstFactor.account, address))
      throw notAllowed(refusalText('signIn.initialPasswordExpired', { operator: name }));
    const factors = this.deps.models.signIn.getCredentials(name);
    if (hasFactor(factors)) {
      if (commandCode === null) return null;
      const key = shortDigest(JSON.stringify([name, factors.generation, commandCode]));
      const verify = () =>
        this.authenticator.verifySecondFactor(firstFactor, commandCode, address).then(isAccepted);
      if (!(await this.#verifyOncePerCommand(key, verify))) return null;
    }
    return this.#buildCaller(firstFactor.account, 'password');
  }

  /** Authenticates an approver within another operator's request. Returns null on failure. */
  async authenticateApprover(credentials: Credentials, address: string): Promise<Caller | null> {
    const result = await this.authenticator.reauthenticate(credentials, address);
    const isRegularOperator = isAccepted(result) && result.method !== 'break-glass';
    return isRegularOperator ? this.#buildCaller(result.account, result.method) : null;
  }

  /** The current rights of an operator whose approved request is applied by its approver. Null for other kinds of actor. */
  async resolveRequester(actor: string): Promise<Caller | null> {
    const { signIn } = this.deps.models;
    const id = /^operator\/(.+)$/.exec(actor)?.[1] ?? '';
    const account = await this.operators.findAccount(id);
    if (!account?.enabled || id === signIn.settings.breakGlass) return null;
    return this.#buildCaller(account, signIn.getSubject(id) === null ? 'password' : 'provider');
  }

  #verifyOncePerCommand(key: string, verify: () => Promise<boolean>): Promise<boolean> {
    const nowMs = this.deps.nowMs();
    for (const [staleKey, { usedMs }] of this.#commandRuns)
      if (nowMs - usedMs > SESSION_IDLE_MS) this.#commandRuns.delete(staleKey);
    const isVerified = this.#commandRuns.get(key)?.isVerified ?? verify();
    this.#commandRuns.set(key, { isVerified, usedMs: nowMs });
    return isVerified;
  }

  #buildCaller(account: Account, method: OperatorSignInMethod): Caller {
    // The identity provider handles its own 2FA, and the break-glass account exists for when 2FA fails.
    if (method === 'provider' || method === 'break-glass')
      return { ...toCaller(account, this.#access), mustChangePassword: false };
    const { models, settings } = this.deps;
    const { secondFactor, initialPasswordHours } = getSignInPolicy(this.deps);
    const mustSetUpFactor = secondFactor && !hasFactor(models.signIn.getCredentials(account.id));
    // Demo mode lets the first operator keep the password from the start-up output, but only until that mode ends.
    const hasPrintedPassword = account.id === FIRST_OPERATOR && account.passwordChangedAtMs === undefined;
    const mustChangePassword =
      account.mustChange || (hasPrintedPassword && initialPasswordHours > 0 && settings.tryOut === false);
    return { ...toCaller(account, this.#access), mustChangePassword, mustSetUpFactor };
  }
}

declare module '#node/admin/server/api/context.ts' {
  interface AdminContext {
    readonly signIn: SignIn;
  }
}

/** The caller's session, for procedures that act on the caller's own account. */
export function requireOwnSession({ caller, signIn }: AdminContext): Session & { readonly id: string } {
  const id = caller?.session?.id ?? '';
  const session = findSession(signIn.deps, id);
  if (session === null) throw new AdminRefusal('not-allowed', 'signIn.needsSession');
  return { ...session, id };
}
