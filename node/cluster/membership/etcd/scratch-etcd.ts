/**
 * Reads the data of this gateway's etcd member after the majority is permanently lost. A copy is started as a
 * single-member cluster on loopback, with certificates that nobody else trusts. It serves only this read, never a
 * gateway, and is then deleted. The original data is not touched.
 *
 *   data set aside ─▶ copy, all entries marked committed ─▶ etcd --force-new-cluster ─▶ read ─▶ stop, delete copy
 */

import { once } from 'node:events';
import { constants } from 'node:fs';
import { appendFile, cp, mkdir, readdir, readFile, rm, stat, statfs, truncate } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { buildCommandLine, startEnvironment } from '#consensus/etcd/command-line.ts';
import type { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { buildCommitRecord } from '#consensus/etcd/write-ahead-log.ts';
import type { NodeCas } from '#domain/cluster/ca-renewal.ts';
import { type CaKeys, issueCertificates } from '#node/cluster/membership/authorities/issue-certificates.ts';
import {
  ensureNodeKeys,
  etcdFiles,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import { NODE_CERTIFICATES } from '#node/cluster/membership/certificate-names.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { createEtcdAdministration, createQuorumClient } from './etcd-access.ts';
import { checkEtcdBinary, type EtcdBinary } from './etcd-binary.ts';
import { ensureEtcd, stopEtcd } from './etcd-process.ts';
import { type EtcdLocation, waitForEtcd } from './local-etcd.ts';

const HOST = '127.0.0.1';
const FOLDER = 'scratch';
const STOP_TIMEOUT_MS = 2000; // Short, because its data is discarded.
const RESERVED_BYTES = 512 * 1024 * 1024; // Space to leave free besides the copy, because mail keeps flowing.

export interface ScratchPorts extends EtcdLocation {
  readonly keys: CaKeys;
  /** The new generation's CAs, which no old member trusts. */
  readonly authorities: NodeCas;
  readonly file: Pick<ClusterFile, 'clusterId' | 'node'>;
  /** Also read entries that the member did not know to be committed. Unset if another survivor may know better. */
  readonly includeUncommitted: boolean;
}

/** `memberFolder` is the directory of a stopped member. Rejects if it cannot be copied or started, or if `use` rejects. */
export async function readScratchCopy<T>(
  ports: ScratchPorts,
  memberFolder: string,
  use: (quorum: EtcdQuorum) => Promise<T>,
): Promise<T> {
  const folder = join(ports.layout.etcd, FOLDER);
  await discard(folder); // An interrupted attempt may have left one running.
  const binary = await checkEtcdBinary(ports.settings.cluster.etcd.binary, memberFolder);
  try {
    await copyData(memberFolder, folder);
    if (ports.includeUncommitted) await commitAll(join(folder, 'data', 'member', 'wal'));
    return await withScratchQuorum(ports, binary, folder, use);
  } finally {
    await discard(folder);
  }
}

async function discard(folder: string): Promise<void> {
  await stopEtcd(folder, STOP_TIMEOUT_MS);
  await rm(folder, { recursive: true, force: true });
}

async function copyData(memberFolder: string, folder: string): Promise<void> {
  const from = join(memberFolder, 'data');
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
  const { bavail, bsize } = await statfs(folder);
  const bytes = await folderSize(from);
  if (bavail * bsize < bytes + RESERVED_BYTES)
    throw new Error(`not enough disk space for a copy of ${Math.ceil(bytes / 1024 / 1024)} MB`);
  await cp(from, join(folder, 'data'), { recursive: true, mode: constants.COPYFILE_FICLONE });
}

/**
 * The last entries may have been acknowledged by a member that is now gone. The hash chain decides whether their events
 * are valid.
 */
async function commitAll(folder: string): Promise<void> {
  const segments = (await readdir(folder)).filter((name) => name.endsWith('.wal')).sort();
  const newest = segments.at(-1);
  if (newest === undefined) return;
  const path = join(folder, newest);
  const commitRecord = buildCommitRecord(await readFile(path));
  if (!commitRecord) return;
  await truncate(path, commitRecord.offset);
  await appendFile(path, commitRecord.bytes);
}

async function folderSize(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(folder, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function withScratchQuorum<T>(
  ports: ScratchPorts,
  binary: EtcdBinary,
  folder: string,
  use: (quorum: EtcdQuorum) => Promise<T>,
): Promise<T> {
  const { file } = ports;
  const endpoint = await startStandalone(ports, binary, folder);
  const scratchLayout = { ...ports.layout, cluster: folder };
  const administration = createEtcdAdministration(scratchLayout, [endpoint]);
  const quorum = createQuorumClient(scratchLayout, file, [endpoint], 'etcd-root');
  try {
    await waitForEtcd(administration, endpoint, folder);
    return await use(quorum);
  } finally {
    administration.close();
    quorum.close();
  }
}

/** Returns its client address as `host:port`. */
async function startStandalone(
  ports: ScratchPorts,
  { path, version }: EtcdBinary,
  folder: string,
): Promise<string> {
  const { settings, keys, authorities, file } = ports;
  const { heartbeatMs, quotaBytes } = settings.cluster.etcd;
  const publicKeys = ensureNodeKeys(folder, NODE_CERTIFICATES);
  const hosts = { node: file.node, peerHost: HOST, etcdHosts: [HOST] };
  writeCertificates(folder, await issueCertificates(keys, authorities, hosts, publicKeys, Date.now()));
  writeCas(folder, authorities);
  const [client, peer] = await Promise.all([findFreeAddress(), findFreeAddress()]);
  const self = { name: file.node, peerUrl: `https://${peer}` };
  const args = buildCommandLine(version, {
    self,
    members: [self],
    state: 'existing',
    token: 'scratch',
    dataFolder: join(folder, 'data'),
    listenPeer: self.peerUrl,
    listenClient: `https://${client}`,
    clientUrl: `https://${client}`,
    files: etcdFiles(folder),
    heartbeatMs,
    quotaBytes,
    corruptCheck: false,
  });
  const environment = startEnvironment(version, process.arch);
  await ensureEtcd({ binary: path, args: [...args, '--force-new-cluster'], environment, folder });
  return client;
}

async function findFreeAddress(): Promise<string> {
  const server = createServer().listen(0, HOST);
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return `${HOST}:${port}`;
}
