import { read, router } from '#node/admin/server/api/trpc.ts';

export const checkpointStampsRouter = router({
  state: read({ access: 'trust', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.checkpointStamps.state(),
  ),
});
