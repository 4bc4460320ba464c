/** Procedures about the time stamps of the log. */
import { z } from 'zod';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { change, forwardTo, read, reason, router } from '#node/admin/server/api/trpc.ts';

export interface CheckpointStampsState {
  /** Null: the log is not stamped. */
  readonly everyMinutes: number | null;
  readonly last: { readonly position: string; readonly authority: string; readonly atMs: number } | null;
  /** Since the last stamp; null: none. */
  readonly failure: { readonly why: string; readonly sinceMs: number } | null;
  /** Something has happened that no stamp covers. */
  readonly hasUnstamped: boolean;
}

export interface CheckpointStampsService {
  state(): Promise<CheckpointStampsState>;
  /** Refused without a time stamp server. */
  choose(request: { everyMinutes: number | null }, by: Actor): Promise<void>;
}

declare module '#node/admin/server/api/context.ts' {
  interface AdminServices {
    readonly checkpointStamps: CheckpointStampsService;
  }
}

const EVERY_MINUTES_MAX = 7 * 24 * 60;

export const checkpointStampsRouter = router({
  state: read({ access: 'certificates', scope: 'gateway', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.checkpointStamps.state(),
  ),

  choose: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({ everyMinutes: z.number().int().min(1).max(EVERY_MINUTES_MAX).nullable(), reason }),
    )
    .mutation(forwardTo((services) => services.checkpointStamps.choose)),
});
