/**
 * `shadow/own.json`: the persistent state of this gateway's spool in the cluster.
 *
 * `epoch` is the last epoch in which it knew that it was the owner. `returning` is set from when it learns of a
 * takeover until the ownership of every message on its disk is settled. `dropped` lists messages that others took over
 * and that may still be in the pipeline here. They are kept for an hour, while the pipeline takes minutes at most.
 */
import { z } from 'zod';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const stateSchema = z.object({
  v: z.literal(1),
  /** The spool epoch, which increases each time the spool is taken over or handed back. */
  epoch: z.number().int().nonnegative(),
  returning: z
    .object({
      /** The last epoch before the first unsettled takeover. */
      since: z.number().int().nonnegative(),
      /** Gateways known to have claimed the spool since then. */
      claimants: z.array(z.string()),
      /** etcd records this gateway as the owner again, under `epoch`. */
      renewed: z.boolean(),
    })
    .nullable(),
  dropped: z.array(z.object({ id: z.string(), atMs: z.number() })),
  /** Messages that this gateway had as `node`, before it was removed. Others may have taken them over after epoch `since`. */
  former: z
    .array(z.object({ node: z.string(), since: z.number().int().nonnegative(), ids: z.array(z.string()) }))
    .optional(),
});

export type OwnState = z.infer<typeof stateSchema>;

/** Returns null if this gateway has never had a spool in a cluster. Throws if the file is damaged. */
export function readOwnState(path: string): OwnState | null {
  const text = readTextIfExists(path);
  return text === null ? null : stateSchema.parse(JSON.parse(text));
}

export function writeOwnState(path: string, state: OwnState): void {
  writeDurable(path, JSON.stringify(state));
}
