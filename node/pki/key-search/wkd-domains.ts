/** The domains whose Web Key Directory has supplied a key to any gateway, according to the event log. */

import { getDomain } from '#domain/formats/address/address.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { ReadModels } from '#projections/read-models.ts';

const RESCAN_MS = 10 * MINUTE_MS; // The result is cached, because every lookup that finds no directory needs it.

/** Returns a function that gives the time at which a key last came from the domain's directory, or null. */
export function createWkdImportLookup(
  models: Pick<ReadModels, 'partnerKeys'>,
  nowMs: () => number,
): (domain: string) => number | null {
  const importedAtMs = new Map<string, number>();
  let scannedAtMs = Number.NEGATIVE_INFINITY;

  function scan(): void {
    importedAtMs.clear();
    for (const key of models.partnerKeys.all()) {
      if (key.origin !== 'wkd') continue;
      const [domain, other] = new Set(key.facts.addresses.map(getDomain));
      // A directory must not be able to vouch for another domain's by adding an address.
      if (domain !== undefined && other === undefined)
        importedAtMs.set(domain, Math.max(key.importedAtMs, importedAtMs.get(domain) ?? 0));
    }
    scannedAtMs = nowMs();
  }

  return (domain) => {
    if (Math.abs(nowMs() - scannedAtMs) > RESCAN_MS) scan();
    return importedAtMs.get(domain) ?? null;
  };
}
