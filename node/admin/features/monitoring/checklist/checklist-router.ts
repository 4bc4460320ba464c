/** Procedures for the go-live checklist. */
import { z } from 'zod';
import { CHECKLIST_ITEMS } from '#domain/admin/setup/checklist.ts';
import { change, forwardTo, optionalReason, read, router } from '#node/admin/server/api/trpc.ts';

const changeItem = change({ access: 'system', scope: 'gateway', discloses: 'nothing' }).input(
  z.strictObject({ item: z.enum(CHECKLIST_ITEMS), reason: optionalReason }),
);

export const checklistRouter = router({
  list: read({ access: 'system', scope: 'gateway', past: false, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.checklist.list(),
  ),
  dismiss: changeItem.mutation(forwardTo((services) => services.checklist.dismiss)),
  restore: changeItem.mutation(forwardTo((services) => services.checklist.restore)),
});
