/** Procedures about key servers: which are asked, and a search by hand. */
import { z } from 'zod';
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import { change, forwardTo, line, read, reason, router } from '#node/admin/server/api/trpc.ts';

export const keySearchRouter = router({
  state: read({ access: 'certificates', scope: 'gateway', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.keySearch.state(),
  ),

  set: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ search: keySearchSchema, reason }))
    .mutation(forwardTo((services) => services.keySearch.set)),

  /** It changes nothing here, but tells others whom somebody wants to write to. */
  find: change({ access: 'certificates', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ address: line(320).min(3) }))
    .mutation(({ ctx, input }) => ctx.services.keySearch.find(input)),
});
