/**
 * Procedures for PDF encryption: passwords of sender and recipient pairs, policy, templates and statistics. A pair is
 * one sender and one recipient, who share a PDF password.
 */

import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { EMPTY_TEMPLATE, templateSchema } from '#domain/partners/pdf/template-record.ts';
import { exposure } from '#node/admin/server/api/exposure.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';

const ADDRESS_CHARS_MAX = 320;
const recipient = line(ADDRESS_CHARS_MAX).min(3);
/** An address, or `*`. */
const sender = line(ADDRESS_CHARS_MAX).min(1);
const pairSchema = z.strictObject({ sender, recipient });
const domain = line(253).min(1);

export const pdfRouter = router({
  pairs: read({ access: 'partners', scope: 'organisation', past: true, discloses: 'nothing' })
    .input(
      z.strictObject({
        ...pageInput('sender', 'recipient', 'state', 'origin', 'sinceMs', 'expiresAtMs'),
        address: recipient.optional(),
      }),
    )
    .query(({ ctx, input }) => ctx.services.pdf.pairs(input)),

  pair: read({ access: 'partners', scope: 'organisation', past: true, discloses: 'nothing' })
    .input(pairSchema)
    .query(({ ctx, input }) => ctx.services.pdf.pair(input)),

  /** Reveals the password after recording the access and its reason. */
  show: change({
    access: 'partners',
    scope: 'organisation',
    discloses: { recordedAs: 'PdfPasswordShown' },
    dangerous: true,
    exposes: exposure<z.infer<typeof pairSchema>>('access-external-account', {
      notifies: ({ sender, recipient }) => [
        { to: sender === '*' ? recipient : sender, kind: 'passwordShown', params: { recipient } },
      ],
    }),
    costly: true,
  })
    .input(pairSchema.extend({ number: z.number().int().positive(), reason }))
    .mutation(forwardTo((services) => services.pdf.show)),

  reset: change({ access: 'partners', scope: 'organisation', discloses: 'nothing' })
    .input(pairSchema.extend({ reason }))
    .mutation(forwardTo((services) => services.pdf.reset)),

  resendNotice: change({ access: 'partners', scope: 'organisation', discloses: 'nothing' })
    .input(pairSchema.extend({ reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.resendNotice)),

  unlock: change({ access: 'partners', scope: 'gateway', discloses: 'nothing' })
    .input(pairSchema.extend({ reason }))
    .mutation(forwardTo((services) => services.pdf.unlock)),

  statistics: read({
    access: 'partners',
    roles: ['user-operator', 'policy-operator'],
    alsoIn: ['rules'],
    scope: 'gateway',
    past: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.pdf.statistics()),

  policy: read({
    access: 'rules',
    roles: ['policy-operator', 'user-operator'],
    alsoIn: ['partners'],
    scope: 'gateway',
    past: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.pdf.policy()),

  templates: read({ access: 'rules', scope: 'organisation', past: true, discloses: 'nothing' }).query(
    ({ ctx }) => ctx.services.pdf.templates(),
  ),

  preview: read({ access: 'rules', scope: 'gateway', past: true, discloses: 'nothing' })
    .input(
      z.strictObject({
        domain,
        template: templateSchema,
        language: z.enum(LANGUAGES),
        sheet: z.enum(['cover', 'last', 'mail', 'notice', 'invitation']),
      }),
    )
    .mutation(({ ctx, input }) => ctx.services.pdf.preview(input)),

  setTemplate: change({
    access: 'rules',
    scope: 'organisation',
    discloses: 'nothing',
    exposes: exposure<{ domain: string }>('change-password-delivery', {
      before: async ({ domain }, { pdf }) => ({
        template: (await pdf.templates()).find((item) => item.domain === domain)?.template ?? EMPTY_TEMPLATE,
      }),
      harmless: ['template.logo', 'template.accent', 'template.page'],
    }),
  })
    .input(z.strictObject({ domain, template: templateSchema, reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.setTemplate)),

  removeTemplate: change({ access: 'rules', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.pdf.removeTemplate)),
});
