/** Procedures for hosts: state, run level, process restarts, reboots and log level. */
import {
  actorFromContext,
  change,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import { logLevelRequest, powerRequest, restartRequest, runLevelRequest } from './system-types.ts';

/** The gateway's name in the cluster; defaults to the one that receives the request. */
const gateway = line(63).min(1).optional();

export const systemRouter = router({
  machines: read({ access: 'system', scope: 'gateway', past: false, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.system.machines(),
  ),

  setRunLevel: change({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(runLevelRequest.extend({ gateway, reason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.act(target, { act: 'run-level', ...request }, actorFromContext(ctx, auditReason)),
    ),

  restart: change({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(restartRequest.extend({ gateway, reason: optionalReason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.act(target, { act: 'restart', ...request }, actorFromContext(ctx, auditReason)),
    ),

  power: change({ access: 'system', scope: 'gateway', discloses: 'nothing', dangerous: true })
    .input(powerRequest.extend({ gateway, reason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.act(target, { act: 'power', ...request }, actorFromContext(ctx, auditReason)),
    ),

  setLogLevel: change({ access: 'system', scope: 'gateway', discloses: 'nothing' })
    .input(logLevelRequest.extend({ gateway, reason: optionalReason }))
    .mutation(({ ctx, input: { gateway: target, reason: auditReason, ...request } }) =>
      ctx.services.system.act(target, { act: 'log-level', ...request }, actorFromContext(ctx, auditReason)),
    ),
});
