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
export function createKeyReplicator(
  { ledger, keys, models, log }: ReplicatorDeps,
  nowMs: () => number,
): () => Promise<void> {
  /** When to retry a failed copy, by receiving gateway, token and key ID. */
  const backoffs = new Map<string, { readonly untilMs: number; readonly waitMs: number }>();
  const lastProblemByGateway = new Map<string, string>();

  /** A permanent failure, such as a key that cannot be wrapped, is retried with exponential backoff. */
  function backOff(name: string, isPermanent: boolean): void {
    const previousMs = backoffs.get(name)?.waitMs;
    const waitMs = isPermanent ? Math.min(2 * (previousMs ?? MINUTE_MS), DAY_MS) : 2 * POLL_MS;
    backoffs.set(name, { untilMs: nowMs() + waitMs, waitMs });
  }

  /** Logs a gateway's problem once, not for every key. */
  function reportProblem(gateway: string, keyId: string, problem: string): void {
    if (lastProblemByGateway.get(gateway) !== problem)
      log.warn({ gateway, keyId, problem }, 'an HSM key could not be copied to another gateway');
    lastProblemByGateway.set(gateway, problem);
  }

  async function recordCopy(
    self: string,
    keyId: string,
    handle: { gateway: string; uri: string },
  ): Promise<void> {
    const at = nowMs();
    const meta = {
      requestId: randomUUID(),
      actor: `node/${self}`,
      reason: 'copied to a trusted token',
      atMs: at,
    };
    await execute(ledger, keyRecordDecider, keyStream(keyId), { type: 'AddKeyHandle', ...handle, at }, meta);
  }

  async function sendMissingKeys(
    self: string,
    gateway: string,
    token: string,
    sendsAll: boolean,
  ): Promise<void> {
    let sent = 0;
    let failures = 0;
    for (const key of [...models.ownKeys.all()]) {
      const { keyId, resident, wrappable } = key.facts;
      if (!resident?.[self] || resident[gateway] || !(wrappable || sendsAll) || isSuperseded(key)) continue;
      const name = `${gateway} ${token} ${keyId}`;
      if (nowMs() < (backoffs.get(name)?.untilMs ?? 0)) continue;
      const uri = await keys.replicateHsmKey({ keyId, gateway }).catch((error: Error) => error);
      if (uri instanceof Error) {
        const isPermanent = errorCode(uri) !== 'unavailable';
        backOff(name, isPermanent);
        if (wrappable) reportProblem(gateway, keyId, uri.message);
        if (!isPermanent && ++failures === FAILURES_MAX) break;
        continue;
      }
      await recordCopy(self, keyId, { gateway, uri });
      backoffs.delete(name);
      lastProblemByGateway.delete(gateway);
      failures = 0;
      sent += 1;
    }
    if (sent > 0) log.info({ gateway, keys: sent }, 'HSM keys copied to another gateway');
  }

  return async () => {
    const members = models.gateways.members.map(({ node }) => node);
    if (members.length < 2) return;
    const { node: self } = await ledger.identity();
    const recipients = listRecipientTokens(
      await loadState(ledger, keyStoreDecider, KEY_STORE_STREAM),
      self,
      members,
    );
    // A key that is not recorded as wrappable may still be wrappable in this token, or in part, like a renewed older OpenPGP key.
    const sendsAll = (await readKeyStoragePolicy({ ledger })).replicate === true;
    for (const { node, token } of recipients) await sendMissingKeys(self, node, token, sendsAll);
  };
}

export function createKeyReplicationJob(deps: ReplicatorDeps & Pick<ServiceDeps, 'settings'>): Job {
  const replicate = createKeyReplicator(deps, Date.now);
  const run = async (): Promise<void> => (deps.settings.hsm ? replicate() : undefined);
  return { name: 'replicate HSM keys', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}
