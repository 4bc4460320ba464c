/**
 * Keeps this gateway's recorded key handles in line with its HSM. It records a handle for a key created on another
 * gateway if the local HSM has it too (a network HSM, a device group or a cloned token). It withdraws a handle if the
 * HSM responds but no longer has the key, or if no HSM is configured. An unreachable HSM changes nothing. `keys` proves
 * each handle with a signature. A handle is the key's PKCS #11 URI; `resident` maps each gateway to its handle.
 *
 * A key that was moved into an HSM is copied into this gateway's token too, for as long as its sealed copy exists.
 *
 * A missing key is retried with backoff: devices in a group take a moment to replicate a key, and most tokens never get
 * it. The newest of this gateway's own handles is checked every minute, since another token or an older copy would lack
 * it. All are checked if that one fails, and once a day.
 */
import { randomUUID } from 'node:crypto';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import {
  type HsmKeyUris,
  hasSealedCopy,
  type KeyCommand,
  keyRecordDecider,
  keyStream,
} from '#domain/pki/keys/key-record.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { HsmKeyTestResult } from '#node/pki/keys/port.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import { errorCode, execute } from '#node/storage/ledger/execute.ts';

const POLL_MS = 5_000;
const RETRY_MS_MIN = 60_000;
const RETRY_MS_MAX = DAY_MS;
/** The backoff limit for a key that no gateway can reach, because messages are waiting for it. */
const UNREACHABLE_RETRY_MS_MAX = 10 * MINUTE_MS;
/** A single key may be broken; this many failures in a row mean that the HSM is unreachable. */
const FAILURES_MAX = 3;

interface HandleDeps {
  readonly ledger: Pick<ServiceDeps['ledger'], 'identity' | 'readStream' | 'append'>;
  readonly keys: Pick<ServiceDeps['keys'], 'testHsmKey' | 'copyToHsm'>;
  readonly models: Pick<ServiceDeps['models'], 'ownKeys'>;
}

export interface HandleCheckResult {
  /** Keys found for which this gateway had no handle, or a handle for another token. */
  readonly added: number;
  /** Keys that have no handle on this gateway and are not in its token. */
  readonly lacking: number;
  /** Keys that had a handle on this gateway but are no longer in its token. */
  readonly withdrawn: number;
}

interface HsmKey {
  readonly keyId: string;
  readonly resident: HsmKeyUris;
  readonly isCopyable: boolean;
}

type Outcome = 'unchanged' | keyof HandleCheckResult;

export class HandleReconciler {
  readonly #deps: HandleDeps;
  readonly #nowMs: () => number;
  readonly #backoffByKey = new Map<string, { readonly atMs: number; readonly waitMs: number }>();
  #newestCheckedAtMs = Number.NEGATIVE_INFINITY;
  #allCheckedAtMs: number;

  constructor(deps: HandleDeps, nowMs: () => number) {
    this.#deps = deps;
    this.#nowMs = nowMs;
    this.#allCheckedAtMs = nowMs();
  }

  /**
   * Checks the keys that are `due`, those that this gateway has a handle for (`own`), or `all` HSM keys. Rejects with
   * errors from the event log and `keys`.
   */
  async check(scope: 'due' | 'own' | 'all'): Promise<HandleCheckResult> {
    const { node } = await this.#deps.ledger.identity();
    const hsmKeys = listHsmKeys(this.#deps.models);
    const hasLocalHandle = ({ resident }: HsmKey): boolean => Object.hasOwn(resident, node);
    const shouldCheckOwn =
      scope !== 'due' || (await this.#needsFullCheck(hsmKeys.findLast(hasLocalHandle), node));
    const isSkipped = (key: HsmKey): boolean =>
      !hasLocalHandle(key) && (scope === 'own' || (scope === 'due' && !this.#isDue(key)));
    const candidates = shouldCheckOwn ? hsmKeys : hsmKeys.filter((key) => !hasLocalHandle(key));
    const { counts, failures } = await this.#reconcileAll(candidates, node, isSkipped);
    if (shouldCheckOwn) this.#allCheckedAtMs = this.#nowMs();
    if (failures.length > 0) throw failures[0];
    return counts;
  }

  async #recordCommand(keyId: string, command: KeyCommand & { gateway: string }, reason: string) {
    // A random request ID, because a handle may come and go many times. The decider ignores no-op commands.
    const meta = { requestId: randomUUID(), actor: `node/${command.gateway}`, reason, atMs: command.at };
    await execute(this.#deps.ledger, keyRecordDecider, keyStream(keyId), command, meta);
  }

  async #findOrCopy({ keyId, isCopyable }: HsmKey): Promise<HsmKeyTestResult> {
    const result = await this.#deps.keys.testHsmKey({ keyId });
    if (result.kind !== 'missing' || !isCopyable) return result;
    try {
      return { kind: 'verified', uri: (await this.#deps.keys.copyToHsm({ keyId })).uri };
    } catch (error) {
      // The token may be full or write-protected. It has just responded, so the key still counts as missing.
      if (errorCode(error) === null) throw error;
      return result;
    }
  }

  async #reconcile(key: HsmKey, gateway: string): Promise<Outcome> {
    const { keyId, resident } = key;
    const result = await this.#findOrCopy(key);
    const recordedUri = resident[gateway];
    const at = this.#nowMs();
    if (result.kind === 'verified') {
      const { uri } = result;
      if (uri !== recordedUri)
        await this.#recordCommand(
          keyId,
          { type: 'AddKeyHandle', gateway, uri, at },
          'its security module has this key',
        );
      this.#backoffByKey.delete(keyId);
      return uri === recordedUri ? 'unchanged' : 'added';
    }
    if (recordedUri !== undefined && result.kind === 'unverified') return 'unchanged';
    const previousWaitMs = this.#backoffByKey.get(keyId)?.waitMs;
    const waitMs = previousWaitMs === undefined ? RETRY_MS_MIN : Math.min(2 * previousWaitMs, RETRY_MS_MAX);
    this.#backoffByKey.set(keyId, { atMs: at, waitMs });
    if (recordedUri === undefined) return 'lacking';
    await this.#recordCommand(
      keyId,
      { type: 'WithdrawKeyHandle', gateway, at },
      'it no longer has a token with this key',
    );
    return 'withdrawn';
  }

  #isDue({ keyId, resident }: HsmKey): boolean {
    const backoff = this.#backoffByKey.get(keyId);
    const waitMsMax = Object.keys(resident).length === 0 ? UNREACHABLE_RETRY_MS_MAX : RETRY_MS_MAX;
    return !backoff || this.#nowMs() >= backoff.atMs + Math.min(backoff.waitMs, waitMsMax);
  }

  /** Records nothing. The newest handle is reconciled last, so that an interrupted round starts over. */
  async #needsFullCheck(newest: HsmKey | undefined, gateway: string): Promise<boolean> {
    if (!newest || this.#nowMs() < this.#newestCheckedAtMs + RETRY_MS_MIN) return false;
    this.#newestCheckedAtMs = this.#nowMs();
    if (this.#nowMs() >= this.#allCheckedAtMs + RETRY_MS_MAX) return true;
    const result = await this.#deps.keys.testHsmKey({ keyId: newest.keyId });
    return result.kind === 'verified' ? result.uri !== newest.resident[gateway] : result.kind === 'missing';
  }

  /** A skipped key counts as lacking. Rejects once several keys in a row have failed. */
  async #reconcileAll(hsmKeys: readonly HsmKey[], gateway: string, isSkipped: (key: HsmKey) => boolean) {
    const counts = { added: 0, lacking: 0, withdrawn: 0 };
    const failures: unknown[] = [];
    let consecutiveFailures = 0;
    for (const key of hsmKeys) {
      if (isSkipped(key)) {
        counts.lacking += 1;
        continue;
      }
      try {
        const outcome = await this.#reconcile(key, gateway);
        if (outcome !== 'unchanged') counts[outcome] += 1;
        consecutiveFailures = 0;
      } catch (error) {
        failures.push(error);
        if (++consecutiveFailures === FAILURES_MAX) throw error;
      }
    }
    return { counts, failures };
  }
}

const listHsmKeys = ({ ownKeys }: HandleDeps['models']): HsmKey[] =>
  [...ownKeys.all()].flatMap(({ facts }) =>
    facts.resident
      ? [{ keyId: facts.keyId, resident: facts.resident, isCopyable: hasSealedCopy(facts) }]
      : [],
  );

/** Keeps the recorded key handles in line with the HSM. Without an HSM, one successful run withdraws all of this gateway's handles. */
export function createHsmHandlesJob(deps: HandleDeps & Pick<ServiceDeps, 'settings' | 'log'>): Job {
  const { log, settings } = deps;
  const reconciler = new HandleReconciler(deps, Date.now);
  let isDone = false;
  async function run(): Promise<void> {
    if (isDone) return;
    const { added, withdrawn } = await reconciler.check(settings.hsm ? 'due' : 'own');
    if (added > 0) log.info({ keys: added }, 'the HSM contains keys of other gateways');
    if (withdrawn > 0)
      log.warn({ keys: withdrawn }, 'this gateway no longer has a token with keys that it had');
    isDone = !settings.hsm;
  }
  return { name: 'find HSM keys', intervalMs: POLL_MS, run, runAtStart: true, detached: true };
}
