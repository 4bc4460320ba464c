/** Procedures for time stamp servers. */

import { z } from 'zod';
import { base64Input, SMALL_FILE_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const url = singleLineString(500).min(1);

export const timeStampsRouter = router({
  servers: queryProcedure({
    access: 'trust',
    roles: ['ca-operator', 'policy-operator'],
    additionalAreas: ['rules'],
    scope: 'gateway',
    supportsPastView: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.timeStamps.servers()),

  set: mutationProcedure({ access: 'trust', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        url,
        user: singleLineString(200).min(1).nullable().optional(),
        password: z.string().min(1).max(500).optional(),
        policy: singleLineString(200).min(1).nullable().optional(),
        trusted: z
          .strictObject({ base64: base64Input(SMALL_FILE_BYTES_MAX) })
          .nullable()
          .optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.timeStamps.set)),

  remove: mutationProcedure({ access: 'trust', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ url, reason }))
    .mutation(forwardTo((services) => services.timeStamps.remove)),

  try: queryProcedure({
    access: 'trust',
    roles: ['ca-operator', 'policy-operator'],
    scope: 'gateway',
    supportsPastView: false,
    discloses: 'nothing',
    expensive: true,
  })
    .input(z.strictObject({ url }))
    .mutation(({ ctx, input }) => ctx.services.timeStamps.testServer(input)),
});
