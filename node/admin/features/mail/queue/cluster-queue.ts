/**
 * The queue and quarantine of all gateways. Lists are merged, and each action runs on the gateway that has the message.
 * A full ID that is known locally is handled without contacting the others. `held` means quarantined, and `silent`
 * lists the gateways that did not respond.
 *
 * Errors: the AdminRefusal of the gateway that has the message, or `unavailable` if it does not respond in time. The
 * action may then have run anyway; repeating it does not run it twice.
 */

import { isRemoval, type MessageAction, type MessageLocation } from '#domain/mail/action-spellings.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusalText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import { markMessageStopped } from '#node/admin/server/api/unconfirmed-change.ts';
import { PEER_ACTION_TIMEOUT_MS } from '#node/cluster/peer/peer-proxy-client.ts';
import {
  type PeerHandler,
  type PeerRequest,
  peerHandler,
  sendRequest,
} from '#node/cluster/requests/gateway-requests.ts';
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
  fromApiDomainRequest,
  fromApiRequest,
  GET_OUTLINE,
  GET_PREVIEW,
  LIST_QUARANTINED,
  LIST_QUEUED,
  type QueueRefusal,
  toApiDomainRequest,
  toApiRequest,
} from './queue-protocol.ts';
import type {
  ActionResult,
  GatewayTotals,
  MissingGateways,
  QuarantineList,
  QueuedList,
  QueueService,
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

export function createClusterQueue(
  localQueue: LocalQueue,
  gateways: OtherGateways,
  queryQueue: QueryQueue,
): Omit<QueueService, 'digest' | 'setDigest'> {
  const peerClient = { adminRequest: queryQueue };

  /** Gateways running an earlier version reject sorting and paging, so they are queried again with their maximum limit. */
  async function queryLists<Query extends PageQuery, Response>(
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
      return (
        page ?? queryNode(node, { ...query, order: undefined, after: undefined, limit: LEGACY_ROWS_MAX })
      );
    });
    return responses.map(({ node, name, response }) => ({ name, response, isPage: !legacyNodes.has(node) }));
  }

  function collectLists<List extends QuarantineList | QueuedList, Response extends object>(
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

  async function locate(location: MessageLocation, input: string): Promise<LocatedMessage> {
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

  async function isQuarantined(located: LocatedMessage): Promise<boolean> {
    const { id, node } = located;
    const response =
      node === null
        ? { candidates: localQueue.findCandidates('quarantine', id) }
        : await queryOwner(located, FIND_CANDIDATES, { where: 'held', typed: id });
    return response.candidates.some((part) => part.id === id);
  }

  const act: QueueService['act'] = async ({ preserveQuarantine, ...request }, actor) => {
    const located = await locate(request.location, request.id);
    if (request.action === 'retry' && preserveQuarantine && (await isQuarantined(located)))
      throw new AdminRefusal('not-allowed', 'queue.inQuarantine');
    const resolved = { ...request, id: located.id };
    const outcome =
      located.node === null
        ? await localQueue.act(resolved, actor)
        : (await queryOwner(located, ACT_ON_MESSAGE, { request: toApiRequest(resolved), by: actor })).outcome;
    if (stopsDelivery(request.action)) markMessageStopped();
    return outcome;
  };

  return {
    list: () => localQueue.list(),
    explainRoute: async (address, via) => localQueue.explainRoute(address, via),
    async listQueuedEverywhere({ isHereOnly, ...query }) {
      const responses = isHereOnly ? [] : await queryLists(LIST_QUEUED, query, 'queuedAtMs');
      const { lists, ...gaps } = collectLists(await localQueue.listQueued(query), responses, (response) =>
        'queued' in response ? response.queued : null,
      );
      return { ...mergeQueueLists(lists, query), ...gaps };
    },
    async actOnDomain(request, actor) {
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
    },
    listQuarantined: async () => localQueue.listQuarantined(),
    async listQuarantinedEverywhere({ isHereOnly, ...query }) {
      const responses = isHereOnly ? [] : await queryLists(LIST_QUARANTINED, query, 'heldAtMs');
      const { lists, ...gaps } = collectLists(
        filterQuarantineRows(localQueue.listQuarantined(), query),
        responses,
        (response) => ('held' in response ? response.held : null),
      );
      return { ...mergeQuarantineLists(lists, query), ...gaps };
    },
    async outline(input) {
      const located = await locate('quarantine', input);
      if (located.node === null) return localQueue.outline(located.id);
      const response = await queryOwner(located, GET_OUTLINE, { holdId: located.id });
      return response.outline;
    },
    async preview(holdId, actor) {
      const located = await locate('quarantine', holdId);
      if (located.node === null) return localQueue.preview(holdId, actor);
      const response = await queryOwner(located, GET_PREVIEW, { holdId, by: actor }, PREVIEW_TIMEOUT_MS);
      return response.preview;
    },
    act,
    async actOnMany({ ids, ...request }, actor) {
      const actOn = (id: string): Promise<ActionResult> => {
        // Two parts of one message are recorded in the same stream, so each needs its own request ID.
        const step: Actor = metaForStep(actor, id);
        return act({ ...request, id }, step).then(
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
    },
  };
}

/**
 * Requires four-eyes approval for releases from quarantine, if the policy demands it. One approval covers all messages
 * of a request. A retry must then not release a message either.
 */
export function withReleaseApproval(queue: QueueService, deps: ServiceDeps): QueueService {
  function withApprovalIfRequired<T>(
    action: MessageAction,
    ids: readonly string[],
    actor: Actor,
    run: () => Promise<T>,
  ): Promise<T> {
    const isRelease = action === 'release' || action === 'skip-rule';
    // Use the read model only, so that messages can be released while the ledger is down.
    if (!isRelease || !deps.models.approvals.isRequiredFor('release-held-mail')) return run();
    const messageIds = [...new Set(ids)].sort().join(', ');
    const about = { [action === 'skip-rule' ? 'pastRule' : 'mails']: messageIds };
    return withApproval(deps, { kind: 'release-held-mail', about }, actor, run);
  }
  const restrictRetry = <Request>(request: Request): Request =>
    deps.models.approvals.isRequiredFor('release-held-mail')
      ? { ...request, preserveQuarantine: true }
      : request;
  return {
    ...queue,
    act: (request, actor) =>
      withApprovalIfRequired(request.action, [request.id], actor, () =>
        queue.act(restrictRetry(request), actor),
      ),
    actOnMany: (request, actor) =>
      withApprovalIfRequired(request.action, request.ids, actor, () =>
        queue.actOnMany(restrictRetry(request), actor),
      ),
  };
}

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

/** Serves the requests of other gateways about local waiting messages. */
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
