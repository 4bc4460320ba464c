/** Procedures for the guide to connecting a cloud mail server. */
import { z } from 'zod';
import { CLOUD_KINDS } from '#domain/mail/cloud/cloud-settings.ts';
import { secretDisclosure } from '#node/admin/server/api/procedure-meta.ts';
import { singleLineString } from '#node/admin/server/api/text-input.ts';
import { mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { CLOUD_SCRIPTS } from './cloud-guide-service.ts';
import { TEST_DIRECTIONS } from './test-message.ts';

const name = singleLineString(40);

export const cloudGuideRouter = router({
  get: queryProcedure({ access: 'mail-flow', scope: 'gateway', supportsPastView: true, discloses: 'nothing' })
    .input(z.strictObject({ name }))
    .query(({ ctx, input }) => ctx.services.cloudGuide.get(input)),

  /** The cloud service's default mail hosts for a domain. */
  usualHosts: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject({ kind: z.enum(CLOUD_KINDS), domain: singleLineString(253) }))
    .query(({ ctx, input }) => ctx.services.cloudGuide.getDefaultHosts(input)),

  // These change nothing, but are mutations because their responses are secret and must not be cached.
  script: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: secretDisclosure('name', 'what'),
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name, what: z.enum(CLOUD_SCRIPTS) })) // `what` selects the script.
    .mutation(({ ctx, input }) => ctx.services.cloudGuide.buildScript(input)),
  googleSteps: mutationProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: secretDisclosure('name'),
    dangerous: true,
    sensitiveAction: 'change-mail-flow',
  })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.cloudGuide.buildGoogleSteps(input)),

  find: queryProcedure({
    access: 'mail-flow',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        name,
        test: z.enum(TEST_DIRECTIONS),
        address: singleLineString(320),
        sinceMs: z.number().int().nonnegative(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.cloudGuide.findTestMessage(input)),
});
