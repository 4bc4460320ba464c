/** Procedures for notice templates. */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { NOTICE_KINDS, noticeTemplateSchema } from '#domain/partners/notices/notice-template.ts';
import { templateSchema } from '#domain/partners/pdf/template-record.ts';
import { exposure } from '#node/admin/server/api/exposure.ts';
import { change, forwardTo, line, optionalReason, read, router } from '#node/admin/server/api/trpc.ts';

const domain = line(253).min(1);
const sampleSchema = z.strictObject({
  domain,
  template: noticeTemplateSchema,
  branding: templateSchema.optional(),
  language: z.enum(LANGUAGES),
  kind: z.enum(NOTICE_KINDS),
});

export const noticesRouter = router({
  templates: read({ access: 'rules', scope: 'gateway', past: true, discloses: 'nothing' }).query(({ ctx }) =>
    ctx.services.notices.templates(),
  ),

  preview: read({ access: 'rules', scope: 'gateway', past: true, discloses: 'nothing' })
    .input(sampleSchema)
    .mutation(({ ctx, input }) => ctx.services.notices.preview(input)),

  sendTest: change({ access: 'rules', scope: 'gateway', discloses: 'nothing', costly: true })
    .input(sampleSchema.extend({ to: line(320).min(3), reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.sendTest)),

  setTemplate: change({
    access: 'rules',
    scope: 'gateway',
    discloses: 'nothing',
    exposes: exposure<{ domain: string }>('change-password-delivery', {
      before: async ({ domain }, { notices }) => ({
        template: (await notices.templates()).templates.find((entry) => entry.domain === domain)?.template,
      }),
      harmless: [],
    }),
  })
    .input(z.strictObject({ domain, template: noticeTemplateSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.setTemplate)),

  removeTemplate: change({ access: 'rules', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.notices.removeTemplate)),
});
