/**
 * Runs operations on the token, logs in to it and tracks its state.
 *
 * One login covers all sessions of the process. It happens on demand, including after the token was unavailable. Some
 * modules, such as p11-kit's client, treat each thread as a separate application; the threads then log in one after
 * another.
 */

import { HsmError, type HsmState, type HsmStatus } from '#node/pki/hsm/port.ts';
import type { LoginResult, OperationName, ThreadPort, TokenInfo } from '#node/pki/hsm/thread/operations.ts';
import type { ThreadJob, ThreadResult } from '#node/pki/hsm/thread/session-thread.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type PinSource, type RejectedPins, readPin } from './pin.ts';
import type { SessionPool } from './session-pool.ts';

/** A login continues after its callers time out, because another would cost another PIN attempt. */
const LOGIN_MS_MAX = 300_000;

/** These read public objects, so their success does not imply a login. */
const PUBLIC_OPERATIONS: readonly OperationName[] = [
  'tokenInfo',
  'wrappingKey',
  'isTrusted',
  'lacksTransportKey',
  'trustedKeys',
];

/** States that need a reason to be actionable. */
const AMBIGUOUS_STATES: readonly HsmState[] = ['absent', 'no-pin', 'failing'];

export interface TokenOptions {
  readonly pin: PinSource | undefined;
  readonly rejectedPins: RejectedPins;
  readonly timeoutMs: number;
  readonly sessionsMax: number;
  readonly log: Log;
}

const LOGIN_PROBLEMS: Readonly<Record<Exclude<LoginResult, 'done'>, { state: HsmState; text: string }>> = {
  refused: {
    state: 'wrong-pin',
    text: 'the token rejected the PIN, which will not be retried: correct it, or enter it with `sealgate hsm unlock`',
  },
  'last-try': {
    state: 'wrong-pin',
    text: 'only one PIN attempt is left: enter the correct PIN with `sealgate hsm unlock`',
  },
  locked: {
    state: 'pin-locked',
    text: 'the token has locked the PIN: its security officer must set a new one',
  },
};

export class TokenConnection {
  readonly #pool: SessionPool;
  readonly #options: TokenOptions;
  #enteredPin: string | null = null;
  #state: HsmState = 'absent';
  /** The reason for the state. Null until the token is first contacted. */
  #reason: string | null = null;
  #info: TokenInfo = { token: null, lacks: [] };
  #login: Promise<void> | null = null;

  constructor(pool: SessionPool, options: TokenOptions) {
    this.#pool = pool;
    this.#options = options;
  }

  get state(): HsmState {
    return this.#state;
  }

  /**
   * If the token requires a login, logs in and repeats the operation. If it then asks again, the second login and the third
   * attempt run in the thread that asked.
   */
  async perform<Name extends OperationName>(
    operation: Name,
    request: Request<ThreadPort[Name]>,
    limitMs = this.#options.timeoutMs,
  ): Promise<Result<ThreadPort[Name]>> {
    let threadId: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        if (this.#login) await this.#awaitLogin(this.#login, limitMs);
        const value = await this.#callToken(operation, request, limitMs, threadId);
        if (!PUBLIC_OPERATIONS.includes(operation)) this.#setState('ready');
        return value;
      } catch (error) {
        if (!(error instanceof LoginRequiredError)) throw error;
        if (attempt > 2) throw new HsmError('unavailable', 'the token does not retain the login');
        if (attempt === 2) {
          threadId = error.threadId; // Another thread's login did not apply to this one.
          while (this.#login) await this.#awaitLogin(this.#login, limitMs);
        }
        this.#login ??= this.#logIn(threadId).finally(() => {
          this.#login = null;
        });
        await this.#awaitLogin(this.#login, limitMs);
      }
    }
  }

  async status(): Promise<HsmStatus> {
    try {
      this.#info = await this.perform('tokenInfo', {});
      await this.perform('sealingKeys', {}); // Needs the PIN.
    } catch (error) {
      if (!(error instanceof HsmError)) throw error;
      if (error instanceof ModuleFailureError) this.#setState('failing', error.message);
      if (this.#state === 'absent') this.#info = { token: null, lacks: [] };
    }
    return this.#lastKnownStatus();
  }

  async unlock(pin: string): Promise<HsmStatus> {
    await this.#login?.catch(() => {});
    this.#login = this.#tryPin(pin, { isManual: true }).finally(() => {
      this.#login = null;
    });
    await this.#login.then(
      () => {
        this.#enteredPin = pin;
      },
      (error: Error) => {
        if (!(error instanceof HsmError)) throw error;
      },
    );
    return this.#lastKnownStatus();
  }

  #lastKnownStatus(): HsmStatus {
    const sessions = { inUse: this.#pool.inUse, max: this.#options.sessionsMax };
    const missing = AMBIGUOUS_STATES.includes(this.#state) &&
      this.#reason !== null && { missing: this.#reason };
    return { state: this.#state, ...missing, ...this.#info, sessions };
  }

  #setState(next: HsmState, nextReason = ''): void {
    const isUnchanged = next === this.#state && this.#reason !== null;
    this.#state = next;
    this.#reason = nextReason;
    if (isUnchanged) return;
    if (next === 'ready') this.#options.log.info('the token is ready');
    else this.#options.log.warn({ state: this.#state, why: nextReason }, 'the token is not ready');
  }

  #unavailable(next: HsmState, text: string): HsmError {
    this.#setState(next, text);
    return new HsmError('unavailable', text);
  }

  async #run(job: ThreadJob, limitMs: number, threadId?: number): Promise<ThreadResult> {
    try {
      const result = await this.#pool.run(job, limitMs, threadId);
      return result.kind === 'absent' && (await this.#pool.reload(limitMs))
        ? await this.#pool.run(job, limitMs, threadId)
        : result;
    } catch (error) {
      if (error instanceof HsmError) this.#setState('slow', error.message);
      throw error;
    }
  }

  async #callToken<Name extends Method<ThreadPort>>(
    operation: Name,
    request: Request<ThreadPort[Name]>,
    limitMs: number,
    threadId?: number,
  ): Promise<Result<ThreadPort[Name]>> {
    const result = await this.#run({ operation, request } as ThreadJob, limitMs, threadId);
    if (result.kind === 'done') return result.value as Result<ThreadPort[Name]>;
    if (result.kind === 'refused') throw new HsmError(result.code, result.message, result.subcode);
    if (result.kind === 'absent') throw this.#unavailable('absent', result.message);
    if (result.kind === 'login-required') throw new LoginRequiredError(result.threadId);
    this.#options.log.error({ operation, module: result.message }, 'the module failed');
    throw new ModuleFailureError(`the module failed: ${result.message}`);
  }

  async #tryPin(
    pin: string,
    { isManual, threadId }: { isManual: boolean; threadId?: number },
  ): Promise<void> {
    const result = await this.#callToken('logIn', { pin, isManual }, LOGIN_MS_MAX, threadId);
    if (result === 'done') {
      this.#options.rejectedPins.clear();
      this.#setState('ready');
      return;
    }
    if (result === 'refused')
      this.#options.rejectedPins.add(pin, this.#enteredPin ?? readPin(this.#options.pin).pin);
    throw this.#unavailable(LOGIN_PROBLEMS[result].state, LOGIN_PROBLEMS[result].text);
  }

  async #logIn(threadId?: number): Promise<void> {
    // The token's PIN may have been changed since, and the file updated.
    if (this.#options.pin && this.#enteredPin !== null && this.#options.rejectedPins.has(this.#enteredPin))
      this.#enteredPin = null;
    const read = this.#enteredPin === null ? readPin(this.#options.pin) : { pin: this.#enteredPin };
    if (read.pin === null) throw this.#unavailable('no-pin', read.problem);
    if (this.#options.rejectedPins.has(read.pin))
      throw this.#unavailable('wrong-pin', LOGIN_PROBLEMS.refused.text);
    await this.#tryPin(read.pin, { isManual: false, threadId });
  }

  #awaitLogin(pending: Promise<void>, limitMs: number): Promise<void> {
    return withTimeout(pending, limitMs, () => {
      const text = `the token did not complete the login within ${limitMs / 1000} s`;
      this.#setState('slow', text);
      throw new HsmError('slow', text);
    });
  }
}

/** The session is open but not logged in. */
class LoginRequiredError extends Error {
  readonly threadId: number;
  constructor(threadId: number) {
    super('not logged in');
    this.threadId = threadId;
  }
}

/** A single operation may fail because of its input. If `status` fails this way, the module is broken. */
export class ModuleFailureError extends HsmError {
  constructor(message: string) {
    super('unavailable', message);
  }
}
