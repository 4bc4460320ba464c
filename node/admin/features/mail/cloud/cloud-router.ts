/** Procedures for cloud mail servers. */

import { z } from 'zod';
import { TOKEN_USES } from '#domain/mail/cloud/cloud-server.ts';
import { cloudSettingsSchema } from '#domain/mail/cloud/cloud-settings.ts';
import { acmeOrderFields } from '#node/admin/features/system/server-certificates/server-certificates-router.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { textFileInput } from '#node/admin/server/api/file-input.ts';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import { secretDisclosure } from '#node/admin/server/api/procedure-meta.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';

const PEM_BYTES_MAX = 100 * 1024; // A chain of a few certificates and a key.

const name = singleLineString(40);
const secretInput = z.strictObject({ name, use: z.enum(TOKEN_USES), reason: optionalReason });

export const cloudRouter = router({
  list: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.cloud.list()),

  add: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(
      z.strictObject({ name: nameInput('hyphens'), settings: cloudSettingsSchema, reason: optionalReason }),
    )
    .mutation(forwardTo((services) => services.cloud.add)),

  change: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ name: string }>('change-mail-flow', {
      before: async ({ name }, { cloud }) => ({
        settings: (await cloud.list()).find((server) => server.name === name)?.settings,
      }),
      exemptPaths: [],
    }),
  })
    .input(z.strictObject({ name, settings: cloudSettingsSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.cloud.change)),

  remove: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, reason }))
    .mutation(forwardTo((services) => services.cloud.remove)),

  /** Rotates a shared secret. The API calls these secrets "words". */
  changeWord: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(secretInput)
    .mutation(forwardTo((services) => services.cloud.rotateSecret)),
  dropOldWord: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(secretInput)
    .mutation(forwardTo((services) => services.cloud.dropOldSecret)),

  setCertificate: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, pem: textFileInput(PEM_BYTES_MAX), reason: optionalReason }))
    .mutation(forwardTo((services) => services.cloud.setCertificate)),

  /** Orders the certificate by ACME, and keeps it renewed. `list` shows the progress. */
  orderCertificate: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, ...acmeOrderFields, reason: optionalReason }))
    .mutation(forwardTo((services) => services.cloud.orderCertificate)),

  stopOrdering: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name, reason: optionalReason }))
    .mutation(forwardTo((services) => services.cloud.stopOrdering)),

  /** Turns the return route to the cloud service on or off. */
  switchReturn: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, on: z.boolean(), reason: optionalReason }))
    .mutation(forwardTo((services) => services.cloud.setReturnRoute)),

  // Changes nothing, but is a mutation because its response is secret and must not be cached.
  words: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: secretDisclosure('name'),
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.cloud.getSecrets(input)),

  sendBounce: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({ name, test: z.enum(['bounce-in', 'bounce-out']), address: singleLineString(320) }),
    )
    .mutation(({ ctx, input }) => ctx.services.cloud.sendBounce(input, actorFromContext(ctx, ''))),
  checkArrival: mutationProcedure({ access: 'mail-flow', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.cloud.checkArrival(input, actorFromContext(ctx, ''))),
});
