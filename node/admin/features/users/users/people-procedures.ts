/** Procedures about our people and the mail domains that are ours. */

import { z } from 'zod';
import { RECIPIENT_CHECKS } from '#domain/users/mail-domain.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import {
  actorOf,
  change,
  line,
  optionalReason,
  organisationName,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';
import type { PeoplePort } from './people-port.ts';

declare module '#node/admin/server/api/context.ts' {
  interface AdminPorts {
    readonly people: PeoplePort;
  }
}

const ADDRESS_CHARS_MAX = 320;
const LIST_BASE64_MAX = 14 * 1024 * 1024; // 10 MB: an LDIF with photos is cut by its exporter.
const address = line(ADDRESS_CHARS_MAX).regex(/^[^\s@<>"]+@[^\s@<>"]+$/, 'an address');
const domain = line(253).regex(/^[^\s@<>"/]+\.[^\s@<>"/]+$/, 'a mail domain');

export const peopleProcedures = router({
  list: read
    .input(
      z.strictObject({
        ...pageInput('address', 'name', 'sinceMs'),
      }),
    )
    .query(({ ctx, input }) => ctx.ports.people.list(input)),

  enroll: change
    .input(z.strictObject({ address, name: line(200), reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.people.enroll({ address: input.address, name: input.name }, actorOf(ctx, input.reason)),
    ),

  enrollList: change
    .input(z.strictObject({ base64: z.base64().max(LIST_BASE64_MAX), reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.people.enrollList({ bytes: Buffer.from(input.base64, 'base64') }, actorOf(ctx, input.reason)),
    ),

  withdraw: change
    .input(z.strictObject({ address, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.people.withdraw({ address: input.address }, actorOf(ctx, input.reason)),
    ),

  domains: read.query(({ ctx }) => ctx.ports.people.domains()),

  addDomain: change
    .input(z.strictObject({ domain, organisation: organisationName.optional(), reason: optionalReason }))
    .mutation(({ ctx, input: { reason: why, ...given } }) =>
      ctx.ports.people.addDomain(given, actorOf(ctx, why)),
    ),

  setDomainLanguage: change
    .input(z.strictObject({ domain, language: z.enum(['en', 'de', 'nl', 'fr']), reason: optionalReason }))
    .mutation(({ ctx, input }) => {
      const { domain, language } = input;
      return ctx.ports.people.setDomainLanguage({ domain, language }, actorOf(ctx, input.reason));
    }),

  setRecipientCheck: change
    .input(z.strictObject({ domain, check: z.enum(RECIPIENT_CHECKS), reason: optionalReason }))
    .mutation(({ ctx, input }) => {
      const { domain, check } = input;
      return ctx.ports.people.setRecipientCheck({ domain, check }, actorOf(ctx, input.reason));
    }),

  setPublished: change
    .input(z.strictObject({ domain, published: z.boolean(), reason: optionalReason }))
    .mutation(({ ctx, input }) => {
      const { domain, published } = input;
      return ctx.ports.people.setPublished({ domain, published }, actorOf(ctx, input.reason));
    }),

  removeDomain: change
    .input(z.strictObject({ domain, reason }))
    .mutation(({ ctx, input }) =>
      ctx.ports.people.removeDomain({ domain: input.domain }, actorOf(ctx, input.reason)),
    ),
});
