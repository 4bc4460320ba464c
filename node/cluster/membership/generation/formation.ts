/**
 * The outcome of an attempt to create a cluster. The attempt first saves the future `cluster.json` in `forming.json`,
 * and commits by appending its events. Whether the log has them therefore decides, also after a crash, whether this
 * gateway becomes a member or stays standalone.
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { SHARED_SETTINGS_STREAM } from '#domain/admin/setup/shared-settings.ts';
import { CLUSTER_STREAM } from '#domain/cluster/cluster.ts';
import {
  type ClusterFile,
  clusterFileSchema,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const formationSchema = z.strictObject({
  /** The first event of the batch that commits. */
  eventId: z.string(),
  file: clusterFileSchema,
});

type Formation = z.infer<typeof formationSchema>;

const formationFile = ({ cluster }: Layout): string => join(cluster, 'forming.json');

function readFormation(layout: Layout): Formation | null {
  const text = readTextIfExists(formationFile(layout));
  return text === null ? null : formationSchema.parse(JSON.parse(text));
}

export function beginFormation(layout: Layout, formation: Formation): void {
  writeDurable(formationFile(layout), JSON.stringify(formation));
}

/** Completes or undoes the last attempt, if any. Returns the cluster file if this made the gateway a member. */
export async function endFormation(
  layout: Layout,
  ledger: Pick<LedgerPort, 'readStream'>,
): Promise<ClusterFile | null> {
  const formation = readFormation(layout);
  if (formation === null) return null;
  const streams = await Promise.all(
    [CLUSTER_STREAM, SHARED_SETTINGS_STREAM].map((stream) => ledger.readStream(stream)),
  );
  const isCommitted = streams.flat().some(({ id }) => id === formation.eventId);
  if (isCommitted) writeClusterFile(layout, formation.file);
  await discardFormation(layout);
  return isCommitted ? formation.file : null;
}

/** Forgets the last attempt. Unless the gateway is a member, its etcd is removed too: that holds no events yet. */
export async function discardFormation(layout: Layout): Promise<void> {
  const formation = readFormation(layout);
  if (formation === null) return;
  if (!existsSync(layout.clusterFile)) {
    // Loaded lazily, so that a standalone gateway spends no memory on the cluster's code.
    const { stopEtcd } = await import('#node/cluster/membership/etcd/etcd-process.ts');
    const { etcdFolder } = await import('#node/cluster/membership/etcd/local-etcd.ts');
    const folder = etcdFolder(layout, formation.file.generation);
    await stopEtcd(folder, 0);
    rmSync(folder, { recursive: true, force: true });
  }
  rmSync(formationFile(layout));
}
