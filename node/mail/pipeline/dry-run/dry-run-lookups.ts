/** The main thread's side of a dry run or a preview. */

import { selectKeySources } from '#domain/pki/partners/key-search.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { createRequestHandler, type HandlerPorts } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { createListenerOrganisationLookup } from '#node/mail/pipeline/requests/policy-scope.ts';
import type { TlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { listDiscoverySources } from '#node/pki/discovery/discovering-search.ts';
import { withOverrides } from '#node/platform/ipc/port.ts';
import { type FindMarks, searchFiles } from '#node/storage/conversations/mark-files.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type CorrespondenceCheck, restrictFacts } from './restricted-facts.ts';

/** Serves the lookups of a dry run. Keys are looked up exactly as in the pipeline, but never created. */
export function createDryRunLookups(
  {
    models,
    settings,
    layout,
    keys,
    nowMs,
  }: Pick<MailContext, 'models' | 'settings' | 'layout'> & Pick<HandlerPorts, 'keys' | 'nowMs'>,
  validator: HandlerPorts['validator'],
  directory: HandlerPorts['directory'],
  hasCorrespondedWith: CorrespondenceCheck,
  lookUpTls: TlsLookup,
  findMarks: FindMarks = (threadKeys) => searchFiles(layout.conversations, threadKeys),
) {
  const unsupported = (limitation: string) => async (): Promise<never> => {
    throw new Error(`the dry run ${limitation}`);
  };
  const handle = createRequestHandler({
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
    handleAnnouncement: () => {},
    importOpenPgpKey: () => {},
    areKeysStored: async () => false,
    provision: async () => {},
    pdfPassword: unsupported('makes no PDF'),
    recall: async () => 'message', // A dry run recalls nothing.
    findRecalledRecipients: async () => [],
    mailbox: unsupported('fills no mailbox'),
    search: offlineKeySearch(models),
    importFoundKeys: async () => {},
    timeStamp: unsupported('signs nothing'),
    lookUpTls,
    challenges: { isExpected: async () => false, respond: async () => null },
    findDeliveries: unsupported('decrypts nothing'),
    findListenerOrganisation: createListenerOrganisationLookup(settings),
    nowMs,
  });
  return withOverrides<MainPort>(handle, {
    async facts(request) {
      const facts = await handle('facts', request);
      const { restrictedTo } = request;
      return restrictedTo === undefined
        ? facts
        : restrictFacts(models, facts, restrictedTo, hasCorrespondedWith);
    },
  });
}

/** A key search that names the sources it would query, without querying them. */
export function offlineKeySearch(models: ReadModels): HandlerPorts['search'] {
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
