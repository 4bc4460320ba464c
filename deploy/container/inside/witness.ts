/** The container of a witness: it runs etcd and no gateway. */
import { type KnownMember, readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';

/** What the cluster knows of it; null: this folder is not of a witness. */
export function witnessIn(layout: Layout): KnownMember | null {
  const file = readClusterFile(layout);
  return file?.members.find(({ node, role }) => node === file.node && role === 'witness') ?? null;
}
