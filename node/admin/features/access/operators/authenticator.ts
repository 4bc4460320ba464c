/**
 * How operators prove who they are: password, code, passkey, each behind a lock-out. The same answer, in the same time, for an
 * account that does not exist, is disabled, or has another password.
 */
import {
  type CredentialsCommand,
  credentialsDecider,
  credentialsStream,
  hasFactor,
} from '#domain/admin/operators/credentials.ts';
import type { SignInMethod } from '#domain/admin/operators/session.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { seenInCluster } from '#node/admin/server/api/cluster-sync.ts';
import { createLockout, networkOf } from '#node/platform/auth/lockout.ts';
import { claimOfPasskey, placeOf, signingPasskey } from '#node/platform/auth/passkey.ts';
import { recoveryDigest } from '#node/platform/auth/recovery-codes.ts';
import { isTotpShaped, totpStepOf } from '#node/platform/auth/totp.ts';
import type { OperatorsPort } from './operators-types.ts';
import { NO_PASSWORD_HASH, passwordMatches } from './password.ts';
import { openSecret, openTicket } from './sealed-values.ts';
import { type Account, digestOf } from './sessions.ts';
import { attempt, inTime, isWritable, ownActor, type SignInParts } from './sign-in-deps.ts';

const USED_KEPT = 1_000; // Challenges and codes; far more than operators use in the minutes for which one is good.

export interface Shown {
  /** May be left out with a passkey alone. */
  readonly name?: string | undefined;
  readonly password?: string | undefined;
  /** Of the app, or a recovery code. */
  readonly code?: string | undefined;
  /** `told`: what the browser gives, as `node/platform/auth/passkey.ts` reads it. */
  readonly passkey?: { readonly challenge: string; readonly told: string } | undefined;
}

export interface Proven {
  readonly kind: 'proven';
  readonly account: Account;
  readonly method: SignInMethod;
}

export type Unproven =
  | { readonly kind: 'wrong' }
  | { readonly kind: 'wait'; readonly waitMs: number }
  /** The password is right. Show it again, with a code or one of these passkeys. */
  | { readonly kind: 'second-step'; readonly app: boolean; readonly passkeys: readonly string[] }
  | { readonly kind: 'wrong-second-step' }
  /** The password is right, but this operator signs in at the provider. */
  | { readonly kind: 'use-provider' }
  /** No code can be marked as used now, so none is taken. */
  | { readonly kind: 'no-codes-now' };

export class Proofs {
  readonly counts = { signedIn: 0, wrong: 0, wait: 0 };
  readonly #parts: SignInParts;
  readonly #operators: OperatorsPort;
  readonly #passwords = createLockout();
  /** Of its own: who knows the password must not be able to clear it. */
  readonly #codes = createLockout();
  /** For the time in which the log cannot be told. */
  #used: readonly string[] = [];

  constructor(parts: SignInParts, operators: OperatorsPort) {
    this.#parts = parts;
    this.#operators = operators;
  }

  /** All that the operator has to show. */
  async whole(shown: Shown, address: string): Promise<Proven | Unproven> {
    if (shown.password === undefined) return this.#passkeyAlone(shown, address);
    const first = await this.password(shown.name ?? '', shown.password, address);
    return first.kind === 'proven' ? this.secondStep(first, shown, address) : first;
  }

  async password(name: string, password: string, address: string): Promise<Proven | Unproven> {
    const { models, nowMs } = this.#parts;
    const isBreakGlass = name === models.signIn.settings.breakGlass;
    // Its password is the machine's and cannot be guessed; strangers must not be able to keep it locked.
    const locked = isBreakGlass ? `from ${networkOf(address)}` : `named ${name}`;
    const waitMs = this.#passwords.attempt(locked, address, nowMs());
    if (waitMs > 0) return this.#wait(waitMs);
    await seenInCluster(this.#parts);
    const found = await this.#operators.credential(name);
    const account = found?.enabled === true ? found : null;
    const isRight = await passwordMatches(password, account?.passwordHash ?? NO_PASSWORD_HASH);
    if (!account || !isRight) return this.#wrong('wrong', address);
    this.#passwords.succeeded(locked, address);
    if (isBreakGlass) return { kind: 'proven', account, method: 'break-glass' };
    if (models.signIn.subjectOf(name) !== null) return { kind: 'use-provider' };
    return { kind: 'proven', account, method: 'password' };
  }

  async secondStep(first: Proven, { code, passkey }: Shown, address: string): Promise<Proven | Unproven> {
    const { id } = first.account;
    const has = this.#parts.models.signIn.credentialsOf(id);
    if (first.method === 'break-glass' || !hasFactor(has)) return first;
    if (passkey !== undefined) {
      if (await this.#hasSigned(id, passkey)) return { ...first, method: 'passkey' };
      return this.#wrong('wrong-second-step', address, id);
    }
    if (code === undefined) {
      return { kind: 'second-step', app: has.app !== null, passkeys: has.passkeys.map((one) => one.id) };
    }
    if (!(await isWritable(this.#parts))) return { kind: 'no-codes-now' };
    const waitMs = this.#codes.attempt(id, address, this.#parts.nowMs());
    if (waitMs > 0) return this.#wait(waitMs);
    try {
      const method = await this.#useCode(id, code);
      if (method === null) return this.#wrong('wrong-second-step', address, id);
      this.#codes.succeeded(id, address);
      return { ...first, method };
    } catch (error) {
      if (error instanceof AdminRefusal) return { kind: 'no-codes-now' };
      throw error;
    }
  }

  /**
   * For a confirmation, and for a second person: both are needed to recover a cluster, whose log takes no changes. The code of the
   * app is then remembered on this gateway alone. That is too little for a new session, and enough beside one that is open.
   * A recovery code is not taken so: it would stay good for ever.
   */
  async besideSession(shown: Shown, address: string): Promise<Proven | Unproven> {
    if (shown.password === undefined) return this.#passkeyAlone(shown, address);
    const first = await this.password(shown.name ?? '', shown.password, address);
    if (first.kind !== 'proven') return first;
    const second = await this.secondStep(first, shown, address);
    const { id } = first.account;
    const { app } = this.#parts.models.signIn.credentialsOf(id);
    const { code = '' } = shown;
    if (second.kind !== 'no-codes-now' || app === null || !isTotpShaped(code)) return second;
    const at = this.#parts.nowMs();
    const waitMs = this.#codes.attempt(id, address, at);
    if (waitMs > 0) return this.#wait(waitMs);
    const step = totpStepOf(await openSecret(this.#parts, app.secret), code, app.usedStep, at);
    if (step === null || !this.#isFirstUse(`${id} ${step}`))
      return this.#wrong('wrong-second-step', address, id);
    this.#codes.succeeded(id, address);
    return { ...first, method: 'app' };
  }

  #isFirstUse(proof: string): boolean {
    if (this.#used.includes(proof)) return false;
    this.#used = [...this.#used, proof].slice(-USED_KEPT);
    return true;
  }

  /** Two factors only where the authenticator has checked a PIN or a finger. */
  async #passkeyAlone({ name, passkey }: Shown, address: string): Promise<Proven | Unproven> {
    const { signIn } = this.#parts.models;
    const claim = passkey && claimOfPasskey(passkey.told);
    const id = claim?.isVerified ? signIn.whoHas((has) => has.passkeys.some((p) => p.id === claim.id)) : null;
    const account = id !== null && (name ?? id) === id ? await this.#operators.credential(id) : null;
    if (!passkey || !account?.enabled || !(await this.#hasSigned(account.id, passkey))) {
      return this.#wrong('wrong', address);
    }
    if (signIn.subjectOf(account.id) !== null) return { kind: 'use-provider' };
    return { kind: 'proven', account, method: 'passkey' };
  }

  async #useCode(operator: string, code: string): Promise<SignInMethod | null> {
    const at = this.#parts.nowMs();
    const { app } = this.#parts.models.signIn.credentialsOf(operator);
    // A recovery code must work without `keys`, too.
    if (app && isTotpShaped(code)) {
      const step = totpStepOf(await openSecret(this.#parts, app.secret), code, app.usedStep, at);
      if (step === null || this.#used.includes(`${operator} ${step}`)) return null;
      return (await this.#use(operator, { type: 'UseAppCode', secret: app.secret, step, at })) ? 'app' : null;
    }
    const isUsed = await this.#use(operator, { type: 'UseRecoveryCode', digest: recoveryDigest(code), at });
    return isUsed ? 'recovery-code' : null;
  }

  /** Works without the log, too: what was signed is seen by nobody but browser and gateway, unlike a code on a screen. */
  async #hasSigned(operator: string, { challenge, told }: NonNullable<Shown['passkey']>): Promise<boolean> {
    const parts = this.#parts;
    const has = parts.models.signIn.credentialsOf(operator);
    const claimed = claimOfPasskey(told)?.id;
    const known = has.passkeys.find(({ id }) => id === claimed);
    if (!known || (await openTicket(parts, 'challenge', challenge)) === null) return false;
    if (!signingPasskey(told, [{ ...known, atMs: known.at }], challenge, placeOf(known.origin))) return false;
    const digest = digestOf(challenge);
    if (has.challenges.includes(digest) || !this.#isFirstUse(digest)) return false;
    if (!(await isWritable(parts))) return true;
    const command = { type: 'UsePasskey', id: known.id, challenge: digest, at: parts.nowMs() } as const;
    return (await inTime(this.#use(operator, command))) !== false;
  }

  async #use(operator: string, command: CredentialsCommand): Promise<boolean> {
    const by = ownActor(operator, command.at);
    const done = await attempt(this.#parts, credentialsDecider, credentialsStream(operator), command, by);
    return done.kind === 'done';
  }

  #wait(waitMs: number): Unproven {
    this.counts.wait += 1;
    return { kind: 'wait', waitMs };
  }

  /** Without a right password the name is not told: people type their password there. */
  #wrong(kind: 'wrong' | 'wrong-second-step', address: string, operator?: string): Unproven {
    this.counts.wrong += 1;
    this.#parts.log.warn({ address, operator }, 'sign-in failed');
    return { kind };
  }
}
