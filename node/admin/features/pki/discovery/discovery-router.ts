/** Procedures for domain key discovery. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { KEYS_OR_TRUST } from '#node/admin/features/pki/certificates/key-access.ts';
import { exposure } from '#node/admin/server/api/exposure.ts';
import {
  change,
  forwardTo,
  line,
  optionalReason,
  read,
  reason,
  router,
} from '#node/admin/server/api/trpc.ts';

const domain = line(253).min(3);
const signingKey = z.string().regex(/^[0-9a-f]{64}$/, FIELD_MESSAGES.sha256);
const ACCESS = { access: 'certificates', scope: 'gateway', discloses: 'nothing' } as const;

export const discoveryRouter = router({
  state: read({ ...ACCESS, ...KEYS_OR_TRUST, past: true }).query(({ ctx }) => ctx.services.discovery.state()),

  publish: change(ACCESS)
    .input(z.strictObject({ domain, newSigningKey: z.boolean().default(false), reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.publish)),

  withdraw: change({ ...ACCESS, weakens: true })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.withdraw)),

  /** Changes nothing, but is a mutation because it queries other servers. */
  check: change(ACCESS)
    .input(z.strictObject({ domain }))
    .mutation(({ ctx, input }) => ctx.services.discovery.check(input)),

  lookUp: change({ ...ACCESS, exposes: 'change-keys' })
    .input(z.strictObject({ domain, reason: optionalReason }))
    .mutation(forwardTo((services) => services.discovery.lookUp)),

  review: change({
    ...ACCESS,
    exposes: exposure<{ approve: boolean }>('change-keys', { when: ({ approve }) => approve }),
  })
    .input(z.strictObject({ domain, signingKey, approve: z.boolean(), reason }))
    .mutation(forwardTo((services) => services.discovery.review)),

  forget: change({ ...ACCESS, exposes: 'change-keys' })
    .input(z.strictObject({ domain, reason }))
    .mutation(forwardTo((services) => services.discovery.forget)),
});
