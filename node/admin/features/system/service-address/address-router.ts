/** Procedures for the service address. */
import { z } from 'zod';
import { optionalReason, singleLineString } from '#node/admin/server/api/text-input.ts';
import {
  actorFromContext,
  forwardTo,
  mutationProcedure,
  queryProcedure,
  router,
} from '#node/admin/server/api/trpc.ts';

/** An omitted value stays as it is, and null restores the default. The settings' schema validates the values. */
const requestSchema = z.strictObject({
  name: singleLineString(253).nullish(),
  addresses: z.array(singleLineString(50)).max(100).optional(),
  interface: singleLineString(50).nullish(),
  routerId: z.number().nullish(),
  priority: z.number().nullish(),
  /** Sets `interface` and `priority` for this gateway only. */
  gateway: singleLineString(63).optional(),
});

export type AddressRequest = z.infer<typeof requestSchema>;

const readProcedure = queryProcedure({
  access: 'cluster',
  roles: ['system-operator', 'network-operator'],
  additionalAreas: ['network'],
  scope: 'gateway',
  supportsPastView: false,
  discloses: 'nothing',
});
const changeProcedure = mutationProcedure({
  access: 'network',
  scope: 'gateway',
  discloses: 'nothing',
  dangerous: true,
  sensitiveAction: 'change-mail-flow',
});

export const serviceAddressRouter = router({
  status: readProcedure.query(({ ctx }) => ctx.services.serviceAddress.status()),
  keepalived: readProcedure.query(({ ctx }) => ctx.services.serviceAddress.keepalived()),
  check: readProcedure
    .input(requestSchema)
    .mutation(({ ctx, input }) => ctx.services.serviceAddress.check(input)),
  set: changeProcedure
    .input(requestSchema.extend({ reason: optionalReason }))
    .mutation(forwardTo((services) => services.serviceAddress.set)),
  remove: changeProcedure
    .input(z.strictObject({ reason: optionalReason }))
    .mutation(({ ctx, input }) => ctx.services.serviceAddress.remove(actorFromContext(ctx, input.reason))),
});
