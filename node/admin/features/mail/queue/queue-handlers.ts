/** Serves the requests of other gateways about the messages that wait here. cluster-queue.ts sends them. */

import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type PeerHandler, type PeerRequest, peerHandler } from '#node/cluster/requests/gateway-requests.ts';
import type { LocalQueue } from './local-queue.ts';
import { filterQuarantineRows } from './quarantined-messages.ts';
import {
  ACT_ON_DOMAIN,
  ACT_ON_MESSAGE,
  FIND_CANDIDATES,
  fromApiDomainRequest,
  fromApiRequest,
  GET_OUTLINE,
  GET_PREVIEW,
  LIST_QUARANTINED,
  LIST_QUEUED,
  type QueueRefusal,
} from './queue-protocol.ts';

const CANDIDATES_MAX = 50;

/** A refusal is returned as a response. */
function queueHandler<Params, Response>(
  request: PeerRequest<unknown, Response | QueueRefusal, Params>,
  handle: (params: Params) => Promise<NoInfer<Response>>,
): PeerHandler {
  return peerHandler(request, (params) =>
    handle(params).catch((error: unknown) => {
      if (error instanceof AdminRefusal)
        return { refused: error.code, message: error.message, messageCode: error.messageCode };
      throw error;
    }),
  );
}

export function queueHandlers(localQueue: LocalQueue): PeerHandler[] {
  return [
    queueHandler(LIST_QUARANTINED, async ({ question: listQuery }) => ({
      held: filterQuarantineRows(localQueue.listQuarantined(), listQuery),
    })),
    queueHandler(LIST_QUEUED, async ({ question: listQuery }) => ({
      queued: await localQueue.listQueued(listQuery),
    })),
    queueHandler(ACT_ON_DOMAIN, async ({ request, by: actor }) => ({
      done: true as const,
      messages: await localQueue.applyForDomain(fromApiDomainRequest(request), actor),
    })),
    queueHandler(FIND_CANDIDATES, async ({ where, typed: idPrefix }) => ({
      candidates: localQueue
        .findCandidates(where === 'held' ? 'quarantine' : 'queue', idPrefix)
        .slice(0, CANDIDATES_MAX),
    })),
    queueHandler(GET_OUTLINE, async ({ holdId }) => ({ outline: await localQueue.outline(holdId) })),
    queueHandler(GET_PREVIEW, async ({ holdId, by: actor }) => ({
      preview: await localQueue.preview(holdId, actor),
    })),
    queueHandler(ACT_ON_MESSAGE, async ({ request, by: actor }) => ({
      done: true as const,
      outcome: await localQueue.act(fromApiRequest(request), actor),
    })),
  ];
}
