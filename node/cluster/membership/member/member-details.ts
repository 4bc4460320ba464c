/**
 * Cluster details for operators, in addition to the cluster view: etcd members, etcd storage, warnings and long-running
 * steps.
 */
import { existsSync } from 'node:fs';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { checkVersion, parseEtcdVersion } from '#consensus/etcd/version-rules.ts';
import type { KeyValueQuorum } from '#consensus/key-value-quorum.ts';
import { readTrimState } from '#consensus/replicated/trim-log.ts';
import type { KeyRing } from '#consensus/signing.ts';
import { pendingMembers, RENEWAL_STEPS } from '#domain/cluster/ca-renewal.ts';
import type { Cluster } from '#domain/cluster/cluster.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { LOG_FORMAT } from '#domain/kernel/log-format.ts';
import type { ClusterDetails, EtcdMember, EtcdStorage } from '#node/cluster/administration/port.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { describeExternalEtcd } from '#node/cluster/membership/etcd/external-settings.ts';
import { etcdHasData, urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import { createTrimRules, LARGE_FRACTION } from '#node/cluster/membership/etcd/trim-etcd.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import type { ClusterPort, ClusterView } from '#node/storage/ledger/cluster-port.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import type { Reconciler } from './reconciler.ts';

const MEGABYTE = 1024 * 1024;
const STORAGE_TIMEOUT_MS = 2000; // The same as the timeout for a member's status.

export interface DetailsPorts {
  readonly settings: Settings;
  readonly layout: Layout;
  readonly quorum: KeyValueQuorum;
  readonly keyRing: KeyRing;
  readonly keys: Pick<KeysPort, 'rotationProgress'>;
  readonly gateways: GatewaysProjection;
  readonly reconciler: Pick<Reconciler, 'administration' | 'step' | 'voterStep' | 'etcdFault'>;
  readonly cluster: Pick<ClusterPort, 'view'>;
  file(): ClusterFile;
}

export async function loadMemberDetails(ports: DetailsPorts): Promise<ClusterDetails> {
  const administration = ports.reconciler.administration();
  const view = await ports.cluster.view();
  const statuses = administration ? await loadEtcdMembers(ports, administration) : null;
  const etcdMembers = statuses?.map(({ member }) => member) ?? [];
  const warnings = new Set<string>();
  const advice = listVersionAdvice(etcdMembers);
  // Storage cannot be read without a majority, so do not keep the operator waiting for it.
  const storage =
    statuses && view.quorum
      ? await loadStorage(ports, Math.max(0, ...statuses.map(({ bytes }) => bytes)))
      : null;
  if (storage?.isLarge) warnings.add(formatSizeWarning(storage));
  for (const warning of unreadDataWarnings(ports.file())) warnings.add(warning);
  const { etcdFault } = ports.reconciler;
  if (etcdFault !== '') warnings.add(`etcd does not stay up on this gateway: ${etcdFault}`);
  const { external: externalEtcd } = ports.settings.cluster;
  const external =
    externalEtcd && ports.file().engine === 'external' ? describeExternalEtcd(externalEtcd) : '';
  const progress = [...(await describeProgress(ports)), ...describePendingUpgrades(view)];
  const { voterStep } = ports.reconciler;
  return {
    etcdMembers,
    external,
    storage,
    warnings: [...warnings],
    advice,
    etcdFault,
    progress,
    settling: voterStep,
    canCancelRecovery: false,
    hasFormerVoter: await hasFormerVoter(ports, administration),
  };
}

/** Why any of the etcd versions in use should be replaced, each reason once. */
function listVersionAdvice(etcdMembers: readonly EtcdMember[]): string[] {
  const advice = new Set<string>();
  for (const { version } of etcdMembers) {
    const parsedVersion = parseEtcdVersion(version);
    const check = parsedVersion ? checkVersion(parsedVersion) : null;
    if (check && check.verdict !== 'ok') advice.add(check.reason);
  }
  return [...advice];
}

/** A gateway that has stopped voting archives its etcd data once the others have removed its member. */
async function hasFormerVoter(
  { gateways, layout, file }: DetailsPorts,
  administration: EtcdAdministration | null,
): Promise<boolean> {
  const { node, generation } = file();
  if (gateways.findMember(node)?.role !== 'voter') return etcdHasData(layout, generation);
  if (gateways.members.length !== 2) return false;
  const listed = (await administration?.knownMembers().catch(() => [])) ?? [];
  return listed.length > gateways.members.filter(isVoting).length;
}

async function loadEtcdMembers(
  { gateways }: DetailsPorts,
  administration: EtcdAdministration,
): Promise<{ readonly member: EtcdMember; readonly bytes: number }[]> {
  const listed = administration.knownMembers().catch(() => []);
  return Promise.all(
    gateways.members.filter(isVoting).map(async ({ node, etcdClient, etcdPeer }) => {
      const status = await administration.status(urlToEndpoint(etcdClient)).catch(() => null);
      const listedMember = (await listed).find(({ peerUrls }) => peerUrls.includes(etcdPeer));
      const listedState = listedMember?.learner ? 'learner' : 'voter';
      const state = listedMember ? listedState : 'starting';
      const leader = status ? status.leader === status.memberId : false;
      const version = status?.version ?? '';
      const member: EtcdMember = { node, state, version, leader, answers: status !== null };
      return { member, bytes: status?.dbBytes ?? 0 };
    }),
  );
}

/** Returns null if the quorum does not respond. */
async function loadStorage(ports: DetailsPorts, bytes: number): Promise<EtcdStorage | null> {
  const { settings, quorum, keyRing, gateways } = ports;
  const { clusterId } = ports.file();
  const rules = createTrimRules({ settings, clusterId, keys: keyRing }, quorum, gateways.members);
  const names = new Map(gateways.members.map(({ node, name }) => [node, name]));
  const state = await readTrimState({ ...rules, names, timeoutMs: STORAGE_TIMEOUT_MS }).catch(() => null);
  if (!state) return null;
  const { quotaBytes } = settings.cluster.etcd;
  const { floor, head, heldBy } = state;
  return {
    floor: String(floor),
    head: String(head),
    heldBy,
    bytes,
    quotaBytes,
    isLarge: bytes > quotaBytes * LARGE_FRACTION,
  };
}

function formatSizeWarning({ bytes, quotaBytes, heldBy }: EtcdStorage): string {
  const size = Math.round(bytes / MEGABYTE);
  const quota = Math.round(quotaBytes / MEGABYTE);
  const reason = heldBy === '' ? '' : `; trimming is held back by: ${heldBy}`;
  return `etcd holds ${size} MB, more than a quarter of its ${quota} MB${reason}`;
}

/** Warns about a recovery that could not read all data of the previous etcd. */
function unreadDataWarnings({ unread }: ClusterFile): string[] {
  if (!unread || !existsSync(unread.folder)) return [];
  const { folder, reason } = unread;
  return [
    `what the etcd of this gateway held before the new generation could not be read (${reason}): events that only it had are missing; its data are kept in ${folder}, and this warning ends when they are removed`,
  ];
}

/** Lists the gateways whose version keeps the others from writing the newest log format. An unknown version is not an old one. */
function describePendingUpgrades({ members }: Pick<ClusterView, 'members'>): string[] {
  return members
    .filter(
      ({ role, version, maxLogFormat }) => role !== 'witness' && version !== '' && maxLogFormat < LOG_FORMAT,
    )
    .map(
      ({ name, version, maxLogFormat }) =>
        `${name} (${version}) reads the log up to format ${maxLogFormat}: what needs format ${LOG_FORMAT} waits until it is upgraded`,
    );
}

async function describeProgress({ reconciler, gateways, keys, cluster }: DetailsPorts): Promise<string[]> {
  const progress = reconciler.step === '' ? [] : [reconciler.step];
  if (gateways.needsKeyRotation) {
    const replacement = await keys.rotationProgress({}).catch(() => null);
    const count = replacement ? ` (${replacement.done} of ${replacement.of} values)` : '';
    progress.push(`the cluster key that a removed gateway knows is being replaced${count}`);
  }
  return [...progress, ...describeRenewalProgress(gateways.cluster, await cluster.view())];
}

/** Describes the progress of the CA renewal and the members it is waiting for. */
function describeRenewalProgress(cluster: Cluster, { members }: Pick<ClusterView, 'members'>): string[] {
  if (cluster.status !== 'formed') return [];
  const { renewal, areCaKeysExposed } = cluster;
  if (renewal === null)
    return areCaKeysExposed
      ? ["the cluster's CAs are being renewed: a removed gateway knows their keys"]
      : [];
  const isUnresponsive = (node: string): boolean =>
    members.some((member) => member.node === node && !member.alive);
  const pending = pendingMembers({ renewal, members: cluster.members });
  const names = pending.gateways.map(({ node, name }) =>
    isUnresponsive(node) ? `${name}, which is not responding` : name,
  );
  const [witness] = pending.witnesses;
  const waitingFor =
    names.length > 0 || !witness
      ? `waiting for ${names.join('; ')}`
      : `waiting for the witness: sealgate cluster token --role witness here, then sealgate witness join on ${witness.name}`;
  return [
    `the cluster's CAs are being renewed, step ${RENEWAL_STEPS.indexOf(renewal.step) + 1} of ${RENEWAL_STEPS.length}; ${waitingFor}`,
  ];
}
