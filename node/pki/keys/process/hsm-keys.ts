/**
 * Operations on keys in a hardware security module (HSM), performed locally if this gateway can reach the key and
 * otherwise by another gateway.
 *
 * If none can, the result is `unavailable` and the caller waits; another key is never substituted. The ciphertext
 * affects neither an operation's route nor its outcome: an invalid one yields random bytes (see `unwrapRsa`).
 */
import { createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { HsmKeyUris } from '#domain/pki/keys/key-record.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { verifySignature } from '#node/formats/crypto/x509/signature-algorithm.ts';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import type { ForwardedOperationsPort, HsmOperation, HsmResult } from '#node/pki/keys/forwarding-port.ts';
import { type ForwardRequest, operationTimeoutMs } from '#node/pki/keys/forwarding-port.ts';
import { IN_NO_TOKEN, KeysError } from '#node/pki/keys/keys-error.ts';
import type { GeneratedHsmKey, HsmKeyTestResult, KeyAlgorithm, ResidentUse } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { within } from '#node/platform/fetch/within.ts';
import { ipcClient } from '#node/platform/ipc/client.ts';
import { tokenFileOf } from '#node/platform/ipc/server.ts';

// Forwarding to other gateways goes through the local `peer` process.

const EXTRA_TIMEOUT_MS = 1000; // `peer` itself may be unavailable.

export function forwardingClient(layout: Pick<Layout, 'clusterFile' | 'othersSocket'>): {
  readonly ask: HsmKeysDeps['ask'];
  close(): void;
} {
  const ipc = ipcClient(layout.othersSocket, tokenFileOf(layout.othersSocket));
  return {
    async ask(gateways, operation) {
      if (!existsSync(layout.clusterFile))
        throw new KeysError('unavailable', 'no HSM is set up on this gateway, and there is no other gateway');
      const request = { gateways, operation } satisfies ForwardRequest;
      const timeoutMs = operationTimeoutMs(operation) + EXTRA_TIMEOUT_MS;
      try {
        const result = await within(timeoutMs, ipc.call<HsmResult>('residentKey', request));
        if (result === null) throw new Error('no other gateway completed the HSM operation in time');
        return result;
      } catch (error) {
        const { code, message } = error as Error & { readonly code?: string };
        if (code === 'malformed' || code === 'wrong-key-type') throw error;
        throw new KeysError('unavailable', message);
      }
    },
    close: () => ipc.close(),
  };
}

export interface HsmKeyRef {
  /** `resident` marks a key that is stored in an HSM. */
  readonly form: 'resident';
  readonly keyId: string;
  readonly publicKey: KeyObject;
  readonly residence: HsmKeyUris;
}

export type KeyOperation = Exclude<HsmOperation, { do: 'generate' }>;
type Hsm = Pick<
  HsmPort,
  'wrappingKey' | 'generate' | 'findKey' | 'sign' | 'unwrapRsa' | 'deriveSharedSecret'
>;

export interface HsmKeysDeps {
  /** This gateway's name in key records. */
  readonly node: string;
  /** Null if this gateway has no HSM. */
  readonly hsm: Hsm | null;
  /** Forwards to one of these gateways, or to any other if null. Rejects like KeysPort. */
  ask(gateways: readonly string[] | null, operation: HsmOperation): Promise<HsmResult>;
}

/** By the type of the key. Every key is generated with permission to sign, including decryption keys. */
const TEST_SCHEMES: Readonly<Record<string, SignatureScheme>> = {
  rsa: { scheme: 'rsa-pkcs1', hash: 'sha256' },
  ec: { scheme: 'ecdsa', hash: 'sha256' },
  ed25519: { scheme: 'ed25519' },
};
const CHALLENGE_BYTES = 32;

export class HsmKeys {
  readonly #deps: HsmKeysDeps;
  readonly #forwarded = { operations: 0, failed: 0 };
  readonly #served = new Map<string, { operations: number; failed: number }>();

  constructor(deps: HsmKeysDeps) {
    this.#deps = deps;
  }

  /** Generates the key in this gateway's HSM, or in another gateway's if it has none. */
  async generate(keyId: string, algorithm: KeyAlgorithm): Promise<GeneratedHsmKey> {
    if (this.#deps.hsm) return this.#generateLocally(this.#deps.hsm, keyId, algorithm);
    return (await this.#forward(null, { do: 'generate', keyId, algorithm })) as GeneratedHsmKey;
  }

  async use(key: HsmKeyRef, operation: KeyOperation): Promise<Uint8Array> {
    const { keyId, residence: uriByGateway } = key;
    const { node, hsm } = this.#deps;
    const uri = uriByGateway[node];
    const others = Object.keys(uriByGateway).filter((gateway) => gateway !== node);
    if (uri !== undefined && hsm) {
      try {
        return verifyResult(key, operation, await useLocally(hsm, uri, operation));
      } catch (error) {
        // A handle only proves that the module can sign. Another gateway's may have a mechanism that this one lacks.
        const { code } = error as KeysError;
        if ((code !== 'unavailable' && code !== 'wrong-key-type') || others.length === 0) throw error;
      }
    }
    try {
      if (others.length === 0) throw new KeysError('unavailable', unreachableMessage(keyId, hsm));
      return verifyResult(key, operation, (await this.#forward(others, operation)) as Uint8Array);
    } catch (error) {
      if ((error as KeysError).code !== 'unavailable' || uri !== undefined || !hsm) throw error;
      // The key's token may have been moved here. Verify it first, since a different key of that name would decrypt
      // every message to random bytes.
      const found = await testKeyIn(hsm, key).catch(() => null);
      if (!found || found.kind === 'lacking') throw error;
      const uriById = `pkcs11:id=${keyId};type=private`;
      return verifyResult(key, operation, await useLocally(hsm, uriById, operation));
    }
  }

  /** See `KeysPort.testHsmKey`. */
  async test(key: HsmKeyRef): Promise<HsmKeyTestResult> {
    const { node, hsm } = this.#deps;
    if (!hsm) return { kind: 'lacking' };
    const found = await testKeyIn(hsm, key);
    if (found.kind !== 'lacking' || key.residence[node] === undefined) return found;
    // A module whose store is unavailable may appear empty, as SoftHSM does. It then has no wrapping key and cannot
    // create one, so this throws.
    await hsm.wrappingKey({}).catch(rethrowAsKeysError);
    return testKeyIn(hsm, key);
  }

  /**
   * Serves operations forwarded by other gateways. `residenceOf` consults the log and rejects with `no-such-key` for a
   * non-HSM key.
   */
  forGateways(residenceOf: (keyId: string) => Promise<HsmKeyUris>): ForwardedOperationsPort {
    return {
      operateFor: ({ gateway, operation }) => {
        const counts = this.#served.get(gateway) ?? { operations: 0, failed: 0 };
        this.#served.set(gateway, counts);
        return counted(counts, () => this.#operateFor(operation, residenceOf));
      },
    };
  }

  usage(): ResidentUse {
    const served = [...this.#served].map(([gateway, counts]) => ({ gateway, ...counts }));
    return { forwarded: { ...this.#forwarded }, asked: served };
  }

  async #operateFor(
    operation: HsmOperation,
    residenceOf: (keyId: string) => Promise<HsmKeyUris>,
  ): Promise<HsmResult> {
    const { node, hsm } = this.#deps;
    if (!hsm) throw new KeysError('no-such-key', `${node} has no HSM`);
    if (operation.do === 'generate') return this.#generateLocally(hsm, operation.keyId, operation.algorithm);
    const uri = (await residenceOf(operation.keyId))[node];
    if (uri === undefined) throw new KeysError('no-such-key', `the HSM of ${node} does not have this key`);
    return useLocally(hsm, uri, operation);
  }

  async #generateLocally(hsm: Hsm, keyId: string, algorithm: KeyAlgorithm): Promise<GeneratedHsmKey> {
    const { publicKey, uri } = await hsm.generate({ id: keyId, algorithm }).catch(rethrowAsKeysError);
    return { keyId, publicKey, gateway: this.#deps.node, uri };
  }

  #forward(gateways: readonly string[] | null, operation: HsmOperation): Promise<HsmResult> {
    return counted(this.#forwarded, () => this.#deps.ask(gateways, operation));
  }
}

async function counted<T>(counts: { operations: number; failed: number }, run: () => Promise<T>): Promise<T> {
  counts.operations += 1;
  try {
    return await run();
  } catch (error) {
    counts.failed += 1;
    throw error;
  }
}

export function hsmKeyRef(keyId: string, publicKey: Uint8Array, uriByGateway: HsmKeyUris): HsmKeyRef {
  const key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' });
  return { form: 'resident', keyId, publicKey: key, residence: uriByGateway };
}

const unreachableMessage = (keyId: string, hsm: Hsm | null): string =>
  hsm
    ? `key ${keyId} was made in an HSM, and ${IN_NO_TOKEN}`
    : `key ${keyId} is in an HSM, and no HSM is set up on this gateway`;

/** Signs a random challenge that cannot be mistaken for a message or certificate, and discards the signature. */
async function testKeyIn(hsm: Hsm, { keyId, publicKey }: HsmKeyRef): Promise<HsmKeyTestResult> {
  const uri = await hsm.findKey({ id: keyId }).catch(rethrowAsKeysError);
  if (uri === null) return { kind: 'lacking' };
  const scheme = TEST_SCHEMES[publicKey.asymmetricKeyType ?? ''];
  if (!scheme) return { kind: 'unproved' };
  const tbs = Buffer.concat([Buffer.from('Sealgate looks for a key\0'), randomBytes(CHALLENGE_BYTES)]);
  try {
    const signature = await useLocally(hsm, uri, { do: 'sign', keyId, scheme, tbs });
    return verifySignature({ scheme }, publicKey, tbs, signature)
      ? { kind: 'proved', uri }
      : { kind: 'lacking' };
  } catch (error) {
    if ((error as KeysError).code === 'wrong-key-type') return { kind: 'unproved' };
    throw error;
  }
}

/** Verifies signatures, because a module may hold a different key under this name, for example after a restore. */
function verifyResult(
  { keyId, publicKey }: HsmKeyRef,
  operation: KeyOperation,
  response: Uint8Array,
): Uint8Array {
  if (operation.do !== 'sign' || verifySignature(operation, publicKey, operation.tbs, response))
    return response;
  throw new KeysError('unavailable', `the HSM signed with a key other than ${keyId}`);
}

async function useLocally(hsm: Hsm, uri: string, operation: KeyOperation): Promise<Uint8Array> {
  switch (operation.do) {
    case 'sign':
      return hsm.sign({ uri, scheme: operation.scheme, tbs: operation.tbs }).catch(rethrowAsKeysError);
    case 'unwrapRsa': {
      const { do: _, keyId: __, ...request } = operation;
      const random = randomBytes(operation.lengthBytes);
      return hsm.unwrapRsa({ uri, ...request }).catch((error: Error & { code?: string }) => {
        // A module's verdict on a ciphertext must not leak.
        if (error.code === 'malformed') return random;
        return rethrowAsKeysError(error);
      });
    }
    case 'deriveSharedSecret':
      return hsm
        .deriveSharedSecret({ uri, peerPublicKey: operation.peerPublicKey })
        .catch(rethrowAsKeysError);
  }
}

/**
 * A module that lacks a key the log says it has is the wrong one or was wiped. Treat it as unavailable until the right
 * one is installed.
 */
function rethrowAsKeysError({ code, message }: Error & { readonly code?: string }): never {
  switch (code) {
    case 'malformed':
    case 'wrong-key-type':
      throw new KeysError(code, message);
    case 'not-supported':
      throw new KeysError('wrong-key-type', message);
    default:
      throw new KeysError('unavailable', `the HSM cannot be used: ${message}`);
  }
}
