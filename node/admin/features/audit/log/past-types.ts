/** The gateway at past moments. A moment is written as `node/admin/audit/moment.ts` reads it; one that the log lacks is refused as `unknown`. */
import type { ChangeRow } from '#node/admin/audit/row-causes.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import type { RowDifference } from '#projections/gateway-state.ts';
import type { Progress } from './fold-cache.ts';

export type PastView = Pick<AdminContext, 'services' | 'trace'>;

/** A long fold tells how far it is; asked again, it goes on. */
export type Pending<T> = ({ readonly state: 'reading' } & Progress) | ({ readonly state: 'ready' } & T);

export interface PastMoment {
  /** Of the last event that counts. */
  readonly position: string;
  /** What the clock shows there. */
  readonly atMs: number;
}

export interface Difference {
  /** `atMs`: of the last event that counts; null before the first. */
  readonly from: { readonly position: string; readonly atMs: number | null };
  readonly to: Difference['from'];
  /** How many events lie between them. */
  readonly events: number;
  /** How many rows differ; `rows` has the first of each section only, when there are very many. */
  readonly total: number;
  readonly rows: readonly (Omit<RowDifference, 'fields'> & {
    /** Whose it is, where `id` does not say it; else empty. */
    readonly name: string;
    /** As YAML; empty where it was not there. */
    readonly before: string;
    readonly after: string;
    /** That made the difference, oldest first, and how many more there were before these. */
    readonly events: readonly ChangeRow[];
    readonly earlierEvents: number;
  })[];
}

export interface PastService {
  /** While it is reading, ask again with `until` for `to`: `now` would be another moment each time. */
  difference(from: string, to: string): Promise<Pending<Difference> & { readonly until: string }>;
  moment(at: string): Promise<Pending<PastMoment>>;
  /** Runs `use` with the services of that moment, as an operator of `organisation` reaches them; null: all of them. */
  visit<T>(at: string, organisation: string | null, use: (reach: PastView) => Promise<T>): Promise<T>;
}
