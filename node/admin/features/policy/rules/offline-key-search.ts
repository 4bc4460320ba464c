/** The search for keys as the dry run has it: it says who would be asked, and asks nobody. */
import { sourcesFor } from '#domain/pki/partners/key-search.ts';
import type { AnswerPorts } from '#node/mail/protect/requests/request-handlers.ts';
import type { ReadModels } from '#projections/read-models.ts';

export function offlineKeySearch({ keySearch }: Pick<ReadModels, 'keySearch'>): AnswerPorts['search'] {
  return {
    sourcesFor: (address, methods) => sourcesFor(keySearch.search, address, methods).map(({ name }) => name),
    ask: async () => ({ kind: 'refused', why: 'a dry run asks nobody' }),
    used: () => {},
    summaryFor: () => '',
  };
}
