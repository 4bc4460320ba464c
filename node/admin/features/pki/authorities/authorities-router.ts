/** Procedures for our own CAs. */

import { z } from 'zod';
import { defineExposure, weakeningHooks } from '#node/admin/server/api/exposure.ts';
import { base64Input, MB } from '#node/admin/server/api/file-input.ts';
import { optionalReason, reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';

const KEY_PASSWORD_CHARS_MIN = 12; // It protects the root key for many years.

const keyFileSchema = z.strictObject({
  base64: base64Input(MB),
  password: z.string().min(1).max(1024),
  reason,
});

const toKeyFileRequest = ({ base64, password }: z.infer<typeof keyFileSchema>) => ({
  p12: Buffer.from(base64, 'base64'),
  password,
});

/** Access for CA procedures that the user certificate pages also call. */
const SHARED_ACCESS = {
  access: 'authorities',
  roles: ['ca-operator', 'user-operator'],
  additionalAreas: ['certificates', 'trust'],
} as const;

export const readCas = queryProcedure({
  ...SHARED_ACCESS,
  scope: 'gateway',
  supportsPastView: true,
  discloses: 'nothing',
});

export const authoritiesRouter = router({
  list: readCas.query(({ ctx }) => ctx.services.authorities.list()),

  createIssuing: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    // `people` is the CA that issues user certificates.
    .input(z.strictObject({ purpose: z.enum(['people', 'servers']).default('people'), reason }))
    .mutation(forwardTo((services) => services.authorities.createIssuing)),

  saveKey: mutationProcedure({
    access: 'private-keys',
    scope: 'gateway',
    discloses: { recordedAs: 'PrivateKeyExported' },
    dangerous: true,
    approval: 'take-root-key',
    sensitiveAction: 'take-root-key',
  })
    .input(z.strictObject({ password: z.string().min(KEY_PASSWORD_CHARS_MIN).max(1024), reason }))
    .mutation(async ({ ctx, input: { password, reason: auditReason } }) => {
      const { bytes, ...file } = await ctx.services.authorities.saveKey(
        { password },
        actorFromContext(ctx, auditReason),
      );
      return { ...file, base64: Buffer.from(bytes).toString('base64') };
    }),

  removeKey: mutationProcedure({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(keyFileSchema)
    .mutation(({ ctx, input }) =>
      ctx.services.authorities.removeKey(toKeyFileRequest(input), actorFromContext(ctx, input.reason)),
    ),

  lendKey: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(keyFileSchema)
    .mutation(({ ctx, input }) =>
      ctx.services.authorities.lendKey(toKeyFileRequest(input), actorFromContext(ctx, input.reason)),
    ),

  private: readCas.query(({ ctx }) => ctx.services.authorities.private()),

  undecided: queryProcedure({
    ...SHARED_ACCESS,
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.authorities.undecided()),

  decide: mutationProcedure({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: defineExposure<{ trust: string }>('change-trust', {
      when: ({ trust }) => trust === 'trusted',
    }),
    weakensSecurity: weakeningHooks<{ trust: string }>({ when: ({ trust }) => trust === 'distrusted' }),
  })
    .input(
      z.strictObject({ id: singleLineString(100).min(4), trust: z.enum(['trusted', 'distrusted']), reason }),
    )
    .mutation(forwardTo((services) => services.authorities.decide)),

  requestForPerson: mutationProcedure({
    ...SHARED_ACCESS,
    additionalAreas: ['certificates'],
    scope: 'gateway',
    discloses: 'nothing',
  })
    .input(z.strictObject({ address: singleLineString(320).min(3), reason: optionalReason }))
    .mutation(forwardTo((services) => services.authorities.requestForPerson)),

  requests: readCas.query(({ ctx }) => ctx.services.authorities.requests()),

  requestAuthority: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) =>
      ctx.services.authorities.requestAuthority(actorFromContext(ctx, input.reason)),
    ),

  dropRequest: mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ authorityId: z.string().regex(/^[a-z0-9-]{1,80}$/), reason: optionalReason }))
    .mutation(forwardTo((services) => services.authorities.dropRequest)),

  installAuthority: mutationProcedure({
    access: 'authorities',
    scope: 'gateway',
    discloses: 'nothing',
    sensitiveAction: 'change-trust',
  })
    .input(z.strictObject({ base64: base64Input(MB), reason }))
    .mutation(({ ctx, input }) => {
      const bytes = Buffer.from(input.base64, 'base64');
      return ctx.services.authorities.installAuthority({ bytes }, actorFromContext(ctx, input.reason));
    }),
});
