/**
 * Refreshes the OpenPGP keys in use every day, whether or not mail is sent: their owners may have revoked or extended them, or
 * added a subkey. Key servers are asked by fingerprint, because they hide revoked keys from lookups by address and limit those.
 *
 * Each key is checked every CYCLE_MS, and is fetched if the cached response is out of date (node/pki/key-search/partner-key-search.ts).
 */

import type { KeyUpdateJob } from '#node/mail/protect/pipeline/contracts/discovered-keys.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import type { KnownPartnerKey } from '#projections/partner-keys.ts';
import type { ReadModels } from '#projections/read-models.ts';

const CYCLE_MS = 4 * 3_600_000;
const POLL_MS = 5_000;
const PER_RUN_MAX = 15; // Three per second; keys.openpgp.org allows five.

export interface RefreshPorts {
  readonly models: Pick<ReadModels, 'partnerKeys' | 'keySearch' | 'reach' | 'partners'>;
  readonly search: Pick<PartnerKeySearch, 'refresh'>;
  /** Parses the result in a worker and records it. Returns false on failure. */
  readonly read: (job: KeyUpdateJob) => Promise<boolean>;
  /** Whether this gateway is the one that runs the job. */
  readonly leads: () => Promise<boolean>;
}

export function refreshPartnerKeysJob(ports: RefreshPorts): Job {
  const { models, leads } = ports;
  let cycle: KnownPartnerKey[] = [];
  let perRun = 0;

  async function run(signal: AbortSignal): Promise<void> {
    if (models.keySearch.search.sources.length === 0 || !(await leads())) return;
    if (cycle.length === 0) {
      cycle = keysInUse(models);
      perRun = Math.min(Math.ceil((cycle.length * POLL_MS) / CYCLE_MS), PER_RUN_MAX);
    }
    for (const key of cycle.splice(0, perRun)) if (!signal.aborted) await refresh(key, ports, signal);
  }

  return { name: 'refresh OpenPGP keys', intervalMs: POLL_MS, run };
}

async function refresh(
  { fingerprint, facts }: KnownPartnerKey,
  { search, read }: RefreshPorts,
  signal: AbortSignal,
): Promise<void> {
  const [address = ''] = facts.addresses;
  // A slow server must not delay a shutdown.
  const aborted = Promise.withResolvers<[]>();
  const abort = (): void => aborted.resolve([]);
  signal.addEventListener('abort', abort);
  const found = await Promise.race([search.refresh(fingerprint, facts.addresses), aborted.promise]).finally(
    () => signal.removeEventListener('abort', abort),
  );
  for (const { source, files, done } of found)
    if (await read({ newsOf: fingerprint, address, source, files })) done();
}

/** Trusted keys, also those that only sign, and keys that are assigned or were trusted on first use. */
function keysInUse({ partnerKeys, reach, partners }: RefreshPorts['models']): KnownPartnerKey[] {
  const assigned = new Set([...reach.all()].flatMap(({ keys }) => keys.map(({ key }) => key)));
  return [...partnerKeys.all()].filter(
    (key) =>
      key.status === 'trusted' ||
      (key.status === 'untrusted' && (assigned.has(`openpgp/${key.fingerprint}`) || partners.hasPinned(key))),
  );
}
