/** Procedures about key servers: which are asked, and a search by hand. */
import { z } from 'zod';
import { keySearchSchema } from '#domain/pki/partners/key-search.ts';
import { actorOf, change, line, read, reason, router } from '#node/admin/server/api/trpc.ts';
import type { KeySearchPort } from './key-search-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly keySearch: KeySearchPort;
  }
}

export const keySearchProcedures = router({
  state: read.query(({ ctx }) => ctx.ports.keySearch.state()),

  set: change
    .input(z.strictObject({ search: keySearchSchema, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.keySearch.set({ search: input.search }, actorOf(ctx, input.reason)),
    ),

  /** It changes nothing here, but tells others whom somebody wants to write to. */
  find: change
    .input(z.strictObject({ address: line(320).min(3) }))
    .mutation(({ ctx, input }) => ctx.ports.keySearch.find(input)),
});
