/** This gateway's waiting messages, as the admin API and the other gateways see them. It joins the three message stores. */

import type { MessageLocation } from '#domain/mail/action-spellings.ts';
import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { matchShortId, resolveShortId } from '#node/admin/server/api/short-id.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { ProtectPort } from '#node/mail/protect/port/port.ts';
import { explainRoute } from '#node/mail/routing/explain-route.ts';
import { findNamedRoute } from '#node/mail/routing/mailer-table.ts';
import { IpcError } from '#node/platform/ipc/client.ts';
import { listWhenJournaled } from '#node/storage/queue/queue-listing.ts';
import { isQuarantineId } from '#node/storage/spool/quarantine-folder.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { ActionRecorder } from './action-recorder.ts';
import { applyHolds, applyRemovals, type Removals } from './merged-actions.ts';
import type { WaitingMessage } from './message-store.ts';
import { actOnDomain, actOnMessage, listSpooledAndQueued, type MessageStores } from './operator-commands.ts';
import { QuarantineStore } from './quarantine-store.ts';
import { findQuarantineRow, listQuarantineRows, undeliverableRows } from './quarantined-messages.ts';
import { QueueStore } from './queue-store.ts';
import type {
  ActionRequest,
  DomainActionRequest,
  QuarantineRow,
  QueuedList,
  QueuedQuery,
  QueuedRow,
} from './queue-types.ts';
import {
  buildQueuedList,
  createUnreadRow,
  NO_QUEUE_FILTERS,
  toQueuedRow,
  withSpooled,
} from './queued-messages.ts';
import { SpoolStore } from './spool-store.ts';

export type MessageCandidate = Pick<WaitingMessage, 'id' | 'recipients'>;

/** `act` and `outline` take a full ID, or a prefix that matches exactly one local message. */
export type LocalQueue = ReturnType<typeof createLocalQueue>;

export function createLocalQueue(
  deps: ServiceDeps & {
    readonly journal: Pick<Journal, 'write'>;
    readonly quarantine: ProtectPort;
    readonly traces: LocalTraces;
  },
) {
  const { layout, journal, quarantine: protect, traces } = deps;
  const quarantine = new QuarantineStore(layout, journal);
  const spool = new SpoolStore({ layout, protect, traces }, quarantine);
  const stores: MessageStores = { spool, queue: new QueueStore(layout), quarantine };
  const recorder = new ActionRecorder({ ...deps, protect });
  const commandDeps = { ...deps, stores, recorder };

  async function listQueued(query: QueuedQuery): Promise<QueuedList> {
    const spooled = await spool.load();
    return buildQueuedList(await listWhenJournaled(layout), query, spooled);
  }

  return {
    async list(): Promise<QueuedRow[]> {
      const spooled = await spool.load();
      const { journaled, unjournaledIds } = await listWhenJournaled(layout);
      return [
        ...withSpooled(journaled, spooled).map(toQueuedRow),
        ...unjournaledIds.map((queueId) => createUnreadRow(queueId, Date.now())),
      ];
    },
    listQueued,
    listQuarantined: () =>
      [...listQuarantineRows(layout), ...undeliverableRows(layout)].sort((a, b) => a.heldAtMs - b.heldAtMs),
    /** The messages that an ID prefix matches. A full ID matches only itself. */
    findCandidates(location: MessageLocation, input: string): MessageCandidate[] {
      const messages = location === 'queue' ? listSpooledAndQueued(stores) : quarantine.listCandidates(input);
      return matchShortId(input, messages).map(({ id, recipients }) => ({ id, recipients }));
    },
    explainRoute(address: string, via?: string) {
      if (via !== undefined && findNamedRoute(deps.settings.send.routes, via) === null)
        throw new AdminRefusal('unknown', 'queue.noRoute');
      return explainRoute(deps.settings, address, via, deps.models.cloudServers.all());
    },
    act: (request: ActionRequest, actor: Actor) => actOnMessage(commandDeps, request, actor),
    /** Called only on the gateway where the command was issued. */
    async recordForDomain(request: DomainActionRequest, actor: Actor): Promise<void> {
      const { total } = await listQueued({ ...NO_QUEUE_FILTERS, domain: request.domain });
      await recorder.recordForDomain(request, total, actor);
    },
    applyForDomain: (request: DomainActionRequest, actor: Actor) => actOnDomain(commandDeps, request, actor),
    applyRemovals: (removals: Removals, actor: Actor) => applyRemovals(layout, stores, removals, actor),
    applyHolds: (queueIds: ReadonlySet<string>, actor: Actor) => applyHolds(stores, queueIds, actor),
    async outline(input: string): Promise<MessageOutline> {
      const { holdId, isInQueue } = resolveShortId(
        input,
        quarantine.listCandidates(input),
        'quarantine.notFound',
      );
      if (isInQueue) throw new AdminRefusal('not-allowed', 'quarantine.processedNoOutline');
      return protect.outline({ holdId }).catch(throwReadRefusal);
    },
    async preview(holdId: string, actor: Actor): Promise<MessagePreview> {
      const row = findQuarantineRow(layout, holdId);
      if (row === null) throw new AdminRefusal('unknown', 'quarantine.notFound');
      // `protect` compares the event's time with this gateway's clock.
      await recorder.record('HeldMailPreviewed', { ...row, id: holdId }, { ...actor, atMs: Date.now() });
      return protect.preview({ holdId, requestId: actor.requestId }).catch(throwReadRefusal);
    },
  };
}

/** Why a quarantined message cannot be previewed, or null if it can. */
export function previewProblem({ holdId, kind }: QuarantineRow): AdminRefusal | null {
  if (kind === 'damaged') return new AdminRefusal('not-allowed', 'quarantine.damagedNoPreview');
  return isQuarantineId(holdId) ? null : new AdminRefusal('not-allowed', 'quarantine.processedNoPreview');
}

/** A message that was not found may be on a gateway that did not respond. */
export const withUnreachableGateways = (problem: RefusalText, gateways: readonly string[]): RefusalText =>
  gateways.length > 0 ? refusalText('queue.gatewaysNotResponding', { problem, gateways }) : problem;

function throwReadRefusal(error: Error): never {
  if (!(error instanceof IpcError)) throw error;
  if (error.code === 'not-allowed')
    throw new AdminRefusal('not-allowed', 'quarantine.notOpened', { detail: error.message });
  if (error.code === 'unknown') throw new AdminRefusal('unknown', 'quarantine.notFound');
  if (error.code === 'unreadable')
    throw new AdminRefusal('malformed', 'quarantine.unreadable', { detail: error.message });
  throw toRefusal(error);
}
