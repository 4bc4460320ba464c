/**
 * What this gateway remembers of its own spool in the cluster, over restarts: `shadow/own.json`.
 *
 * `epoch` is the last one under which it knew itself the owner. `returning` stands from the moment it learns that its
 * spool was taken over until every mail on its disk is known to be its own or another's. `dropped` are mails that
 * others took over and that may still be in the line here; they are kept for an hour, the line's longest time is minutes.
 */
import { z } from 'zod';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

const stateSchema = z.object({
  v: z.literal(1),
  epoch: z.number().int().nonnegative(),
  returning: z
    .object({
      /** The last epoch before the first of the takeovers that are not settled. */
      since: z.number().int().nonnegative(),
      /** Gateways that are known to have had the spool since. */
      claimants: z.array(z.string()),
      /** The engine knows this gateway as the owner again, under `epoch`. */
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

/** null: this gateway has never had a spool in a cluster. Throws when the file is damaged. */
export function readOwnState(path: string): OwnState | null {
  const text = readTextIfExists(path);
  return text === null ? null : stateSchema.parse(JSON.parse(text));
}

export function writeOwnState(path: string, state: OwnState): void {
  writeDurable(path, JSON.stringify(state));
}
