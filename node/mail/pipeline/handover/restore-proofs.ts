/** Restores the requests for the proofs of delivery that the previous gateway had not issued yet. */

import { extractProofRequests } from '#node/cluster/shadow/protocol/progress.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { storeProofRequest } from '#node/storage/queue/proof-requests.ts';

/** Returns the ids of the restored requests. */
export async function restoreProofRequests({ settings, progressEntries }: PipelinePorts): Promise<string[]> {
  const requests = extractProofRequests(progressEntries);
  for (const { id, sealed } of requests) await storeProofRequest(settings.layout, id, sealed);
  return requests.map(({ id }) => id);
}
