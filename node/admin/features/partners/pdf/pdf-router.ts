/**
 * Procedures for PDF encryption: passwords of sender and recipient pairs, policy, templates and statistics. A pair is
 * one sender and one recipient, who share a PDF password.
 */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { isAnySender } from '#domain/partners/pdf/pdf-pair.ts';
import { EMPTY_TEMPLATE, templateSchema } from '#domain/partners/pdf/template-record.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const ADDRESS_CHARS_MAX = 320;
const recipient = singleLineString(ADDRESS_CHARS_MAX).min(3);
/** An address, or `*`. */
const sender = singleLineString(ADDRESS_CHARS_MAX).min(1);
const pairSchema = z.strictObject({ sender, recipient });
const domain = singleLineString(253).min(1);

export const pdfRouter = router({
  pairs: queryProcedure({
    access: 'partners',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        ...pageInput('sender', 'recipient', 'state', 'origin', 'sinceMs', 'expiresAtMs'),
        address: recipient.optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.pdf.pairs(input)),

  pair: queryProcedure({
    access: 'partners',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(pairSchema.extend({ confirmAbsence: z.boolean().optional() }))
    .query(({ ctx, input }) => ctx.services.pdf.pair(input)),

  /** Reveals the password after recording the access and its reason. */
  show: mutationProcedure({
    access: 'partners',
    scope: 'organisation',
    discloses: { recordedAs: 'PdfPasswordShown' },
    dangerous: true,
    sensitiveAction: defineExposure<z.infer<typeof pairSchema>>('access-external-account', {
      getAffectedUsers: ({ sender, recipient }) => [
        { to: isAnySender(sender) ? recipient : sender, kind: 'passwordShown', params: { recipient } },
      ],
    }),
    expensive: true,
  })
    .input(pairSchema.extend({ number: z.number().int().positive(), reason }))
    .mutation(forwardTo((services) => services.pdf.show)),

  reset: mutationProcedure({ access: 'partners', scope: 'organisation', discloses: 'nothing' })
    .input(pairSchema.extend({ reason }))
    .mutation(forwardTo((services) => services.pdf.reset)),

  resendNotice: mutationProcedure({ access: 'partners', scope: 'organisation', discloses: 'nothing' })
    .input(pairSchema.extend({ reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.resendNotice)),

  unlock: mutationProcedure({ access: 'partners', scope: 'gateway', discloses: 'nothing' })
    .input(pairSchema.extend({ reason }))
    .mutation(forwardTo((services) => services.pdf.unlock)),

  statistics: queryProcedure({
    access: 'partners',
    roles: ['user-operator', 'policy-operator'],
    additionalAreas: ['rules'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.pdf.statistics()),

  policy: queryProcedure({
    access: 'rules',
    roles: ['policy-operator', 'user-operator'],
    additionalAreas: ['partners'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.pdf.policy()),

  templates: queryProcedure({
    access: 'rules',
    scope: 'organisation',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.pdf.templates()),

  preview: queryProcedure({ access: 'rules', scope: 'gateway', supportsPastView: true, discloses: 'nothing' })
    .input(
      z.strictObject({
        domain,
        template: templateSchema,
        language: z.enum(LANGUAGES),
        sheet: z.enum(['cover', 'last', 'mail', 'notice', 'invitation']),
      }),
    )
    .mutation(({ ctx, input }) => ctx.services.pdf.preview(input)),

  setTemplate: mutationProcedure({
    access: 'rules',
    scope: 'organisation',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ domain: string }>('change-password-delivery', {
      before: async ({ domain }, { pdf }) => ({
        template: (await pdf.templates()).find((item) => item.domain === domain)?.template ?? EMPTY_TEMPLATE,
      }),
      exemptPaths: ['template.logo', 'template.accent', 'template.page'],
    }),
  })
    .input(z.strictObject({ domain, template: templateSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.setTemplate)),

  removeTemplate: mutationProcedure({ access: 'rules', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.removeTemplate)),
});
