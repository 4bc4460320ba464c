/**
 * The token as the rest of the gateway sees it: its sessions, login and state.
 *
 * One login covers all sessions of the process. It happens on demand, including after the token was unavailable. Some
 * modules, such as p11-kit's client, treat each thread as a separate application; the threads then log in one after
 * another.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HsmConsolePort, HsmKeyType, HsmPort, HsmState, HsmStatus } from '#node/pki/hsm/port.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { LoginResult, OperationName, ThreadPort, TokenInfo } from '#node/pki/hsm/thread/operations.ts';
import type { ThreadJob, ThreadResult } from '#node/pki/hsm/thread/session-thread.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { type PinSource, type RejectedPins, readPin } from './pin.ts';
import type { SessionPool } from './session-pool.ts';

/** Small tokens take a minute to generate a 4096-bit RSA key. */
const GENERATE_TIMEOUT_MS = 300_000;
/** A login continues after its callers time out, because another would cost another PIN attempt. */
const LOGIN_MS_MAX = 300_000;
/** If the module checks the padding itself, response times are rounded up to a multiple of this to hide the result. */
const RESPONSE_STEP_MS = 50;

/** SoftHSM fails about one in a hundred key creations while other threads use the token. */
const CREATE_ATTEMPTS_MAX = 3;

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

export interface Token extends HsmPort, Pick<HsmConsolePort, 'state' | 'unlock' | 'trustedKeys'> {
  /** Whether the token enforces the attributes of a sealing key (thread/key-protection.ts). */
  checkKeyProtection(request: { id: string }): Promise<string | null>;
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

export function createHsmToken(pool: SessionPool, options: TokenOptions): Token {
  const { rejectedPins, timeoutMs, log } = options;
  let enteredPin: string | null = null;
  let state: HsmState = 'absent';
  /** The reason for the state. Null until the token is first contacted. */
  let reason: string | null = null;
  let info: TokenInfo = { token: null, lacks: [] };
  let login: Promise<void> | null = null;
  /** In-flight key creations. Two concurrent ones would create duplicates, of which lookups find either. */
  const generating = new Map<string, Promise<unknown>>();
  /** The test generates keys, which is slow. Only a pass is kept, because a failure may be that of a full token. */
  const wrappableTypes = new Set<HsmKeyType>();

  function setState(next: HsmState, nextReason = ''): void {
    const isUnchanged = next === state && reason !== null;
    state = next;
    reason = nextReason;
    if (isUnchanged) return;
    if (next === 'ready') log.info('the token is ready');
    else log.warn({ state, why: nextReason }, 'the token is not ready');
  }

  function unavailable(next: HsmState, text: string): HsmError {
    setState(next, text);
    return new HsmError('unavailable', text);
  }

  async function run(job: ThreadJob, limitMs: number, threadId?: number): Promise<ThreadResult> {
    try {
      const result = await pool.run(job, limitMs, threadId);
      return result.kind === 'absent' && (await pool.reload(limitMs))
        ? await pool.run(job, limitMs, threadId)
        : result;
    } catch (error) {
      if (error instanceof HsmError) setState('slow', error.message);
      throw error;
    }
  }

  async function callToken<Name extends Method<ThreadPort>>(
    operation: Name,
    request: Request<ThreadPort[Name]>,
    limitMs: number,
    threadId?: number,
  ): Promise<Result<ThreadPort[Name]>> {
    const result = await run({ operation, request } as ThreadJob, limitMs, threadId);
    if (result.kind === 'done') return result.value as Result<ThreadPort[Name]>;
    if (result.kind === 'refused') throw new HsmError(result.code, result.message, result.subcode);
    if (result.kind === 'absent') throw unavailable('absent', result.message);
    if (result.kind === 'login-required') throw new LoginRequiredError(result.threadId);
    log.error({ operation, module: result.message }, 'the module failed');
    throw new ModuleFailureError(`the module failed: ${result.message}`);
  }

  async function tryPin(pin: string, isManual: boolean, threadId?: number): Promise<void> {
    const result = await callToken('logIn', { pin, isManual }, LOGIN_MS_MAX, threadId);
    if (result === 'done') {
      rejectedPins.clear();
      setState('ready');
      return;
    }
    if (result === 'refused') rejectedPins.add(pin, enteredPin ?? readPin(options.pin).pin);
    throw unavailable(LOGIN_PROBLEMS[result].state, LOGIN_PROBLEMS[result].text);
  }

  async function logIn(threadId?: number): Promise<void> {
    // The token's PIN may have been changed since, and the file updated.
    if (options.pin && enteredPin !== null && rejectedPins.has(enteredPin)) enteredPin = null;
    const read = enteredPin === null ? readPin(options.pin) : { pin: enteredPin };
    if (read.pin === null) throw unavailable('no-pin', read.problem);
    if (rejectedPins.has(read.pin)) throw unavailable('wrong-pin', LOGIN_PROBLEMS.refused.text);
    await tryPin(read.pin, false, threadId);
  }

  function awaitLogin(pending: Promise<void>, limitMs: number): Promise<void> {
    return withTimeout(pending, limitMs, () => {
      const text = `the token did not complete the login within ${limitMs / 1000} s`;
      setState('slow', text);
      throw new HsmError('slow', text);
    });
  }

  async function perform<Name extends OperationName>(
    operation: Name,
    request: Request<ThreadPort[Name]>,
    limitMs = timeoutMs,
  ): Promise<Result<ThreadPort[Name]>> {
    let threadId: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        if (login) await awaitLogin(login, limitMs);
        const value = await callToken(operation, request, limitMs, threadId);
        if (!PUBLIC_OPERATIONS.includes(operation)) setState('ready');
        return value;
      } catch (error) {
        if (!(error instanceof LoginRequiredError)) throw error;
        if (attempt > 2) throw new HsmError('unavailable', 'the token does not retain the login');
        if (attempt === 2) {
          threadId = error.threadId; // Another thread's login did not apply to this one.
          while (login) await awaitLogin(login, limitMs);
        }
        login ??= logIn(threadId).finally(() => {
          login = null;
        });
        await awaitLogin(login, limitMs);
      }
    }
  }

  function lastKnownStatus(): HsmStatus {
    const sessions = { inUse: pool.inUse, max: options.sessionsMax };
    const missing = AMBIGUOUS_STATES.includes(state) && reason !== null && { missing: reason };
    return { state, ...missing, ...info, sessions };
  }

  async function status(): Promise<HsmStatus> {
    try {
      info = await perform('tokenInfo', {});
      await perform('sealingKeys', {}); // Needs the PIN.
    } catch (error) {
      if (!(error instanceof HsmError)) throw error;
      if (error instanceof ModuleFailureError) setState('failing', error.message);
      if (state === 'absent') info = { token: null, lacks: [] };
    }
    return lastKnownStatus();
  }

  const forward =
    <Name extends OperationName>(operation: Name) =>
    (request: Request<ThreadPort[Name]>) =>
      perform(operation, request);

  /** A repeated creation returns the key if the failed attempt did store it. */
  async function create<Name extends OperationName>(
    operation: Name,
    request: Request<ThreadPort[Name]>,
    limitMs?: number,
  ): Promise<Result<ThreadPort[Name]>> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await perform(operation, request, limitMs);
      } catch (error) {
        if (!(error instanceof ModuleFailureError) || attempt === CREATE_ATTEMPTS_MAX) throw error;
      }
    }
  }

  function createOnce<Name extends OperationName>(
    operation: Name,
    request: Request<ThreadPort[Name]> & { readonly id?: string },
    limitMs?: number,
  ): Promise<Result<ThreadPort[Name]>> {
    const key = `${operation} ${request.id}`;
    const running =
      generating.get(key) ?? create(operation, request, limitMs).finally(() => generating.delete(key));
    generating.set(key, running);
    return running as Promise<Result<ThreadPort[Name]>>; // The key includes the operation.
  }

  return {
    status,
    state: async () => state,
    async unlock({ pin }) {
      await login?.catch(() => {});
      login = tryPin(pin, true).finally(() => {
        login = null;
      });
      await login.then(
        () => {
          enteredPin = pin;
        },
        (error: Error) => {
          if (!(error instanceof HsmError)) throw error;
        },
      );
      return lastKnownStatus();
    },
    wrappingKey: () => createOnce('wrappingKey', {}, GENERATE_TIMEOUT_MS),
    isTrusted: forward('isTrusted'),
    findUnenforcedProtection: forward('findUnenforcedProtection'),
    findSealingLimit: forward('findSealingLimit'),
    trustedKeys: forward('trustedKeys'),
    generateSealingKey: (request) => createOnce('generateSealingKey', request),
    sealingKeys: forward('sealingKeys'),
    seal: forward('seal'),
    open: forward('open'),
    wrapSealingKey: forward('wrapSealingKey'),
    importSealingKey: (request) => createOnce('importSealingKey', request),
    removeSealingKey: forward('removeSealingKey'),
    generate: (request) => createOnce('generate', request, GENERATE_TIMEOUT_MS),
    async importKey(request) {
      await createOnce('wrappingKey', {}, GENERATE_TIMEOUT_MS); // For tokens that accept only wrapped keys.
      return createOnce('importKey', request, GENERATE_TIMEOUT_MS);
    },
    async findWrappingLimit({ type }) {
      if (wrappableTypes.has(type)) return null;
      await createOnce('wrappingKey', {}, GENERATE_TIMEOUT_MS); // The test needs it.
      const test = () => create('findWrappingLimit', { type }, GENERATE_TIMEOUT_MS);
      // A chance failure looks like a limit, and would make a key unexportable for good.
      const limit = (await test()) === null ? null : await test();
      if (limit === null) wrappableTypes.add(type);
      return limit;
    },
    lacksTransportKey: forward('lacksTransportKey'),
    wrapKey: forward('wrapKey'),
    importWrappedKey: (request) => createOnce('importWrappedKey', request),
    findKey: forward('findKey'),
    sign: forward('sign'),
    async unwrapRsa(request) {
      const startMs = performance.now();
      const { key, isPaddingCheckedByModule } = await perform('unwrapRsa', request);
      const elapsedMs = performance.now() - startMs;
      if (isPaddingCheckedByModule) await sleep(RESPONSE_STEP_MS - (elapsedMs % RESPONSE_STEP_MS));
      return key;
    },
    checkKeyProtection: forward('checkKeyProtection'),
    deriveSharedSecret: forward('deriveSharedSecret'),
    remove: forward('remove'),
  };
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
class ModuleFailureError extends HsmError {
  constructor(message: string) {
    super('unavailable', message);
  }
}
