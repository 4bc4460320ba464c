/** Serves the lookups of a dry run. Keys are looked up exactly as in the pipeline, but never created. */

import { sourcesFor } from '#domain/pki/partners/key-search.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { listenersOf } from '#node/mail/protect/requests/policy-scope.ts';
import { createRequestHandler, type HandlerPorts } from '#node/mail/protect/requests/request-handlers.ts';
import type { ReadModels } from '#projections/read-models.ts';

type HandlerDeps = Parameters<typeof createRequestHandler>[0];

export function dryRunLookups(
  { models, settings, nowMs }: Pick<ServiceDeps, 'models' | 'settings'> & Pick<HandlerDeps, 'nowMs'>,
  validator: HandlerDeps['judge'],
  people: HandlerDeps['directory'],
) {
  const unsupported = (what: string) => async (): Promise<never> => {
    throw new Error(`the dry run ${what}`);
  };
  return createRequestHandler({
    models,
    judge: validator,
    directory: people,
    learn: () => {},
    keepOpenPgpKey: () => {},
    areKept: async () => false,
    provision: async () => {},
    pdfPassword: unsupported('makes no PDF'),
    takeBack: async () => true, // A dry run recalls nothing.
    mailbox: unsupported('fills no mailbox'),
    search: offlineKeySearch(models),
    keepFound: async () => {},
    timeStamp: unsupported('signs nothing'),
    challenges: { isExpected: async () => false, respond: async () => null },
    organisationOfListener: listenersOf(settings),
    nowMs,
  });
}

/** A key search that names the sources it would query, without querying them. */
export function offlineKeySearch({ keySearch }: Pick<ReadModels, 'keySearch'>): HandlerPorts['search'] {
  return {
    sourcesFor: (address, methods) => sourcesFor(keySearch.search, address, methods).map(({ name }) => name),
    ask: async () => ({ kind: 'refused', why: 'a dry run asks nobody' }),
    used: () => {},
    summaryFor: () => '',
  };
}
