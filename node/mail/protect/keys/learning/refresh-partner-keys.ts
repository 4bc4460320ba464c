/**
 * Refreshes the OpenPGP keys in use every day, whether or not mail is sent: their owners may have revoked or extended them, or
 * added a subkey. Key servers are queried by fingerprint, because address lookups omit revoked keys and are rate-limited.
 *
 * Each key is checked every REFRESH_CYCLE_MS, and is fetched if the cached response is out of date
 * (node/pki/key-search/partner-key-search.ts).
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { KeyUpdateJob } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

const REFRESH_CYCLE_MS = 4 * HOUR_MS;
const POLL_MS = 5_000;
const KEYS_PER_RUN_MAX = 15; // Three per second; keys.openpgp.org allows five.

export interface RefreshPorts {
  readonly models: Pick<ReadModels, 'partnerKeys' | 'keySearch' | 'keyAssignments' | 'partners'>;
  readonly search: Pick<PartnerKeySearch, 'refresh'>;
  /** Parses the result in a worker and records it. Returns false on failure. */
  readonly importUpdate: (job: KeyUpdateJob) => Promise<boolean>;
  /** Whether this gateway is the one that runs the job. */
  readonly isLeader: () => Promise<boolean>;
}

export function refreshPartnerKeysJob(ports: RefreshPorts): Job {
  const { models, isLeader } = ports;
  let pendingKeys: KnownPartnerKey[] = [];
  let keysPerRun = 0;

  async function run(signal: AbortSignal): Promise<void> {
    if (models.keySearch.search.sources.length === 0 || !(await isLeader())) return;
    if (pendingKeys.length === 0) {
      pendingKeys = listKeysInUse(models);
      keysPerRun = Math.min(Math.ceil((pendingKeys.length * POLL_MS) / REFRESH_CYCLE_MS), KEYS_PER_RUN_MAX);
    }
    for (const key of pendingKeys.splice(0, keysPerRun))
      if (!signal.aborted) await refreshKey(key, ports, signal);
  }

  return { name: 'refresh OpenPGP keys', intervalMs: POLL_MS, run };
}

async function refreshKey(
  { fingerprint, facts }: KnownPartnerKey,
  { search, importUpdate }: RefreshPorts,
  signal: AbortSignal,
): Promise<void> {
  const [address = ''] = facts.addresses;
  // A slow server must not delay a shutdown.
  const aborted = Promise.withResolvers<[]>();
  const abort = (): void => aborted.resolve([]);
  signal.addEventListener('abort', abort);
  const updates = await Promise.race([search.refresh(fingerprint, facts.addresses), aborted.promise]).finally(
    () => signal.removeEventListener('abort', abort),
  );
  for (const { source, files, markRecorded } of updates)
    if (await importUpdate({ fingerprint, address, source, files })) markRecorded();
}

/** Trusted keys, including signing-only ones, and keys that are assigned or were trusted on first use. */
function listKeysInUse({ partnerKeys, keyAssignments, partners }: RefreshPorts['models']): KnownPartnerKey[] {
  const assigned = new Set([...keyAssignments.all()].flatMap(({ keys }) => keys.map(({ key }) => key)));
  return [...partnerKeys.all()].filter(
    (key) =>
      key.status === 'trusted' ||
      (key.status === 'untrusted' && (assigned.has(`openpgp/${key.fingerprint}`) || partners.hasPinned(key))),
  );
}
