/**
 * Ends a switchover (domain/cluster/switchover.ts). The reconciler adds the new voter to etcd; once it votes there, the
 * old voter hands over the leadership and records itself as the standby. The reconciler then removes it from etcd.
 *
 * If the new voter's etcd does not come up, the switchover is undone. All state is in the log, so a restart resumes it.
 */
import { randomUUID } from 'node:crypto';
import type { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { CLUSTER_STREAM, type ClusterMemberState, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterEvent } from '#domain/cluster/cluster-messages.ts';
import { isSwitchingOver } from '#domain/cluster/switchover.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { urlToEndpoint } from '#node/cluster/membership/etcd/local-etcd.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const TIMEOUT_MS = 120_000; // Copying etcd's data takes seconds.
const UNDONE_PREFIX = 'switchover undone: ';

export interface Switchover {
  /** The node id of the gateway that is, or was, to become the voter. */
  readonly to: string;
  readonly reason: string;
  /** Why it was undone; empty otherwise. */
  readonly givenUp: string;
}

/** The switchover that the last role change belongs to, if it is in progress or was undone by the latest event. */
export function findSwitchover(stored: readonly StoredEvent[], isRunning: boolean): Switchover | null {
  const last = isRunning ? stored.findLast(({ kind }) => kind === 'GatewayRoleChanged') : stored.at(-1);
  const event = last && decodeEvent<ClusterEvent>(clusterDecider, last);
  if (!last || event?.type !== 'GatewayRoleChanged') return null;
  if (isRunning) return { to: event.node, reason: last.reason, givenUp: '' };
  if (!last.reason.startsWith(UNDONE_PREFIX)) return null;
  return { to: event.node, reason: '', givenUp: last.reason.slice(UNDONE_PREFIX.length) };
}

export interface SwitchoverPorts {
  /** This gateway's node id. */
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly gateways: { readonly members: readonly ClusterMemberState[] };
  readonly log: Log;
  administration(): Pick<EtcdAdministration, 'members' | 'status' | 'moveLeader'> | null;
  /** Why etcd cannot run on this gateway; empty if it can. */
  etcdFault(): Promise<string>;
  nowMs(): number;
}

export class SwitchoverJob {
  readonly #ports: SwitchoverPorts;
  #sinceMs: number | null = null;

  constructor(ports: SwitchoverPorts) {
    this.#ports = ports;
  }

  /** Rejects with errors from the log or etcd. Unfinished work is retried at the next poll. */
  async poll(): Promise<void> {
    const { node, gateways, ledger, etcdFault, nowMs } = this.#ports;
    const { members } = gateways;
    if (!isSwitchingOver(members)) {
      this.#sinceMs = null;
      return;
    }
    this.#sinceMs ??= nowMs();
    const switchover = findSwitchover(await ledger.readStream(CLUSTER_STREAM), true);
    const next = members.find((member) => member.node === switchover?.to);
    const previous = members.find((member) => member !== next);
    if (!switchover || !next || !previous) return;
    if (next.node === node) {
      const fault = await etcdFault();
      if (fault !== '') await this.#end(node, `${UNDONE_PREFIX}etcd does not run on ${next.name}: ${fault}`);
    } else if (nowMs() - this.#sinceMs > TIMEOUT_MS && !(await this.#findVoterId(next))) {
      const advice = `check that it is running and that the two gateways can reach each other's etcd ports`;
      await this.#end(
        next.node,
        `${UNDONE_PREFIX}${next.name} did not join etcd within two minutes; ${advice}`,
      );
    } else if (await this.#transferLeadership(previous, next)) await this.#end(node, switchover.reason);
  }

  /** The member's id in etcd, once it votes there. */
  async #findVoterId({ etcdPeer }: ClusterMemberState): Promise<bigint | undefined> {
    const listed = await this.#ports.administration()?.members();
    return listed?.find(({ peerUrls, learner }) => !learner && peerUrls.includes(etcdPeer))?.id;
  }

  /** Removing the leader would cost an election. Returns false while the new voter does not vote. */
  async #transferLeadership(previous: ClusterMemberState, next: ClusterMemberState): Promise<boolean> {
    const administration = this.#ports.administration();
    const id = await this.#findVoterId(next);
    if (!administration || id === undefined) return false;
    const { leader } = await administration.status(urlToEndpoint(next.etcdClient));
    if (leader !== id) await administration.moveLeader(urlToEndpoint(previous.etcdClient), id);
    return true;
  }

  async #end(standby: string, reason: string): Promise<void> {
    const { ledger, node, log } = this.#ports;
    const atMs = Date.now();
    const meta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs };
    await execute(ledger, clusterDecider, CLUSTER_STREAM, { type: 'EndSwitchover', standby, at: atMs }, meta);
    log.warn({ standby, reason }, 'switchover ended');
  }
}
