/** Procedures for SMS: the provider, and the mobile numbers of external users. */

import { z } from 'zod';
import { smsSettingsSchema } from '#domain/partners/sms/sms-settings.ts';
import { defineExposure } from '#node/admin/server/api/exposure.ts';
import { base64Input, SMALL_FILE_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { pageInput } from '#node/admin/server/api/page-input.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { parseNumberTable } from './number-table.ts';

const address = singleLineString(320).min(3);
const number = singleLineString(60).min(1);

const SHOWN_DIGITS = 4;

/** An approval request is stored unencrypted, so it shows only the last digits. */
const maskNumber = (text: string | undefined): string =>
  text ? `…${text.replace(/\D/g, '').slice(-SHOWN_DIGITS)}` : '(none)';

/** Whoever controls a number or the provider receives sign-in codes. */
const numberChangeProcedure = mutationProcedure({
  access: 'partners',
  scope: 'gateway',
  discloses: 'nothing',
  dangerous: true,
  sensitiveAction: defineExposure<{ address?: string; number?: string; base64?: string; dryRun?: boolean }>(
    'access-external-account',
    {
      when: ({ dryRun }) => !dryRun,
      describe({ base64, ...entry }) {
        const entries = base64 === undefined ? [entry] : parseNumberTable(Buffer.from(base64, 'base64'));
        return { numbers: entries.map(({ address, number }) => `${address} ${maskNumber(number)}`) };
      },
      requiresResubmit: true,
      getAffectedUsers: ({ address }) => (address ? [{ to: address, kind: 'numberChanged' }] : []),
    },
  ),
});

export const smsRouter = router({
  settings: queryProcedure({
    access: 'rules',
    roles: ['policy-operator', 'user-operator'],
    additionalAreas: ['partners'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.sms.settings()),

  /** Without `secret`, the stored one is kept if the provider's host stays the same. */
  set: mutationProcedure({
    access: 'rules',
    scope: 'gateway',
    discloses: 'nothing',
    dangerous: true,
    sensitiveAction: defineExposure<object>('change-password-delivery', {
      before: async (_, { sms }) => ({ settings: (await sms.settings()).settings }),
    }),
  })
    .input(
      z.strictObject({
        settings: smsSettingsSchema,
        secret: singleLineString(500).min(1).optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.sms.set)),

  /** Sends a real SMS, which counts towards the limits. */
  test: mutationProcedure({ access: 'rules', scope: 'gateway', discloses: 'nothing', expensive: true })
    .input(z.strictObject({ number }))
    .mutation(({ ctx, input }) => ctx.services.sms.test(input)),

  /** With `address`, the number that is used for it, which may come from a directory. */
  numbers: queryProcedure({
    access: 'partners',
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
  })
    .input(z.strictObject({ ...pageInput('address', 'sinceMs'), address: address.optional() }))
    .query(({ ctx, input }) => ctx.services.phoneNumbers.list(input)),

  setNumber: numberChangeProcedure
    .input(z.strictObject({ address, number, reason }))
    .mutation(forwardTo((services) => services.phoneNumbers.set)),

  removeNumber: numberChangeProcedure
    .input(z.strictObject({ address, reason }))
    .mutation(forwardTo((services) => services.phoneNumbers.remove)),

  /** `base64` is a CSV file. Stored numbers are kept. */
  importNumbers: numberChangeProcedure
    .input(
      z.strictObject({
        base64: base64Input(SMALL_FILE_BYTES_MAX),
        dryRun: z.boolean().default(false),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.phoneNumbers.import)),
});
