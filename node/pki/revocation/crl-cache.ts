/**
 * Revocation lists from where certificates say they are (RFC 5280 §4.2.1.13), by http, https and LDAP.
 *
 * A CRL is requested again, conditionally, after an hour (a CA may publish early) and at its nextUpdate at the latest (§6.3.3 a).
 * A current one is used while a newer one cannot be fetched, also after a restart (crl-store.ts). A slow download continues in
 * the background.
 */

import { type Crl, readCrl } from '#node/formats/crypto/x509/crl.ts';
import { tryParse, X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { retryTime } from '#node/platform/fetch/retry-after.ts';
import type { ListFolder, StoredList } from './crl-store.ts';
import { dersIn } from './der-or-pem.ts';

const WAIT_MS = 12_000; // Messages wait for a download during its first seconds only.
const SILENCE_MS = 30_000;
const DOWNLOAD_MS = 30 * 60_000; // The largest CRL at 40 KB/s.
const BYTES_MAX = 60 * 1024 * 1024; // The largest public CRLs have about 50 MB; it must fit into one IPC frame.
const REFRESH_MS = 3_600_000;
/** Strangers' certificates say where lists are. Of so many octets, the lists used last stay in memory. */
const HELD_BYTES_MAX = 128 * 1024 * 1024;
const SHELVES_MAX = 5000;

interface Shelf {
  list: Crl | null;
  /** What the server has now, if that is older than `list`. Both count: their signatures are not checked here. */
  older?: Crl | undefined;
  validators?: StoredList['validators'];
  /** Why there is none, or no newer one; empty: there is; null: nobody has looked yet. */
  problem: string | null;
  untilMs: number;
  /** Set during a download; resolves when that has ended or is no longer waited for. */
  running: Promise<void> | null;
}

export interface FetchedLists {
  /** Resolves when each CRL is up to date, has failed, or continues to download in the background. */
  refresh(urls: readonly string[]): Promise<void>;
  /** Of these addresses, with their own. */
  at(urls: readonly string[]): readonly { readonly url: string; readonly crl: Crl }[];
  /** For operators: what was wrong with each address. */
  problems(urls: readonly string[]): readonly string[];
}

export function fetchedLists(
  fetch: Pick<FetchPort, 'get'>,
  folder: ListFolder,
  nowMs: () => number,
  heldBytesMax = HELD_BYTES_MAX,
  waitMs = WAIT_MS,
): FetchedLists {
  /** Used last, stands last. */
  const shelves = new Map<string, Shelf>();

  function makeRoom(): void {
    let bytes = 0;
    for (const shelf of shelves.values()) bytes += sizeOf(shelf);
    for (const [url, shelf] of shelves) {
      if (bytes <= heldBytesMax && shelves.size <= SHELVES_MAX) return;
      if (shelf.running) continue;
      bytes -= sizeOf(shelf);
      shelves.delete(url);
    }
  }

  async function fill(shelf: Shelf, url: string): Promise<void> {
    const stored = shelf.problem === null ? await folder.read(url) : null;
    const earlier = stored && readable(stored.octets);
    shelf.problem = '';
    if (stored && earlier && typeof earlier !== 'string') {
      shelf.list = earlier;
      shelf.validators = stored.validators;
      shelf.untilMs = dueTime(earlier, stored.fetchedAtMs);
    }
    if (shelf.untilMs <= nowMs()) await fetchTo(shelf, url);
  }

  async function fetchTo(shelf: Shelf, url: string): Promise<void> {
    const limits = { timeoutMs: DOWNLOAD_MS, silenceMs: SILENCE_MS, bytesMax: BYTES_MAX };
    const end = await fetch.get({ url, ...limits, validators: shelf.validators });
    if (end.kind !== 'ok') return postpone(shelf, end.detail, end.retryAtMs);
    const found = end.notModified && shelf.list ? shelf.list : readable(end.bytes);
    if (typeof found === 'string') return postpone(shelf, found);
    // A mirror that lags behind must not undo a revocation, nor replace a current CRL with an expired one.
    const { thisUpdateMs = 0, nextUpdateMs = 0 } = shelf.list ?? {};
    const isRollback =
      found.thisUpdateMs < thisUpdateMs && thisUpdateMs <= nowMs() && nowMs() < (nextUpdateMs ?? 0);
    shelf.older = isRollback ? found : undefined;
    if (isRollback && shelf.list) {
      shelf.validators = undefined;
      shelf.untilMs = dueTime(shelf.list, nowMs());
      return;
    }
    if (!end.notModified) shelf.validators = end.validators;
    shelf.list = found;
    shelf.untilMs = dueTime(found, nowMs());
    folder.write(url, found.der, shelf.validators);
    if (shelf.untilMs <= nowMs())
      postpone(shelf, `the CRL expired at ${new Date(shelf.untilMs).toISOString()}`);
  }

  function postpone(shelf: Shelf, problem: string, retryAtMs?: number): void {
    shelf.problem = problem;
    shelf.untilMs = retryTime(nowMs(), retryAtMs);
  }

  function start(shelf: Shelf, url: string): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, waitMs);
    fill(shelf, url)
      .catch((error: Error) => postpone(shelf, error.message))
      .finally(() => {
        clearTimeout(timer);
        shelf.running = null;
        makeRoom();
        resolve();
      });
    return promise;
  }

  function refreshOne(url: string): Promise<void> {
    const shelf = shelves.get(url) ?? { list: null, problem: null, untilMs: 0, running: null };
    shelves.delete(url);
    shelves.set(url, shelf);
    if (shelf.running === null && shelf.untilMs <= nowMs()) shelf.running = start(shelf, url);
    return shelf.running ?? Promise.resolve();
  }

  return {
    refresh: async (urls) => void (await Promise.all(urls.map(refreshOne))),
    at: (urls) =>
      urls.flatMap((url) => {
        const { list, older } = shelves.get(url) ?? {};
        return [list, older].flatMap((crl) => (crl ? [{ url, crl }] : []));
      }),
    problems: (urls) =>
      urls.flatMap((url) => {
        const shelf = shelves.get(url);
        const problem = shelf?.running ? 'the download has not finished' : shelf?.problem;
        return problem ? [`${url}: ${problem}`] : [];
      }),
  };
}

const sizeOf = ({ list, older }: Shelf): number => (list?.der.length ?? 0) + (older?.der.length ?? 0);

const dueTime = ({ nextUpdateMs }: Crl, fetchedAtMs: number): number =>
  Math.min(fetchedAtMs + REFRESH_MS, nextUpdateMs ?? Number.POSITIVE_INFINITY);

/** The list, or what is wrong with the octets. */
function readable(bytes: Uint8Array): Crl | string {
  const crl = tryParse(() => readCrl(dersIn(bytes)[0] ?? bytes));
  return crl instanceof X509Error ? `no revocation list: ${crl.message}` : crl;
}
