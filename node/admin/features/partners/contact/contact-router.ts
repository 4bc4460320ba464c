/** Procedures for the contact page, upload links and sending limits. */

import { z } from 'zod';
import { UPLOAD_DAYS_MAX } from '#domain/partners/contact/contact-settings.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const address = singleLineString(320).min(3);

export const contactRouter = router({
  settings: queryProcedure({
    access: 'rules',
    roles: ['policy-operator', 'network-operator', 'user-operator'],
    additionalAreas: ['mail-flow', 'partners'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.contact.settings()),
  links: queryProcedure({
    access: 'partners',
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(z.strictObject(pageInput('owner', 'issuedTo', 'expiresAtMs')))
    .query(({ ctx, input }) => ctx.services.contact.links(input)),
  /** Returns the link, which cannot be shown again. */
  createLink: mutationProcedure({
    access: 'partners',
    scope: 'gateway',
    discloses: { recordedAs: 'UploadLinkCreated' },
  })
    .input(
      z.strictObject({
        owner: address,
        issuedTo: address,
        days: z.number().int().min(1).max(UPLOAD_DAYS_MAX).optional(),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.contact.createLink)),
  revokeLink: mutationProcedure({ access: 'partners', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ id: singleLineString(40).min(1), reason: optionalReason }))
    .mutation(forwardTo((services) => services.contact.revokeLink)),
});
