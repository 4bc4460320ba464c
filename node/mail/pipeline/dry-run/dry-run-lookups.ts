/** The main thread's side of a dry run or a preview. */

import { selectKeySources } from '#domain/pki/partners/key-search.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { createLookupHandlers, type LookupPorts } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { createListenerOrganisationLookup } from '#node/mail/pipeline/requests/policy-scope.ts';
import { createSizeLimitLookup } from '#node/mail/routing/size-limit-lookup.ts';
import type { TlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { listDiscoverySources } from '#node/pki/discovery/discovering-search.ts';
import { callHandlers } from '#node/platform/ipc/port.ts';
import { type FindMarks, searchFiles } from '#node/storage/conversations/mark-files.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { INERT_HANDLERS, unsupported } from './inert-handlers.ts';
import { type CorrespondenceCheck, restrictFacts } from './restricted-facts.ts';

/** Serves the lookups of a dry run. Keys are looked up exactly as in the pipeline, but never created. */
export function createDryRunLookups(
  {
    models,
    settings,
    layout,
    keys,
    nowMs,
    findCorrespondents,
  }: Pick<MailContext, 'models' | 'settings' | 'layout'> &
    Pick<LookupPorts, 'keys' | 'nowMs' | 'findCorrespondents'>,
  validator: LookupPorts['validator'],
  directory: LookupPorts['directory'],
  hasCorrespondedWith: CorrespondenceCheck,
  lookUpTls: TlsLookup,
  findMarks: FindMarks = (threadKeys) => searchFiles(layout.conversations, threadKeys),
) {
  const lookups = createLookupHandlers({
    models,
    keys,
    validator,
    directory,
    settings,
    conversations: {
      find: findMarks,
      add: unsupported('records nothing'),
      state: () => 'complete',
    },
    provision: async () => {},
    search: offlineKeySearch(models),
    importFoundKeys: async () => {},
    timeStamp: unsupported('signs nothing'),
    lookUpTls,
    lookUpSizeLimit: createSizeLimitLookup({ settings, layout }),
    findDeliveries: unsupported('decrypts nothing'),
    findCorrespondents,
    findListenerOrganisation: createListenerOrganisationLookup(settings),
    nowMs,
  });
  return callHandlers<MainPort>({
    ...lookups,
    ...INERT_HANDLERS,
    async facts(request) {
      const facts = await lookups.facts(request);
      const { restrictedTo } = request;
      return restrictedTo === undefined
        ? facts
        : restrictFacts(models, facts, restrictedTo, hasCorrespondedWith);
    },
  });
}

/** A key search that names the sources it would query, without querying them. */
export function offlineKeySearch(models: ReadModels): LookupPorts['search'] {
  return {
    listDueSources: (address, methods) => [
      ...selectKeySources(models.keySearch.search, address, methods).map(({ name }) => name),
      ...listDiscoverySources(models, address),
    ],
    query: async () => ({ kind: 'refused', reason: 'a dry run asks nobody' }),
    markUsed: () => {},
    getSummary: () => '',
  };
}
