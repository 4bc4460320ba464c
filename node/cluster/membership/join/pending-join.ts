/** What a join that was begun has noted in the data folder, so that it goes on where it broke off. */
import { join } from 'node:path';
import { z } from 'zod';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** What was begun: the name and keys that the cluster may know already. */
export const pendingJoinSchema = z.strictObject({
  format: z.literal(1),
  tokenId: z.string(),
  node: z.string(),
  /** PKCS#8 PEM, Ed25519: becomes the key that signs this gateway's events. */
  signingKey: z.string(),
  /** Where the old log goes, told before it is moved. */
  movedTo: z.string().nullable(),
  /** Which member this machine was before, and was removed. */
  former: z.strictObject({ clusterId: z.string(), node: z.string(), generation: z.number() }).nullable(),
});
export type PendingJoin = z.infer<typeof pendingJoinSchema>;

export const joiningFolder = ({ cluster }: Layout): string => join(cluster, 'joining');
export const pendingJoinFile = (layout: Layout): string => join(joiningFolder(layout), 'joining.json');

/** A join that broke off after the old log was moved: a start must not begin another log in its place. */
export function interruptedJoin(layout: Layout): boolean {
  const text = readTextIfExists(pendingJoinFile(layout));
  const started = text === null ? null : pendingJoinSchema.safeParse(JSON.parse(text));
  return started?.success === true && started.data.movedTo !== null && readClusterFile(layout) === null;
}
