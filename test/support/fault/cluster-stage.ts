/**
 * A cluster of three under load, through rounds of faults, and the invariants that must hold at the end.
 *
 * Each round's faults come from its seed. Every wait is on a condition, so a busy machine is only slower.
 */
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { addDomain, ScratchCluster, type ScratchClusterOptions } from '../cluster/run-cluster.ts';
import { untilTwoCopies } from '../cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '../cluster/waiting-messages.ts';
import { type OpensslPartner, opensslPartner } from '../gateway/openssl.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { type NextHop, nextHop } from '../node/mail/send/next-hop.ts';
import { type Fault, type MailCount, MailCounter } from './cluster-count.ts';
import { BOB, ClusterLoad } from './cluster-load.ts';
import { signalAll } from './cluster-nemesis.ts';
import { within } from './within.ts';

const GATEWAYS = 3;
const DEFERRING = 'deferring.example';
const RECOVERY_MS = 120_000; // Allows for elections, leases, and ten seconds per message that has no place for its copy, on two busy cores.
const SETTLES_MS = 180_000;
const STEP_MS = 240_000; // Longer than the timeouts within a step, whose messages are more specific.
const CHECKED_EVENTS_MAX = 50_000n;

export interface FaultResult extends MailCount {
  readonly seed: number;
  readonly rounds: number;
  readonly changes: number;
  /** Messages that got a 5xx reply. */
  readonly refused: readonly string[];
  readonly faults: Readonly<Record<string, number>>;
  /** Milliseconds from each fault until recovery, in order. */
  readonly recoveredMs: readonly number[];
}

/** The violations: each list is empty, or names what went wrong. */
export function listViolations({ lost, stale, unexplained, refused }: FaultResult): string[] {
  return [
    ...lost.map((mail) => `lost: ${mail}`),
    ...stale.map((mail) => `sent twice by a stale owner: ${mail}`),
    ...unexplained.map((mail) => `sent twice: ${mail}`),
    ...refused.map((mail) => `refused: ${mail}`),
  ];
}

export class ClusterStage {
  readonly cluster: ScratchCluster;
  readonly load = new ClusterLoad();
  readonly counter: MailCounter;
  readonly faults: Fault[] = [];
  readonly recoveredMs: number[] = [];
  readonly seed: number;
  /** Spool ids of messages that stay quarantined or deferred for the whole run; none where copies are switched off. */
  readonly waiting: string[] = [];
  readonly #deferring: NextHop;
  #head = 0n;
  readonly #names: Record<string, number> = {};
  readonly #partner: OpensslPartner;
  readonly #ends = new Map<Gateway, AbortController>();

  private constructor(cluster: ScratchCluster, partner: OpensslPartner, deferring: NextHop, seed: number) {
    this.#deferring = deferring;
    this.cluster = cluster;
    this.#partner = partner;
    this.seed = seed;
    this.counter = new MailCounter(cluster.gateways);
  }

  static async start(seed: number, options: ScratchClusterOptions): Promise<ClusterStage> {
    const partner = opensslPartner(BOB);
    const deferring = await nextHop({
      on: (line) => (line.startsWith('RCPT') ? '451 4.2.0 not now' : undefined),
    });
    const send = { routes: [{ domain: DEFERRING, host: '127.0.0.1', port: deferring.port, tls: 'none' }] };
    const forming = ScratchCluster.voters(GATEWAYS, { ...options, settings: { ...options.settings, send } });
    const cluster = await within(
      forming,
      GATEWAYS * STEP_MS,
      () => `seed ${seed}: the cluster does not form`,
    );
    const stage = new ClusterStage(cluster, partner, deferring, seed);
    try {
      await stage.step('adding a domain', addDomain(cluster.first, DEFERRING));
      await stage.step('publishing the quarantine rule', quarantineByRule(cluster, cluster.gateways));
      await stage.step('preparing the load', ClusterLoad.prepare(cluster, partner));
      if ((options.settings?.spool as { shadow?: string } | undefined)?.shadow !== 'off')
        await stage.step('submitting the waiting messages', stage.#addWaiting());
      for (const gateway of cluster.gateways) stage.loadOn(gateway);
      await stage.waitForRecovery(cluster.gateways, performance.now());
      return stage;
    } catch (error) {
      await stage.remove();
      throw error;
    }
  }

  get gateways(): readonly Gateway[] {
    return this.cluster.gateways;
  }

  others(...gateways: readonly Gateway[]): Gateway[] {
    return this.gateways.filter((gateway) => !gateways.includes(gateway));
  }

  loadOn(gateway: Gateway): void {
    const ends = new AbortController();
    this.#ends.set(gateway, ends);
    this.load.on(gateway, ends.signal);
  }

  endLoadOn(gateway: Gateway): void {
    this.#ends.get(gateway)?.abort();
  }

  fault(name: string, fault: Fault): void {
    this.faults.push(fault);
    this.#names[name] = (this.#names[name] ?? 0) + 1;
  }

  /** Bounds a wait for a process or an answer, and names it in the failure. */
  step<T>(what: string, work: Promise<T>): Promise<T> {
    return within(work, STEP_MS, () => `seed ${this.seed}: ${what}\n${this.#output()}`);
  }

  /** Waits until each of them makes changes, and messages that it accepted after `sinceMs` arrive. */
  async waitForRecovery(gateways: readonly Gateway[], sinceMs: number): Promise<void> {
    await Promise.all(
      gateways.map(async (gateway) => {
        await this.waitForChanges(gateway);
        await this.waitForMailFlow(gateway, sinceMs);
      }),
    );
  }

  /** Each waiting message is with exactly one of these gateways, and has a copy on another one. */
  hasTwoCopies(healthy: readonly Gateway[]): Promise<void> {
    return untilTwoCopies(healthy, this.waiting, RECOVERY_MS, () => `seed ${this.seed}\n${this.#output()}`);
  }

  async #addWaiting(): Promise<void> {
    for (const gateway of this.gateways) {
      for (const name of ['held', 'deferred'])
        this.waiting.push(
          await acceptMessage(gateway, `waits-${this.waiting.length}`, [`${name}@${DEFERRING}`]),
        );
    }
    await this.hasTwoCopies(this.gateways);
  }

  async waitForChanges(gateway: Gateway): Promise<void> {
    const before = this.load.changesOn.get(gateway) ?? 0;
    await this.wait(
      () => (this.load.changesOn.get(gateway) ?? 0) > before,
      `no change on ${this.#name(gateway)}`,
    );
  }

  async waitForMailFlow(gateway: Gateway, sinceMs: number): Promise<void> {
    const { accepted } = this.load;
    const flows = (): boolean => this.counter.flowsOn(gateway, accepted, sinceMs);
    await this.wait(flows, `no mail of ${this.#name(gateway)} arrives`);
  }

  async wait(condition: () => boolean | Promise<boolean>, failure: string): Promise<void> {
    await until(condition, RECOVERY_MS, () => `seed ${this.seed}: ${failure}\n${this.#output()}`);
  }

  /**
   * Stops the load, then checks that everything accepted comes out and that the logs of `gateways` are identical. Logs
   * that are too long for this process's memory are compared by their heads only.
   */
  async end(rounds: number, gateways: readonly Gateway[] = this.gateways): Promise<FaultResult> {
    await this.step('stopping the load', this.load.stop());
    const { accepted, history } = this.load;
    const isSettled = (): boolean => this.counter.missing(accepted).length === 0;
    await until(isSettled, SETTLES_MS, () => 'messages are missing').catch(() => {});
    await this.hasTwoCopies(gateways);
    await this.step('comparing the heads of the logs', this.#equalHeads(gateways));
    if (this.#head <= CHECKED_EVENTS_MAX) await this.step('reading the logs', this.load.check(gateways));
    return {
      seed: this.seed,
      rounds,
      changes: history.calls.filter(({ outcome }) => outcome.kind === 'recorded').length,
      refused: this.load.refused,
      faults: this.#names,
      recoveredMs: this.recoveredMs.map(Math.round),
      ...this.counter.count(accepted, this.faults),
    };
  }

  async remove(): Promise<void> {
    for (const gateway of this.gateways) signalAll(gateway, 'SIGCONT');
    try {
      await this.step('stopping the load', this.load.stop());
    } finally {
      await this.step('stopping the gateways', this.cluster.remove());
      await this.step('closing the next hop', this.#deferring.close());
      this.#partner.remove();
    }
  }

  async #equalHeads(gateways: readonly Gateway[]): Promise<void> {
    const ledgers = gateways.map(({ layout }) => createLedgerClient(layout.ledgerSocket));
    let heads: string[] = [];
    const equal = async (): Promise<boolean> => {
      const found = await Promise.all(ledgers.map((ledger) => ledger.head()));
      this.#head = found[0]!.position;
      heads = found.map(({ position, hash }) => `${position} ${Buffer.from(hash).toString('hex')}`);
      return new Set(heads).size === 1;
    };
    await until(equal, SETTLES_MS, () => `seed ${this.seed}: heads differ: ${heads.join(', ')}`);
    for (const ledger of ledgers) ledger.close();
  }

  #name(gateway: Gateway): string {
    return `gateway ${this.gateways.indexOf(gateway) + 1}`;
  }

  #output(): string {
    return this.cluster.output().slice(-6000);
  }
}
