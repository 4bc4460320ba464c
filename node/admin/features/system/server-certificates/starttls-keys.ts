/**
 * Chooses the key of each ACME order (docs/development/adr/0010-inbound-dane.md). `receive` keeps its key, because a
 * TLSA record may pin it, and takes the next one once senders can know that too (RFC 7671 §8.1). Other servers get a new key.
 */

import { createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import type { NextKey } from '#domain/admin/system/shared-certificates.ts';
import { DAY_MS, MINUTE_MS, SECOND_MS } from '#domain/kernel/time-units.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { isOrderableKey } from './acme-request.ts';
import { readOwnKey } from './describe-certificate.ts';
import type { KeyPlan, PlanKey, Scope } from './key-plan.ts';
import type { MxDeps } from './mx-hosts.ts';
import type { RolloverWait } from './server-certificates-types.ts';
import { isKeyExposed, type SharedKeys } from './shared-keys.ts';
import { describeOrder, parsePublicKey } from './starttls-certificates.ts';
import { assessChange, type TlsaImpact } from './tlsa-impact.ts';

const LOOKUP_INTERVAL_MS_MAX = MINUTE_MS;
const EXPOSED_LOOKUP_INTERVAL_MS = 15 * MINUTE_MS;
/** Senders may have cached the records just before the new one appeared, and name servers lag behind each other. */
const TTLS_TO_WAIT = 2;
/** A renewal stops waiting this long before the certificate expires, which would stop other senders. */
const RENEWAL_MARGIN_MS = 2 * DAY_MS;

const NEW_KEY: KeyPlan = { timing: 'when-due', openKey: async () => null };

/** What this gateway has seen of the records of a next key. It is not stored, so the wait begins again after a restart. */
export interface Observation {
  readonly wait: RolloverWait;
  /** Since when every lookup has found the records. */
  readonly sinceMs: number | null;
  /** The longest that was seen, because a resolver reports only what is left of a TTL. */
  readonly ttlMs: number;
}

/** Only a lookup ends the wait, never the clock alone. */
export function observe(previous: Observation | undefined, impact: TlsaImpact, nowMs: number): Observation {
  const { broken, ttlS, failure } = impact;
  // A TTL is rounded down to seconds.
  const ttlMs = Math.max(previous?.ttlMs ?? 0, ttlS === null ? 0 : (ttlS + 1) * SECOND_MS);
  if (broken.length > 0)
    return { wait: { state: 'record', names: broken.map(({ name }) => name) }, sinceMs: null, ttlMs };
  if (failure !== '')
    return { wait: { state: 'lookup', failure }, sinceMs: previous?.sinceMs ?? null, ttlMs };
  // If the records were withdrawn instead, those in caches must expire all the same.
  const sinceMs = previous?.sinceMs ?? nowMs;
  const untilMs = sinceMs + TTLS_TO_WAIT * ttlMs;
  return { wait: untilMs <= nowMs ? { state: 'ready' } : { state: 'ttl', untilMs }, sinceMs, ttlMs };
}

export class StartTlsKeys {
  readonly #deps: MxDeps & Pick<ServiceDeps, 'log'>;
  readonly #keys: SharedKeys;
  readonly #observations = new Map<
    Scope,
    Observation & { readonly subject: string; readonly atMs: number }
  >();
  readonly #heldRenewals = new Map<Scope, Observation & { readonly atMs: number }>();
  /** Whether a TLSA record may pin the shared key that a removed gateway knows. */
  #exposure: { readonly keyId: string; readonly atMs: number; readonly mayBePinned: boolean } | null = null;

  constructor(deps: MxDeps & Pick<ServiceDeps, 'log'>, keys: SharedKeys) {
    this.#deps = deps;
    this.#keys = keys;
  }

  readonly plan: PlanKey = async (scope, server, { names, nextKey }) => {
    if (server !== 'receive') return NEW_KEY;
    const keep: KeyPlan = {
      timing: 'when-due',
      mayRenew: (current) => this.#mayRenew(scope, names, current),
      openKey: () => this.openCurrent(scope),
    };
    if (!nextKey)
      return scope === 'shared' && (await this.#mayReplaceExposed(names))
        ? { ...NEW_KEY, timing: 'now' }
        : keep;
    const { state } = await this.getWait(scope, names, nextKey);
    if (state === 'ready') return { timing: 'now', openKey: () => this.#keys.open(nextKey) };
    return this.hasCurrent(scope) ? keep : { ...keep, timing: 'wait' };
  };

  /** Whether there is a key that an order can keep. */
  hasCurrent(scope: Scope): boolean {
    const key = scope === 'local' ? readOwnKey(this.#deps.settings, 'receive') : this.#findSharedPublicKey();
    return key !== null && isOrderableKey(key);
  }

  /** Rejects if the key cannot be decrypted just now: a new one must not take its place. */
  async openCurrent(scope: Scope): Promise<KeyObject | null> {
    const { settings, models } = this.#deps;
    if (!this.hasCurrent(scope)) return null;
    if (scope === 'local') return readOwnKey(settings, 'receive');
    const { certificate } = models.sharedCertificates.get('receive');
    return certificate && this.#keys.open(certificate);
  }

  /** Queries DNS at most once a minute, or once per TTL if that is shorter. */
  async getWait(scope: Scope, names: readonly string[], nextKey: NextKey): Promise<RolloverWait> {
    if (nextKey.isUrgent) return { state: 'ready' };
    const { nowMs } = this.#deps;
    const subject = `${nextKey.keyId} ${names}`;
    const findPrevious = () => {
      const last = this.#observations.get(scope);
      return last?.subject === subject ? last : undefined;
    };
    const previous = findPrevious();
    const intervalMs = Math.min(previous?.ttlMs || Infinity, LOOKUP_INTERVAL_MS_MAX);
    if (previous && nowMs() < previous.atMs + intervalMs) return previous.wait;
    const certificate = describeOrder(scope, names, parsePublicKey(nextKey.publicKey));
    const impact = await assessChange(this.#deps, { [scope]: certificate });
    const observation = observe(findPrevious(), impact, nowMs());
    this.#observations.set(scope, { ...observation, subject, atMs: nowMs() });
    return observation.wait;
  }

  getLastWait(scope: Scope, { keyId, isUrgent }: NextKey): RolloverWait | null {
    const last = this.#observations.get(scope);
    return !isUrgent && last?.subject.startsWith(keyId) ? last.wait : null;
  }

  /** A record for the whole certificate, or for a CA, may not match the next one. The renewal then waits for a record for the key. */
  async #mayRenew(scope: Scope, names: readonly string[], current: string): Promise<boolean> {
    const { nowMs } = this.#deps;
    const { publicKey, validToDate } = new X509Certificate(current);
    const previous = this.#heldRenewals.get(scope);
    const isExpiring = validToDate.getTime() - nowMs() < RENEWAL_MARGIN_MS;
    if (!isExpiring) {
      if (previous && nowMs() < previous.atMs + Math.min(previous.ttlMs || Infinity, LOOKUP_INTERVAL_MS_MAX))
        return false;
      const impact = await assessChange(this.#deps, { [scope]: describeOrder(scope, names, publicKey) });
      const observation = observe(previous, impact, nowMs());
      if (previous ? observation.wait.state !== 'ready' : impact.broken.length > 0) {
        if (!previous)
          this.#deps.log.warn({ names }, 'the certificate renewal waits for a TLSA record for its key');
        this.#heldRenewals.set(scope, { ...observation, atMs: nowMs() });
        return false;
      }
    }
    this.#heldRenewals.delete(scope);
    return true;
  }

  #findSharedPublicKey(): KeyObject | null {
    const { certificate } = this.#deps.models.sharedCertificates.get('receive');
    return certificate && createPublicKey(certificate.chain);
  }

  /** Removing a gateway is routine, and must not stop incoming mail. A key that may be pinned waits for a rollover. */
  async #mayReplaceExposed(names: readonly string[]): Promise<boolean> {
    const { models, nowMs } = this.#deps;
    const { certificate } = models.sharedCertificates.get('receive');
    if (!certificate || !isKeyExposed(models, certificate) || models.gateways.needsKeyRotation) return false;
    const { keyId, chain } = certificate;
    if (this.#exposure?.keyId !== keyId || nowMs() >= this.#exposure.atMs + EXPOSED_LOOKUP_INTERVAL_MS) {
      const shared = describeOrder('shared', names, createPublicKey(chain));
      const { ttlS, failure } = await assessChange(this.#deps, { shared });
      this.#exposure = { keyId, atMs: nowMs(), mayBePinned: ttlS !== null || failure !== '' };
    }
    return !this.#exposure.mayBePinned;
  }
}
