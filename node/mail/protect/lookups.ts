/** Connects the pipeline's lookups to the stores and services of a running gateway. */

import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import type { LookupRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { CorrespondenceCheck } from '#node/mail/pipeline/dry-run/restricted-facts.ts';
import { awaitLogHead } from '#node/mail/pipeline/requests/await-log-head.ts';
import { pruneConversationsJob } from '#node/mail/pipeline/requests/conversations.ts';
import { createLookupHandlers } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { createPastStateLoader } from '#node/mail/pipeline/requests/past-state.ts';
import { createListenerOrganisationLookup } from '#node/mail/pipeline/requests/policy-scope.ts';
import { withArrivalRecording } from '#node/mail/pipeline/requests/record-cloud-arrival.ts';
import { createSizeLimitLookup } from '#node/mail/routing/size-limit-lookup.ts';
import { createTlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { type Call, callHandlers, type Handlers } from '#node/platform/ipc/port.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { startJobs } from '#node/platform/runtime/scheduler.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { type MarkStore, openMarkStore } from '#node/storage/conversations/mark-store.ts';
import { createDeliveriesClient } from '#node/storage/trace/deliveries.ts';
import type { Gateway } from './connect.ts';
import type { KeyServices } from './keys/start-keys.ts';

export interface Lookups extends RunningProcess {
  readonly handlers: Handlers<LookupRequests>;
  /** Calls the same handlers from the main thread. */
  readonly lookUp: Call<LookupRequests>;
  readonly conversations: MarkStore;
  readonly hasCorrespondedWith: CorrespondenceCheck;
}

export function openLookups(
  gateway: Gateway,
  keyServices: KeyServices,
  readDocuments: DocumentPort,
): Lookups {
  const { settings, layout, fetch, keys, nowMs } = gateway;
  const shutdown = new ShutdownStack();
  const conversations = shutdown.add(openMarkStore(layout.conversations, nowMs));
  const deliveries = shutdown.add(createDeliveriesClient(layout));
  const handlers = withArrivalRecording(
    gateway,
    createLookupHandlers({
      ...gateway,
      validator: keyServices.validator,
      search: keyServices.search,
      timeStamp: keyServices.timeStamp,
      provision: keyServices.provision,
      certificateWaits: keyServices.certificateWaits,
      activateCertificates: keyServices.activateCertificates,
      importFoundKeys: keyServices.importFoundKeys,
      conversations,
      readDocuments,
      findDeliveries: deliveries.find,
      findBodyDeliveries: deliveries.findByBody,
      findCorrespondents: deliveries.findCorrespondents,
      adminUrl: settings.alarms.pageUrl,
      awaitLogHead: (logHead) => awaitLogHead(gateway, logHead),
      lookUpTls: createTlsLookup(gateway),
      lookUpSizeLimit: createSizeLimitLookup(gateway),
      findListenerOrganisation: createListenerOrganisationLookup(settings),
      loadPastState: createPastStateLoader({
        ...gateway,
        ledger: gateway.eventLog,
        validate: keyServices.validate,
        createDirectory: (pastModels) => createDirectoryCache({ models: pastModels, fetch, keys, nowMs }),
      }),
    }),
  );
  shutdown.add(startJobs(gateway.log, [pruneConversationsJob({ ...gateway, conversations })]));
  return {
    handlers,
    lookUp: callHandlers<LookupRequests>(handlers),
    conversations,
    hasCorrespondedWith: deliveries.hasCorrespondedWith,
    stop: shutdown.stop,
  };
}
