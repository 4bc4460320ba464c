/** The token as the rest of the gateway sees it: its operations, with the retries and timeouts that key creation needs. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HsmConsolePort, HsmKeyType, HsmPort } from '#node/pki/hsm/port.ts';
import type { OperationName, ThreadPort } from '#node/pki/hsm/thread/operations.ts';
import type { Request, Result } from '#node/platform/ipc/port.ts';
import type { SessionPool } from './session-pool.ts';
import { ModuleFailureError, TokenConnection, type TokenOptions } from './token-connection.ts';

/** Small tokens take a minute to generate a 4096-bit RSA key. */
const GENERATE_TIMEOUT_MS = 300_000;
/** If the module checks the padding itself, response times are rounded up to a multiple of this to hide the result. */
const RESPONSE_STEP_MS = 50;

/** SoftHSM fails about one in a hundred key creations while other threads use the token. */
const CREATE_ATTEMPTS_MAX = 3;

export interface Token extends HsmPort, Pick<HsmConsolePort, 'state' | 'unlock' | 'trustedKeys'> {
  /** Whether the token enforces the attributes of a sealing key (thread/key-protection.ts). */
  checkKeyProtection(request: { id: string }): Promise<string | null>;
}

export function createHsmToken(pool: SessionPool, options: TokenOptions): Token {
  const connection = new TokenConnection(pool, options);
  /** In-flight key creations. Two concurrent ones would create duplicates, of which lookups find either. */
  const generating = new Map<string, Promise<unknown>>();
  /** The test generates keys, which is slow. Only a pass is kept, because a failure may be that of a full token. */
  const wrappableTypes = new Set<HsmKeyType>();

  const forward =
    <Name extends OperationName>(operation: Name) =>
    (request: Request<ThreadPort[Name]>) =>
      connection.perform(operation, request);

  function createOnce<Name extends OperationName>(
    operation: Name,
    request: Request<ThreadPort[Name]> & { readonly id?: string },
    limitMs?: number,
  ): Promise<Result<ThreadPort[Name]>> {
    const key = `${operation} ${request.id}`;
    const running =
      generating.get(key) ??
      createWithRetries(connection, operation, request, limitMs).finally(() => generating.delete(key));
    generating.set(key, running);
    return running as Promise<Result<ThreadPort[Name]>>; // The key includes the operation.
  }

  return {
    status: () => connection.status(),
    state: async () => connection.state,
    unlock: ({ pin }) => connection.unlock(pin),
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
      const test = () => createWithRetries(connection, 'findWrappingLimit', { type }, GENERATE_TIMEOUT_MS);
      // A failed test is repeated, because a transient failure looks like a limit and would make a key unexportable for good.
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
      const { key, isPaddingCheckedByModule } = await connection.perform('unwrapRsa', request);
      const elapsedMs = performance.now() - startMs;
      if (isPaddingCheckedByModule) await sleep(RESPONSE_STEP_MS - (elapsedMs % RESPONSE_STEP_MS));
      return key;
    },
    checkKeyProtection: forward('checkKeyProtection'),
    deriveSharedSecret: forward('deriveSharedSecret'),
    remove: forward('remove'),
  };
}

/** A repeated creation returns the key if the failed attempt did store it. */
async function createWithRetries<Name extends OperationName>(
  connection: TokenConnection,
  operation: Name,
  request: Request<ThreadPort[Name]>,
  limitMs?: number,
): Promise<Result<ThreadPort[Name]>> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await connection.perform(operation, request, limitMs);
    } catch (error) {
      if (!(error instanceof ModuleFailureError) || attempt === CREATE_ATTEMPTS_MAX) throw error;
    }
  }
}
