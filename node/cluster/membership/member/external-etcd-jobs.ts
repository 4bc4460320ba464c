/**
 * Maintenance jobs for an external etcd: one gateway at a time trims the events that all gateways have stored, and
 * revokes the leases of removed gateways. History and disk space are the operator's responsibility, so nothing is
 * compacted or defragmented.
 */
import { type KeyValueQuorum, QuorumError } from '#consensus/key-value-quorum.ts';
import { trimLog } from '#consensus/replicated/trim-log.ts';
import {
  createTrimRules,
  TRIM_JOB,
  type TrimPorts,
  trimLockFence,
} from '#node/cluster/membership/etcd/trim-etcd.ts';
import { errorCode } from '#node/storage/ledger/execute.ts';
import type { GatewaysProjection } from '#projections/gateways.ts';

export interface ExternalEtcdJobPorts extends Omit<TrimPorts, 'connectAsRoot'> {
  readonly quorum: KeyValueQuorum;
  readonly gateways: GatewaysProjection;
  revokeLease(node: string): Promise<void>;
}

export class ExternalEtcdJobs {
  readonly #ports: ExternalEtcdJobPorts;
  readonly #revokedNodes = new Set<string>();
  readonly #timer: NodeJS.Timeout;
  #running: Promise<void> | null = null;

  constructor(ports: ExternalEtcdJobPorts) {
    this.#ports = ports;
    this.#timer = setInterval(() => {
      this.#running ??= this.#run().finally(() => {
        this.#running = null;
      });
    }, ports.settings.cluster.log.trimEveryMs);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#running;
  }

  async #run(): Promise<void> {
    const { isLeader, log, quorum, gateways, lastRedaction } = this.#ports;
    try {
      if (!(await isLeader(TRIM_JOB))) return;
      await this.#revokeLeases();
      const rules = {
        ...createTrimRules(this.#ports, quorum, gateways.members),
        lastRedaction: lastRedaction(),
      };
      const { removed } = await trimLog({ ...rules, fence: await trimLockFence(quorum), compact: false });
      if (removed > 0) log.info({ removed }, 'external etcd trimmed');
    } catch (error) {
      const isTransient = error instanceof QuorumError || errorCode(error) === 'no-quorum';
      if (!isTransient) throw error;
      log.debug({ problem: (error as Error).message }, 'maintenance of the external etcd postponed');
    }
  }

  /** A removed gateway may keep renewing its lease, because we cannot delete its user in an external etcd. */
  async #revokeLeases(): Promise<void> {
    const { cluster } = this.#ports.gateways;
    for (const node of cluster.status === 'formed' ? cluster.removed : []) {
      if (this.#revokedNodes.has(node)) continue;
      await this.#ports.revokeLease(node);
      this.#revokedNodes.add(node);
    }
  }
}
