/** Event log export for the admin UI. A procedure authorises and records it; the file is a separate download. */
import { z } from 'zod';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason } from '#node/admin/server/api/text-input.ts';
import { queryProcedure, router } from '#node/admin/server/api/trpc.ts';

export const logExportRouter = router({
  begin: queryProcedure({
    access: 'log',
    scope: 'gateway',
    supportsPastView: false,
    discloses: dataExport(),
    dangerous: true, // The log includes every operator's password hash.
    expensive: true,
  })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx }) => ctx.services.logExport.begin()),

  /** What this gateway's event log, and therefore an export of it, lacks at the moment. Empty if it is complete. */
  missing: queryProcedure({
    access: 'log',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.logExport.findMissing()),

  /** The keys with which current and former gateways have signed the event log. */
  signingKeys: queryProcedure({
    access: 'log',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.logExport.listSigningKeys()),
});
