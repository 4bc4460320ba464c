/**
 * Carries out a member replacement (domain/cluster/replacement.ts), deriving each step from the current members
 * (replacement-steps.ts). The operator joins the new gateway, this job removes the old member, and the replacement ends
 * when there are as many voters as before.
 *
 * Any one gateway except the departing one runs it. Another takes over if that gateway fails.
 */
import { randomUUID } from 'node:crypto';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand } from '#domain/cluster/cluster-messages.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { REPLACEMENT_STREAM, type Replacement, replacementDecider } from '#domain/cluster/replacement.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ObservedCluster } from './observed-cluster.ts';
import { type ReplacementStage, replacementProgress } from './replacement-steps.ts';

const JOB = 'replacement';
/** A gateway that is only restarting is back by then and can be drained. Messages without a copy exist only there. */
const UNRESPONSIVE_MS = 60_000;

export interface ReplacementPorts {
  /** This gateway's node id. */
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly gateways: { readonly departure: Departure | null };
  readonly log: Log;
  observeCluster(): Promise<ObservedCluster>;
  /** Whether this gateway is the leader for the job. */
  isLeader(job: string): Promise<boolean>;
  nowMs(): number;
}

export class ReplacementJob {
  readonly #ports: ReplacementPorts;
  /** When the departing member was first seen not responding; null while it responds. */
  #unresponsiveSinceMs: number | null = null;

  constructor(ports: ReplacementPorts) {
    this.#ports = ports;
  }

  /** Rejects with errors from the log or etcd. Unfinished work is retried at the next poll. */
  async poll(): Promise<void> {
    const { node, ledger, isLeader, observeCluster } = this.#ports;
    const request = (await this.#readReplacement()).replacement;
    const shouldRun = request !== null && request.withoutDrain !== null && request.node !== node;
    // One lock per member, because the holder of a lock may be the next to be replaced, and would then do nothing.
    if (!shouldRun || !(await isLeader(`${JOB}/${request.node}`))) {
      this.#unresponsiveSinceMs = null;
      return;
    }
    const cluster = await observeCluster();
    // Observing the cluster can take seconds, during which the replacement may have been cancelled.
    const { replacement, reason } = await this.#readReplacement();
    if (replacement?.at !== request.at) return;
    const isGone = this.#isGone(cluster, replacement);
    const progress = replacementProgress(cluster, replacement);
    const atMs = Date.now();
    const command = this.#nextCommand(progress.now, replacement, { isGone, at: atMs });
    if (command === null) return;
    const meta: CommandMeta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs };
    if (command === 'end') {
      const end = { type: 'EndReplacement', node: replacement.node, at: atMs } as const;
      await execute(ledger, replacementDecider, REPLACEMENT_STREAM, end, meta);
    } else {
      await this.#executeCommand(command, meta);
    }
  }

  async #readReplacement(): Promise<{ replacement: Replacement | null; reason: string }> {
    const stored = await this.#ports.ledger.readStream(REPLACEMENT_STREAM);
    return { replacement: foldStream(replacementDecider, stored), reason: stored.at(-1)?.reason ?? '' };
  }

  #isGone({ members }: ObservedCluster, { node }: Replacement): boolean {
    if (!members.some((member) => member.node === node && member.alive === false)) {
      this.#unresponsiveSinceMs = null;
      return false;
    }
    this.#unresponsiveSinceMs ??= this.#ports.nowMs();
    return this.#ports.nowMs() - this.#unresponsiveSinceMs > UNRESPONSIVE_MS;
  }

  #nextCommand(
    { stage }: ReplacementStage,
    { node, role, withoutDrain }: Replacement,
    { isGone, at }: { readonly isGone: boolean; readonly at: number },
  ): ClusterCommand | 'end' | null {
    if (stage === 'done') return 'end';
    if (stage !== 'remove') return null;
    const isWitness = role === 'witness';
    if (isWitness || withoutDrain || isGone) return { type: 'RemoveMember', node, toPair: isWitness, at };
    const { departure } = this.#ports.gateways;
    // The departure is in progress or was given up. In the latter case an operator decides whether to wait for its
    // messages.
    const isLeaving = departure?.node === node && departure.aim === 'out';
    if (this.#unresponsiveSinceMs !== null || isLeaving) return null;
    return { type: 'BeginDeparture', node, aim: 'out', toPair: false, at };
  }

  async #executeCommand(command: ClusterCommand, meta: CommandMeta): Promise<void> {
    const { ledger, log } = this.#ports;
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    if (result.kind === 'refused')
      log.debug({ refusal: result.refusal }, 'the replaced member stays for now');
    else log.info({ step: command.type }, 'replacement step recorded');
  }
}
