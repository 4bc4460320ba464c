/** Divergences in the admin server. Any gateway takes the requests, and passes them to the one that has the events. */
import { z } from 'zod';
import { divergenceDecider, divergenceId, divergenceStream } from '#domain/cluster/divergence.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { EraseDeps } from '#node/admin/features/users/erasure/execute-erasure.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal, toRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, peerHandler, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type {
  DivergedEventRow,
  DivergenceContents,
  DivergenceMergeResult,
  DivergenceRow,
} from './divergence-types.ts';
import { createLocalDivergences } from './local-divergences.ts';
import { withMergeApprovals } from './merge-approvals.ts';

const READ_TIMEOUT_MS = MINUTE_MS / 2;
const MERGE_TIMEOUT_MS = 10 * MINUTE_MS; // Each erasure searches the whole log.

const id = z.string();
const actorSchema = z.object({
  actor: z.string(),
  reason: z.string(),
  requestId: z.string(),
  atMs: z.number(),
});

const CONTENTS = definePeerRequest(
  'divergence-contents',
  z.object({ id }),
  z.custom<DivergenceContents | null>(),
);
const EVENTS = definePeerRequest(
  'divergence-events',
  z.object({ id, search: z.string(), page: z.int(), pageRows: z.int(), order: z.string().optional() }),
  z.custom<Page<DivergedEventRow> | null>(),
);
const MERGE = definePeerRequest(
  'divergence-merge',
  z.object({ id, actor: actorSchema }),
  z.custom<DivergenceMergeResult | { refused: string } | null>(),
);

interface DivergenceDeps extends EraseDeps {
  readonly gateways: OtherGateways;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

interface Holder {
  /** Null for this gateway. */
  readonly node: string | null;
  readonly name: string;
  readonly contents: DivergenceContents;
}

export function divergencesService(deps: DivergenceDeps) {
  const { models, gateways, peerProxy, settings } = deps;
  const local = createLocalDivergences(deps);

  function assertKnown(id: string): void {
    if (!models.gateways.divergences.some((divergence) => divergenceId(divergence) === id))
      throw new AdminRefusal('unknown', 'cluster.noDivergence');
  }

  async function findHolder(id: string): Promise<Holder | null> {
    // Events in a damaged file must still be listed, so that they can be dismissed.
    const contents = await local.contents(id).catch(({ message }: Error) => {
      deps.log.error({ id, error: message }, 'cannot read the diverged events');
      return null;
    });
    if (contents) return { node: null, name: settings.node, contents };
    const responses = await gateways.queryAll((node) =>
      sendRequest(peerProxy, node, CONTENTS, { id }, READ_TIMEOUT_MS),
    );
    return (
      responses.flatMap(({ node, name, response }) =>
        response ? { node, name, contents: response } : [],
      )[0] ?? null
    );
  }

  const unreachable = (): AdminRefusal => new AdminRefusal('unavailable', 'cluster.divergenceUnreachable');

  async function mergeOn(holder: Holder, id: string, actor: Actor): Promise<DivergenceMergeResult> {
    const result =
      holder.node === null
        ? await local.merge(id, actor).catch(throwRefusal)
        : await sendRequest(peerProxy, holder.node, MERGE, { id, actor }, MERGE_TIMEOUT_MS);
    if (!result) throw unreachable();
    if ('refused' in result) throw new AdminRefusal('not-allowed', quotedText({ message: result.refused }));
    return result;
  }

  return {
    /** The divergences that have not been dismissed. */
    list: (): Promise<readonly DivergenceRow[]> =>
      Promise.all(
        models.gateways.divergences.map(async ({ node, generation, from, events }) => {
          const id = divergenceId({ node, generation });
          const holder = await findHolder(id);
          return {
            id,
            node,
            generation,
            from,
            events,
            gateway: holder?.name ?? null,
            contents: holder?.contents ?? null,
          };
        }),
      ),
    async events(request: PageRequest & { id: string }): Promise<Page<DivergedEventRow>> {
      assertKnown(request.id);
      const localPage = await local.events(request).catch(throwRefusal);
      if (localPage) return localPage;
      const responses = await gateways.queryAll((node) =>
        sendRequest(peerProxy, node, EVENTS, request, READ_TIMEOUT_MS),
      );
      const page = responses.find(({ response }) => response)?.response;
      if (!page) throw unreachable();
      return page;
    },
    /** Can be repeated. */
    async merge({ id }: { id: string }, actor: Actor): Promise<DivergenceMergeResult> {
      assertKnown(id);
      checkLogFormatFor(deps, 'DivergenceMerged');
      const holder = await findHolder(id);
      if (!holder) throw unreachable();
      return withMergeApprovals(deps, id, holder.contents.pending, actor, () => mergeOn(holder, id, actor));
    },
    /** The gateway that has the events then deletes them. Needs `force` unless everything is known to be merged. */
    async dismiss({ id, force }: { id: string; force: boolean }, actor: Actor): Promise<void> {
      assertKnown(id);
      const contents = (await findHolder(id))?.contents;
      const isForced = !contents || contents.pending.length + contents.conflicts.length > 0;
      if (isForced && !force)
        throw new AdminRefusal(
          'not-allowed',
          contents ? 'cluster.divergenceUnmerged' : 'cluster.divergenceUnchecked',
        );
      await perform(
        deps,
        divergenceDecider,
        divergenceStream(id),
        { type: 'DivergenceDismissed', isForced },
        actor,
      );
    },
    peerHandlers: [
      peerHandler(CONTENTS, ({ id }) => local.contents(id)),
      peerHandler(EVENTS, (request) => local.events(request)),
      peerHandler(MERGE, ({ id, actor }) =>
        local.merge(id, actor).catch((error: Error) => ({ refused: toRefusal(error).message })),
      ),
    ],
  };
}

export const divergenceAlerts =
  ({ gateways }: Pick<ReadModels, 'gateways'>): AlertSource =>
  () =>
    gateways.divergences.map((divergence) =>
      createAlert('amber', 'events-diverged', { name: divergenceId(divergence), count: divergence.events }),
    );
