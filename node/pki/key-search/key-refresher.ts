/** Fetches OpenPGP keys that are in use from their sources again, to learn of revocations and new subkeys. */

import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type KeySource, selectKeySources } from '#domain/pki/partners/key-search.ts';
import { BoundedMap } from './bounded-map.ts';
import { digestKeys, type LookupResult, lookupKey } from './lookup-result.ts';
import type { SourceClient, SourcePorts } from './source-client.ts';
import { isKeyServer } from './sources.ts';

const REFRESH_MS = 20 * HOUR_MS; // Including the wait for a key's turn, a revocation reaches us within a day.
const RETRY_MIN_MS = MINUTE_MS; // Doubles with each failed refresh.
const RETRY_MAX_MS = HOUR_MS;

/** A source's copy of a key that is in use. */
export interface RefreshedKey {
  readonly source: string;
  readonly files: readonly Uint8Array[];
  /** Call it once the files are recorded; otherwise the next refresh fetches them again. */
  markRecorded(): void;
}

interface LastRefresh {
  /** Until then there is no new request. */
  readonly untilMs: number;
  readonly keysDigest: string;
  /** In a row. */
  readonly failures?: number;
}

type RefreshPorts = Pick<SourcePorts, 'models' | 'nowMs'>;

export class KeyRefresher {
  readonly #ports: RefreshPorts;
  readonly #client: SourceClient;
  readonly #refreshed = new BoundedMap<LastRefresh>();

  constructor(ports: RefreshPorts, client: SourceClient) {
    this.#ports = ports;
    this.#client = client;
  }

  /** A key server gets one request for the fingerprint; any other source gets one for each address. */
  async refresh(fingerprint: string, addresses: readonly string[]): Promise<RefreshedKey[]> {
    const requests = new Map<string, readonly [KeySource, string]>();
    for (const address of addresses)
      for (const source of selectKeySources(this.#ports.models.keySearch.search, address, ['openpgp']))
        requests.set(isKeyServer(source) ? source.name : lookupKey(source.name, address), [source, address]);
    const found = [...requests.values()].map(([source, address]) =>
      this.#refreshFrom(source, address, fingerprint),
    );
    return (await Promise.all(found)).flat();
  }

  async #refreshFrom(source: KeySource, address: string, fingerprint: string): Promise<RefreshedKey[]> {
    const byFingerprint = isKeyServer(source);
    const key = `${lookupKey(source.name, byFingerprint ? '' : address)}\n${fingerprint}`;
    const previous = this.#refreshed.get(key);
    if (previous && previous.untilMs > this.#ports.nowMs()) return [];
    const response = await this.#client.request(source, address, byFingerprint ? fingerprint : undefined);
    if (response.kind !== 'success' || isInconclusive(response)) {
      // Back off: with few keys, each gets its turn every few seconds.
      const { keysDigest = '', failures = 0 } = previous ?? {};
      const untilMs = this.#ports.nowMs() + Math.min(RETRY_MIN_MS * 2 ** failures, RETRY_MAX_MS);
      this.#refreshed.set(key, { untilMs, keysDigest, failures: failures + 1 });
      return [];
    }
    const keysDigest = digestKeys(response);
    const markRecorded = (): void => {
      this.#refreshed.set(key, { untilMs: this.#ports.nowMs() + REFRESH_MS, keysDigest });
    };
    const files = response.found.openPgp;
    if (files.length > 0 && keysDigest !== previous?.keysDigest)
      return [{ source: source.name, files, markRecorded }];
    markRecorded();
    return [];
  }
}

/** The source may have a newer copy of the key than it has shown. */
const isInconclusive = ({
  noDirectoryReason,
  incompleteReason,
  found,
}: LookupResult & { kind: 'success' }): boolean =>
  Boolean(noDirectoryReason || (incompleteReason && found.openPgp.length === 0));
