/** The gateway at past moments. A moment is written as `node/audit/moment.ts` reads it; one that the log lacks is refused as `unknown`. */
import type { AdminContext } from '#node/web/api/context.ts';
import type { Progress } from './kept-folds.ts';

export type PastReach = Pick<AdminContext, 'ports' | 'trace'>;

/** A long fold tells how far it is; asked again, it goes on. */
export type Slowly<T> = ({ readonly state: 'reading' } & Progress) | ({ readonly state: 'ready' } & T);

export interface PastMoment {
  /** Of the last event that counts. */
  readonly position: string;
  /** What the clock shows there. */
  readonly atMs: number;
}

export interface PastPort {
  moment(at: string): Promise<Slowly<PastMoment>>;
  /** Runs `use` with the ports of that moment, as an operator of `organisation` reaches them; null: all of them. */
  visit<T>(at: string, organisation: string | null, use: (reach: PastReach) => Promise<T>): Promise<T>;
}
