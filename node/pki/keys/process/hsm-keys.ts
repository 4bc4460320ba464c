/**
 * Operations on keys in a hardware security module (HSM), performed locally if this gateway can reach the key and
 * otherwise by another gateway.
 *
 * If none can, the result is `unavailable` and the caller waits; another key is never substituted. The ciphertext
 * affects neither an operation's route nor its outcome: an invalid one yields random bytes (see `unwrapRsa`).
 */

import { createPublicKey, type KeyObject } from 'node:crypto';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { HsmKeyUris, HsmParts, MovedKey } from '#domain/pki/keys/key-record.ts';
import { KEY_NOT_IN_HSM_MESSAGE } from '#domain/policy/planning/quarantine-reason.ts';
import { verifySignature } from '#node/formats/crypto/x509/signature-algorithm.ts';
import { KEY_WITHOUT_HSM } from '#node/pki/hsm/hsm-problem.ts';
import { hsmKeyType, toHsmKeyType } from '#node/pki/hsm/key-types.ts';
import type { HsmKeyType, HsmPort } from '#node/pki/hsm/port.ts';
import type { ForwardedOperationsPort, HsmOperation, HsmResult } from '#node/pki/keys/forwarding-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type {
  GeneratedHsmKey,
  HsmKeyTestResult,
  HsmKeyUsage,
  KeyAlgorithm,
  ReplicationLimit,
} from '#node/pki/keys/port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { decryptsWithKey, holdsKey, type KeyOperation } from './hsm-proof.ts';
import { HsmReplication, type ReplicatingHsm } from './hsm-replication.ts';
import { parseSpki, performLocally, rethrowAsKeysError, testKeyInToken, uriById } from './local-token.ts';

export interface HsmKeyRef {
  /** `hsm` marks a key that is stored in an HSM. */
  readonly form: 'hsm';
  readonly keyId: string;
  readonly publicKey: KeyObject;
  readonly uriByGateway: HsmKeyUris;
  /** For the primary key or a subkey of the OpenPGP key `keyId`: its id in the token. */
  readonly part?: string;
}

export interface HsmLocation {
  readonly uriByGateway: HsmKeyUris;
  /** For an OpenPGP key. */
  readonly parts: HsmParts | undefined;
}

export interface HsmOpenPgpRef {
  readonly form: 'hsm-openpgp';
  readonly keyId: string;
  /** Binary transferable public key. */
  readonly publicKey: Uint8Array;
  readonly uriByGateway: HsmKeyUris;
  readonly parts: HsmParts;
}

type Hsm = ReplicatingHsm & Pick<HsmPort, 'wrappingKey' | 'generate' | 'importKey'>;

export interface HsmKeysDeps {
  /** This gateway's name in key records. */
  readonly node: string;
  /** Null if this gateway has no HSM. */
  readonly hsm: Hsm | null;
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  /** Forwards to one of these gateways, or to any other if null. Rejects like KeysPort. */
  forward(gateways: readonly string[] | null, operation: HsmOperation): Promise<HsmResult>;
}

interface KeyToImport {
  readonly id: string;
  readonly key: KeyObject;
  readonly decrypts: boolean;
}

/** Long enough to sign and record a new OpenPGP key. */
const UNRECORDED_MS = 10 * MINUTE_MS;

export class HsmKeys {
  readonly #deps: HsmKeysDeps;
  /** Null if this gateway has no HSM. */
  readonly #replication: HsmReplication | null;
  readonly #forwarded = new OperationCounter();
  readonly #served = new Map<string, OperationCounter>();
  /** Ids of the keys just generated for other gateways. An OpenPGP key signs itself before it is recorded. */
  readonly #unrecorded = new Set<string>();

  constructor(deps: HsmKeysDeps) {
    this.#deps = deps;
    this.#replication = deps.hsm && new HsmReplication({ ...deps, hsm: deps.hsm });
  }

  /** Generates the key in this gateway's HSM, or in another gateway's if it has none or is not among `gateways`. */
  async generate(
    keyId: string,
    algorithm: KeyAlgorithm,
    gateways: readonly string[] | null = null,
  ): Promise<GeneratedHsmKey> {
    const { node, hsm } = this.#deps;
    if (hsm && (gateways?.includes(node) ?? true))
      return this.#generateLocally(hsm, keyId, algorithm, { isNew: true });
    return (await this.#forward(gateways, { do: 'generate', keyId, algorithm })) as GeneratedHsmKey;
  }

  /** Copies private keys into this gateway's token and uses each there. If one fails, none is left behind. Returns the last one's URI. */
  async import(keys: readonly KeyToImport[]): Promise<MovedKey> {
    const { node, hsm } = this.#deps;
    if (!hsm) throw new KeysError('unavailable', 'no HSM is set up on this gateway');
    const added: string[] = [];
    let uri = '';
    let isWrappable = true;
    try {
      for (const { id, key, decrypts } of keys) {
        // A gateway that shares this token may depend on a key that is already there.
        const found = await hsm.findKey({ id }).catch(rethrowAsKeysError);
        const wrappable = await this.#shouldBeWrappable(hsmKeyType(key));
        isWrappable &&= wrappable;
        uri = found ?? (await importIntoToken(hsm, id, key, wrappable));
        if (found === null) added.push(uri);
        await verifyImportedKey(hsm, uri, { id, key, decrypts });
      }
      return isWrappable ? { gateway: node, uri, wrappable: true } : { gateway: node, uri };
    } catch (error) {
      for (const addedUri of added) await hsm.remove({ uri: addedUri }).catch(() => {}); // A retry finds what remains.
      throw error;
    }
  }

  /** The caller must verify a signature over a `prehashed` input. */
  async perform(key: HsmKeyRef, request: KeyOperation): Promise<Uint8Array> {
    const { keyId, part, uriByGateway } = key;
    const operation = part === undefined ? request : { ...request, keyId, part };
    const { node, hsm } = this.#deps;
    const uri = uriByGateway[node];
    const otherGateways = Object.keys(uriByGateway).filter((gateway) => gateway !== node);
    if (uri !== undefined && hsm) {
      try {
        return verifyResult(key, operation, await performLocally(hsm, part ? uriById(part) : uri, operation));
      } catch (error) {
        // A recorded URI only proves that the module can sign. Another gateway's may have a mechanism that this one lacks.
        const { code } = error as KeysError;
        if ((code !== 'unavailable' && code !== 'wrong-key-type') || otherGateways.length === 0) throw error;
      }
    }
    try {
      if (otherGateways.length === 0) throw unreachableKeyError(keyId, hsm);
      return verifyResult(key, operation, (await this.#forward(otherGateways, operation)) as Uint8Array);
    } catch (error) {
      if ((error as KeysError).code !== 'unavailable' || uri !== undefined || !hsm) throw error;
      // The key's token may have been moved here. Verify it first, since a different key of that name would decrypt
      // every message to random bytes.
      const found = await testKeyInToken(hsm, key).catch(() => null);
      if (!found || found.kind === 'missing') throw error;
      return verifyResult(key, operation, await performLocally(hsm, uriById(part ?? keyId), operation));
    }
  }

  /** Whether new RSA keys reach the other tokens, but those of this type would not. */
  async replicatesOnlyAsRsa(type: HsmKeyType): Promise<boolean> {
    return (await this.#shouldBeWrappable('rsa')) && !(await this.#shouldBeWrappable(type));
  }

  /** See `KeysPort.findReplicationLimit`. */
  async findReplicationLimit(algorithm: KeyAlgorithm): Promise<ReplicationLimit | null> {
    if (!this.#replication) throw new KeysError('unavailable', 'no HSM is set up on this gateway');
    return this.#replication.findLimit(algorithm);
  }

  /** See `KeysPort.replicateHsmKey`. `keys` are the key itself, or the parts of an OpenPGP key. */
  async replicate(gateway: string, keys: readonly HsmKeyRef[]): Promise<string> {
    if (!this.#replication) throw new KeysError('unavailable', 'no HSM is set up on this gateway');
    const tokenKeys = keys.map(({ keyId, part, publicKey }) => ({ id: part ?? keyId, publicKey }));
    return this.#replication.sendTo(gateway, tokenKeys);
  }

  /** See `KeysPort.testHsmKey`. */
  async test(key: HsmKeyRef): Promise<HsmKeyTestResult> {
    const { node, hsm } = this.#deps;
    if (!hsm) return { kind: 'missing' };
    const found = await testKeyInToken(hsm, key);
    if (found.kind !== 'missing' || key.uriByGateway[node] === undefined) return found;
    // A module whose store is unavailable may appear empty, as SoftHSM does. It then has no wrapping key and cannot
    // create one, so this throws.
    await hsm.wrappingKey({}).catch(rethrowAsKeysError);
    return testKeyInToken(hsm, key);
  }

  /**
   * Serves operations forwarded by other gateways. `findLocation` consults the log and rejects with `no-such-key` for a
   * non-HSM key.
   */
  createForwardedOperationsPort(
    findLocation: (keyId: string) => Promise<HsmLocation>,
  ): ForwardedOperationsPort {
    return {
      performForGateway: ({ gateway, operation }) => {
        const counter = this.#served.get(gateway) ?? new OperationCounter();
        this.#served.set(gateway, counter);
        return counter.run(() => this.#performForGateway(operation, findLocation));
      },
    };
  }

  usage(): HsmKeyUsage {
    const served = [...this.#served].map(([gateway, { counts }]) => ({ gateway, ...counts }));
    return { forwarded: this.#forwarded.counts, asked: served };
  }

  async #performForGateway(
    operation: HsmOperation,
    findLocation: (keyId: string) => Promise<HsmLocation>,
  ): Promise<HsmResult> {
    const { node, hsm } = this.#deps;
    if (!hsm || !this.#replication) throw new KeysError('no-such-key', `${node} has no HSM`);
    if (operation.do === 'receive') return this.#replication.receive(operation);
    const { keyId } = operation;
    if (operation.do === 'generate') {
      const isNew = (await hsm.findKey({ id: keyId }).catch(rethrowAsKeysError)) === null;
      const created = await this.#generateLocally(hsm, keyId, operation.algorithm, { isNew });
      if (isNew) this.#unrecorded.add(keyId);
      setTimeout(() => this.#unrecorded.delete(keyId), UNRECORDED_MS).unref();
      return created;
    }
    const { part } = operation;
    if (part !== undefined && this.#unrecorded.has(part))
      return performLocally(hsm, uriById(part), operation);
    const { uriByGateway, parts } = await findLocation(keyId);
    const uri = uriByGateway[node];
    if (uri === undefined || (part !== undefined && !Object.values(parts ?? {}).includes(part)))
      throw new KeysError('no-such-key', `the HSM of ${node} does not have this key`);
    return performLocally(hsm, part ? uriById(part) : uri, operation);
  }

  /** An existing key is not sent, or another gateway could obtain it, unrecorded, by asking for it to be generated. */
  async #generateLocally(
    hsm: Hsm,
    keyId: string,
    algorithm: KeyAlgorithm,
    { isNew }: { isNew: boolean },
  ): Promise<GeneratedHsmKey> {
    const wrappable = await this.#shouldBeWrappable(toHsmKeyType(algorithm.type));
    const { publicKey, uri } = await hsm
      .generate({ id: keyId, algorithm, wrappable })
      .catch(rethrowAsKeysError);
    const created = { keyId, publicKey, gateway: this.#deps.node, uri };
    if (!wrappable || !this.#replication) return created;
    if (!isNew) return { ...created, wrappable };
    const copies = await this.#replication.sendToAll({ id: keyId, publicKey: parseSpki(publicKey) });
    return { ...created, wrappable, copies };
  }

  async #shouldBeWrappable(type: HsmKeyType | null): Promise<boolean> {
    if (!type || !this.#replication) return false;
    return this.#replication.shouldBeWrappable(type);
  }

  #forward(gateways: readonly string[] | null, operation: HsmOperation): Promise<HsmResult> {
    return this.#forwarded.run(() => this.#deps.forward(gateways, operation));
  }
}

class OperationCounter {
  #operations = 0;
  #failed = 0;

  get counts(): { operations: number; failed: number } {
    return { operations: this.#operations, failed: this.#failed };
  }

  async run<T>(operation: () => Promise<T>): Promise<T> {
    this.#operations += 1;
    try {
      return await operation();
    } catch (error) {
      this.#failed += 1;
      throw error;
    }
  }
}

export function createHsmKeyRef(keyId: string, publicKey: Uint8Array, uriByGateway: HsmKeyUris): HsmKeyRef {
  return { form: 'hsm', keyId, publicKey: parseSpki(publicKey), uriByGateway };
}

const unreachableKeyError = (keyId: string, hsm: Hsm | null): KeysError =>
  hsm
    ? new KeysError(
        'unavailable',
        `key ${keyId} was made in an HSM, and ${KEY_NOT_IN_HSM_MESSAGE}`,
        'hsm-key-lost',
      )
    : new KeysError('unavailable', `key ${keyId} ${KEY_WITHOUT_HSM}`, 'hsm-key-missing');

async function importIntoToken(hsm: Hsm, id: string, key: KeyObject, wrappable: boolean): Promise<string> {
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  return hsm
    .importKey({ id, pkcs8, wrappable })
    .catch(rethrowAsKeysError)
    .finally(() => pkcs8.fill(0));
}

async function verifyImportedKey(hsm: Hsm, uri: string, { id, key, decrypts }: KeyToImport): Promise<void> {
  const tested = { keyId: id, publicKey: createPublicKey(key) };
  const perform = (operation: KeyOperation) => performLocally(hsm, uri, operation);
  const isUsable =
    (await holdsKey(tested, perform)) && (!decrypts || (await decryptsWithKey(tested, perform)));
  if (!isUsable)
    throw new KeysError('wrong-key-type', 'the token accepts the key but returns incorrect results with it');
}

/** Verifies signatures, because a module may hold a different key under this name, for example after a restore. */
function verifyResult(
  { keyId, publicKey }: HsmKeyRef,
  operation: KeyOperation,
  response: Uint8Array,
): Uint8Array {
  if (
    operation.do !== 'sign' ||
    operation.prehashed ||
    verifySignature(operation, publicKey, operation.tbs, response)
  )
    return response;
  throw wrongKeyError(keyId);
}

export const wrongKeyError = (keyId: string): KeysError =>
  new KeysError('unavailable', `the HSM signed with a key other than ${keyId}`);
