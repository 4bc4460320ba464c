/** Procedures about this machine's network: seen, changed on trial, kept or undone. */
import { z } from 'zod';
import { actorOf, change, optionalReason, read, reason, router } from '#node/admin/server/api/trpc.ts';
import { networkChange, TRIAL_SECONDS_MAX } from '#node/host/network/network-change.ts';
import type { NetworkPort } from './network-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly network: NetworkPort;
  }
}

const TRIAL_SECONDS = 300; // To open the page at its new address, and to sign in there with a second factor.

const ofTrial = z.strictObject({ id: z.uuid(), reason: optionalReason });

export const networkProcedures = router({
  view: read.query(({ ctx }) => ctx.ports.network.view()),

  try: change
    .input(
      z.strictObject({
        change: networkChange,
        seconds: z.number().int().min(1).max(TRIAL_SECONDS_MAX).default(TRIAL_SECONDS),
        reason,
      }),
    )
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.network.try(request, actorOf(ctx, why)),
    ),

  keep: change
    .input(ofTrial)
    .mutation(({ ctx, input: { reason: why, id } }) => ctx.ports.network.keep({ id }, actorOf(ctx, why))),

  undo: change
    .input(ofTrial)
    .mutation(({ ctx, input: { reason: why, id } }) => ctx.ports.network.undo({ id }, actorOf(ctx, why))),
});
