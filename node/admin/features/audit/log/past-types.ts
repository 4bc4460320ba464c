/**
 * Views of the gateway at past points in time, in the syntax of `node/admin/audit/moment.ts`. A point that is not in
 * the event log is rejected as `unknown`.
 */
import type { ChangeRow } from '#node/admin/audit/row-causes.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import type { RowDifference } from '#projections/gateway-state.ts';
import type { Progress } from './fold-cache.ts';

export type PastView = Pick<AdminContext, 'services' | 'trace'>;

/** A long fold reports its progress and continues as long as it is polled. */
export type Pending<T> = ({ readonly state: 'reading' } & Progress) | ({ readonly state: 'ready' } & T);

export interface PastMoment {
  /** Position of the last included event. */
  readonly position: string;
  /** The time of the view. */
  readonly atMs: number;
}

export interface Difference {
  /** `atMs` is the time of the last included event; null before the first event. */
  readonly from: { readonly position: string; readonly atMs: number | null };
  readonly to: Difference['from'];
  /** Number of events between the two points. */
  readonly events: number;
  /** Number of rows that differ. If there are very many, `rows` holds only the first ones of each section. */
  readonly total: number;
  readonly rows: readonly (Omit<RowDifference, 'fields'> & {
    /** The row's owner or subject if `id` does not show it; otherwise empty. */
    readonly name: string;
    /** The row as YAML; empty if it did not exist. */
    readonly before: string;
    readonly after: string;
    /** The events that caused the difference, oldest first. `earlierEvents` counts older ones that are omitted. */
    readonly events: readonly ChangeRow[];
    readonly earlierEvents: number;
  })[];
}

export interface PastService {
  /** While the state is `reading`, poll with `until` as `to`, because `now` would differ on each call. */
  difference(from: string, to: string): Promise<Pending<Difference> & { readonly until: string }>;
  moment(at: string): Promise<Pending<PastMoment>>;
  /** Runs `use` with the services at that point in time, scoped to `organisation` (null for no restriction). */
  visit<T>(at: string, organisation: string | null, use: (view: PastView) => Promise<T>): Promise<T>;
}
