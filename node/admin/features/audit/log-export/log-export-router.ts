/** The export of the log for the page: a procedure allows and records it, and the file comes as a download of its own. */
import { z } from 'zod';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason, read, router } from '#node/admin/server/api/trpc.ts';

export interface LogExportService {
  /** Where the file can be fetched from this gateway: once, within a minute. */
  begin(): Promise<{ readonly path: string }>;
  /** The file in pieces; null when the ticket is not known, used or too old. */
  take(ticket: string): AsyncIterable<string> | null;
}

declare module '#node/admin/server/api/context.ts' {
  interface AdminServices {
    readonly logExport: LogExportService;
  }
}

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
