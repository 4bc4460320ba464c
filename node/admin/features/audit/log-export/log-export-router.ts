/** The export of the log for the page: a procedure allows and records it, and the file comes as a download of its own. */
import { z } from 'zod';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason, read, router } from '#node/admin/server/api/trpc.ts';

export const logExportRouter = router({
  begin: read({
    access: 'log',
    scope: 'gateway',
    past: false,
    discloses: dataExport(),
    dangerous: true, // The log includes every operator's password hash.
  })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx }) => ctx.services.logExport.begin()),
});
