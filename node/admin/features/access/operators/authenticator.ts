/**
 * Authenticates operators by password, code or passkey, with lockout. The response and its timing are the same for an
 * unknown account, a disabled account and a wrong password.
 */

import {
  type CredentialsCommand,
  credentialsDecider,
  credentialsStream,
  hasFactor,
} from '#domain/admin/operators/credentials.ts';
import type { OperatorSignInMethod } from '#domain/admin/operators/session.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { waitForCluster } from '#node/admin/server/api/cluster-sync.ts';
import { createLockout, toNetworkKey } from '#node/platform/auth/lockout.ts';
import { readAssertionClaims, toRelyingParty, verifyAssertion } from '#node/platform/auth/passkey.ts';
import { recoveryDigest } from '#node/platform/auth/recovery-codes.ts';
import { findTotpStep, looksLikeTotp } from '#node/platform/auth/totp.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { OperatorsService } from './operators-service.ts';
import { NO_PASSWORD_HASH, passwordMatches } from './password.ts';
import { openSecret, openTicket } from './sealed-values.ts';
import { type Account, type SessionDeps, shortDigest } from './sessions.ts';
import { isWritable, selfActor, tryEventLog, tryExecute } from './sign-in-deps.ts';

const REPLAY_CACHE_MAX = 1_000; // Far more challenges than are signed in the minutes for which one is valid.

export interface Credentials {
  /** Optional when signing in with only a passkey. */
  readonly name?: string | undefined;
  readonly password?: string | undefined;
  /** An authenticator app code or a recovery code. */
  readonly code?: string | undefined;
  /** `told` is the browser's WebAuthn response, as parsed by `node/platform/auth/passkey.ts` (legacy name). */
  readonly passkey?: { readonly challenge: string; readonly told: string } | undefined; // legacy name
}

export interface Authenticated {
  readonly kind: 'authenticated';
  readonly account: Account;
  readonly method: OperatorSignInMethod;
}

export type AuthenticationFailure =
  | { readonly kind: 'wrong' }
  | { readonly kind: 'wait'; readonly waitMs: number }
  /** The password is correct. Send it again with a code or one of these passkeys. */
  | { readonly kind: 'second-step'; readonly app: boolean; readonly passkeys: readonly string[] }
  | { readonly kind: 'wrong-second-step' }
  /** The password is correct, but this operator must sign in through the identity provider. */
  | { readonly kind: 'use-provider' }
  /** The password is correct, but it was generated and has expired. */
  | { readonly kind: 'password-expired' }
  /** Codes are not accepted at the moment because they cannot be marked as used. */
  | { readonly kind: 'no-codes-now' }
  /** The code is reserved for an unreachable gateway. Send the one that the app shows after `waitMs`. */
  | { readonly kind: 'next-code'; readonly waitMs: number };

type AuthenticationResult = Authenticated | AuthenticationFailure;
type CodeResult = OperatorSignInMethod | AuthenticationFailure;
type Purpose = 'sign-in' | 'confirmation';

export class Authenticator {
  readonly counts = { signedIn: 0, wrong: 0, wait: 0 };
  readonly #deps: SessionDeps;
  readonly #operators: OperatorsService;
  readonly #passwordLockout = createLockout();
  /** A separate lockout, so that knowing the password is not enough to reset it. */
  readonly #codeLockout = createLockout();
  /** Replay protection for passkeys while the event log is not writable. */
  #replayCache: readonly string[] = [];

  constructor(deps: SessionDeps, operators: OperatorsService) {
    this.#deps = deps;
    this.#operators = operators;
  }

  /** Checks all factors that the operator needs. */
  async authenticate(
    credentials: Credentials,
    address: string,
    purpose: Purpose = 'sign-in',
  ): Promise<AuthenticationResult> {
    if (credentials.password === undefined) return this.#passkeyOnlySignIn(credentials, address);
    const firstFactor = await this.verifyPassword(credentials.name ?? '', credentials.password, address);
    return firstFactor.kind === 'authenticated'
      ? this.verifySecondFactor(firstFactor, credentials, address, purpose)
      : firstFactor;
  }

  async verifyPassword(name: string, password: string, address: string): Promise<AuthenticationResult> {
    const { models, nowMs } = this.#deps;
    const isBreakGlass = name === models.signIn.settings.breakGlass;
    // The break-glass password is generated and unguessable. Lock by network, so that outsiders cannot keep the account
    // locked.
    const lockoutKey = isBreakGlass ? `from ${toNetworkKey(address)}` : `named ${name}`;
    const at = nowMs();
    const waitMs = this.#passwordLockout.attempt(lockoutKey, address, at);
    if (waitMs > 0) return this.#lockedOut(waitMs);
    await waitForCluster(this.#deps);
    const storedAccount = await this.#operators.findAccount(name);
    const account = storedAccount?.enabled === true ? storedAccount : null;
    const isCorrect = await passwordMatches(password, account?.passwordHash ?? NO_PASSWORD_HASH).catch(
      (error: Error) => {
        this.#passwordLockout.undoAttempt(lockoutKey, address, at);
        throw errorCode(error) === 'busy'
          ? new AdminRefusal('unavailable', 'general.processNotResponding')
          : error;
      },
    );
    if (!account || !isCorrect) return this.#fail('wrong', address);
    this.#passwordLockout.recordSuccess(lockoutKey, address);
    if (isBreakGlass) return { kind: 'authenticated', account, method: 'break-glass' };
    if (models.signIn.getSubject(name) !== null) return { kind: 'use-provider' };
    return { kind: 'authenticated', account, method: 'password' };
  }

  async verifySecondFactor(
    firstFactor: Authenticated,
    { code, passkey }: Credentials,
    address: string,
    purpose: Purpose = 'sign-in',
  ): Promise<AuthenticationResult> {
    const { id } = firstFactor.account;
    // Not checked with the password, so that a session that began in time can still replace it.
    if (this.hasExpiredPassword(firstFactor.account, address)) return { kind: 'password-expired' };
    const factors = this.#deps.models.signIn.getCredentials(id);
    if (firstFactor.method === 'break-glass' || !hasFactor(factors)) return firstFactor;
    if (passkey !== undefined) {
      if (await this.#verifyPasskey(id, passkey)) return { ...firstFactor, method: 'passkey' };
      return this.#fail('wrong-second-step', address, id);
    }
    if (code === undefined) {
      return {
        kind: 'second-step',
        app: factors.app !== null,
        passkeys: factors.passkeys.map((item) => item.id),
      };
    }
    try {
      const result = await this.#checkCode(id, code, address, purpose);
      return typeof result === 'string' ? { ...firstFactor, method: result } : result;
    } catch (error) {
      if (error instanceof AdminRefusal) return { kind: 'no-codes-now' };
      throw error;
    }
  }

  hasExpiredPassword({ id, passwordExpiresAtMs = Infinity }: Account, address: string): boolean {
    if (this.#deps.nowMs() < passwordExpiresAtMs) return false;
    this.#deps.log.warn({ address, operator: id }, 'sign-in with an expired initial password');
    return true;
  }

  /** Authenticates a confirmation or a second operator. */
  reauthenticate(credentials: Credentials, address: string): Promise<AuthenticationResult> {
    return this.authenticate(credentials, address, 'confirmation');
  }

  #consumeOnce(oneTimeValue: string): boolean {
    if (this.#replayCache.includes(oneTimeValue)) return false;
    this.#replayCache = [...this.#replayCache, oneTimeValue].slice(-REPLAY_CACHE_MAX);
    return true;
  }

  /** A passkey counts as two factors only if the authenticator verified a PIN or biometric. */
  async #passkeyOnlySignIn({ name, passkey }: Credentials, address: string): Promise<AuthenticationResult> {
    const { signIn } = this.#deps.models;
    const claim = passkey && readAssertionClaims(passkey.told); // legacy name
    const id = claim?.isVerified
      ? signIn.findOperator((factors) => factors.passkeys.some((registered) => registered.id === claim.id))
      : null;
    const account = id !== null && (name ?? id) === id ? await this.#operators.findAccount(id) : null;
    if (!passkey || !account?.enabled || !(await this.#verifyPasskey(account.id, passkey))) {
      return this.#fail('wrong', address);
    }
    if (signIn.getSubject(account.id) !== null) return { kind: 'use-provider' };
    return { kind: 'authenticated', account, method: 'passkey' };
  }

  /**
   * Without a writable event log, an app code starts a session only during offline operation. It always serves as a
   * confirmation, because recovering the cluster needs one. Recovery codes do not, because they would stay valid
   * elsewhere.
   */
  async #checkCode(operator: string, code: string, address: string, purpose: Purpose): Promise<CodeResult> {
    const deps = this.#deps;
    const { app } = deps.models.signIn.getCredentials(operator);
    const isAppCode = app !== null && looksLikeTotp(code);
    const [writable, offline] = await Promise.all([
      isWritable(deps),
      tryEventLog(deps.ledger.offline.status()),
    ]);
    const worksOffline = isAppCode && (purpose === 'confirmation' || offline?.active === true);
    if (offline === null || (!writable && !worksOffline)) return { kind: 'no-codes-now' };
    const at = deps.nowMs();
    const waitMs = this.#codeLockout.attempt(operator, address, at);
    if (waitMs > 0) return this.#lockedOut(waitMs);
    // Recovery codes must work even when the `keys` process is down.
    const checking = isAppCode
      ? this.#useAppCode(operator, app.secret, code, {
          writable,
          mayBePartitioned: offline.untilMs !== null,
        })
      : this.#useRecoveryCode(operator, code);
    const result = await checking.catch((error: Error) => {
      this.#codeLockout.undoAttempt(operator, address, at);
      throw error;
    });
    if (result === null) return this.#fail('wrong-second-step', address, operator);
    // A correct but reserved code does not count as an attempt. It clears no failures, so guessing stays slow.
    if (typeof result === 'string') this.#codeLockout.recordSuccess(operator, address);
    else this.#codeLockout.undoAttempt(operator, address, at);
    return result;
  }

  /** `mayBePartitioned`: offline operation is enabled, so an unreachable gateway may be accepting codes too. */
  async #useAppCode(
    operator: string,
    secret: string,
    code: string,
    { writable, mayBePartitioned }: { readonly writable: boolean; readonly mayBePartitioned: boolean },
  ): Promise<CodeResult | null> {
    const { codes, outbox, nowMs } = this.#deps;
    const at = nowMs();
    const step = findTotpStep(await openSecret(this.#deps, secret), code, codes.lastUsedStep(operator), at);
    if (step === null) return null;
    const command = { type: 'UseAppCode', secret, step, at } as const;
    if (writable && !mayBePartitioned) return (await this.#markUsed(operator, command)) ? 'app' : null;
    const claim = mayBePartitioned ? await codes.claim(operator, step) : codes.claimLocally(operator, step);
    if (claim.kind !== 'granted') return claim.kind === 'next-code' ? claim : null;
    // The claim holds even if the majority is lost at this moment.
    const isRecorded = writable ? await tryEventLog(this.#markUsed(operator, command)) : null;
    if (isRecorded === null) await outbox.add({ id: operator, event: command, by: selfActor(operator, at) });
    return isRecorded === false ? null : 'app';
  }

  async #useRecoveryCode(operator: string, code: string): Promise<OperatorSignInMethod | null> {
    const command = {
      type: 'UseRecoveryCode',
      digest: recoveryDigest(code),
      at: this.#deps.nowMs(),
    } as const;
    return (await this.#markUsed(operator, command)) ? 'recovery-code' : null;
  }

  /** Works without a writable event log: unlike a code on a screen, the signature is seen only by the browser and the gateway. */
  async #verifyPasskey(
    operator: string,
    { challenge, told: response }: NonNullable<Credentials['passkey']>, // legacy name
  ): Promise<boolean> {
    const deps = this.#deps;
    const factors = deps.models.signIn.getCredentials(operator);
    const credentialId = readAssertionClaims(response)?.id;
    const storedPasskey = factors.passkeys.find(({ id }) => id === credentialId);
    if (!storedPasskey || (await openTicket(deps, 'challenge', challenge)) === null) return false;
    const passkeys = [{ ...storedPasskey, atMs: storedPasskey.at }];
    if (!verifyAssertion(response, passkeys, challenge, toRelyingParty(storedPasskey.origin))) return false;
    const digest = shortDigest(challenge);
    if (factors.challenges.includes(digest) || !this.#consumeOnce(digest)) return false;
    if (!(await isWritable(deps))) return true;
    const command = {
      type: 'UsePasskey',
      id: storedPasskey.id,
      challenge: digest,
      at: deps.nowMs(),
    } as const;
    return (await tryEventLog(this.#markUsed(operator, command))) !== false;
  }

  async #markUsed(operator: string, command: CredentialsCommand): Promise<boolean> {
    const actor = selfActor(operator, command.at);
    const result = await tryExecute(
      this.#deps,
      credentialsDecider,
      credentialsStream(operator),
      command,
      actor,
    );
    return result.kind === 'done';
  }

  #lockedOut(waitMs: number): AuthenticationFailure {
    this.counts.wait += 1;
    return { kind: 'wait', waitMs };
  }

  /**
   * A failure is not an event, so that attackers cannot fill the event log.
   * The name is logged only with a correct password, because users mistype their password into that field.
   */
  #fail(kind: 'wrong' | 'wrong-second-step', address: string, operator?: string): AuthenticationFailure {
    this.counts.wrong += 1;
    this.#deps.log.warn({ address, operator }, 'sign-in failed');
    return { kind };
  }
}
