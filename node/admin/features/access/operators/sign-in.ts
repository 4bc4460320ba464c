/** Sign-in of operators: from a proof to a session, and from a session to the caller of a procedure. */

import { randomBytes } from 'node:crypto';
import { hasFactor } from '#domain/admin/operators/credentials.ts';
import { isRunning, SESSION_IDLE_MS, type SignInMethod } from '#domain/admin/operators/session.ts';
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import { waitForCluster } from '#node/admin/server/api/cluster-sync.ts';
import type { Caller } from '#node/admin/server/api/context.ts';
import { Authenticator, type Credentials } from './authenticator.ts';
import { type OidcSignIn, oidcSignIn } from './oidc-sign-in.ts';
import type { OperatorRow, OperatorsService } from './operators-service.ts';
import {
  type Account,
  digestOf,
  endSession,
  knownSessions,
  matchesAccount,
  type SessionDeps,
  sessionOf,
  stampOf,
} from './sessions.ts';
import { selfActor } from './sign-in-deps.ts';

const TOKEN_BYTES = 32;
/** Use is recorded this seldom, not for each request. So a session ends up to this much before its idle time is over, never after. */
const USE_RECORDED_EVERY_MS = 5 * 60_000;
export const RECENT_MS = 10 * 60_000; // One piece of work with several dangerous steps.

const callerFrom = (operator: OperatorRow, access: AccessRules): Caller => ({
  actor: `operator/${operator.id}`,
  name: operator.id,
  roles: operator.roles,
  ownRoles: operator.ownRoles,
  procedures: access.allowedFor(operator),
  organisation: operator.organisation,
  mustChange: operator.mustChange,
});

/** Of an operator with a second factor at the command line. `run` is random, and the same for all requests of one command. */
interface CommandCode {
  readonly code: string;
  readonly run: string;
}

export class SignIn {
  readonly parts: SessionDeps;
  readonly operators: OperatorsService;
  readonly proofs: Authenticator;
  readonly provider: OidcSignIn;
  readonly sessions = {
    count: (): number =>
      knownSessions(this.parts).filter(([, session]) => isRunning(session, this.parts.nowMs())).length,
  };
  readonly #access: AccessRules;
  /** A code is good once, and a command asks several times. */
  readonly #runs = new Map<string, { readonly isProven: Promise<boolean>; usedMs: number }>();

  constructor(deps: SessionDeps, operators: OperatorsService, access: AccessRules) {
    this.#access = access;
    this.parts = deps;
    this.operators = operators;
    this.proofs = new Authenticator(deps, operators);
    this.provider = oidcSignIn(deps, operators);
  }

  get counts(): Authenticator['counts'] {
    return this.proofs.counts;
  }

  /** Gives the token for the cookie. */
  async open(account: Account, method: SignInMethod, address: string, provenAtMs: number): Promise<string> {
    const { parts: deps } = this;
    const token = randomBytes(TOKEN_BYTES).toString('base64url');
    const [operator, at] = [account.id, deps.nowMs()];
    const { generation } = deps.models.signIn.credentialsOf(operator);
    const opening = { operator, method, address, stamp: stampOf(deps, account), generation };
    const event = { type: 'OperatorSignedIn', ...opening, provenAt: Math.min(provenAtMs, at), at } as const;
    this.counts.signedIn += 1;
    deps.log[method === 'break-glass' ? 'warn' : 'info']({ operator, address, method }, 'signed in');
    await deps.outbox.add({ id: digestOf(token), event, by: selfActor(operator, at) });
    return token;
  }

  /** The operator of this session has proven again who they are. */
  async confirm(id: string, operator: string, method: SignInMethod): Promise<void> {
    const by = selfActor(operator, this.parts.nowMs());
    await this.parts.outbox.add({ id, event: { type: 'OperatorConfirmed', method, at: by.atMs }, by });
  }

  async signOut(token: string): Promise<void> {
    const id = digestOf(token);
    const session = sessionOf(this.parts, id);
    if (session?.isEnded === false)
      await endSession(this.parts, id, selfActor(session.operator, this.parts.nowMs()));
  }

  /** With today's roles; null when the session has ended. `active` false: the page asked by itself, nobody is there. */
  async callerOf(token: string, active: boolean): Promise<Caller | null> {
    const { parts: deps } = this;
    const id = digestOf(token);
    if (sessionOf(deps, id) === null) await waitForCluster(deps); // Another gateway may have opened it just now.
    const account = await this.operators.credential(sessionOf(deps, id)?.operator ?? '');
    const [session, at] = [sessionOf(deps, id), deps.nowMs()];
    if (!session || !account || !isRunning(session, at) || !matchesAccount(deps, id, session, account))
      return null;
    if (active && at - session.usedAt >= USE_RECORDED_EVERY_MS) {
      void deps.outbox.add({ id, event: { type: 'OperatorSessionUsed', at }, by: selfActor(account.id, at) });
    }
    const confirmsDangerous = deps.models.signIn.settings.policy.confirmDangerous;
    return {
      ...this.#caller(account, session.method),
      session: { id, isRecent: at - session.provenAt <= RECENT_MS, confirmsDangerous },
    };
  }

  /** The operator whom the command line names, for one request; null when something is wrong. Counts towards the lock-out. */
  async callerBy(name: string, password: string, given: CommandCode | null): Promise<Caller | null> {
    const address = 'command line';
    const first = await this.proofs.password(name, password, address);
    // The break-glass account is for the page, where its use is recorded. On the machine nobody needs it.
    if (first.kind !== 'proven' || first.method !== 'password') return null;
    const has = this.parts.models.signIn.credentialsOf(name);
    if (hasFactor(has)) {
      if (given === null) return null;
      const nowMs = this.parts.nowMs();
      for (const [old, { usedMs }] of this.#runs)
        if (nowMs - usedMs > SESSION_IDLE_MS) this.#runs.delete(old);
      const key = digestOf(JSON.stringify([name, has.generation, given]));
      const isProven =
        this.#runs.get(key)?.isProven ??
        this.proofs.secondStep(first, given, address).then(({ kind }) => kind === 'proven');
      this.#runs.set(key, { isProven, usedMs: nowMs });
      if (!(await isProven)) return null;
    }
    return this.#caller(first.account, 'password');
  }

  /** An operator who agrees, within the request of another one; null when something is wrong. */
  async secondPerson(shown: Credentials, address: string): Promise<Caller | null> {
    const result = await this.proofs.besideSession(shown, address);
    const isPerson = result.kind === 'proven' && result.method !== 'break-glass';
    return isPerson ? this.#caller(result.account, result.method) : null;
  }

  #caller(account: Account, method: SignInMethod): Caller {
    // Factors are the provider's business, and the break-glass account is for the day on which they fail.
    if (method === 'provider' || method === 'break-glass')
      return { ...callerFrom(account, this.#access), mustChange: false };
    const { signIn } = this.parts.models;
    const mustSetUpFactor =
      signIn.settings.policy.secondFactor && !hasFactor(signIn.credentialsOf(account.id));
    return { ...callerFrom(account, this.#access), mustSetUpFactor };
  }
}
