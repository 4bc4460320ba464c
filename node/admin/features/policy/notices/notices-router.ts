/** Procedures for notice templates. */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { NOTICE_KINDS, noticeTemplateSchema } from '#domain/partners/notices/notice-template.ts';
import { templateSchema } from '#domain/partners/pdf/template-record.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const domain = singleLineString(253).min(1);
const sampleSchema = z.strictObject({
  domain,
  template: noticeTemplateSchema,
  branding: templateSchema.optional(),
  language: z.enum(LANGUAGES),
  kind: z.enum(NOTICE_KINDS),
});

export const noticesRouter = router({
  templates: queryProcedure({
    access: 'rules',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.notices.templates()),

  preview: queryProcedure({ access: 'rules', scope: 'gateway', supportsPastView: true, discloses: 'nothing' })
    .input(sampleSchema)
    .mutation(({ ctx, input }) => ctx.services.notices.preview(input)),

  sendTest: mutationProcedure({ access: 'rules', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(sampleSchema.extend({ to: singleLineString(320).min(3), reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.sendTest)),

  setTemplate: mutationProcedure({
    access: 'rules',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ domain: string }>('change-password-delivery', {
      before: async ({ domain }, { notices }) => ({
        template: (await notices.templates()).templates.find((entry) => entry.domain === domain)?.template,
      }),
      exemptPaths: [],
    }),
  })
    .input(z.strictObject({ domain, template: noticeTemplateSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.setTemplate)),

  removeTemplate: mutationProcedure({ access: 'rules', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.removeTemplate)),
});
