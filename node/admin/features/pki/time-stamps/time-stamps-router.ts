/** Procedures for time stamp servers. */

import { z } from 'zod';
import { base64Input, SMALL_FILE_BYTES_MAX } from '#node/admin/server/api/file-input.ts';
import { change, forwardTo, line, read, reason, router } from '#node/admin/server/api/trpc.ts';

const url = line(500).min(1);

export const timeStampsRouter = router({
  servers: read({
    access: 'trust',
    roles: ['ca-operator', 'policy-operator'],
    alsoIn: ['rules'],
    scope: 'gateway',
    past: true,
    discloses: 'nothing',
  }).query(({ ctx }) => ctx.services.timeStamps.servers()),

  set: change({ access: 'trust', scope: 'gateway', discloses: 'nothing' })
    .input(
      z.strictObject({
        url,
        user: line(200).min(1).nullable().optional(),
        password: z.string().min(1).max(500).optional(),
        policy: line(200).min(1).nullable().optional(),
        trusted: z
          .strictObject({ base64: base64Input(SMALL_FILE_BYTES_MAX) })
          .nullable()
          .optional(),
        reason,
      }),
    )
    .mutation(forwardTo((services) => services.timeStamps.set)),

  remove: change({ access: 'trust', scope: 'gateway', discloses: 'nothing' })
    .input(z.strictObject({ url, reason }))
    .mutation(forwardTo((services) => services.timeStamps.remove)),

  try: read({
    access: 'trust',
    roles: ['ca-operator', 'policy-operator'],
    scope: 'gateway',
    past: false,
    discloses: 'nothing',
    costly: true,
  })
    .input(z.strictObject({ url }))
    .mutation(({ ctx, input }) => ctx.services.timeStamps.testServer(input)),
});
