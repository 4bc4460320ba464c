/** Procedures for the guide to connecting a cloud mail server. */
import { z } from 'zod';
import { CLOUD_KINDS } from '#domain/mail/cloud/cloud-settings.ts';
import { secretDisclosure } from '#node/admin/server/api/procedure-meta.ts';
import { change, line, read, router } from '#node/admin/server/api/trpc.ts';
import { CLOUD_SCRIPTS } from './cloud-guide-service.ts';
import { TEST_DIRECTIONS } from './test-message.ts';

const name = line(40);

export const cloudGuideRouter = router({
  get: read({ access: 'mail-flow', scope: 'gateway', past: true, discloses: 'nothing' })
    .input(z.strictObject({ name }))
    .query(({ ctx, input }) => ctx.services.cloudGuide.get(input)),

  /** The cloud service's default mail hosts for a domain. */
  usualHosts: read({ access: 'mail-flow', scope: 'gateway', past: true, discloses: 'nothing' })
    .input(z.strictObject({ kind: z.enum(CLOUD_KINDS), domain: line(253) }))
    .query(({ ctx, input }) => ctx.services.cloudGuide.getDefaultHosts(input)),

  // These change nothing, but are mutations because their responses are secret and must not be cached.
  script: change({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: secretDisclosure('name', 'what'),
    dangerous: true,
    exposes: 'change-mail-flow',
  })
    .input(z.strictObject({ name, what: z.enum(CLOUD_SCRIPTS) })) // `what` selects the script.
    .mutation(({ ctx, input }) => ctx.services.cloudGuide.buildScript(input)),
  googleSteps: change({
    access: 'mail-flow',
    scope: 'gateway',
    discloses: secretDisclosure('name'),
    dangerous: true,
    exposes: 'change-mail-flow',
  })
    .input(z.strictObject({ name }))
    .mutation(({ ctx, input }) => ctx.services.cloudGuide.buildGoogleSteps(input)),

  find: read({ access: 'mail-flow', scope: 'gateway', past: false, discloses: 'nothing' })
    .input(
      z.strictObject({
        name,
        test: z.enum(TEST_DIRECTIONS),
        address: line(320),
        sinceMs: z.number().int().nonnegative(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.cloudGuide.findTestMessage(input)),
});
