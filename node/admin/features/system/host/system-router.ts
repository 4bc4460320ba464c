/** Procedures for hosts: state, run level, process restarts, reboots and log level. */

import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { logLevelRequest, powerRequest, restartRequest, runLevelRequest } from './system-types.ts';

/** The gateway's name in the cluster; defaults to the one that receives the request. */
const gateway = singleLineString(63).min(1).optional();

export const systemRouter = router({
  machines: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.system.machines()),

  setRunLevel: mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(runLevelRequest.extend({ gateway, reason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.runAction(
        target,
        { act: 'run-level', ...request },
        actorFromContext(ctx, auditReason),
      ),
    ),

  restart: mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(restartRequest.extend({ gateway, reason: optionalReason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.runAction(
        target,
        { act: 'restart', ...request },
        actorFromContext(ctx, auditReason),
      ),
    ),

  power: mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing', dangerous: true })
    .input(powerRequest.extend({ gateway, reason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.runAction(target, { act: 'power', ...request }, actorFromContext(ctx, auditReason)),
    ),

  setLogLevel: mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(logLevelRequest.extend({ gateway, reason: optionalReason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.runAction(
        target,
        { act: 'log-level', ...request },
        actorFromContext(ctx, auditReason),
      ),
    ),
});
