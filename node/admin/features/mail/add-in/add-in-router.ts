/** Procedures for the mail add-in. Those of the preview are derived from its setting. */

import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const addInRouter = router({
  status: queryProcedure({
    access: 'system',
    roles: ['network-operator', 'system-operator'],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.addIn.status()),
});
