/**
 * This gateway's etcd member: a detached process for the current generation, in `etcd/gen<g>`. A generation is the life
 * of one etcd cluster; recovering from a lost majority starts the next.
 *
 * It uses the certificates in `cluster/` and is adopted after a gateway restart, so a restart does not cost a vote.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildCommandLine, type MemberAddress, startEnvironment } from '#consensus/etcd/command-line.ts';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { caCertificateFile, etcdFiles } from '#node/cluster/membership/authorities/node-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import { bracketHost } from '#node/platform/config/bracket-host.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { describeHang, readActivity } from '#node/platform/runtime/progress.ts';
import { retryWhileWorking } from '#node/platform/runtime/retry-while-working.ts';
import { recordEtcdVersion } from './data-version.ts';
import { checkEtcdBinary } from './etcd-binary.ts';
import { type EtcdProcess, ensureEtcd, findEtcdPid, lastEtcdLogLine } from './etcd-process.ts';

const POLL_MS = 100;

export interface EtcdLocation {
  readonly settings: Settings;
  readonly layout: Layout;
}

export const etcdFolder = ({ etcd }: Pick<Layout, 'etcd'>, generation: number): string =>
  join(etcd, `gen${generation}`);

/**
 * True if a member of this generation has run here, so that its own data lists the other members. That requires a
 * write-ahead log: a first start that reached no peer leaves only an empty database.
 */
export function etcdHasData(layout: Layout, generation: number): boolean {
  const log = join(etcdFolder(layout, generation), 'data', 'member', 'wal');
  return existsSync(log) && readdirSync(log).some((name) => name.endsWith('.wal'));
}

/** Records which CAs etcd was started with, since it reads them only at startup. */
const trustFile = (layout: Layout, generation: number): string =>
  join(etcdFolder(layout, generation), 'trusted-cas.sha256');

function currentTrustHash({ cluster }: Layout): string {
  const hash = createHash('sha256');
  for (const name of ['client', 'peer'] as const)
    hash.update(readTextIfExists(caCertificateFile(cluster, name)) ?? '');
  return hash.digest('hex');
}

/** Whether the running member was started with the currently trusted CAs. */
export function isEtcdTrustCurrent(layout: Layout, generation: number): boolean {
  return readTextIfExists(trustFile(layout, generation)) === currentTrustHash(layout);
}

export interface EtcdStartOptions {
  /** `new` for the first member of a generation, `existing` after being added as a learner. */
  readonly state: 'new' | 'existing';
  /** All members, including this one. */
  readonly members: readonly MemberAddress[];
}

/** Rejects with ClusterError if the program is missing, too old, unfit for the existing data, or cannot be started. */
export async function startLocalEtcd(
  { settings, layout }: EtcdLocation,
  { clusterId, generation, node }: Pick<ClusterFile, 'clusterId' | 'generation' | 'node'>,
  { state, members }: EtcdStartOptions,
): Promise<EtcdProcess> {
  const { etcd } = settings.cluster;
  const folder = etcdFolder(layout, generation);
  const { path, version } = await checkEtcdBinary(etcd.binary, folder);
  const { etcdClient, etcdPeer } = ownAddresses(settings);
  const listenUrl = (port: number): string => `https://${bracketHost(etcd.address)}:${port}`;
  const args = buildCommandLine(version, {
    self: { name: node, peerUrl: etcdPeer },
    members,
    state,
    token: `sealgate-${clusterId}-gen${generation}`,
    dataFolder: join(folder, 'data'),
    listenPeer: listenUrl(etcd.peerPort),
    listenClient: listenUrl(etcd.clientPort),
    clientUrl: etcdClient,
    files: etcdFiles(layout.cluster),
    heartbeatMs: etcd.heartbeatMs,
    quotaBytes: etcd.quotaBytes,
    // On a mismatch etcd would block all writes. Our hash chain detects the damage too, without stopping.
    corruptCheck: false,
  });
  const environment = startEnvironment(version, process.arch);
  const trustHash = currentTrustHash(layout);
  const started = await ensureEtcd({ binary: path, args, environment, folder, persistent: true }).catch(
    (error: Error) => {
      throw new ClusterError('engine-failed', `etcd cannot be started: ${error.message}`);
    },
  );
  if (!started.adopted) {
    writeDurable(trustFile(layout, generation), trustHash);
    recordEtcdVersion(folder, version);
  }
  return started;
}

/**
 * Repeats idempotent calls to the member in `folder` while they get no response and it makes progress. Rejects with
 * `engine-failed` if it exits or hangs.
 */
export function whileEtcdWorks<T>(folder: string, calls: () => Promise<T>): Promise<T> {
  const attempt = (): Promise<T> =>
    calls().catch((error: Error) => {
      if (findEtcdPid(folder) !== null) throw error;
      throw new ClusterError('engine-failed', `etcd has ended: ${lastEtcdLogLine(folder)}`);
    });
  return retryWhileWorking(attempt, {
    getActivity: () => readActivity(findEtcdPid(folder)),
    isTransient: (error) => error instanceof QuorumError && ['unavailable', 'unclear'].includes(error.code),
    retryMs: POLL_MS,
    toHangError: (hang, last) =>
      new ClusterError(
        'engine-failed',
        `etcd ${describeHang(hang)}: ${last?.message ?? 'it does not respond'}. Its last log line: ${lastEtcdLogLine(folder)}`,
      ),
  });
}

/** Resolves when the member at `host:port` responds and knows a leader. Rejects like `whileEtcdWorks`. */
export function waitForEtcd(
  administration: Pick<EtcdAdministration, 'status'>,
  address: string,
  folder: string,
): Promise<void> {
  return whileEtcdWorks(folder, async () => {
    const status = await administration.status(address).catch(() => null);
    if (status === null) throw new QuorumError('unavailable', `it does not respond on ${address}`);
    if (status.leader === 0n) throw new QuorumError('unavailable', 'it has no leader');
  });
}

/** `https://host:port` → `host:port`. */
export const urlToEndpoint = (url: string): string => url.slice('https://'.length);
