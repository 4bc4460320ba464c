/**
 * Orders events in a cluster with a queue in front of the quorum's head. Pending appends share one transaction, and
 * only one is in flight. They are validated and sealed against the local log, which must end at the quorum's head; the
 * transaction proves that nothing came in between. To seal an event is to give it a position, a hash and a signature.
 *
 *   taken ─▶ local log at head? ─▶ validate, seal ─▶ transaction: head unchanged?
 *     ▲            │ no: tail                            │ yes ─▶ store locally ─▶ resolve
 *     │◀───────────┴──── missed events, in the response ◀┤ no
 *     └◀── our ids found at the next head? ◀── poll ◀────┘ unclear
 *
 * An append with an unknown outcome is never reported as failed while the head it was built for is still current.
 */

import { AppendQueue, type GroupLimits, type PendingAppend } from '../append-queue.ts';
import { type SealedEvent, type StreamVersions, type Validation, validateGroup } from '../event-group.ts';
import {
  type AppendResult,
  BATCH_EVENTS_MAX,
  type ExpectedVersion,
  LogError,
  type NewEvent,
  type Position,
  type StoredEvent,
} from '../event-log.ts';
import { QuorumError, rangeValues, type TxnResult } from '../key-value-quorum.ts';
import type { Signer } from '../signing.ts';
import type { AppendFairness } from './append-fairness.ts';
import { BlobWriter, buildGroupPuts } from './group-puts.ts';
import { PendingAppends } from './pending-appends.ts';
import { FETCH_EVENTS } from './quorum-events.ts';
import { EVENTS, encodeHead, eventKey, HEAD, META, parsePosition } from './quorum-keys.ts';
import type { QuorumTail, ReplicaPorts } from './quorum-tail.ts';
import type { QuorumHead } from './quorum-view.ts';
import type { ReplicationTiming } from './timing.ts';

const GROUP_LIMITS: GroupLimits = {
  events: BATCH_EVENTS_MAX, // Each event uses one of the 128 operations allowed in a transaction.
  bytes: 512 * 1024, // Payload bytes. With names and signatures this stays below the 1 MiB of a transaction.
};

const REMOVED_MESSAGE = 'this gateway was removed from the cluster';

export interface SequencerPorts extends ReplicaPorts {
  readonly tail: QuorumTail;
  readonly versions: StreamVersions;
  readonly fairness: AppendFairness;
  readonly signer: Signer;
  /** False once this gateway's signature is no longer valid. An event from it would then block all other gateways. */
  readonly mayWrite: (position: Position) => boolean;
  readonly random: () => number;
  readonly timing: ReplicationTiming;
}

/** A group sealed at a given head, ready to be sent. */
interface Attempt {
  readonly head: QuorumHead;
  readonly sealed: readonly SealedEvent[];
  readonly validations: readonly Validation[];
}

export class ReplicatedSequencer {
  readonly #ports: SequencerPorts;
  readonly #queue = new AppendQueue();
  readonly #blobs: BlobWriter;
  readonly #pending = new PendingAppends(this.#queue);
  #running: Promise<void> | null = null;
  #sent: readonly SealedEvent[] = [];
  #failures = 0;
  #closed = false;

  constructor(ports: SequencerPorts) {
    this.#ports = ports;
    this.#blobs = new BlobWriter(ports.quorum);
  }

  /** Fails fast if this gateway is fenced or appends have been blocked for a while. */
  append(batch: readonly NewEvent[], expect: ExpectedVersion, signal?: AbortSignal): Promise<AppendResult> {
    const { view, timing } = this.#ports;
    if (view.fencedReason !== '') return Promise.reject(new LogError('fenced', view.fencedReason));
    if (view.problemDurationMs >= timing.appendTimeoutMs)
      return Promise.reject(new LogError('no-quorum', view.problem));
    return this.#queue.add({ batch, expect, signal }, (pending) => {
      this.#pending.setDeadline(pending, this.#ports.clock.elapsedMs() + timing.appendTimeoutMs);
      this.#running ??= this.#run();
    });
  }

  /** True for an event of the group in flight. We have just signed it, so it needs no verification. */
  isOwn({ position, hash }: StoredEvent): boolean {
    const first = this.#sent[0]?.event.position;
    const sentEvent = first === undefined ? undefined : this.#sent[Number(position - first)];
    return sentEvent !== undefined && Buffer.compare(sentEvent.event.hash, hash) === 0;
  }

  /** Stops retrying and waits for the pending appends to settle. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const hasPending = (): boolean => !this.#pending.isEmpty || this.#queue.length > 0;
    while (hasPending()) {
      this.#pending.fill(GROUP_LIMITS);
      try {
        await this.#runRound();
      } catch (error) {
        await this.#onFailure(error);
      }
      if (hasPending()) this.#expire();
    }
    this.#running = null;
  }

  async #runRound(): Promise<void> {
    await this.#ports.store.checkWritable();
    const attempt = await this.#validate();
    if (!attempt) return this.#catchUp();
    this.#pending.markValidated(attempt.validations, attempt.head.revision);
    this.#pending.settle(attempt.validations.filter((validation) => validation.isFinal));
    if (attempt.sealed.length > 0) await this.#send(attempt);
    else if (!this.#pending.isEmpty) await this.#confirm(attempt);
    this.#failures = 0;
  }

  /** Validates the pending appends. Returns null unless the local log ends at the quorum's head. */
  #validate(): Promise<Attempt | null> {
    const { store, view, tail, versions, signer } = this.#ports;
    return store.exclusive(async () => {
      const head = view.head;
      if (view.problem !== '' || !tail.isAtHead || head?.position !== store.head.position) return null;
      const { position, hash } = store.head;
      if (!this.#ports.mayWrite(position + 1n)) throw new LogError('fenced', REMOVED_MESSAGE);
      const base = { position, hash, generation: view.generation };
      const validated = await validateGroup(this.#upToKeyChange(), base, {
        lookups: store,
        versions,
        signer,
      });
      return { head, ...validated };
    });
  }

  /** Ends the group after an event that may change the key ring, since it could revoke this gateway's right to write. */
  #upToKeyChange(): readonly PendingAppend[] {
    const index = this.#pending.waiting.findIndex(({ batch }) => batch.some(this.#ports.changesKeys));
    return this.#pending.waiting.slice(0, index === -1 ? undefined : index + 1);
  }

  async #catchUp(): Promise<void> {
    const { view, tail } = this.#ports;
    if (view.problem !== '') throw new QuorumError('unavailable', view.problem);
    await tail.advance();
    if (!tail.isAtHead) throw new QuorumError('unavailable', tail.blocked?.reason ?? 'catching up');
  }

  /** These rejections may be based on a stale local log. They are final only if the head has not moved. */
  async #confirm({ head, validations }: Attempt): Promise<void> {
    const { view } = this.#ports;
    if ((await view.refresh()) === null) throw new QuorumError('unavailable', view.problem);
    if (view.head?.revision === head.revision) this.#pending.settle(validations);
    else await this.#catchUp();
  }

  async #send(attempt: Attempt): Promise<void> {
    const { clock, timing, fairness, view } = this.#ports;
    const { events, blobs } = buildGroupPuts(attempt.sealed);
    const blobCompares = await this.#blobs.put(blobs, { timeoutMs: timing.txnTimeoutMs });
    const last = attempt.sealed.at(-1)!.event;
    const { position } = attempt.head;
    const missed = { key: eventKey(position + 1n), end: eventKey(position + 1n + BigInt(FETCH_EVENTS)) };
    const startedMs = clock.elapsedMs();
    let response: TxnResult;
    this.#sent = attempt.sealed;
    try {
      response = await this.#ports.quorum.txn(
        {
          compare: [
            { key: HEAD, modRevision: attempt.head.revision },
            { key: META, modRevision: view.metaRevision },
            ...blobCompares,
          ],
          success: [...events, { type: 'put', key: HEAD, value: encodeHead(last) }],
          failure: [
            { type: 'range', key: HEAD },
            { type: 'range', ...missed },
          ],
        },
        { timeoutMs: timing.txnTimeoutMs },
      );
    } catch (error) {
      const code = error instanceof QuorumError ? error.code : null;
      if (code !== 'unclear' && code !== 'no-space') throw error;
      const newlyInDoubt = this.#markInDoubt(attempt);
      if (code === 'unclear') throw error;
      return this.#onNoSpace(attempt, newlyInDoubt, error as QuorumError);
    }
    view.recordContact();
    fairness.recordRoundTrip(clock.elapsedMs() - startedMs);
    if (response.succeeded) await this.#onCommitted(attempt, response.revision);
    else await this.#onConflict(attempt, response);
  }

  /** Marks the appends that the attempt may have recorded. Returns those that were not in doubt before. */
  #markInDoubt({ head, validations }: Attempt): PendingAppend[] {
    const newAppends = validations.filter(({ appended }) => appended && !appended.repeated);
    const sent = newAppends.map(({ pending }) => pending);
    return this.#pending.markInDoubt(sent, head.revision);
  }

  async #onCommitted({ sealed, validations }: Attempt, revision: bigint): Promise<void> {
    const { view, applier, tamperMonitor, fairness, clock } = this.#ports;
    const { position, hash, generation } = sealed.at(-1)!.event;
    view.recordOwnHead({ position, hash, generation, revision });
    for (const { event } of sealed) tamperMonitor.markVerified(event.position, revision);
    this.#blobs.reset();
    try {
      await applier.apply(sealed);
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      this.#pending.rejectAsUnresolved(`recorded by the quorum, but not here: ${error.message}`);
      return;
    }
    this.#pending.settle(validations);
    const pauseMs = fairness.pauseMs(clock.elapsedMs());
    if (pauseMs > 0) await this.#pause(pauseMs);
  }

  /** Another gateway appended first. Its events are in the response. */
  async #onConflict({ head }: Attempt, { results }: TxnResult): Promise<void> {
    const { view, events, tail } = this.#ports;
    const [currentHead, missed] = results.map(rangeValues);
    for (const value of missed ?? []) {
      const position = parsePosition(value.key, EVENTS);
      if (position !== null) events.addToBuffer(position, value);
    }
    if (currentHead?.[0]) view.observeHead(currentHead[0]);
    // The head is unchanged, so the generation changed or a blob was deleted.
    if (currentHead?.[0]?.modRevision === head.revision) {
      this.#blobs.reset();
      await view.refresh();
    }
    await tail.advance();
  }

  /**
   * A full store may report `no-space` for a write it has just applied, so the write failed only if the head is
   * unchanged. Appends in doubt from an earlier attempt stay in doubt.
   */
  async #onNoSpace(
    { head }: Attempt,
    newlyInDoubt: readonly PendingAppend[],
    noSpaceError: QuorumError,
  ): Promise<void> {
    const { view, tail } = this.#ports;
    if ((await view.refresh()) === null) throw new QuorumError('unavailable', view.problem);
    if (view.head?.revision !== head.revision) {
      await tail.advance();
      return;
    }
    this.#pending.clearDoubt(newlyInDoubt);
    throw noSpaceError;
  }

  async #onFailure(error: unknown): Promise<void> {
    const { view } = this.#ports;
    if (error instanceof LogError) return this.#pending.reject(error);
    if (!(error instanceof QuorumError)) {
      this.#pending.reject(error);
      throw error;
    }
    if (error.code === 'no-space') this.#pending.reject(new LogError('quota-full', error.message));
    else if (error.code === 'denied') this.#pending.reject(new LogError('no-quorum', error.message));
    else if (view.fencedReason !== '') this.#pending.reject(new LogError('fenced', view.fencedReason));
    if (this.#pending.isEmpty || this.#closed) return;
    await this.#pause(this.#backoffMs());
    await view.refresh();
    await this.#ports.tail.advance();
  }

  /** Rejects appends that have timed out. When closing, each append gets only one attempt. */
  #expire(): void {
    const { clock, view, tail } = this.#ports;
    const reason = view.problem || (tail.blocked?.reason ?? 'the quorum did not accept the append in time');
    const error = new LogError('no-quorum', reason);
    if (this.#closed) this.#pending.reject(error);
    else this.#pending.expire(clock.elapsedMs(), error);
  }

  #backoffMs(): number {
    const { backoffMsMin, backoffMsMax } = this.#ports.timing;
    this.#failures += 1;
    const ceilingMs = Math.min(backoffMsMax, backoffMsMin * 2 ** (this.#failures - 1));
    return ceilingMs * (0.5 + this.#ports.random() / 2);
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#ports.clock.schedule(delayMs, resolve));
  }
}
