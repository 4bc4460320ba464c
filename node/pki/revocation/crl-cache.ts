/**
 * Fetches and caches CRLs from their distribution points (RFC 5280 §4.2.1.13) over HTTP, HTTPS and LDAP.
 *
 * A CRL is requested again, conditionally, after an hour (a CA may publish early) and at its nextUpdate at the latest
 * (§6.3.3 a). A current one is used while a newer one cannot be fetched, even after a restart (crl-store.ts). A slow
 * download continues in the background.
 */

import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type Crl, readCrl } from '#node/formats/crypto/x509/crl.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { computeRetryTime } from '#node/platform/fetch/retry-after.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { CrlStore, StoredCrl } from './crl-store.ts';
import { decodeDerOrPem } from './der-or-pem.ts';

const WAIT_MS = 12_000; // Messages wait for a download during its first seconds only.
const IDLE_TIMEOUT_MS = 30_000;
const DOWNLOAD_MS = 30 * MINUTE_MS; // The largest CRL at 40 KB/s.
const BYTES_MAX = 60 * 1024 * 1024; // The largest public CRLs have about 50 MB; it must fit into one IPC frame.
const REFRESH_MS = HOUR_MS;
/** The memory limit for the most recently used CRLs. Needed because untrusted certificates choose the URLs. */
const CACHE_BYTES_MAX = 128 * 1024 * 1024;
const ENTRIES_MAX = 5000;

interface CacheEntry {
  crl: Crl | null;
  /** The server's current CRL, if it is older than `crl`. Both are kept, since signatures are not checked here. */
  olderCrl?: Crl | undefined;
  validators?: StoredCrl['validators'];
  /** Why there is no CRL or no newer one. Empty on success, and null before the first attempt. */
  problem: string | null;
  untilMs: number;
  /** Set during a download; resolves when that has ended or is no longer waited for. */
  running: Promise<void> | null;
}

export interface CrlCache {
  /** Resolves when each CRL is up to date, has failed, or continues to download in the background. */
  refresh(urls: readonly string[]): Promise<void>;
  /** The cached CRLs for these URLs. */
  getCached(urls: readonly string[]): readonly { readonly url: string; readonly crl: Crl }[];
  /** The problem with each URL, for operators. */
  problems(urls: readonly string[]): readonly string[];
}

export function createCrlCache(
  fetch: Pick<FetchPort, 'get'>,
  store: CrlStore,
  nowMs: () => number,
  cacheBytesMax = CACHE_BYTES_MAX,
  waitMs = WAIT_MS,
): CrlCache {
  return new FetchingCrlCache(fetch, store, nowMs, cacheBytesMax, waitMs);
}

class FetchingCrlCache implements CrlCache {
  readonly #fetch: Pick<FetchPort, 'get'>;
  readonly #store: CrlStore;
  readonly #nowMs: () => number;
  readonly #cacheBytesMax: number;
  readonly #waitMs: number;
  /** In LRU order, most recent last. */
  readonly #entries = new Map<string, CacheEntry>();

  constructor(
    fetch: Pick<FetchPort, 'get'>,
    store: CrlStore,
    nowMs: () => number,
    cacheBytesMax: number,
    waitMs: number,
  ) {
    this.#fetch = fetch;
    this.#store = store;
    this.#nowMs = nowMs;
    this.#cacheBytesMax = cacheBytesMax;
    this.#waitMs = waitMs;
  }

  async refresh(urls: readonly string[]): Promise<void> {
    await Promise.all(urls.map((url) => this.#refreshOne(url)));
  }

  getCached(urls: readonly string[]): ReturnType<CrlCache['getCached']> {
    return urls.flatMap((url) => {
      const entry = this.#entries.get(url);
      return [entry?.crl, entry?.olderCrl].flatMap((crl) => (crl ? [{ url, crl }] : []));
    });
  }

  problems(urls: readonly string[]): readonly string[] {
    return urls.flatMap((url) => {
      const entry = this.#entries.get(url);
      const problem = entry?.running ? 'the download has not finished' : entry?.problem;
      return problem ? [`${url}: ${problem}`] : [];
    });
  }

  #evict(): void {
    let bytes = 0;
    for (const entry of this.#entries.values()) bytes += sizeOf(entry);
    for (const [url, entry] of this.#entries) {
      if (bytes <= this.#cacheBytesMax && this.#entries.size <= ENTRIES_MAX) return;
      if (entry.running) continue;
      bytes -= sizeOf(entry);
      this.#entries.delete(url);
    }
  }

  async #fill(entry: CacheEntry, url: string): Promise<void> {
    const stored = entry.problem === null ? await this.#store.read(url) : null;
    const storedCrl = stored && parseCrl(stored.octets);
    entry.problem = '';
    if (stored && storedCrl && typeof storedCrl !== 'string') {
      entry.crl = storedCrl;
      entry.validators = stored.validators;
      entry.untilMs = dueTime(storedCrl, stored.fetchedAtMs);
    }
    if (entry.untilMs <= this.#nowMs()) await this.#download(entry, url);
  }

  async #download(entry: CacheEntry, url: string): Promise<void> {
    const limits = { timeoutMs: DOWNLOAD_MS, idleTimeoutMs: IDLE_TIMEOUT_MS, bytesMax: BYTES_MAX };
    const response = await this.#fetch.get({ url, ...limits, validators: entry.validators });
    if (response.kind !== 'ok') return this.#postpone(entry, response.detail, response.retryAtMs);
    const found = response.notModified && entry.crl ? entry.crl : parseCrl(response.bytes);
    if (typeof found === 'string') return this.#postpone(entry, found);
    const isRollback = entry.crl !== null && wouldRollBack(entry.crl, found, this.#nowMs());
    entry.olderCrl = isRollback ? found : undefined;
    if (isRollback && entry.crl) {
      entry.validators = undefined;
      entry.untilMs = dueTime(entry.crl, this.#nowMs());
      return;
    }
    if (!response.notModified) entry.validators = response.validators;
    entry.crl = found;
    entry.untilMs = dueTime(found, this.#nowMs());
    this.#store.write(url, found.der, entry.validators);
    if (entry.untilMs <= this.#nowMs())
      this.#postpone(entry, `the CRL expired at ${new Date(entry.untilMs).toISOString()}`);
  }

  #postpone(entry: CacheEntry, problem: string, retryAtMs?: number): void {
    entry.problem = problem;
    entry.untilMs = computeRetryTime(this.#nowMs(), retryAtMs);
  }

  #start(entry: CacheEntry, url: string): Promise<void> {
    const filling = this.#fill(entry, url)
      .catch((error: Error) => this.#postpone(entry, error.message))
      .finally(() => {
        entry.running = null;
        this.#evict();
      });
    return withTimeout(filling, this.#waitMs, () => undefined);
  }

  #refreshOne(url: string): Promise<void> {
    const entry = this.#entries.get(url) ?? { crl: null, problem: null, untilMs: 0, running: null };
    this.#entries.delete(url);
    this.#entries.set(url, entry);
    if (entry.running === null && entry.untilMs <= this.#nowMs()) entry.running = this.#start(entry, url);
    return entry.running ?? Promise.resolve();
  }
}

/** A mirror that lags behind must not undo a revocation, nor replace a current CRL with an expired one. */
function wouldRollBack(cached: Crl, downloaded: Crl, nowMs: number): boolean {
  const isCurrent = cached.thisUpdateMs <= nowMs && nowMs < (cached.nextUpdateMs ?? 0);
  return isCurrent && downloaded.thisUpdateMs < cached.thisUpdateMs;
}

const sizeOf = ({ crl, olderCrl }: CacheEntry): number =>
  (crl?.der.length ?? 0) + (olderCrl?.der.length ?? 0);

const dueTime = ({ nextUpdateMs }: Crl, fetchedAtMs: number): number =>
  Math.min(fetchedAtMs + REFRESH_MS, nextUpdateMs ?? Number.POSITIVE_INFINITY);

/** Returns the CRL, or an error message. */
function parseCrl(bytes: Uint8Array): Crl | string {
  const crl = tryParse(() => readCrl(decodeDerOrPem(bytes)[0] ?? bytes));
  return crl instanceof X509Error ? `not a CRL: ${crl.message}` : crl;
}
