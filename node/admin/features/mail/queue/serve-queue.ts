/** Serves other gateways' requests about local waiting messages (queue-protocol.ts). A refusal is returned as a response. */
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { LocalQueue } from './local-queue.ts';
import { filterHeldRows } from './quarantined-messages.ts';
import { type QueueRequest, type QueueResponse, queueRequestSchema } from './queue-protocol.ts';

const CANDIDATES_MAX = 50;

/** Rejects with the code `malformed` for an invalid request. */
export async function serveQueueRequest(own: LocalQueue, request: unknown): Promise<QueueResponse> {
  const query = queueRequestSchema.safeParse(request);
  if (!query.success) throw Object.assign(new Error('not understood'), { code: 'malformed' });
  try {
    return await dispatch(own, query.data);
  } catch (error) {
    if (error instanceof AdminRefusal) return { refused: error.code, message: error.message };
    throw error;
  }
}

async function dispatch(own: LocalQueue, query: QueueRequest): Promise<QueueResponse> {
  switch (query.ask) {
    case 'held':
      return { held: filterHeldRows(own.held(), query.question) };
    case 'queued':
      return { queued: await own.queued(query.question) };
    case 'domain-act':
      return { done: true, messages: await own.obeyForDomain(query.request, query.by) };
    case 'candidates':
      return { candidates: own.candidates(query.where, query.typed).slice(0, CANDIDATES_MAX) };
    case 'outline':
      return { outline: await own.outline(query.holdId) };
    case 'act': {
      const request = { ...query.request, text: query.request.text ?? '' };
      return { done: true, outcome: await own.act(request, query.by) };
    }
  }
}
