/** Lists and merges the diverged events that this gateway has (docs/development/adr/0026-offline-operation.md). */

import { divergenceDecider, divergenceId, divergenceStream } from '#domain/cluster/divergence.ts';
import { formatMergedReason } from '#domain/cluster/merged-reason.ts';
import { Lock } from '#domain/kernel/lock.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { erasureStream } from '#domain/users/erasure/erasure.ts';
import { derivePseudonym } from '#domain/users/erasure/pseudonym.ts';
import { toAuditRow } from '#node/admin/features/audit/log/audit-row.ts';
import { streamDisplayName } from '#node/admin/features/audit/log/audit-service.ts';
import type { EraseDeps } from '#node/admin/features/users/erasure/execute-erasure.ts';
import type { Actor, Page, PageRequest } from '#node/admin/server/api/admin-request.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import {
  type DivergedEvent,
  deleteDivergedEvents,
  hasDivergedEvents,
  readDivergedEvents,
  writeDivergedEvents,
} from '#node/storage/ledger/diverged-events.ts';
import { errorCode, loadState } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import {
  type DivergedEventRow,
  type DivergenceContents,
  type DivergenceMergeResult,
  MERGE_KINDS,
  type MergeCounts,
} from './divergence-types.ts';
import { planCas } from './merge-cas.ts';
import { listDivergedCertificates, planCertificates } from './merge-certificates.ts';
import { createMergeContext, type LocalDivergence, type MergeItem } from './merge-context.ts';
import { repeatErasures } from './merge-erasures.ts';
import { planMessageActions } from './merge-message-actions.ts';
import { planPdfPasswords, planWebmailAccounts } from './merge-passwords.ts';
import { planPrivateKeys } from './merge-private-keys.ts';
import { planRevocations } from './merge-revocations.ts';
import { redactDivergedEvents } from './redact-diverged.ts';

/** The errors of `keys` for a secret that cannot be opened. The other items are merged regardless. */
const SECRET_ERRORS: readonly unknown[] = ['unavailable', 'malformed', 'no-such-key'];
/** For plans that are only counted and never applied. Nothing is recorded under this actor. */
const PLANNING_ACTOR: Actor = { actor: 'system', reason: '', requestId: '', atMs: 0 };

type LocalDeps = Pick<ServiceDeps, 'layout' | 'models'>;

const mergeLocks = new WeakMap<ReadModels, Lock>();

/** Returns null unless this gateway has the events. Addresses that either side has erased are removed from the file first. */
function loadDivergence({ layout, models }: LocalDeps, id: string): LocalDivergence | null {
  const divergence = models.gateways.divergences.find((candidate) => divergenceId(candidate) === id);
  const stored = divergence && readDivergedEvents(layout, id);
  if (!divergence || !stored) return null;
  const erasedHere = models.erasures
    .all()
    .filter(({ position }) => position > stored.base)
    .map(({ erased, address, position }) => erased ?? derivePseudonym(address, `${id} ${position}`));
  const redacted = redactDivergedEvents(stored, [...erasedHere, ...stored.erasures]);
  if (redacted) writeDivergedEvents(layout, id, redacted);
  return { ...(redacted ?? stored), id, node: divergence.node, generation: divergence.generation };
}

/** Returns a job that applies erasures to this gateway's diverged events, and deletes those that were dismissed. */
export function createDivergenceCleaner(deps: LocalDeps): () => void {
  const { layout, models } = deps;
  /** The position of the last erasure event that each file reflects. */
  const cleanedAt = new Map<string, number>();
  return () => {
    for (const id of models.gateways.dismissedDivergences)
      if (hasDivergedEvents(layout, id)) deleteDivergedEvents(layout, id);
    for (const id of models.gateways.divergences.map(divergenceId)) {
      const last = models.erasures.all().reduce((max, { position }) => Math.max(max, Number(position)), 0);
      if (cleanedAt.get(id) !== last && loadDivergence(deps, id)) cleanedAt.set(id, last);
    }
  };
}

/** In the order of merging, without the erasures. */
async function planItems(deps: EraseDeps, divergence: LocalDivergence, actor: Actor): Promise<MergeItem[]> {
  const context = createMergeContext(deps, divergence, actor);
  const certificates = await listDivergedCertificates(context);
  const keys = [...(await planCas(context, certificates)), ...(await planPrivateKeys(context, certificates))];
  const taken = new Set(keys.flatMap(({ sources }) => sources));
  const items = [
    ...keys,
    ...(await planCertificates(
      context,
      certificates.filter(({ event }) => !taken.has(event)),
    )),
    ...(await planPdfPasswords(context)),
    ...(await planWebmailAccounts(context)),
  ];
  return [...items, ...(await planRevocations(context, items)), ...(await planMessageActions(context))];
}

const wasMerged = async ({ ledger }: EraseDeps, id: string): Promise<boolean> =>
  (await loadState(ledger, divergenceDecider, divergenceStream(id))) !== 'found';

type PlannedItem = Omit<MergeItem, 'apply'>;

async function planAll(deps: EraseDeps, divergence: LocalDivergence): Promise<PlannedItem[]> {
  const state = (await wasMerged(deps, divergence.id)) ? 'merged' : 'pending';
  const erasures = divergence.erasures.map(
    ({ pseudonym }): PlannedItem => ({
      kind: 'erasure',
      sources: divergence.events.filter(({ stream }) => stream === erasureStream(pseudonym)),
      state,
    }),
  );
  return [...erasures, ...(await planItems(deps, divergence, PLANNING_ACTOR))];
}

const countItems = (items: readonly PlannedItem[], state: MergeItem['state']): MergeCounts =>
  MERGE_KINDS.map((kind) => ({
    kind,
    count: items.filter((item) => item.kind === kind && item.state === state).length,
  })).filter(({ count }) => count > 0);

const toContents = (items: readonly PlannedItem[]): DivergenceContents => ({
  pending: countItems(items, 'pending'),
  conflicts: countItems(items, 'conflict'),
});

/** Each method returns null unless this gateway has the events. */
export function createLocalDivergences(deps: EraseDeps) {
  const load = async (id: string): Promise<LocalDivergence | null> => {
    await awaitReadModels(deps);
    return loadDivergence(deps, id);
  };

  async function merge(id: string, actor: Actor): Promise<DivergenceMergeResult | null> {
    const before = await load(id);
    if (!before) return null;
    const merged: PlannedItem[] = [];
    // Only the first merge repeats the erasures, so that data that has arrived since then is not erased.
    if (!(await wasMerged(deps, id))) {
      await repeatErasures(deps, before, { ...actor, reason: formatMergedReason(id, actor.reason) });
      merged.push(
        ...before.erasures.map((): PlannedItem => ({ kind: 'erasure', sources: [], state: 'merged' })),
      );
    }
    const divergence = await load(id);
    if (!divergence) return null;
    const items = await planItems(deps, divergence, actor);
    const problems: string[] = [];
    for (const { state, sources, apply } of items) {
      if (state === 'conflict') continue;
      await apply().catch((error: Error) => {
        if (!SECRET_ERRORS.includes(errorCode(error))) throw error;
        problems.push(`event ${sources[0]?.position}: ${error.message}`);
      });
    }
    // The result is read from the log, so that it never claims more than was recorded.
    await awaitReadModels(deps);
    const after = await planItems(deps, divergence, actor);
    const unmerged = after.filter(({ state }) => state !== 'merged');
    const unmergedSources = new Set(unmerged.map(({ sources }) => sources[0]));
    for (const item of items)
      if (item.state === 'pending' && !unmergedSources.has(item.sources[0]))
        merged.push({ ...item, state: 'merged' });
    const event = { type: 'DivergenceMerged', merged: merged.length, unmerged: unmerged.length } as const;
    await perform(deps, divergenceDecider, divergenceStream(id), event, { ...actor, atMs: deps.nowMs() });
    return { ...toContents(after), merged: countItems(merged, 'merged'), problems };
  }

  return {
    async contents(id: string): Promise<DivergenceContents | null> {
      const divergence = await load(id);
      return divergence && toContents(await planAll(deps, divergence));
    },
    /** Oldest first. */
    async events({ id, ...request }: PageRequest & { id: string }): Promise<Page<DivergedEventRow> | null> {
      const divergence = await load(id);
      if (!divergence) return null;
      const states = new Map(
        (await planAll(deps, divergence)).flatMap(({ sources, state }) =>
          sources.map((source) => [source, state] as const),
        ),
      );
      const displayName = ({ owners, stream }: DivergedEvent): string =>
        owners.join(', ') || streamDisplayName(deps.models, stream);
      const matching = divergence.events.filter((event) =>
        matchesSearch(
          request.search,
          event.stream,
          displayName(event),
          event.kind,
          event.actor,
          event.reason,
        ),
      );
      const { rows, total } = paginate(matching, request);
      return {
        rows: rows.map((event) => ({
          ...toAuditRow(event, displayName(event)),
          state: states.get(event) ?? 'not-merged',
        })),
        total,
      };
    },
    merge: (id: string, actor: Actor): Promise<DivergenceMergeResult | null> =>
      memoised(mergeLocks, deps.models, () => new Lock()).run(() => merge(id, actor)),
  };
}
