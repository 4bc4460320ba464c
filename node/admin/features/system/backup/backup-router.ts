/** Procedures for backups and the support bundle. */

import { z } from 'zod';
import { BACKUP_INTERVALS_HOURS } from '#domain/admin/backup/backup-plan.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { dataExport } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';
import { trustedCasInput } from '#node/admin/server/api/trusted-authorities.ts';

const KEYS_MAX = 5; // Enough to keep a separate backup key in each of several safes.
const KEEP_DAYS_MAX = 3660;

const target = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('folder'), path: singleLineString(500).min(1) }),
  z.strictObject({
    kind: z.literal('s3'),
    url: singleLineString(500).min(1),
    region: z.string().regex(/^[\w-]{1,60}$/, FIELD_MESSAGES.region),
    // Printable ASCII except space, comma and slash.
    accessKeyId: z.string().regex(/^[!-+\--.0-~]{1,200}$/, FIELD_MESSAGES.accessKeyId),
    secretKey: z.string().min(1).max(500).optional(),
    trust: trustedCasInput.optional(),
  }),
]);

export const backupRouter = router({
  state: queryProcedure({
    access: 'backup',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.backups.state()),

  stored: queryProcedure({
    access: 'backup',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.backups.stored()),

  set: mutationProcedure({
    access: 'backup',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    allowApiTokens: false, // Choosing the backup key and target gives access to everything.
    sensitiveAction: 'export-private-key',
  })
    .input(
      z.strictObject({
        keys: z.array(singleLineString(200)).min(1).max(KEYS_MAX),
        target,
        everyHours: z.literal(BACKUP_INTERVALS_HOURS),
        atHourUtc: z.int().min(0).max(23),
        keepDays: z.int().min(1).max(KEEP_DAYS_MAX),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.backups.set)),

  start: mutationProcedure({
    access: 'backup',
    scope: 'gateway',
    discloses: { recordedAs: 'BackupBegun' },
    expensive: true,
  })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.backups.start(actorFromContext(ctx, input.reason))),

  supportBundle: queryProcedure({
    access: 'backup',
    scope: 'gateway',
    supportsPastView: false,
    discloses: dataExport(),
    expensive: true,
  }).query(({ ctx }) => ctx.services.backups.supportBundle()),
});
