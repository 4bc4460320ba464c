/**
 * The queue and quarantine of all gateways. Lists are merged, and each action runs on the gateway that has the message.
 * A full ID that is known locally is handled without contacting the others. `held` means quarantined, and `silent`
 * lists the gateways that did not respond.
 *
 * Errors: the AdminRefusal of the gateway that has the message, or `unavailable` if it does not respond in time. The
 * action may then have run anyway; repeating it does not run it twice.
 */

import { isRemoval, type MessageAction, type MessageLocation } from '#domain/mail/action-spellings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { markMessageStopped } from '#node/admin/server/api/unconfirmed-change.ts';
import { PEER_ACTION_TIMEOUT_MS } from '#node/cluster/peer/peer-proxy-client.ts';
import { type PeerRequest, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { sumCommandResults } from '#node/storage/queue/queue-command.ts';
import { type LocalQueue, type MessageCandidate, withUnreachableGateways } from './local-queue.ts';
import type { NamedList } from './pagination.ts';
import { filterQuarantineRows, mergeQuarantineLists } from './quarantined-messages.ts';
import {
  ACT_ON_DOMAIN,
  ACT_ON_MESSAGE,
  FIND_CANDIDATES,
  GET_OUTLINE,
  GET_PREVIEW,
  LIST_QUARANTINED,
  LIST_QUEUED,
  type QueueRefusal,
  toApiDomainRequest,
  toApiRequest,
} from './queue-protocol.ts';
import type {
  ActionRequest,
  ActionResult,
  DomainActionRequest,
  DomainActionResult,
  GatewayTotals,
  MessageCommand,
  MissingGateways,
  QuarantineList,
  QueuedList,
  QueueService,
  ReleaseOutcome,
} from './queue-types.ts';
import { mergeQueueLists } from './queued-messages.ts';

const LEGACY_ROWS_MAX = 500; // The most that a gateway running an earlier version lists.
const PREVIEW_TIMEOUT_MS = 90_000; // Includes decrypting the message and reading its attachments.
const ACTION_CONCURRENCY = 25; // Each waits about half a second for its outcome.

/** Whether a message must not be delivered after the action. */
const stopsDelivery = (action: MessageAction): boolean => action === 'hold' || isRemoval(action);

/** Resolves to null if there is no response. */
export type QueryQueue = (node: string, query: string, timeoutMs: number) => Promise<string | null>;

interface PageQuery {
  readonly order?: string | undefined;
  readonly after?: string | null | undefined;
}

interface GatewayList<Response> {
  readonly name: string;
  readonly response: Response | null;
  /** False if the gateway returned its oldest messages regardless of the requested page. */
  readonly isPage: boolean;
}

const isRefusal = (response: object): response is QueueRefusal => 'refused' in response;

/** `node` is null for this gateway. */
interface LocatedMessage extends MessageCandidate {
  readonly node: string | null;
  readonly gateway: string;
}

interface ClusterQueueDeps {
  readonly localQueue: LocalQueue;
  readonly gateways: OtherGateways;
  readonly peerClient: { readonly adminRequest: QueryQueue };
}

export function createClusterQueue(
  localQueue: LocalQueue,
  gateways: OtherGateways,
  queryQueue: QueryQueue,
): Omit<QueueService, 'digest' | 'setDigest'> {
  const deps = { localQueue, gateways, peerClient: { adminRequest: queryQueue } };
  return {
    list: () => localQueue.list(),
    explainRoute: async (address, via) => localQueue.explainRoute(address, via),
    async listQueuedEverywhere({ isHereOnly, ...query }) {
      const responses = isHereOnly ? [] : await queryLists(deps, LIST_QUEUED, query, 'queuedAtMs');
      const { lists, ...gaps } = collectLists(
        gateways,
        await localQueue.listQueued(query),
        responses,
        (response) => ('queued' in response ? response.queued : null),
      );
      return { ...mergeQueueLists(lists, query), ...gaps };
    },
    actOnDomain: (request, actor) => actOnDomain(deps, request, actor),
    listQuarantined: async () => localQueue.listQuarantined(),
    async listQuarantinedEverywhere({ isHereOnly, ...query }) {
      const responses = isHereOnly ? [] : await queryLists(deps, LIST_QUARANTINED, query, 'heldAtMs');
      const { lists, ...gaps } = collectLists(
        gateways,
        filterQuarantineRows(localQueue.listQuarantined(), query),
        responses,
        (response) => ('held' in response ? response.held : null),
      );
      return { ...mergeQuarantineLists(lists, query), ...gaps };
    },
    async outline(input) {
      const located = await locate(deps, 'quarantine', input);
      if (located.node === null) return localQueue.outline(located.id);
      const response = await queryOwner(deps, located, GET_OUTLINE, { holdId: located.id });
      return response.outline;
    },
    async preview(holdId, actor) {
      const located = await locate(deps, 'quarantine', holdId);
      if (located.node === null) return localQueue.preview(holdId, actor);
      const response = await queryOwner(
        deps,
        located,
        GET_PREVIEW,
        { holdId, by: actor },
        PREVIEW_TIMEOUT_MS,
      );
      return response.preview;
    },
    act: (request, actor) => act(deps, request, actor),
    actOnMany: (request, actor) => actOnMany(deps, request, actor),
  };
}

/** Gateways running an earlier version reject sorting and paging, so they are queried again with their maximum limit. */
async function queryLists<Query extends PageQuery, Response>(
  { gateways, peerClient }: ClusterQueueDeps,
  request: PeerRequest<{ question: Query }, Response, unknown>,
  query: NoInfer<Query>,
  defaultOrder: NonNullable<Query['order']>,
): Promise<GatewayList<Response>[]> {
  const { order = defaultOrder, after } = query;
  const queryNode = (node: string, listQuery: Query) =>
    sendRequest(peerClient, node, request, { question: listQuery });
  const legacyNodes = new Set<string>();
  const responses = await gateways.queryAll(async (node) => {
    const page = await queryNode(node, { ...query, order, after });
    if (page === null) legacyNodes.add(node);
    return page ?? queryNode(node, { ...query, order: undefined, after: undefined, limit: LEGACY_ROWS_MAX });
  });
  return responses.map(({ node, name, response }) => ({ name, response, isPage: !legacyNodes.has(node) }));
}

function collectLists<List extends QuarantineList | QueuedList, Response extends object>(
  gateways: OtherGateways,
  local: List,
  responses: readonly GatewayList<Response>[],
  extractList: (response: Response) => List | null,
): MissingGateways & GatewayTotals & { lists: NamedList<List>[] } {
  const lists = [{ name: gateways.isStandalone ? '' : gateways.self().name, list: local }];
  const unreachable: string[] = [];
  const partial: string[] = [];
  for (const { name, response, isPage } of responses) {
    const list = response && extractList(response);
    if (list === null) unreachable.push(name);
    else lists.push({ name, list: isPage ? list : { ...list, next: null } });
    if (list && !isPage && list.total > list.rows.length) partial.push(name);
  }
  const otherGateways = lists.slice(1).map(({ name, list }) => ({
    name,
    total: list.total,
    unread: 'fresh' in list ? list.fresh : 0,
  }));
  return { lists, silent: unreachable, partial, otherGateways };
}

async function locate(
  { localQueue, gateways, peerClient }: ClusterQueueDeps,
  location: MessageLocation,
  input: string,
): Promise<LocatedMessage> {
  const local = localQueue
    .findCandidates(location, input)
    .map((part): LocatedMessage => ({ ...part, node: null, gateway: '' }));
  const notFoundText = refusalText(location === 'quarantine' ? 'quarantine.notFound' : 'queue.notFound');
  if (gateways.isStandalone || local.some(({ id }) => id === input))
    return resolveShortId(input, local, notFoundText);
  const where = location === 'quarantine' ? 'held' : 'queued';
  const responses = await gateways.queryAll((node) =>
    sendRequest(peerClient, node, FIND_CANDIDATES, { where, typed: input }),
  );
  const remote = responses.flatMap(({ node, name, response }) =>
    response && 'candidates' in response
      ? response.candidates.map((part): LocatedMessage => ({ ...part, node, gateway: name }))
      : [],
  );
  const unreachable = responses.filter(({ response }) => response === null).map(({ name }) => name);
  return resolveShortId(input, [...local, ...remote], withUnreachableGateways(notFoundText, unreachable));
}

/** Sends a request to the gateway that has the message. */
async function queryOwner<Params extends object, Response extends object>(
  { peerClient }: ClusterQueueDeps,
  { node, gateway }: LocatedMessage,
  request: PeerRequest<Params, Response | QueueRefusal, unknown>,
  params: NoInfer<Params>,
  timeoutMs = PEER_ACTION_TIMEOUT_MS,
): Promise<Response> {
  const response = await sendRequest(peerClient, node ?? '', request, params, timeoutMs);
  if (response === null) throw new AdminRefusal('unavailable', 'queue.ownerNotResponding', { gateway });
  if (isRefusal(response))
    throw new AdminRefusal(response.refused, 'general.named', { name: gateway, problem: response });
  return response;
}

async function isQuarantined(deps: ClusterQueueDeps, located: LocatedMessage): Promise<boolean> {
  const { id, node } = located;
  const response =
    node === null
      ? { candidates: deps.localQueue.findCandidates('quarantine', id) }
      : await queryOwner(deps, located, FIND_CANDIDATES, { where: 'held', typed: id });
  return response.candidates.some((part) => part.id === id);
}

async function act(
  deps: ClusterQueueDeps,
  { preserveQuarantine, ...request }: ActionRequest,
  actor: Actor,
): Promise<ReleaseOutcome | undefined> {
  const located = await locate(deps, request.location, request.id);
  if (request.action === 'retry' && preserveQuarantine && (await isQuarantined(deps, located)))
    throw new AdminRefusal('not-allowed', 'queue.inQuarantine');
  const resolved = { ...request, id: located.id };
  const outcome =
    located.node === null
      ? await deps.localQueue.act(resolved, actor)
      : (await queryOwner(deps, located, ACT_ON_MESSAGE, { request: toApiRequest(resolved), by: actor }))
          .outcome;
  if (stopsDelivery(request.action)) markMessageStopped();
  return outcome;
}

async function actOnMany(
  deps: ClusterQueueDeps,
  { ids, ...request }: MessageCommand & { readonly ids: readonly string[] },
  actor: Actor,
): Promise<ActionResult[]> {
  const actOn = (id: string): Promise<ActionResult> => {
    // Two parts of one message are recorded in the same stream, so each needs its own request ID.
    const step: Actor = metaForStep(actor, id);
    return act(deps, { ...request, id }, step).then(
      (outcome) => ({ id, problem: null, ...(outcome && { outcome }) }),
      // Catch unexpected errors too: the caller must still learn what happened to the other messages.
      (error: Error) => ({ id, problem: error.message }),
    );
  };
  const results: ActionResult[] = [];
  const remainingIds = [...new Set(ids)];
  while (remainingIds.length > 0)
    results.push(...(await Promise.all(remainingIds.splice(0, ACTION_CONCURRENCY).map(actOn))));
  return results;
}

async function actOnDomain(
  { localQueue, gateways, peerClient }: ClusterQueueDeps,
  request: DomainActionRequest,
  actor: Actor,
): Promise<DomainActionResult> {
  await localQueue.recordForDomain(request, actor);
  const [local, responses] = await Promise.all([
    localQueue.applyForDomain(request, actor),
    gateways.queryAll((node) =>
      sendRequest(
        peerClient,
        node,
        ACT_ON_DOMAIN,
        { request: toApiDomainRequest(request), by: actor },
        PEER_ACTION_TIMEOUT_MS,
      ),
    ),
  ]);
  if (stopsDelivery(request.action)) markMessageStopped();
  const results = [{ name: gateways.self().name, messages: local }];
  const unreachable: string[] = [];
  for (const { name, response } of responses) {
    if (response && 'done' in response) results.push({ name, messages: response.messages ?? null });
    else unreachable.push(name);
  }
  const unconfirmed = results.flatMap(({ name, messages }) => (messages === null ? [name] : []));
  return {
    messages: sumCommandResults(results.flatMap(({ messages }) => messages ?? [])),
    unconfirmed,
    silent: unreachable,
  };
}
