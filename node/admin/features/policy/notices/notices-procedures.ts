/** Procedures about the texts of notices. */
import { z } from 'zod';
import { NOTICE_KINDS, noticeTemplateSchema } from '#domain/partners/notices/notice-template.ts';
import { PDF_LANGUAGES } from '#domain/partners/pdf/template.ts';
import { actorOf, change, line, optionalReason, read, router } from '#node/admin/server/api/trpc.ts';
import type { NoticesPort } from './notices-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly notices: NoticesPort;
  }
}

const domain = line(253).min(1);

export const noticesProcedures = router({
  templates: read.query(({ ctx }) => ctx.ports.notices.templates()),

  preview: read
    .input(
      z.strictObject({
        domain,
        template: noticeTemplateSchema,
        language: z.enum(PDF_LANGUAGES),
        kind: z.enum(NOTICE_KINDS),
      }),
    )
    .mutation(({ ctx, input }) => ctx.ports.notices.preview(input)),

  setTemplate: change
    .input(z.strictObject({ domain, template: noticeTemplateSchema, reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...request } }) =>
      ctx.ports.notices.setTemplate(request, actorOf(ctx, why)),
    ),

  removeTemplate: change
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.notices.removeTemplate({ domain: input.domain }, actorOf(ctx, input.reason)),
    ),
});
