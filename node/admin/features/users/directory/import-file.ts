/** Previews or performs the import of a file: the list for rules first, then the seats. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { inflateRawSync } from 'node:zlib';
import { BATCH_BYTES_MAX, BATCH_EVENTS_MAX } from '#consensus/event-log.ts';
import { peopleListStream } from '#domain/users/people-list.ts';
import {
  attentionOf,
  type ImportRow,
  SEAT_OUTCOMES,
  type SeatOutcome,
} from '#node/admin/features/users/users/import-rows.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, type ServiceDeps, toRefusal } from '#node/admin/server/api/service-deps.ts';
import { appendWithRetry } from '#node/storage/ledger/execute.ts';
import { isErased, seatGiver } from './import-seats.ts';
import type { FileImport, ImportRequest } from './import-types.ts';
import type { FileJob, FilePlan, PlannedRow } from './plan-file.ts';
import { type ListModels, planInWorker } from './plan-in-worker.ts';

const FIRST_ROWS = 5; // Enough to see whether the columns are right.
const CONCURRENCY = 50; // Concurrent commands share disk writes.
const LISTED_AGAIN = 'The import records this erased address in the list for rules again.';

type ImportDeps = Pick<ServiceDeps, 'ledger' | 'feed'> & {
  readonly models: ListModels & Pick<ServiceDeps['models'], 'people' | 'erasures'>;
};

export interface ScopedImportRequest extends ImportRequest {
  /** Limits the seats to one organisation's addresses. */
  readonly isInScope?: (address: string) => boolean;
}

/** `commit` is null for a preview. Repeating an interrupted import completes it. */
export async function importFile(
  deps: ImportDeps,
  { isInScope = () => true, ...request }: ScopedImportRequest,
  commit: FileJob['commit'],
): Promise<FileImport> {
  if (request.forRules === false && !request.seats)
    throw new AdminRefusal('malformed', 'lists.nothingSelected');
  const plan = await planInWorker(deps.models, request, commit);
  const progress = { hasBegun: false };
  try {
    await recordList(deps, plan, progress);
    const hasSeats = request.seats && plan.preview.kind === 'people';
    const giveSeat = hasSeats ? seatGiver(deps, isInScope, commit?.by ?? null) : null;
    const seats = Object.fromEntries(SEAT_OUTCOMES.map((seat) => [seat, 0])) as Record<SeatOutcome, number>;
    const rows: ImportRow[] = [];
    let rowCount = 0;
    const resultOf = async (planned: PlannedRow): Promise<ImportRow> => {
      const { line, address, name, outcome } = planned;
      const isListedAgain = outcome === 'new' && isErased(deps.models, address);
      const { seat = null, note: refused } = (await giveSeat?.(planned)) ?? {};
      if (seat) seats[seat] += 1;
      if (commit && seat === 'added') progress.hasBegun = true;
      const note = [refused, isListedAgain && LISTED_AGAIN, planned.note].filter(Boolean).join(' ');
      return { line, address, name, outcome, seat, note };
    };
    for (const page of plan.pages) {
      const planned = JSON.parse(inflateRawSync(page).toString()) as PlannedRow[];
      for (let at = 0; at < planned.length; at += CONCURRENCY) {
        for (const row of await Promise.all(planned.slice(at, at + CONCURRENCY).map(resultOf))) {
          rowCount += 1;
          if (request.allRows || rowCount <= FIRST_ROWS || attentionOf(row) !== '') rows.push(row);
        }
      }
      await nextTurn();
    }
    if (commit) await awaitReadModels(deps);
    return { ...plan.preview, seats: hasSeats ? seats : null, rows, rowCount };
  } catch (error) {
    const cause = toRefusal(error as Error);
    if (!progress.hasBegun || !(cause instanceof AdminRefusal)) throw cause;
    throw new AdminRefusal(cause.code, 'lists.partlyImported', { cause });
  }
}

/** Atomic if the changes fit into one append. Otherwise each event is applied before the next is sent. */
async function recordList(
  deps: ImportDeps,
  { events, version, preview }: FilePlan,
  progress: { hasBegun: boolean },
) {
  const bytes = events.reduce((sum, event) => sum + event.size, 0);
  const size = bytes <= BATCH_BYTES_MAX && events.length <= BATCH_EVENTS_MAX ? events.length : 1;
  const stream = peopleListStream(preview.list);
  for (let from = 0; from < events.length; from += size) {
    const batch = events.slice(from, from + size).map(({ size: _, ...event }) => {
      return { ...event, payload: inflateRawSync(event.payload) };
    });
    await appendWithRetry(deps.ledger, batch, { stream, version: version + from });
    progress.hasBegun = true;
    await awaitReadModels(deps);
  }
}
