/**
 * Moves a gateway from an older generation to the current one. It gets new certificates and etcd addresses from a
 * gateway of that generation and sets its old etcd data aside, as well as its log if that has diverged. A generation is
 * the life of one etcd cluster; recovering from a lost majority starts the next.
 *
 * A gateway that the new generation removed is rejected, and stays unchanged until an operator joins it again.
 */

import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Head } from '#consensus/event-log.ts';
import {
  ensureNodeKeys,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import { type ClusterFile, writeClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { archiveEtcdData } from '#node/cluster/membership/etcd/archive-data.ts';
import { stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import { etcdFolder } from '#node/cluster/membership/etcd/local-etcd.ts';
import {
  decodeCertificates,
  encodeCertificates,
  JOINER_CERTIFICATES,
  joinResponseSchema,
  type ReadmitRequest,
} from '#node/cluster/membership/join-protocol.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import type { NewerGeneration } from './newer-generation.ts';

const TIMEOUT_MS = 60_000; // The peer signs certificates and waits for its quorum.
const STOP_TIMEOUT_MS = 10_000;
const REFUSED_STATUS = 401;

/** `answer` is the admission. `onChain` is true if this gateway's head is part of the new generation's log. */
const responseSchema = z.strictObject({ answer: joinResponseSchema, onChain: z.boolean() });

export type ReadmitResponse = z.infer<typeof responseSchema>;

export interface AdoptPorts {
  readonly layout: Layout;
  readonly client: Pick<PeerClient, 'request'>;
  readonly head: Head;
  readonly file: ClusterFile;
}

/**
 * Returns the new generation's cluster file, `removed` if that generation does not know this gateway, or null if no
 * peer responds.
 */
export async function adoptGeneration(
  { layout, client, head, file }: AdoptPorts,
  { generation, reportedBy }: NewerGeneration,
): Promise<ClusterFile | 'removed' | null> {
  const publicKeys = encodeCertificates(ensureNodeKeys(layout.cluster, JOINER_CERTIFICATES));
  const request: ReadmitRequest = {
    v: 1,
    publicKeys: publicKeys as ReadmitRequest['publicKeys'],
    head: { position: String(head.position), hash: Buffer.from(head.hash).toString('hex') },
  };
  const body = Buffer.from(JSON.stringify(request));
  for (const node of reportedBy) {
    const httpRequest = { method: 'POST', path: '/generation', body, timeoutMs: TIMEOUT_MS } as const;
    const response = await client.request(node, httpRequest).catch(() => null);
    if (response?.status === REFUSED_STATUS) return 'removed';
    if (response?.status !== 200) continue;
    const { answer: admission, onChain } = responseSchema.parse(JSON.parse(response.body.toString('utf8')));
    await stopEtcd(etcdFolder(layout, file.generation), STOP_TIMEOUT_MS);
    archiveEtcdData(layout, file.generation);
    writeCertificates(layout.cluster, decodeCertificates(admission.certificates));
    writeCas(layout.cluster, admission.authorities, admission.alsoTrusted);
    const aside = onChain ? null : describeDivergedLog(layout, file);
    const { members } = admission;
    const next: ClusterFile = { ...file, generation, members, aside, recovering: null, pending: null };
    writeClusterFile(layout, next);
    return next;
  }
  return null;
}

function describeDivergedLog({ diverged }: Layout, { node, generation }: ClusterFile): ClusterFile['aside'] {
  return { folder: join(diverged, `gen${generation}-${Date.now()}`), node, generation };
}

/** Moves the old log to the directory named in the cluster file. Does nothing if that already exists. */
export function archiveDivergedLog({ ledger }: Layout, { aside }: ClusterFile): void {
  if (!aside || existsSync(aside.folder)) return;
  const temporaryFolder = `${aside.folder}.part`;
  mkdirSync(temporaryFolder, { recursive: true, mode: FOLDER_MODE });
  for (const name of ['log', 'head', 'open', 'snapshots']) {
    const path = join(ledger, name);
    if (existsSync(path)) renameSync(path, join(temporaryFolder, name));
  }
  renameSync(temporaryFolder, aside.folder);
  syncFolder(join(aside.folder, '..'));
  syncFolder(ledger);
}
