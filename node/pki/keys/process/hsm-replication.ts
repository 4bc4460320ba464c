/**
 * Copies private keys from this gateway's token to the other gateways' tokens, and takes in theirs
 * (docs/development/adr/0013).
 *
 * The gateway that has a key sends it; there is no request for a key. The token wraps it only for a recipient that its
 * security officer trusts. The wrapped form exists in the two gateways' memory and on the link between them, and is never
 * stored.
 */
import { type KeyObject, randomUUID } from 'node:crypto';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import {
  type GatewayToken,
  KEY_STORE_STREAM,
  type KeyStoreState,
  keyStoreDecider,
  listRecipientTokens,
} from '#domain/cluster/master-key-store.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { HsmKeyUris } from '#domain/pki/keys/key-record.ts';
import { keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import { hsmKeyType } from '#node/pki/hsm/key-types.ts';
import type { HsmKeyType, HsmPort } from '#node/pki/hsm/port.ts';
import type {
  HsmOperation,
  HsmResult,
  ReceivedKey,
  ReceiveOperation,
} from '#node/pki/keys/forwarding-port.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { KeyAlgorithm, ReplicationLimit } from '#node/pki/keys/port.ts';
import { loadSetting, loadState } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { parseSpki, rethrowAsKeysError, testKeyInToken, uriById } from './local-token.ts';
import { generatePkcs8Key } from './pkcs8-keys.ts';

/** After a failure, new keys do not wait for that gateway for this long. */
const SKIP_MS = 30_000;

export type ReplicatingHsm = Pick<
  HsmPort,
  | 'findWrappingLimit'
  | 'lacksTransportKey'
  | 'wrapKey'
  | 'importWrappedKey'
  | 'findKey'
  | 'remove'
  | 'sign'
  | 'unwrapRsa'
  | 'deriveSharedSecret'
>;

export interface HsmReplicationDeps {
  readonly node: string;
  readonly hsm: ReplicatingHsm;
  readonly ledger: Pick<LedgerPort, 'readStream'>;
  forward(gateways: readonly string[], operation: HsmOperation): Promise<HsmResult>;
}

/** A private key in a token: an S/MIME, CA or DKIM key, or one part of an OpenPGP key. */
export interface TokenKeyRef {
  readonly id: string;
  readonly publicKey: KeyObject;
}

export class HsmReplication {
  readonly #deps: HsmReplicationDeps;
  readonly #failedAtMs = new Map<string, number>();

  constructor(deps: HsmReplicationDeps) {
    this.#deps = deps;
  }

  /** Whether a new key of this type is to be wrappable. It is not if the token could not restrict its wrapping. */
  async shouldBeWrappable(type: HsmKeyType): Promise<boolean> {
    const { ledger, hsm } = this.#deps;
    if (!(await loadSetting(ledger, keyStorageSetting)).replicate) return false;
    return (await hsm.findWrappingLimit({ type }).catch(rethrowAsKeysError)) === null;
  }

  /** See `KeysPort.findReplicationLimit`. */
  async findLimit(algorithm: KeyAlgorithm): Promise<ReplicationLimit | null> {
    const { node: self, hsm, forward } = this.#deps;
    const { publicKey } = await generatePkcs8Key(algorithm);
    const type = requireType(parseSpki(publicKey));
    const ownLimit = await hsm.findWrappingLimit({ type }).catch(rethrowAsKeysError);
    if (ownLimit !== null) return { node: self, problem: ownLimit };
    const members = await this.#listMembers();
    const others = (await this.#loadTokens()).tokens.filter(
      ({ node }) => node !== self && members.includes(node),
    );
    for (const { node, wrappingKey, lacks } of others) {
      if (lacks) return { node, problem: `the token lacks ${lacks.mechanism}` };
      if (await hsm.lacksTransportKey({ recipientKey: fromBase64Url(wrappingKey) }).catch(rethrowAsKeysError))
        return {
          node: self,
          problem: 'it trusts another token with the cluster key only; repeat `sealgate hsm trust`',
        };
      try {
        await forward([node], { do: 'receive', keyId: randomUUID(), publicKey });
      } catch (error) {
        if ((error as KeysError).code === 'wrong-key-type')
          return { node, problem: (error as Error).message };
      }
    }
    return null;
  }

  /** Sends a new key before it is used. Returns its URI on each gateway that took it; the others get it later. */
  async sendToAll(key: TokenKeyRef): Promise<HsmKeyUris> {
    const isSkipped = ({ node }: GatewayToken): boolean =>
      performance.now() < (this.#failedAtMs.get(node) ?? Number.NEGATIVE_INFINITY) + SKIP_MS;
    const recipients = (await this.#listRecipients()).filter((recipient) => !isSkipped(recipient));
    const results = await Promise.allSettled(
      recipients.map(async (recipient) => [recipient.node, await this.#send(key, recipient)] as const),
    );
    return Object.fromEntries(
      results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : [])),
    );
  }

  /** See `KeysPort.replicateHsmKey`. Returns the URI of the last key. */
  async sendTo(gateway: string, keys: readonly TokenKeyRef[]): Promise<string> {
    const recipient = (await this.#listRecipients()).find(({ node }) => node === gateway);
    if (!recipient) throw new KeysError('unavailable', `the token does not trust that of ${gateway}`);
    const uris: string[] = [];
    for (const key of keys) uris.push(await this.#send(key, recipient));
    const uri = uris.at(-1);
    if (uri === undefined) throw new KeysError('wrong-key-type', 'the key has no part in a token');
    return uri;
  }

  /** Handles another gateway's offer or delivery of a key. A key counts as received only once it has worked in this token. */
  async receive({ keyId, publicKey: spki, wrapped }: ReceiveOperation): Promise<ReceivedKey> {
    const { hsm } = this.#deps;
    const publicKey = parseSpki(spki);
    const isNew = (await hsm.findKey({ id: keyId }).catch(rethrowAsKeysError)) === null;
    if (isNew) {
      const type = requireType(publicKey);
      // Checked before the key is wrapped, so that a token that cannot protect it never sees it.
      const limit = await hsm.findWrappingLimit({ type }).catch(rethrowAsKeysError);
      if (limit !== null) throw new KeysError('wrong-key-type', limit);
      if (!wrapped) return { uri: null };
      await hsm.importWrappedKey({ id: keyId, type, wrapped }).catch(rethrowAsKeysError);
    }
    const result = await testKeyInToken(hsm, { keyId, publicKey });
    if (result.kind === 'verified') return { uri: result.uri };
    if (isNew) await hsm.remove({ uri: uriById(keyId) }).catch(rethrowAsKeysError);
    throw new KeysError('wrong-key-type', `the key ${keyId} in the token does not match its public key`);
  }

  async #send({ id, publicKey }: TokenKeyRef, { node, wrappingKey }: GatewayToken): Promise<string> {
    const { hsm, forward } = this.#deps;
    const offer = {
      do: 'receive',
      keyId: id,
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
    } as const;
    const call = async (operation: ReceiveOperation): Promise<string | null> => {
      try {
        const { uri } = (await forward([node], operation)) as ReceivedKey;
        this.#failedAtMs.delete(node);
        return uri;
      } catch (error) {
        if ((error as KeysError).code === 'unavailable') this.#failedAtMs.set(node, performance.now());
        throw error;
      }
    };
    const existing = await call(offer); // It has the key already if it shares this token.
    if (existing !== null) return existing;
    const request = {
      uri: uriById(id),
      type: requireType(publicKey),
      recipientKey: fromBase64Url(wrappingKey),
    };
    const wrapped = await hsm.wrapKey(request).catch(rethrowAsKeysError);
    try {
      const uri = await call({ ...offer, wrapped });
      if (uri === null) throw new KeysError('unavailable', `${node} did not import the key`);
      return uri;
    } finally {
      wrapped.privateKey.fill(0);
      wrapped.transportKey.fill(0);
    }
  }

  async #listRecipients(): Promise<GatewayToken[]> {
    const members = await this.#listMembers();
    if (members.length === 0) return [];
    return listRecipientTokens(await this.#loadTokens(), this.#deps.node, members);
  }

  /** Empty on a single gateway. */
  async #listMembers(): Promise<string[]> {
    const cluster = await loadState(this.#deps.ledger, clusterDecider, CLUSTER_STREAM);
    return cluster.status === 'single' ? [] : cluster.members.map(({ node }) => node);
  }

  #loadTokens(): Promise<KeyStoreState> {
    return loadState(this.#deps.ledger, keyStoreDecider, KEY_STORE_STREAM);
  }
}

function requireType(publicKey: KeyObject): HsmKeyType {
  const type = hsmKeyType(publicKey);
  if (!type) throw new KeysError('wrong-key-type', 'this type of key cannot be stored in a token');
  return type;
}
