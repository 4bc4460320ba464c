/** Procedures for external users. */
import { z } from 'zod';
import { LANGUAGES } from '#domain/kernel/language.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { EXTERNAL_SOURCES, type ExternalSource } from './external-users-service.ts';

/** The procedure that a caller needs in order to see each kind of data. */
const REQUIRED_PROCEDURES: Readonly<Record<ExternalSource, string>> = {
  smime: 'certificates.list',
  openpgp: 'certificates.list',
  pdf: 'pdf.pairs',
  webmail: 'webmail.accounts',
};

export const externalUsersRouter = router({
  list: queryProcedure({
    access: 'partners',
    roles: ['user-operator', 'ca-operator'],
    additionalAreas: ['certificates'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  })
    .input(
      z.strictObject({
        ...pageInput('address', ...EXTERNAL_SOURCES),
        having: z.enum(EXTERNAL_SOURCES).nullable().default(null),
      }),
    )
    .query(({ ctx, input }) => {
      const sources = EXTERNAL_SOURCES.filter((source) =>
        ctx.caller?.procedures.has(REQUIRED_PROCEDURES[source]),
      );
      return ctx.services.externalUsers.list({ ...input, sources });
    }),
  setLanguage: mutationProcedure({ access: 'partners', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        address: singleLineString(320).min(3),
        language: z.enum(LANGUAGES),
        reason: optionalReason,
      }),
    )
    .mutation(forwardTo((services) => services.externalUsers.setLanguage)),
});
