import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const checkpointStampsRouter = router({
  state: queryProcedure({
    access: 'trust',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.checkpointStamps.state()),
});
