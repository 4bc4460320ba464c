/**
 * Brings about that another member takes the place of one (domain/cluster/replacement.ts), step by step, as they are seen
 * at the members (replacement-steps.ts): the new gateway is let in by its operator; then the old member is taken out here,
 * and the replacement is ended when as many vote as before.
 *
 * One gateway does it, any but the one that goes; another one goes on when it is lost.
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
import { type ReplacementStage, replacementProgress } from './replacement-steps.ts';
import type { SeenCluster } from './seen-members.ts';

const JOB = 'replacement';
/** A gateway that only restarts is back by then, and can give away its mails; those without a copy lie on it alone. */
const SILENT_MS = 60_000;

export interface ReplacementPorts {
  /** Of this gateway. */
  readonly node: string;
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly gateways: { readonly departure: Departure | null };
  readonly log: Log;
  seen(): Promise<SeenCluster>;
  leads(job: string): Promise<boolean>;
  nowMs(): number;
}

export class ReplacementJob {
  readonly #ports: ReplacementPorts;
  /** Since when the member that goes gives no answer, as seen here; null: it does. */
  #silentSinceMs: number | null = null;

  constructor(ports: ReplacementPorts) {
    this.#ports = ports;
  }

  /** Rejects with the errors of the log and the engine; what could not be done is done at a later look. */
  async look(): Promise<void> {
    const { node, ledger, leads, seen } = this.#ports;
    const request = (await this.#asked()).begun;
    const isOurs = request !== null && request.withoutDrain !== null && request.node !== node;
    // One lock for each: whoever holds one may be the next to go, and then does nothing.
    if (!isOurs || !(await leads(`${JOB}/${request.node}`))) {
      this.#silentSinceMs = null;
      return;
    }
    const cluster = await seen();
    const { begun: started, reason } = await this.#asked(); // To see can take seconds: it may have been called off.
    if (started?.at !== request.at) return;
    const isGone = this.#isGone(cluster, started);
    const { now } = replacementProgress(cluster, started);
    const atMs = Date.now();
    const command = this.#next(now, started, isGone, atMs);
    if (command === null) return;
    const meta: CommandMeta = { requestId: randomUUID(), actor: `node/${node}`, reason, atMs };
    if (command === 'end') {
      const end = { type: 'EndReplacement', node: started.node, at: atMs } as const;
      await execute(ledger, replacementDecider, REPLACEMENT_STREAM, end, meta);
    } else {
      await this.#change(command, meta);
    }
  }

  async #asked(): Promise<{ begun: Replacement | null; reason: string }> {
    const stored = await this.#ports.ledger.readStream(REPLACEMENT_STREAM);
    return { begun: foldStream(replacementDecider, stored), reason: stored.at(-1)?.reason ?? '' };
  }

  #isGone({ members }: SeenCluster, { node }: Replacement): boolean {
    const isSilent = members.some((member) => member.node === node && member.alive === false);
    if (isSilent) this.#silentSinceMs ??= this.#ports.nowMs();
    else this.#silentSinceMs = null;
    return this.#silentSinceMs !== null && this.#ports.nowMs() - this.#silentSinceMs > SILENT_MS;
  }

  #next(
    { stage }: ReplacementStage,
    { node, role, withoutDrain }: Replacement,
    isGone: boolean,
    at: number,
  ): ClusterCommand | 'end' | null {
    if (stage === 'done') return 'end';
    if (stage !== 'remove') return null;
    const isWitness = role === 'witness';
    if (isWitness || withoutDrain || isGone) return { type: 'RemoveMember', node, toPair: isWitness, at };
    const { departure } = this.#ports.gateways;
    // Under way, or given up: then an operator says whether its mails are to be waited for.
    const isLeaving = departure?.node === node && departure.aim === 'out';
    if (this.#silentSinceMs !== null || isLeaving) return null;
    return { type: 'BeginDeparture', node, aim: 'out', toPair: false, at };
  }

  async #change(command: ClusterCommand, meta: CommandMeta): Promise<void> {
    const { ledger, log } = this.#ports;
    const done = await execute(ledger, clusterDecider, CLUSTER_STREAM, command, meta);
    if (done.kind === 'refused') log.debug({ refusal: done.refusal }, 'the replaced member stays for now');
    else log.info({ step: command.type }, 'a replacement goes on');
  }
}
