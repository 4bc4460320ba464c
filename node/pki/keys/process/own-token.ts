/** Tells the other gateways this one's security module: its wrapping key, and whose keys are marked as trusted there. */

import {
  type GatewayToken,
  isSameToken,
  KEY_HOME_STREAM,
  type KeyHomeState,
  keyHomeDecider,
} from '#domain/cluster/key-home.ts';
import { fromBase64Url, toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { HsmPort, HsmStatus, HsmUse } from '#node/pki/hsm/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export interface OwnTokenPorts {
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly hsm: Pick<HsmPort, 'status' | 'wrappingKey' | 'isTrusted' | 'ignoredGuard'>;
}

type TokenFacts = Omit<GatewayToken, 'node' | 'trusts'>;

export class OwnToken {
  readonly #ports: OwnTokenPorts;
  /** Of the token that answered first: it is another one only after a restart. */
  #known: TokenFacts | null = null;
  #lacksClusterKey = false;

  constructor(ports: OwnTokenPorts) {
    this.#ports = ports;
  }

  /**
   * A copy may have the serial number of its original, as SoftHSM's has. It shows only by lacking a key that the other has made. Then it
   * is told as a token of its own, and so everybody sees which trust is missing.
   */
  noteClusterKey(isThere: boolean): void {
    this.#lacksClusterKey = !isThere;
  }

  /** What the log says after it. Rejects with the errors of the log and the security module. */
  async tell(): Promise<KeyHomeState> {
    const { node, ledger, hsm } = this.#ports;
    const stored = await ledger.readStream(KEY_HOME_STREAM);
    const state = foldStream(keyHomeDecider, stored);
    this.#known ??= await this.#ask().catch((error: Error) => {
      // A token that has the key serves on, also when it is too full for a trial.
      if (state.home === 'token') return null;
      throw error;
    });
    if (!this.#known) return state;
    const { wrappingKey } = this.#known;
    const told = state.tokens.find((one) => one.node === node);
    const before = told?.wrappingKey === wrappingKey ? told.trusts : [];
    const trusts: string[] = [];
    for (const other of state.tokens) {
      if (other.node === node) continue;
      const asked = hsm.isTrusted({ publicKey: fromBase64Url(other.wrappingKey) });
      // A token that is away has withdrawn nothing.
      if (await (before.includes(other.node) ? asked.catch(() => true) : asked)) trusts.push(other.node);
    }
    const at = Date.now();
    const own = { node, ...this.#known, trusts };
    const isCopy =
      this.#lacksClusterKey && state.tokens.some((one) => one.node !== node && isSameToken(one, own));
    const token = isCopy ? `${own.token};x-copy-on=${encodeURIComponent(node)}` : own.token;
    const command = { type: 'TellToken', ...own, token, at } as const;
    // The same may be told once more: of a gateway whose token was replaced.
    const requestId = `token|${node}|${stored.length}`;
    const meta = { requestId, actor: `node/${node}`, reason: '', atMs: at };
    const done = await execute(ledger, keyHomeDecider, KEY_HOME_STREAM, command, meta);
    return done.kind === 'done' ? done.state : state;
  }

  async #ask(): Promise<TokenFacts | null> {
    const { hsm } = this.#ports;
    const { state, token, lacks } = await hsm.status({});
    if (state !== 'ready' || !token) return null;
    const facts = { token: tokenUri(token), wrappingKey: toBase64Url(await hsm.wrappingKey({})) };
    const lacking = (wanted: HsmUse) => lacks.find(({ use }) => use === wanted)?.mechanism;
    // A token that gives the key to whoever has the PIN cannot hold it either.
    const toSeal = lacking('seal') ?? (await hsm.ignoredGuard({}));
    if (toSeal) return { ...facts, lacks: { to: 'seal', mechanism: toSeal } };
    const toShare = lacking('move-sealing-key');
    return toShare ? { ...facts, lacks: { to: 'share', mechanism: toShare } } : facts;
  }
}

/** RFC 7512. */
function tokenUri({ label, manufacturer, model, serial }: NonNullable<HsmStatus['token']>): string {
  const parts = { token: label, manufacturer, model, serial };
  const named = Object.entries(parts).filter(([, value]) => value !== '');
  return `pkcs11:${named.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join(';')}`;
}
