/** The queue and the quarantine know only a message's envelope. The other columns come from its trace. */

import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { TrackedMessage } from './tracked-message.ts';

const IDS_PER_CALL = INPUTS.mails.summaries.ids.maxItems;

type Summary = Pick<TrackedMessage, 'direction' | 'encryption' | 'rules'> & {
  readonly isQuarantined: boolean;
};

/** For a message whose trace has expired. */
const UNKNOWN_SUMMARY: Summary = { direction: null, encryption: [], rules: [], isQuarantined: false };

/** `ids` are queue or quarantine IDs. If the traces cannot be read, the lists must still be usable, so those columns stay empty. */
export async function fetchSummaries(ids: readonly string[]): Promise<(id: string) => Summary> {
  const summaries = new Map<string, Summary>();
  for (let offset = 0; offset < ids.length; offset += IDS_PER_CALL) {
    const batch = await api.mails.summaries
      .mutate({ ids: ids.slice(offset, offset + IDS_PER_CALL) })
      .catch(() => []);
    for (const { id, ...summary } of batch) summaries.set(id, summary);
  }
  return (id) => summaries.get(id) ?? UNKNOWN_SUMMARY;
}
