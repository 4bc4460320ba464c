/** A witness container runs etcd but no gateway. */
import { type KnownMember, readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';

/** The witness's membership record, or null if the data folder does not belong to a witness. */
export function witnessIn(layout: Layout): KnownMember | null {
  const file = readClusterFile(layout);
  return file?.members.find(({ node, role }) => node === file.node && role === 'witness') ?? null;
}
