/**
 * Reconciles etcd with the event log: runs a voter's local member, adjusts the other members (etcd-members.ts),
 * replaces keys that a removed gateway knows, and trims events that all gateways have. Every gateway manages its own
 * member, and every voter also manages the others.
 *
 * All steps are idempotent and safe to run concurrently. A step that fails is retried at the next poll.
 */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { EtcdRefusal } from '#consensus/etcd/call-failure.ts';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { QuorumError } from '#consensus/key-value-quorum.ts';
import type { KeyRing } from '#consensus/signing.ts';
import type { ClusterMemberState, FormedCluster } from '#domain/cluster/cluster.ts';
import { isVoting } from '#domain/cluster/gateway-role.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { certificateFile } from '#node/cluster/membership/authorities/node-certificates.ts';
import { renewOwnCertificates } from '#node/cluster/membership/authorities/own-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { archiveEtcdData, listArchivedEtcdFolders } from '#node/cluster/membership/etcd/archive-data.ts';
import {
  createEtcdAdministration,
  createQuorumClient,
  etcdEndpoints,
} from '#node/cluster/membership/etcd/etcd-access.ts';
import { EtcdHealth } from '#node/cluster/membership/etcd/etcd-health.ts';
import {
  EtcdMembers,
  type EtcdMembersPorts,
  toNamedMembers,
} from '#node/cluster/membership/etcd/etcd-members.ts';
import { findEtcdPid, stopEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';
import {
  etcdFolder,
  etcdHasData,
  startLocalEtcd,
  urlToEndpoint,
} from '#node/cluster/membership/etcd/local-etcd.ts';
import { trimEtcd } from '#node/cluster/membership/etcd/trim-etcd.ts';
import { poll } from '#node/platform/runtime/poll.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';
import { ClusterKeyRotation, type KeyRotationPorts } from './cluster-key-rotation.ts';
import { CaRenewalJob, type RenewalPorts } from './renew-authorities.ts';

const POLL_MS = 2000;
const STOP_TIMEOUT_MS = 10_000;
const VOTERS_TO_SPARE_ONE = 3; // With fewer, the others are no majority.

export interface ReconcilerPorts extends RenewalPorts, KeyRotationPorts, EtcdMembersPorts {
  readonly keys: RenewalPorts['keys'] & KeyRotationPorts['keys'];
  readonly gateways: GatewaysProjection;
  readonly keyRing: KeyRing;
  lastRedaction(): bigint;
  /** Called when the certificates have changed and new connections must use them. */
  reloadCredentials(): void;
}

export class Reconciler {
  readonly #ports: ReconcilerPorts;
  readonly #members: EtcdMembers;
  readonly #health: EtcdHealth;
  readonly #caRenewal: CaRenewalJob;
  readonly #keyRotation: ClusterKeyRotation;
  #administration: { readonly endpoints: string; readonly client: EtcdAdministration } | null = null;
  #stopPolling: (() => Promise<void>) | null = null;
  #closed = false;
  #lastProblem = '';
  #ownStep = '';
  #trimAtMs = 0;

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
    this.#members = new EtcdMembers(ports);
    this.#health = new EtcdHealth(ports.log);
    this.#caRenewal = new CaRenewalJob(ports);
    this.#keyRotation = new ClusterKeyRotation(ports);
  }

  /** A sentence describing the step in progress here; empty if there is none. */
  get step(): string {
    return this.voterStep || this.#caRenewal.step;
  }

  /** Like `step`, but only for steps that complete the set of voters. */
  get voterStep(): string {
    return this.#ownStep || this.#members.step;
  }

  /** Why the local etcd keeps exiting; empty if it is stable or none runs here. */
  get etcdFault(): string {
    return this.#health.fault;
  }

  start(): void {
    this.#stopPolling = poll(POLL_MS, () => this.#reconcile());
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#administration?.client.close(); // Without a leader, a pending call would take ten seconds to fail.
    await this.#stopPolling?.();
  }

  /** Null on a non-voting gateway. */
  administration(): EtcdAdministration | null {
    const { layout, gateways } = this.#ports;
    const file = this.#ports.file();
    if (this.#closed || gateways.findMember(file.node)?.role !== 'voter') return null;
    if (!existsSync(certificateFile(layout.cluster, 'etcd-root'))) return null; // It has only just become a voter.
    const endpoints = etcdEndpoints(file);
    const key = endpoints.join(' ');
    if (this.#administration?.endpoints !== key) {
      this.#administration?.client.close();
      this.#administration = { endpoints: key, client: createEtcdAdministration(layout, endpoints) };
    }
    return this.#administration.client;
  }

  async #reconcile(): Promise<void> {
    const { cluster } = this.#ports.gateways;
    if (cluster.status !== 'formed') return;
    try {
      await this.#reconcileOwnMember(cluster);
      const administration = this.administration();
      if (administration) await this.#members.reconcile(administration, cluster);
      await this.#keyRotation.reconcile(cluster);
      await this.#trim(cluster);
      await this.#deleteRedactedArchives(cluster);
      await this.#renewCas(cluster);
      this.#reportProblem('');
    } catch (error) {
      const isExpected =
        error instanceof QuorumError ||
        error instanceof EtcdRefusal ||
        error instanceof ClusterError ||
        typeof (error as { code?: unknown }).code === 'string';
      if (!isExpected) throw error;
      if (this.#closed) return;
      this.#reportProblem((error as Error).message);
    }
  }

  /** Logs each problem once. */
  #reportProblem(problem: string): void {
    if (problem === this.#lastProblem) return;
    this.#lastProblem = problem;
    if (problem !== '') this.#ports.log.warn({ problem }, 'etcd is not yet reconciled with the event log');
  }

  async #reconcileOwnMember(cluster: FormedCluster): Promise<void> {
    const { layout } = this.#ports;
    const file = this.#ports.file();
    const self = cluster.members.find(({ node }) => node === file.node);
    this.#ownStep = '';
    if (!self) return; // This gateway was removed. The others do the rest.
    if (await renewOwnCertificates(this.#ports, cluster, self)) {
      this.#administration?.client.close();
      this.#administration = null;
      this.#ports.reloadCredentials();
    }
    const folder = etcdFolder(layout, cluster.generation);
    if (self.role !== 'voter') {
      this.#health.clearStartError();
      if (findEtcdPid(folder) !== null || etcdHasData(layout, cluster.generation))
        await this.#leaveEtcd(self);
      return;
    }
    if (findEtcdPid(folder) !== null) {
      this.#health.recordRunning();
      return;
    }
    this.#health.recordExit(folder);
    await this.#startVoter(cluster, self, file);
  }

  /** Starts this voter's etcd from its own data, or as a learner if it has none that can be used. */
  async #startVoter(cluster: FormedCluster, self: ClusterMemberState, file: ClusterFile): Promise<void> {
    const { layout } = this.#ports;
    const { fault } = this.#health;
    if (fault !== '') this.#ownStep = `etcd has ended on this gateway and is started again: ${fault}`;
    if (await this.#abandonCorruptData(cluster)) return;
    // If the member was removed from etcd while it was not a voter, its data is obsolete.
    const wasRemoved =
      cluster.members.filter(isVoting).length > 1 && !(await this.#isListed(self.etcdPeer).catch(() => true));
    if (wasRemoved) archiveEtcdData(layout, cluster.generation);
    if (etcdHasData(layout, cluster.generation)) {
      // etcd reads the member list from its own data.
      const members = [{ name: self.node, peerUrl: self.etcdPeer }];
      await startLocalEtcd(this.#ports, file, { state: 'existing', members }).catch((error: Error) => {
        this.#health.recordStartFailure(error);
        throw error;
      });
      this.#health.recordStart();
      return;
    }
    await this.#joinAsLearner(cluster, self, file);
  }

  async #joinAsLearner(cluster: FormedCluster, self: ClusterMemberState, file: ClusterFile): Promise<void> {
    const { layout } = this.#ports;
    const administration = this.administration();
    if (!administration || cluster.members.filter(isVoting).length < 2) return;
    this.#ownStep ||= 'this gateway is becoming a voter and is copying the etcd data';
    archiveEtcdData(layout, cluster.generation); // Left by a first start that reached no other member.
    if (await this.#removeIfDataLost(administration, self)) return;
    await administration.addLearner(self.etcdPeer);
    const members = toNamedMembers(await administration.members(), cluster.members);
    await startLocalEtcd(this.#ports, file, { state: 'existing', members });
    this.#health.recordStart();
    this.#ports.log.info('joins the voters as a learner');
  }

  /** Abandons unusable etcd data so that it is copied again, provided the others have a majority to copy from. */
  async #abandonCorruptData({ generation, members }: FormedCluster): Promise<boolean> {
    if (!this.#health.isCorrupt || members.filter(isVoting).length < VOTERS_TO_SPARE_ONE) return false;
    await this.#requireMajority(); // Without one, this data may still be needed.
    const aside = archiveEtcdData(this.#ports.layout, generation);
    this.#health.recordRebuild();
    this.#ports.log.warn({ aside }, 'etcd cannot use its data: it was moved aside and will be copied again');
    return true;
  }

  /** Rejects without a majority, because asking for a job lock needs one. Who holds the lock does not matter. */
  async #requireMajority(): Promise<void> {
    await this.#ports.isLeader('engine-repair');
  }

  /** Removes our member if it is a voter whose data is lost. It must not vote again under the same id. */
  async #removeIfDataLost(
    administration: EtcdAdministration,
    { etcdPeer }: ClusterMemberState,
  ): Promise<boolean> {
    const listed = (await administration.members()).find(({ peerUrls }) => peerUrls.includes(etcdPeer));
    if (!listed || listed.learner) return false;
    await administration.remove(listed.id);
    this.#ports.log.warn('the etcd data is lost: this gateway rejoins the voters');
    return true;
  }

  /** Stops a demoted member, but only after the others have removed it, so that no vote is lost early. */
  async #leaveEtcd({ node, etcdPeer }: ClusterMemberState): Promise<void> {
    const { layout, gateways, log } = this.#ports;
    const { generation } = gateways.cluster as FormedCluster;
    if (await this.#isListed(etcdPeer).catch(() => true)) {
      // After a reboot, the others may need this vote for the majority that removes it.
      if (findEtcdPid(etcdFolder(layout, generation)) !== null || !etcdHasData(layout, generation)) return;
      const members = [{ name: node, peerUrl: etcdPeer }];
      await startLocalEtcd(this.#ports, this.#ports.file(), { state: 'existing', members });
      return;
    }
    await stopEtcd(etcdFolder(layout, generation), STOP_TIMEOUT_MS);
    const aside = archiveEtcdData(layout, generation);
    log.info({ aside }, 'no longer a voter; the etcd data was moved aside');
  }

  /** Whether the others list this gateway's member. Rejects if none of them responds. */
  async #isListed(etcdPeer: string): Promise<boolean> {
    const others = etcdEndpoints(this.#ports.file()).filter(
      (endpoint) => endpoint !== urlToEndpoint(etcdPeer),
    );
    if (others.length === 0) throw new QuorumError('unavailable', 'there is no other voter to ask');
    const client = createEtcdAdministration(this.#ports.layout, others);
    try {
      return (await client.members()).some(({ peerUrls }) => peerUrls.includes(etcdPeer));
    } finally {
      client.close();
    }
  }

  async #renewCas(cluster: FormedCluster): Promise<void> {
    const self = cluster.members.find(({ node }) => node === this.#ports.file().node);
    if (self) await this.#caRenewal.poll(cluster, self, this.administration());
  }

  /**
   * Data that was moved aside, as in a switchover, has the originals of redacted events. While its generation has a
   * majority, deleting it loses nothing. Data of earlier generations may be unique, so it is left to the operator.
   */
  async #deleteRedactedArchives({ generation }: FormedCluster): Promise<void> {
    const { layout, lastRedaction, log } = this.#ports;
    const folders = lastRedaction() > 0n ? listArchivedEtcdFolders(layout, generation) : [];
    if (folders.length === 0) return;
    await this.#requireMajority();
    for (const folder of folders) await rm(folder, { recursive: true, force: true });
    log.info({ folders }, 'old etcd data deleted because of an erasure');
  }

  async #trim({ members }: FormedCluster): Promise<void> {
    const administration = this.administration();
    const { settings, layout, keyRing, log, isLeader, lastRedaction } = this.#ports;
    const file = this.#ports.file();
    const self = members.find(({ node }) => node === file.node);
    if (!administration || !self || performance.now() < this.#trimAtMs) return;
    this.#trimAtMs = performance.now() + settings.cluster.log.trimEveryMs;
    const { clusterId } = file;
    const connectAsRoot = () => createQuorumClient(layout, file, etcdEndpoints(file), 'etcd-root');
    const ports = { settings, clusterId, keys: keyRing, log, connectAsRoot, isLeader, lastRedaction };
    await trimEtcd(ports, administration, members, urlToEndpoint(self.etcdClient));
  }
}
