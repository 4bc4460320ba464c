/**
 * Joins this data directory to a cluster while no gateway runs on it: `sealgate cluster join HOST:PORT TOKEN`.
 *
 *   generate keys ─▶ request with the token ─▶ certificates, members ─▶ set old log aside ─▶ identity ─▶ cluster.json
 *
 * Progress is saved in `cluster/`, so a retry with the same token resumes an interrupted join. An existing log is moved
 * aside with its keys, never deleted. The gateway catches up when it starts. A removed gateway that rejoins its cluster
 * hands back the messages it still has (node/cluster/shadow/hand-back.ts).
 */

import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { rawEd25519 } from '#consensus/signing.ts';
import { hasMultipleSites, type PartitionPolicy } from '#domain/cluster/cut-off-site.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import {
  ensureNodeKeys,
  keyFile,
  loadGatewayTls,
  writeCas,
  writeCertificates,
} from '#node/cluster/membership/authorities/node-certificates.ts';
import {
  CLUSTER_FILE_DEFAULTS,
  type ClusterFile,
  readClusterFile,
  writeClusterFile,
} from '#node/cluster/membership/cluster-file.ts';
import { checkBeforeJoin, etcdContainsCluster } from '#node/cluster/membership/etcd/external-etcd.ts';
import {
  describeExternalEtcd,
  type ExternalSettings,
} from '#node/cluster/membership/etcd/external-settings.ts';
import { discardFormation } from '#node/cluster/membership/generation/formation.ts';
import { queryGeneration } from '#node/cluster/membership/generation/newer-generation.ts';
import {
  type Candidate,
  decodeCertificates,
  encodeCertificates,
  JOINER_CERTIFICATES,
  type JoinRequest,
  type JoinResponse,
} from '#node/cluster/membership/join-protocol.ts';
import { ownAddresses } from '#node/cluster/membership/own-addresses.ts';
import { createPeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { prepareHandBack } from '#node/cluster/shadow/hand-back.ts';
import { listFileNames } from '#node/cluster/shadow/owner/local-messages.ts';
import { loadNodeKey, nodeKeyFile } from '#node/pki/keys/process/node-key.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { formatSharedFile } from '#node/platform/config/shared-file.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { RELEASE } from '#node/platform/runtime/version.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import { newNodeId, writeIdentity } from '#node/storage/ledger/log/identity.ts';
import { exportRawPublicKey } from '#node/storage/spool/sealed-box.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import { type JoinToken, parseJoinToken } from './join-token.ts';
import { joiningFolder, type PendingJoin, pendingJoinFile, readPendingJoin } from './pending-join.ts';
import { requestJoin } from './request-join.ts';

export interface JoinResult {
  readonly node: string;
  readonly role: JoinResponse['role'];
  readonly clusterId: string;
  readonly members: readonly string[];
  /** Where the old log was moved; null if there was none. */
  readonly movedTo: string | null;
  /** Undelivered messages of a removed gateway. Those that the cluster has not taken over are processed after the start. */
  readonly messages: number;
  /** The gateways are at several sites, and the cluster has no policy for a partitioned site. */
  readonly needsPartitionPolicy: boolean;
  /** Records that policy for the cluster. Rejects with ClusterError. */
  setPartitionPolicy(whenCutOff: PartitionPolicy): Promise<void>;
}

export interface JoinOptions {
  readonly settings: Settings;
  readonly layout: Layout;
  /** `host:port` of a member. */
  readonly address: string;
  readonly token: string;
  readonly nowMs: () => number;
  /** Called with each reason for waiting. */
  readonly onWait?: (reason: string) => void;
}

/** Rejects with ClusterError. */
export async function joinCluster(options: JoinOptions): Promise<JoinResult> {
  const { settings, layout, address, nowMs } = options;
  const token = requireToken(options.token);
  await detectRemoval(layout);
  assertCanJoin(layout);
  const { external } = settings.cluster;
  if (external) await checkBeforeJoin(external); // Before the token is consumed.
  const pending = beginOrResume(layout, settings, token);
  const request = buildJoinRequest(options, token, pending);
  const response = await requestJoin(address, token, request, options.onWait);
  if (external && !(await etcdContainsCluster(external, response))) throw wrongEtcdError(external);
  const { clusterId, generation, engine, founder, admittedAt, members, role } = response;
  const { node, signingKey, former } = pending;
  if (former && former.clusterId !== clusterId)
    assertSpoolEmpty(
      layout,
      'Only the cluster that it was removed from can read them: join that one, or use a new data folder.',
    );
  const messages = former ? await prepareHandBack(layout, former.node) : 0;
  await discardFormation(layout);
  const movedTo = archiveOldData(layout, pending, nowMs());
  installKeys(layout);
  writeCertificates(layout.cluster, decodeCertificates(response.certificates));
  writeCas(layout.cluster, response.authorities, response.alsoTrusted);
  writeIdentity(layout.ledger, { clusterId, node, signingKey });
  // Before the gateway can start as a member, so that its first message already takes the cluster's routes.
  if (response.settings) writeDurable(layout.sharedSettings, formatSharedFile(response.settings));
  else rmSync(layout.sharedSettings, { force: true });
  const membership = { format: 1, clusterId, generation, node, engine, founder, admittedAt } as const;
  const aside = describeArchivedLog(pending, movedTo, clusterId);
  if (aside) restoreOfflineJournal(layout, aside.folder);
  writeClusterFile(layout, { ...CLUSTER_FILE_DEFAULTS, ...membership, forming: false, members, aside });
  rmSync(joiningFolder(layout), { recursive: true });
  return {
    node,
    role,
    clusterId,
    members: members.map(({ name }) => name),
    movedTo,
    messages,
    needsPartitionPolicy: hasMultipleSites(members) && (response.shadow ?? 'auto') === 'auto',
    async setPartitionPolicy(whenCutOff) {
      if (response.shadow === null)
        throw new ClusterError('refused', `${address} runs an earlier release. Upgrade all gateways first.`);
      await requestJoin(address, token, { ...request, atMs: nowMs(), whenCutOff });
    },
  };
}

export function requireToken(text: string): JoinToken {
  const token = parseJoinToken(text);
  if (!token) throw new ClusterError('refused', 'This is not a token: sealgate cluster token prints one.');
  return token;
}

export const describeCandidate = (settings: Settings, token: JoinToken, atMs: number): Candidate => ({
  tokenId: token.id,
  secret: token.secret,
  witness: false,
  version: RELEASE,
  atMs,
  engine: settings.cluster.external ? 'external' : 'own',
  reads: maxReadableFormat(),
  hasToken: settings.hsm ? true : undefined,
});

/** A gateway that has been off since its removal does not know about it yet. */
async function detectRemoval(layout: Layout): Promise<void> {
  const file = readClusterFile(layout);
  if (file?.removed !== '') return;
  const others = file.members.filter(({ node, peerAddress }) => node !== file.node && peerAddress !== '');
  const client = createPeerClient({
    tls: () => loadGatewayTls(layout),
    resolveAddress: (node) => others.find((member) => member.node === node)?.peerAddress ?? null,
  });
  const responses = await Promise.all(others.map(({ node }) => queryGeneration(client, node, file.node)));
  client.close();
  if (responses.some((response) => response?.removed && response.generation >= file.generation))
    writeClusterFile(layout, { ...file, removed: 'this gateway was removed from the cluster' });
}

/** Throws if this data directory must not join now. */
export function assertCanJoin(layout: Layout): void {
  if (isWebmailOnly(layout))
    throw new ClusterError('refused', 'This machine is in webmail-only mode, and must not hold your keys.');
  const member = readClusterFile(layout);
  if (member && member.removed === '') {
    rmSync(joiningFolder(layout), { recursive: true, force: true }); // Left by a join that was killed after its last step.
    throw new ClusterError('already-member', `This gateway is ${member.node} of a cluster already.`);
  }
  if (!member)
    assertSpoolEmpty(
      layout,
      'Start the gateway and wait until they are delivered (sealgate status, sealgate quarantine list), then stop it and join.',
    );
}

/** Spooled messages are sealed to a key that is left behind, so they could no longer be decrypted. */
function assertSpoolEmpty(layout: Layout, advice: string): void {
  // A queued message that is bound to TLS needs its original if the connection fails.
  const queued = new Set([layout.queueReady, layout.queueReports].flatMap(listFileNames).map(extractSpoolId));
  const originals = listFileNames(layout.spoolTls).filter((name) => queued.has(extractSpoolId(name)));
  const spooled = [layout.spoolReady, layout.spoolQuarantine].flatMap(listFileNames);
  const waiting = [...spooled, ...originals].filter((name) => name.endsWith('.sgf'));
  if (waiting.length > 0) {
    throw new ClusterError(
      'mail-under-way',
      `${waiting.length} messages on this gateway have not been delivered yet. ${advice}`,
    );
  }
}

/** Resumes the join started with this token, or starts a new one. */
function beginOrResume(layout: Layout, settings: Settings, token: JoinToken): PendingJoin {
  const former = readClusterFile(layout);
  const existing = readPendingJoin(layout);
  if (existing?.tokenId === token.id) return existing;
  rmSync(joiningFolder(layout), { recursive: true, force: true }); // Keys from another attempt, which no cluster knows.
  const { privateKey } = generateKeyPairSync('ed25519');
  const pending: PendingJoin = {
    format: 1,
    tokenId: token.id,
    node: newNodeId(settings.node),
    signingKey: privateKey.export({ format: 'pem', type: 'pkcs8' }) as string,
    movedTo: null,
    former: former && { clusterId: former.clusterId, node: former.node, generation: former.generation },
  };
  writeDurable(pendingJoinFile(layout), JSON.stringify(pending));
  return pending;
}

function buildJoinRequest(
  { settings, layout, nowMs }: JoinOptions,
  token: JoinToken,
  pending: PendingJoin,
): JoinRequest {
  const nodeKey = loadNodeKey(joiningFolder(layout));
  return {
    v: 1,
    ...describeCandidate(settings, token, nowMs()),
    node: pending.node,
    name: settings.node,
    publicKey: rawEd25519(createPrivateKey(pending.signingKey)).toString('base64url'),
    nodeKey: exportRawPublicKey(nodeKey).toString('base64url'),
    publicKeys: encodeCertificates(ensureNodeKeys(joiningFolder(layout), JOINER_CERTIFICATES)),
    ...ownAddresses(settings),
  };
}

function wrongEtcdError(external: ExternalSettings): ClusterError {
  return new ClusterError(
    'refused',
    `${describeExternalEtcd(external)}: the log of this cluster is not stored there. Set cluster.external as on the other gateways, ` +
      'then join with the same token.',
  );
}

/**
 * Archives the old log, keys and spool public key. The target is recorded first, so that a retry does not move
 * anything twice.
 */
function archiveOldData(layout: Layout, pending: PendingJoin, atMs: number): string | null {
  // The mailboxes of a built-in webmail server belong to the old log, and must not be copied to the cluster's servers.
  const mailboxes = existsSync(layout.webmailPairingOffer) && !pending.former ? [layout.webmail] : [];
  const oldPaths = [layout.ledger, layout.keys, layout.spoolPublicKey, ...mailboxes].filter((path) =>
    existsSync(path),
  );
  let { movedTo } = pending;
  if (movedTo === null) {
    if (oldPaths.length === 0) return null;
    movedTo = join(layout.root, `before-join-${new Date(atMs).toISOString().replaceAll(/[:.]/g, '-')}`);
    writeDurable(pendingJoinFile(layout), JSON.stringify({ ...pending, movedTo }));
  }
  mkdirSync(movedTo, { recursive: true, mode: FOLDER_MODE });
  for (const path of oldPaths) {
    const target = join(movedTo, basename(path));
    if (!existsSync(target)) renameSync(path, target); // If the target exists, `path` is the new one from an interrupted attempt.
  }
  syncFolder(movedTo);
  syncFolder(layout.root);
  return movedTo;
}

/** A removed member's log may have events that the cluster lacks. That is checked after the first start. */
function describeArchivedLog(
  { former }: PendingJoin,
  movedTo: string | null,
  clusterId: string,
): ClusterFile['aside'] {
  if (former?.clusterId !== clusterId || movedTo === null) return null;
  return { folder: join(movedTo, 'ledger'), node: former.node, generation: former.generation };
}

/** Keys and passwords that a removed member created offline exist nowhere else. They are merged after the first start. */
function restoreOfflineJournal({ offlineJournal }: Layout, archivedLedger: string): void {
  const journal = readTextIfExists(join(archivedLedger, basename(offlineJournal)));
  if (journal !== null) writeDurable(offlineJournal, journal);
}

/** Copies the generated keys into place. A retry must present the same ones, because the cluster has recorded them. */
function installKeys(layout: Layout): void {
  const from = joiningFolder(layout);
  mkdirSync(layout.keys, { recursive: true, mode: FOLDER_MODE });
  writeDurable(nodeKeyFile(layout.keys), readFileSync(nodeKeyFile(from)));
  for (const name of JOINER_CERTIFICATES)
    writeDurable(keyFile(layout.cluster, name), readFileSync(keyFile(from, name)));
}
