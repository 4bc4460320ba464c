/** Procedures for the go-live checklist. */
import { z } from 'zod';
import { CHECKLIST_ITEMS } from '#domain/admin/setup/checklist.ts';
import { optionalReason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const changeItem = mutationProcedure({ access: 'system', scope: 'gateway', discloses: 'nothing' }).input(
  z.strictObject({ item: z.enum(CHECKLIST_ITEMS), reason: optionalReason }),
);

export const checklistRouter = router({
  list: queryProcedure({
    access: 'system',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.checklist.list()),
  dismiss: changeItem.mutation(forwardTo((services) => services.checklist.dismiss)),
  restore: changeItem.mutation(forwardTo((services) => services.checklist.restore)),
});
