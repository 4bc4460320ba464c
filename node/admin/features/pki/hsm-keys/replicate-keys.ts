/**
 * Sends the keys in this gateway's token to the gateways that lack them: those that were away when a key was generated,
 * that are new, or whose token was replaced or has just been trusted. Each copy is recorded as that gateway's handle.
 */
import { randomUUID } from 'node:crypto';
import { KEY_STORE_STREAM, keyStoreDecider, listRecipientTokens } from '#domain/cluster/master-key-store.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readKeyStoragePolicy } from '#node/pki/ca/generate-key.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { errorCode, execute, loadState } from '#node/storage/ledger/execute.ts';
import { isSuperseded } from '#projections/own-keys.ts';

const POLL_MS = 5_000;
/** A single key may be broken; this many failures in a row mean that a token or the gateway is unreachable. */
const FAILURES_MAX = 3;

interface ReplicatorDeps extends Pick<ServiceDeps, 'log'> {
  readonly ledger: Pick<ServiceDeps['ledger'], 'identity' | 'readStream' | 'append'>;
  readonly keys: Pick<ServiceDeps['keys'], 'replicateHsmKey'>;
  readonly models: Pick<ServiceDeps['models'], 'ownKeys' | 'gateways'>;
}

/** Returns one round of the job. It rejects with errors from the event log. */
export function createKeyReplicator(deps: ReplicatorDeps, nowMs: () => number): () => Promise<void> {
  const replicator = new KeyReplicator(deps, nowMs);
  return () => replicator.replicate();
}

/** The token of another gateway, and the gateway that sends keys to it. */
interface Transfer {
  readonly self: string;
  readonly gateway: string;
  readonly token: string;
  /** Whether keys that are not recorded as wrappable are tried too. */
  readonly sendsAll: boolean;
}

class KeyReplicator {
  readonly #deps: ReplicatorDeps;
  readonly #nowMs: () => number;
  /** When to retry a failed copy, by receiving gateway, token and key ID. */
  readonly #backoffs = new Map<string, { readonly untilMs: number; readonly waitMs: number }>();
  readonly #lastProblemByGateway = new Map<string, string>();

  constructor(deps: ReplicatorDeps, nowMs: () => number) {
    this.#deps = deps;
    this.#nowMs = nowMs;
  }

  async replicate(): Promise<void> {
    const { ledger, models } = this.#deps;
    const members = models.gateways.members.map(({ node }) => node);
    if (members.length < 2) return;
    const { node: self } = await ledger.identity();
    const keyStore = await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM);
    const recipients = listRecipientTokens(keyStore, self, members);
    // A key that is not recorded as wrappable may still be wrappable in this token, or in part, like a renewed older OpenPGP key.
    const sendsAll = (await readKeyStoragePolicy({ ledger })).replicate === true;
    for (const { node: gateway, token } of recipients)
      await this.#sendMissingKeys({ self, gateway, token, sendsAll });
  }

  async #sendMissingKeys({ self, gateway, token, sendsAll }: Transfer): Promise<void> {
    const { keys, models, log } = this.#deps;
    let sent = 0;
    let failures = 0;
    for (const key of [...models.ownKeys.all()]) {
      const { keyId, resident, wrappable } = key.facts;
      const isMissing = resident?.[self] && !resident[gateway];
      if (!isMissing || !(wrappable || sendsAll) || isSuperseded(key)) continue;
      const copyId = `${gateway} ${token} ${keyId}`;
      if (this.#nowMs() < (this.#backoffs.get(copyId)?.untilMs ?? 0)) continue;
      const result = await keys.replicateHsmKey({ keyId, gateway }).catch((error: Error) => error);
      if (result instanceof Error) {
        const isPermanent = errorCode(result) !== 'unavailable';
        this.#backOff(copyId, { isPermanent });
        if (wrappable) this.#reportProblem(gateway, keyId, result.message);
        if (!isPermanent && ++failures === FAILURES_MAX) break;
        continue;
      }
      await this.#recordCopy(self, keyId, { gateway, uri: result });
      this.#backoffs.delete(copyId);
      this.#lastProblemByGateway.delete(gateway);
      failures = 0;
      sent += 1;
    }
    if (sent > 0) log.info({ gateway, keys: sent }, 'HSM keys copied to another gateway');
  }

  /** A permanent failure, such as a key that cannot be wrapped, is retried with exponential backoff. */
  #backOff(copyId: string, { isPermanent }: { isPermanent: boolean }): void {
    const previousMs = this.#backoffs.get(copyId)?.waitMs;
    const waitMs = isPermanent ? Math.min(2 * (previousMs ?? MINUTE_MS), DAY_MS) : 2 * POLL_MS;
    this.#backoffs.set(copyId, { untilMs: this.#nowMs() + waitMs, waitMs });
  }

  /** Logs a gateway's problem once, not for every key. */
  #reportProblem(gateway: string, keyId: string, problem: string): void {
    if (this.#lastProblemByGateway.get(gateway) !== problem)
      this.#deps.log.warn({ gateway, keyId, problem }, 'an HSM key could not be copied to another gateway');
    this.#lastProblemByGateway.set(gateway, problem);
  }

  async #recordCopy(self: string, keyId: string, handle: { gateway: string; uri: string }): Promise<void> {
    const at = this.#nowMs();
    const meta = {
      requestId: randomUUID(),
      actor: `node/${self}`,
      reason: 'copied to a trusted token',
      atMs: at,
    };
    const command = { type: 'AddKeyHandle', ...handle, at } as const;
    await execute(this.#deps.ledger, keyRecordDecider, keyStream(keyId), command, meta);
  }
}

export function createKeyReplicationJob(deps: ReplicatorDeps & Pick<ServiceDeps, 'settings'>): Job {
  const replicate = createKeyReplicator(deps, Date.now);
  const run = async (): Promise<void> => (deps.settings.hsm ? replicate() : undefined);
  return { name: 'replicate HSM keys', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}
