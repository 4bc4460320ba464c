/**
 * Time travel: a second set of admin services, built over a past state of the event log
 * (docs/development/adr/0017-past-views-and-audit-reports.md). A moment is a time or an event log position; a fold
 * rebuilds the read models by replaying the events up to it.
 */

import { LogFold } from '#node/admin/audit/log-fold.ts';
import { getChangesBetween } from '#node/admin/audit/past-state.ts';
import {
  formatPointInTime,
  type PointInTime,
  PointInTimeError,
  parsePointInTime,
} from '#node/admin/audit/point-in-time.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { FoldCache, type FoldResult, type FoldTask, type Progress } from './fold-cache.ts';
import { type Difference, toDifference } from './past-difference.ts';

export type PastView = Pick<AdminContext, 'services' | 'trace'>;

/** A long fold reports its progress and continues as long as it is polled. */
export type Pending<T> = ({ readonly state: 'reading' } & Progress) | ({ readonly state: 'ready' } & T);

export interface PastMoment {
  /** Position of the last included event. */
  readonly position: string;
  /** The time of the view. */
  readonly atMs: number;
}

/**
 * Views of the gateway at past points in time, in the syntax of `node/admin/audit/point-in-time.ts`. A point that is not in
 * the event log is rejected as `unknown`.
 */
export interface PastService {
  /** While the state is `reading`, poll with `until` as `to`, because `now` would differ on each call. */
  difference(from: string, to: string): Promise<Pending<Difference> & { readonly until: string }>;
  loadMoment(at: string): Promise<Pending<PastMoment>>;
  /** Runs `callback` with the services at that point in time, scoped to `organisation` (null for no restriction). */
  withView<T>(at: string, organisation: string | null, callback: (view: PastView) => Promise<T>): Promise<T>;
}

const CACHED_VIEWS_MAX = 3; // Each uses as much memory as the current read models.
const CACHED_DIFFERENCES_MAX = 3; // Only the result is cached, a few megabytes at most.
const PROGRESS_AFTER_MS = 1000; // After this, the UI shows the fold's progress.

interface PastServices extends PastView {
  forOrganisation(organisation: string): PastView;
  stop(): Promise<void>;
}

type LoadedView = PastMoment & { readonly view: PastServices };

type PastDeps = Pick<ServiceDeps, 'ledger' | 'layout' | 'nowMs'>;

export function createPastService(
  deps: PastDeps,
  build: (models: ReadModels, atMs: number) => PastServices,
): PastService & { stop(): Promise<void> } {
  const views = new FoldCache<LoadedView>(CACHED_VIEWS_MAX);
  const differences = new FoldCache<Difference>(CACHED_DIFFERENCES_MAX);
  /** Only a point in the past can be cached, and only until the next redaction. */
  const cacheKey = async (moment: string): Promise<string> =>
    `${await deps.ledger.lastRedaction()} ${moment}`;
  const isPast = (moment: PointInTime): moment is NonNullable<PointInTime> =>
    moment !== null && (moment.atMs ?? 0) < deps.nowMs();

  async function createViewTask(at: string): Promise<[key: string, FoldTask<LoadedView>]> {
    const moment = parsePointInTime(at);
    if (!isPast(moment)) throw new PointInTimeError('it is not in the past');
    const task = createFoldTask(deps, async (fold, discardCertificateFile) => {
      await fold.advanceTo(moment);
      if (fold.atMs === null) throw new PointInTimeError('the event log begins later');
      const atMs = moment.atMs ?? fold.atMs;
      const view = build(fold.models, atMs);
      const dispose = (): Promise<void> => view.stop().finally(discardCertificateFile);
      return { value: { position: String(fold.models.position), atMs, view }, dispose };
    });
    return [await cacheKey(formatPointInTime(moment)), task];
  }

  async function resolveMoment(text: string): Promise<PointInTime> {
    const moment = parsePointInTime(text);
    return isPast(moment) ? moment : { position: (await deps.ledger.head()).position };
  }

  return {
    loadMoment: (at) =>
      withRefusals(async () => {
        const result = await views.peek(...(await createViewTask(at)), PROGRESS_AFTER_MS);
        if ('progress' in result) return { state: 'reading', ...result.progress };
        return { state: 'ready', position: result.value.position, atMs: result.value.atMs };
      }),
    withView: (at, organisation, callback) =>
      withRefusals(async () =>
        views.use(...(await createViewTask(at)), ({ view }) =>
          callback(organisation === null ? view : view.forOrganisation(organisation)),
        ),
      ),
    difference: (fromText, toText) =>
      withRefusals(async () => {
        const from = await resolveMoment(fromText);
        const to = await resolveMoment(toText);
        const compare = createFoldTask(deps, async (fold, discardCertificateFile) => {
          const value = toDifference(await getChangesBetween(fold, from, to));
          discardCertificateFile();
          return { value, dispose: async () => {} };
        });
        const until = formatPointInTime(to);
        const result = await differences.peek(
          await cacheKey(`${formatPointInTime(from)} ${until}`),
          compare,
          PROGRESS_AFTER_MS,
        );
        return 'progress' in result
          ? { state: 'reading', ...result.progress, until }
          : { state: 'ready', ...result.value, until };
      }),
    async stop() {
      await Promise.all([views.stop(), differences.stop()]);
    },
  };
}

/** Calls `run` with a new fold, whose certificates are kept in an unlinked file until `discardCertificateFile` is called. */
function createFoldTask<T>(
  { ledger, layout }: PastDeps,
  run: (fold: LogFold, discardCertificateFile: () => void) => Promise<FoldResult<T>>,
): FoldTask<T> {
  return (onProgress) => {
    const texts = openTextFile(layout.modelTexts, { isPersistent: false });
    const discardCertificateFile = (): void => texts.restore(null);
    return run(new LogFold(ledger, texts, onProgress), discardCertificateFile).catch((error: Error) => {
      discardCertificateFile();
      throw error;
    });
  };
}

async function withRefusals<T>(run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    if (error instanceof PointInTimeError)
      throw new AdminRefusal('no-such-moment', 'audit.invalidMoment', { detail: error.message });
    throw toRefusal(error as Error);
  }
}
