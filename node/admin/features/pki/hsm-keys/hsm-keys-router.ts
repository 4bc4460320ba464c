/** Procedures for private keys in HSMs. */
import { z } from 'zod';
import { HSM_OPENPGP_ALGORITHMS } from '#domain/pki/keys/key-storage-policy.ts';
import { readCas } from '#node/admin/features/pki/authorities/authorities-router.ts';
import { reason } from '#node/admin/server/api/text-input.ts';
import { forwardTo, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';

const storagePolicySchema = z.strictObject({
  authorities: z.boolean(),
  signing: z.boolean(),
  decryption: z.boolean(),
  dkim: z.boolean(),
  openpgp: z.enum(HSM_OPENPGP_ALGORITHMS).nullable().optional(),
  replicate: z.boolean().optional(),
  reason,
});

const keyIds = z.array(z.string().max(128)).min(1).max(100);
const select = z.array(z.string().max(400)).min(1).max(100);
const force = z.boolean().default(false);

const readPlan = queryProcedure({
  access: 'authorities',
  scope: 'gateway',
  discloses: 'nothing',
  supportsPastView: false,
});
const ordinaryChange = mutationProcedure({ access: 'authorities', scope: 'gateway', discloses: 'nothing' });
const irreversibleChange = mutationProcedure({
  access: 'authorities',
  scope: 'gateway',
  discloses: 'nothing',
  dangerous: true,
});

export const hsmKeysRouter = router({
  read: readCas.query(({ ctx }) => ctx.services.hsmKeys.read()),
  find: ordinaryChange.mutation(({ ctx }) => ctx.services.hsmKeys.find()),
  plan: readPlan
    .input(
      z.strictObject({
        step: z.enum(['import', 'erase']),
        select,
        force,
      }),
    )
    .query(({ ctx, input }) => ctx.services.hsmKeys.plan(input)),
  importKeys: irreversibleChange
    .input(z.strictObject({ keyIds, reason }))
    .mutation(forwardTo((services) => services.hsmKeys.importKeys)),
  eraseCopies: irreversibleChange
    .input(z.strictObject({ keyIds, force, reason }))
    .mutation(forwardTo((services) => services.hsmKeys.eraseCopies)),
  /** Accepts that the selected keys exist on one gateway only, or that they are lost, or withdraws that. */
  accept: ordinaryChange
    .input(z.strictObject({ select, decision: z.enum(['single', 'lost', 'withdraw']), reason }))
    .mutation(forwardTo((services) => services.hsmKeys.accept)),
  /** Without a selection, all keys in use that are lost, or that one token holds and cannot wrap. */
  planReplacement: readPlan
    .input(z.strictObject({ select: z.array(z.string().max(400)).max(100).default([]) }))
    .query(({ ctx, input }) => ctx.services.keyReplacement.plan(input)),
  replace: irreversibleChange
    .input(z.strictObject({ keyIds: z.array(z.string().max(128)).max(100), reason }))
    .mutation(forwardTo((services) => services.keyReplacement.replace)),
  choose: ordinaryChange
    .input(storagePolicySchema)
    .mutation(forwardTo((services) => services.hsmKeys.setStoragePolicy)),
});
