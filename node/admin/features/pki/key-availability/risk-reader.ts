/** The HSM keys at risk, for the status, which load balancers and the admin UI poll. */
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { type AvailabilityDeps, loadJudgedKeys } from './key-availability.ts';
import { type KeyRiskSummary, summarizeRisks } from './key-risks.ts';
import { findMissingTrust } from './missing-trust.ts';

const CACHE_MS = MINUTE_MS;

/** Caches the summary for a minute, or until the event log changes. A summary with a pending key is not cached. */
export function createRiskReader(deps: AvailabilityDeps): () => Promise<KeyRiskSummary> {
  let last: { readonly summary: KeyRiskSummary; readonly revision: bigint; readonly atMs: number } | null =
    null;
  return async () => {
    const { revision } = deps.models;
    if (last?.revision !== revision || last.summary.pending > 0 || performance.now() - last.atMs > CACHE_MS)
      last = { summary: summarizeRisks(await loadJudgedKeys(deps)), revision, atMs: performance.now() };
    return { ...last.summary, missingTrust: deps.settings.hsm ? await findMissingTrust(deps) : [] };
  };
}
