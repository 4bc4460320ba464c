/** A restore waits in the restored data folder until `web` has started and records it. */
import { z } from 'zod';
import type { PendingKind } from '#node/storage/pending/pending-events.ts';

/** `name` is that of the backup. */
const restoreSchema = z.object({ name: z.string(), atMs: z.number(), withMail: z.boolean() });

/** The key is also the request id. */
export const RESTORES: PendingKind<z.infer<typeof restoreSchema>> = {
  name: 'restore',
  owner: 'web',
  schema: restoreSchema,
  key: ({ name, atMs }) => `restore|${name}|${atMs}`,
};
