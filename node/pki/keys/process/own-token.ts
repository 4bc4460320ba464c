/** Publishes this gateway's HSM to the other gateways: its wrapping key, and whose keys it trusts. */
import {
  type GatewayToken,
  isSameToken,
  KEY_STORE_STREAM,
  type KeyStoreState,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { HsmCapability, HsmPort, HsmStatus, SealingRestriction } from '#node/pki/hsm/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface OwnTokenPorts {
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly hsm: Pick<
    HsmPort,
    | 'status'
    | 'wrappingKey'
    | 'isTrusted'
    | 'lacksTransportKey'
    | 'findUnenforcedProtection'
    | 'findSealingLimit'
  >;
}

type TokenFacts = Omit<GatewayToken, 'node' | 'trusts'>;

export class OwnToken {
  readonly #ports: OwnTokenPorts;
  /** Read once for each token. */
  #tokenFacts: TokenFacts | null = null;
  #lacksClusterKey = false;
  #peersWithoutTransportKey: readonly string[] = [];

  constructor(ports: OwnTokenPorts) {
    this.#ports = ports;
  }

  /**
   * A copy can have the same serial number as its original, as with SoftHSM, and is recognisable only by lacking a key
   * that the original generated. It is then published as a separate token, which shows which trust is missing.
   */
  setHasClusterKey(hasKey: boolean): void {
    this.#lacksClusterKey = !hasKey;
  }

  get lacksClusterKey(): boolean {
    return this.#lacksClusterKey;
  }

  /** See `KeysPort.listPeersWithoutTransportKey`. */
  get peersWithoutTransportKey(): readonly string[] {
    return this.#peersWithoutTransportKey;
  }

  /** A token that does not respond has not been replaced. */
  async forgetIfReplaced(): Promise<void> {
    const wrappingKey = await this.#ports.hsm.wrappingKey({}).catch(() => null);
    if (wrappingKey && toBase64Url(wrappingKey) !== this.#tokenFacts?.wrappingKey) this.#tokenFacts = null;
  }

  /** Returns the resulting state. Rejects with errors from the log or the HSM. */
  async publish(): Promise<KeyStoreState> {
    const { node, ledger } = this.#ports;
    const stored = await ledger.readStream(KEY_STORE_STREAM);
    const state = foldStream(keyStoreDecider, stored);
    this.#tokenFacts ??= await this.#readToken().catch((error: Error) => {
      // A token that holds the key stays in service even if it is too full for a test key.
      if (state.home === 'token') return null;
      throw error;
    });
    const facts = this.#tokenFacts;
    if (!facts) return state;
    const trusts = await this.#listTrustedPeers(state.tokens, facts.wrappingKey);
    await this.#checkTransportKeys(state.tokens.filter((other) => trusts.includes(other.node)));
    const at = Date.now();
    const own = { node, ...facts, trusts };
    const isCopy =
      this.#lacksClusterKey && state.tokens.some((item) => item.node !== node && isSameToken(item, own));
    const token = isCopy ? `${own.token};x-copy-on=${encodeURIComponent(node)}` : own.token;
    const command = { type: 'PublishToken', ...own, token, at } as const;
    // The same facts may need publishing again after another gateway's token was replaced.
    const requestId = `token|${node}|${stored.length}`;
    const meta = { requestId, actor: `node/${node}`, reason: '', atMs: at };
    const result = await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, command, meta);
    return result.kind === 'done' ? result.state : state;
  }

  /** The gateways whose tokens are trusted by ours, which has `wrappingKey`. */
  async #listTrustedPeers(tokens: readonly GatewayToken[], wrappingKey: string): Promise<string[]> {
    const { node, hsm } = this.#ports;
    const published = tokens.find((item) => item.node === node);
    const previousTrusts = published?.wrappingKey === wrappingKey ? published.trusts : [];
    const trusts: string[] = [];
    for (const other of tokens) {
      if (other.node === node) continue;
      const pending = hsm.isTrusted({ publicKey: fromBase64Url(other.wrappingKey) });
      // An unreachable token has not withdrawn its trust.
      const isTrusted = await (previousTrusts.includes(other.node) ? pending.catch(() => true) : pending);
      if (isTrusted) trusts.push(other.node);
    }
    return trusts;
  }

  /** While the token does not respond, the last result stands. */
  async #checkTransportKeys(trusted: readonly GatewayToken[]): Promise<void> {
    const peers: string[] = [];
    for (const { node, wrappingKey } of trusted) {
      const isLacking = await this.#ports.hsm
        .lacksTransportKey({ recipientKey: fromBase64Url(wrappingKey) })
        .catch(() => this.#peersWithoutTransportKey.includes(node));
      if (isLacking) peers.push(node);
    }
    this.#peersWithoutTransportKey = peers;
  }

  async #readToken(): Promise<TokenFacts | null> {
    const { hsm } = this.#ports;
    const { state, token, lacks } = await hsm.status({});
    if (state !== 'ready' || !token) return null;
    const facts = { token: tokenUri(token), wrappingKey: toBase64Url(await hsm.wrappingKey({})) };
    const missingMechanism = (capability: HsmCapability) =>
      lacks.find(({ use }) => use === capability)?.mechanism;
    const limit = missingMechanism('seal') ? null : await hsm.findSealingLimit({});
    // The prefix distinguishes a rejected attribute from an ignored one, which is reported by its bare name.
    const describeLimit = (operation: SealingRestriction['operation']) =>
      limit?.operation === operation ? `support for ${limit.rejected}` : null;
    // A token that reveals keys to anyone with the PIN cannot hold the cluster key either.
    const missingForSealing =
      missingMechanism('seal') ?? describeLimit('seal') ?? (await hsm.findUnenforcedProtection({}));
    if (missingForSealing) return { ...facts, lacks: { to: 'seal', mechanism: missingForSealing } };
    const missingForSharing = missingMechanism('move-sealing-key') ?? describeLimit('share');
    return missingForSharing ? { ...facts, lacks: { to: 'share', mechanism: missingForSharing } } : facts;
  }
}

/** RFC 7512. */
function tokenUri({ label, manufacturer, model, serial }: NonNullable<HsmStatus['token']>): string {
  const parts = { token: label, manufacturer, model, serial };
  const present = Object.entries(parts).filter(([, value]) => value !== '');
  return `pkcs11:${present.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join(';')}`;
}
