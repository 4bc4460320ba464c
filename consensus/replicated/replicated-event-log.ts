/**
 * The event log of a gateway in a cluster, with the same interface and local store as the embedded log. Reads are
 * local, and appends go through the quorum's head.
 *
 *   ReplicatedEventLog = LevelLog (the local store and its readers) + Replica (ordering) + vault, acks, checkpoints
 *
 * It opens without a quorum: local data can be read, and `status` says why appends are blocked.
 */
import { type LogClock, SYSTEM_CLOCK } from '../checkpoints.ts';
import {
  type AppendResult,
  type ExpectedVersion,
  type Head,
  LogError,
  type LogStatus,
  type NewEvent,
  type StoredEvent,
} from '../event-log.ts';
import type { KeyValueQuorum } from '../key-value-quorum.ts';
import { LevelLog, type LevelLogOptions, type LevelLogParts } from '../level-log.ts';
import type { PeerLog } from '../peer-log.ts';
import type { ScrubReport } from '../scrub.ts';
import { verifySignature } from '../signing.ts';
import { VaultSpace } from '../vault-space.ts';
import { AckWriter } from './ack-writer.ts';
import { QuorumView } from './quorum-view.ts';
import { openRepaired, type RepairPorts, repairLog } from './repair-log.ts';
import { Replica } from './replica.ts';
import { decodeNextEvent, levelReplicaStore } from './replica-store.ts';
import { ReplicatedVault } from './replicated-vault.ts';
import { SharedCheckpoints } from './shared-checkpoints.ts';
import { StandbyAckGate, type StandbyOptions } from './standby-ack-gate.ts';
import { REPLICATION_TIMING, type ReplicationTiming } from './timing.ts';
import { VaultMirror } from './vault-mirror.ts';

const REPAIR_INTERVAL_MS = 30_000; // Interval between repair attempts, since an unreachable gateway may come back.

export interface ReplicatedLogOptions extends LevelLogOptions {
  readonly quorum: KeyValueQuorum;
  readonly peers: PeerLog;
  /** Whether this gateway is an etcd voter or only a client. */
  readonly mode: 'voter' | 'client';
  /** The highest generation that this gateway has seen. An older quorum is rejected. */
  readonly generation?: number;
  /** Called once events are durable and before the next are verified, so that the key ring can apply them. */
  readonly onStored?: (events: readonly StoredEvent[]) => void;
  /** True for an event that may change the key ring. Later events are verified only after `onStored` has seen it. */
  readonly changesKeys?: (event: Pick<StoredEvent, 'stream'>) => boolean;
  /** Set on the only voter of a pair, whose appends wait for the standby. */
  readonly waitForStandby?: StandbyOptions;
  /** Set on the standby of a pair, which acknowledges immediately because the voter waits for it. */
  readonly ackImmediately?: boolean;
  readonly timing?: Partial<ReplicationTiming>;
}

export class ReplicatedEventLog extends LevelLog {
  readonly vault: ReplicatedVault;
  readonly #mode: 'voter' | 'client';
  readonly #replica: Replica;
  readonly #mirror: VaultMirror;
  readonly #acks: AckWriter;
  readonly #sharedCheckpoints: SharedCheckpoints;
  readonly #standbyGate: StandbyAckGate | null;

  readonly #repairPorts: RepairPorts;
  readonly #clock: LogClock;
  #repairing: Promise<string> | null = null;
  #cancelRepair: (() => void) | null = null;

  private constructor(options: ReplicatedLogOptions, parts: LevelLogParts, repairPorts: RepairPorts) {
    super(options, parts);
    const { quorum, clusterId, signer, keys, waitForStandby, clock = SYSTEM_CLOCK } = options;
    const { store } = parts;
    const timing = { ...REPLICATION_TIMING, ...options.timing };
    const { timeoutMs } = repairPorts;
    this.#repairPorts = repairPorts;
    this.#clock = clock;
    this.#mode = options.mode;
    this.#sharedCheckpoints = new SharedCheckpoints({
      quorum,
      clusterId,
      signer,
      keys,
      timeoutMs,
      intervalEvents: timing.checkpointEvents,
    });
    const onStored = (events: readonly StoredEvent[]): void => {
      options.onStored?.(events);
      this.#sharedCheckpoints.onStored(events);
      if (options.ackImmediately) void this.#acks.write();
      void this.#sharedCheckpoints.write();
    };
    this.#replica = new Replica({
      quorum,
      clusterId,
      signer,
      clock,
      timing,
      onStored,
      peers: options.peers,
      store: levelReplicaStore(store),
      generation: Math.max(options.generation ?? 1, store.state.generation),
      verify: (event) => verifySignature(event, keys),
      decodeNext: decodeNextEvent,
      mayWrite: (position) => keys(signer.node, position) !== null,
      changesKeys: options.changesKeys ?? (() => false),
      random: Math.random,
    });
    const head = (): Head => this.localHead();
    const { node } = signer;
    this.#acks = new AckWriter({ quorum, node, clock, head, intervalMs: timing.ackMs, timeoutMs });
    const catchUp = (): Promise<boolean> => this.#replica.catchUp();
    const vault = { quorum, clusterId, signer, keys, timeoutMs, catchUp, local: new VaultSpace(store) };
    this.vault = new ReplicatedVault(vault);
    this.#mirror = new VaultMirror({ ...vault, store, clock });
    this.#standbyGate = waitForStandby
      ? new StandbyAckGate({ ...waitForStandby, quorum, clock, timeoutMs })
      : null;
  }

  /** Throws `log-damaged` if LevelDB cannot open its files and no other gateway is available to repair from. */
  static async open(options: ReplicatedLogOptions): Promise<ReplicatedEventLog> {
    const { quorum, peers, clusterId, generation = 1, clock = SYSTEM_CLOCK } = options;
    const { pollTimeoutMs, txnTimeoutMs } = { ...REPLICATION_TIMING, ...options.timing };
    const view = new QuorumView({ quorum, clusterId, generation, pollTimeoutMs, clock });
    const repairPorts = {
      store: { ...options, deferHeadFileSync: true },
      quorum,
      peers,
      view,
      timeoutMs: txnTimeoutMs,
    };
    const store = await openRepaired(repairPorts);
    const log = new ReplicatedEventLog(options, await LevelLog.createParts(store, options), repairPorts);
    await log.#replica.start();
    const vaultSynced = log.#mirror.start();
    if (log.#replica.problem === '') await vaultSynced; // Without a quorum the sync fails and is retried later.
    log.#acks.start();
    log.#standbyGate?.start();
    await log.#signLastRedaction();
    log.#watchDamage();
    return log;
  }

  async append(
    batch: readonly NewEvent[],
    options: { expect: ExpectedVersion; signal?: AbortSignal },
  ): Promise<AppendResult> {
    if (this.closing.signal.aborted) throw new LogError('no-quorum', 'the event log is closed');
    const appended = await this.#replica.append(batch, options.expect, options.signal);
    await this.#standbyGate?.wait(appended);
    return appended;
  }

  head(level: 'local' | 'quorum'): Promise<Head> {
    return level === 'local' ? Promise.resolve(this.localHead()) : this.#replica.quorumHead();
  }

  status(): LogStatus {
    const { state, damage, refusal } = this.store;
    const { view, tail, problem, writeBlocker } = this.#replica;
    const reason = refusal || problem;
    return {
      mode: this.#mode,
      generation: view.generation,
      localHead: state.position,
      quorumHead: view.head?.position ?? null,
      writable: reason === '',
      reason,
      writeBlocker: refusal === '' ? writeBlocker : 'disk',
      notice: this.#notice(),
      damagedAt: damage?.position ?? tail.blocked?.position ?? null,
    };
  }

  /** Scrubs like a single gateway, then repairs any damage from the other gateways. */
  override async scrub(options: { throttled: boolean }): Promise<ScrubReport> {
    const report = await super.scrub(options);
    if (!report.damage) return report;
    const repaired = await this.#repair();
    return repaired === '' ? report : { ...(await super.scrub(options)), repaired };
  }

  /** Settles pending appends, ends subscriptions and closes the files. The caller closes the quorum. */
  async close(): Promise<void> {
    this.#cancelRepair?.();
    await this.#repairing;
    await this.#replica.close();
    this.#standbyGate?.close();
    await this.#acks.close();
    await this.#mirror.close();
    this.closing.abort();
    await this.purger.close();
    await this.store.close();
  }

  protected override syncVault(): Promise<void> {
    return this.#mirror.start();
  }

  /**
   * Signs a checkpoint at the last redaction, in case a restart lost it before it was published. The quorum keeps the
   * originals of redacted events until it is trimmed, and it is trimmed only up to a checkpoint.
   */
  async #signLastRedaction(): Promise<void> {
    const { lastRedaction, damage } = this.store;
    if (damage || lastRedaction <= (this.#replica.view.floor?.position ?? 0n)) return;
    this.#sharedCheckpoints.onStored([await this.store.eventAt(lastRedaction)]);
    void this.#sharedCheckpoints.write();
  }

  /** Repairs damage found by a read without waiting for the scrub. */
  #watchDamage(): void {
    const check = (): void => {
      if (this.store.damage) void this.#repair();
      this.#cancelRepair = this.#clock.schedule(REPAIR_INTERVAL_MS, check);
    };
    this.#cancelRepair = this.#clock.schedule(REPAIR_INTERVAL_MS, check);
  }

  async #repair(): Promise<string> {
    this.#repairing ??= repairLog(this.store, this.#repairPorts);
    try {
      return await this.#repairing;
    } finally {
      this.#repairing = null;
    }
  }

  #notice(): string {
    const unreplicated = this.#standbyGate?.countUnreplicated(this.store.state.position) ?? 0n;
    const standbyWarning =
      unreplicated > 0n ? `the standby is away; ${unreplicated} events are stored on this gateway only` : '';
    return [
      this.#replica.tamperMonitor.warning,
      this.#mirror.tamperWarning,
      this.purger.warning,
      standbyWarning,
    ]
      .filter((text) => text !== '')
      .join('; ');
  }
}
