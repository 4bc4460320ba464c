/** The state of a join in progress, saved in the data directory so that it can resume after an interruption. */
import { join } from 'node:path';
import { z } from 'zod';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** The name and keys, which the cluster may already know. */
const pendingJoinSchema = z.strictObject({
  format: z.literal(1),
  tokenId: z.string(),
  node: z.string(),
  /** The Ed25519 key that will sign this gateway's events, as PKCS#8 PEM. */
  signingKey: z.string(),
  /** Where the old log goes. Recorded before it is moved. */
  movedTo: z.string().nullable(),
  /** This machine's former identity, if it was a member that was removed. */
  former: z.strictObject({ clusterId: z.string(), node: z.string(), generation: z.number() }).nullable(),
});
export type PendingJoin = z.infer<typeof pendingJoinSchema>;

export const joiningFolder = ({ cluster }: Layout): string => join(cluster, 'joining');
export const pendingJoinFile = (layout: Layout): string => join(joiningFolder(layout), 'joining.json');

export function readPendingJoin(layout: Layout): PendingJoin | null {
  const text = readTextIfExists(pendingJoinFile(layout));
  return text === null ? null : (pendingJoinSchema.safeParse(JSON.parse(text)).data ?? null);
}

/** True if a join was interrupted after the old log was moved. Startup must not create a new log in its place. */
export function wasJoinInterrupted(layout: Layout): boolean {
  const pending = readPendingJoin(layout);
  return pending !== null && pending.movedTo !== null && readClusterFile(layout)?.node !== pending.node;
}
