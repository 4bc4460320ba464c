/**
 * Provides the read models, certificate validation and directories as they were when a message was accepted. Usually
 * nothing that matters has changed since, and the current models are used. Otherwise the log is replayed up to the first change.
 */

import { CLOCK_TOLERANCE_MS } from '#domain/cluster/clock-drift.ts';
import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import type { ValidateClient } from '#node/pki/revocation/client.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import type { CertificateValidator } from '#node/pki/validation/port.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { replayInto } from '#node/storage/ledger/models-feed.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import { openTextFile } from '#node/storage/ledger/text-file.ts';
import { shortHash } from '#node/storage/spool/published-head.ts';
import { ReadModels } from '#projections/read-models.ts';
import { type Change, type ChangeFinder, createChangeFinder, replayPendingError } from './change-finder.ts';

const REPLAYS_MAX = 2; // Each needs as much memory as the current models.
const REPLAY_WAIT_MS = 10_000; // After that the message is deferred, and the replay continues.
const CRL_AGE_MS_MAX = 10 * DAY_MS; // Another gateway may have used a CRL this old (S/MIME Baseline Requirements 4.9.7).

export interface PastState {
  readonly models: ReadModels;
  readonly directory: UserDirectory;
  readonly validator: CertificateValidator;
}

/**
 * Null if it is unknown which changes preceded another gateway's message. Without `logHead`, their times decide. Rejects
 * with `unavailable` while the log is being fetched or replayed.
 */
export type PastStateLoader = (
  atMs: number,
  isAdopted: boolean,
  logHead?: LogHead,
) => Promise<PastState | null>;

interface Ports extends Pick<MailContext, 'models' | 'layout' | 'nowMs' | 'clock'> {
  readonly ledger: Pick<LedgerPort, 'read' | 'head' | 'status'>;
  readonly validate: Omit<ValidateClient, 'close'>;
  readonly directory: UserDirectory;
  readonly createDirectory: (models: ReadModels) => UserDirectory;
}

interface Replay {
  readonly result: Promise<Omit<PastState, 'validator'>>;
  wasUsed: boolean;
}

export function createPastStateLoader(ports: Ports): PastStateLoader {
  const states = new PastStates(ports);
  return (atMs, isAdopted, logHead) => states.load(atMs, isAdopted, logHead);
}

class PastStates {
  readonly #ports: Ports;
  readonly #changesAfterPosition: ChangeFinder;
  readonly #changesAfterTime: ChangeFinder;
  /** By the position at which each ends. */
  readonly #replays = new Map<bigint, Replay>();

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#changesAfterPosition = createChangeFinder(ports.ledger, 'position');
    this.#changesAfterTime = createChangeFinder(ports.ledger, 'atMs');
  }

  #startReplay(position: bigint): Replay {
    if (this.#replays.size >= REPLAYS_MAX) {
      const usedReplay = [...this.#replays].find(([, { wasUsed }]) => wasUsed);
      if (!usedReplay) throw replayPendingError();
      this.#replays.delete(usedReplay[0]);
    }
    const texts = openTextFile(this.#ports.layout.modelTexts, { isPersistent: false });
    texts.createSuccessor(); // Closes the file once nothing refers to it.
    const models = new ReadModels(texts);
    const result = replayInto(this.#ports.ledger, models, position).then(() => ({
      models,
      directory: this.#ports.createDirectory(models),
    }));
    const evict = createEvictor(this.#replays, position);
    result.then(() => setTimeout(evict, MINUTE_MS).unref(), evict);
    const replay = { result, wasUsed: false };
    this.#replays.set(position, replay);
    return replay;
  }

  async #loadStateAt(position: bigint): Promise<Omit<PastState, 'validator'>> {
    const replay = this.#replays.get(position) ?? this.#startReplay(position);
    const state = await withTimeout(replay.result, REPLAY_WAIT_MS);
    if (state === null) throw replayPendingError();
    replay.wasUsed = true;
    return state;
  }

  /** False if the accepting gateway had events that never got here, or that a recovery or restore has replaced. */
  async #isInLog({ position, hash }: LogHead): Promise<boolean> {
    const { localHead, writable } = await this.#ports.ledger.status();
    if (BigInt(position) > localHead) {
      if (!writable) return false;
      const quorumHead = await this.#ports.ledger.head('quorum').catch(() => null);
      if (quorumHead === null || BigInt(position) <= quorumHead.position) throw replayPendingError();
      return false;
    }
    const [event] = await this.#ports.ledger.read(BigInt(position), 1);
    return event !== undefined && shortHash(event.hash) === hash;
  }

  async #changesByPosition(position: bigint, atMs: number, isAdopted: boolean): Promise<Change[] | null> {
    const changes = await this.#changesAfterPosition(position);
    // A gateway whose log was lagging may have caught up, and used a state between the two.
    const missed = changes.filter((change) => change.atMs <= atMs);
    return isAdopted && missed.length > 0 && missed.length < changes.length ? null : changes;
  }

  async #changesByTime(atMs: number, isAdopted: boolean): Promise<Change[] | null> {
    const driftMs = isAdopted ? (this.#ports.clock?.slackMs(atMs) ?? 0) : 0;
    const slackMs = driftMs > 0 ? driftMs + CLOCK_TOLERANCE_MS : 0; // The drift is only measured roughly.
    const changes = await this.#changesAfterTime(atMs - slackMs);
    const latestMs = this.#ports.nowMs() + CLOCK_TOLERANCE_MS;
    const mayBeEarlier = (change: Change): boolean => change.atMs <= atMs + slackMs || change.atMs > latestMs;
    return isAdopted && changes.some(mayBeEarlier) ? null : changes;
  }

  async load(atMs: number, isAdopted: boolean, logHead?: LogHead): Promise<PastState | null> {
    const position = logHead && (await this.#isInLog(logHead)) ? BigInt(logHead.position) : null;
    if (isAdopted && logHead && position === null) return null;
    const changes = await (position === null
      ? this.#changesByTime(atMs, isAdopted)
      : this.#changesByPosition(position, atMs, isAdopted));
    if (changes === null) return null;
    const [firstChange] = changes;
    const lastUnchangedPosition = firstChange ? firstChange.position - 1n : (position ?? 0n);
    const needsReplay = firstChange !== undefined || this.#ports.models.position < lastUnchangedPosition;
    const { models, directory } = needsReplay ? await this.#loadStateAt(lastUnchangedPosition) : this.#ports;
    const validate = withoutRevocationsSince(this.#ports.validate, isAdopted ? atMs - CRL_AGE_MS_MAX : atMs);
    return { models, directory, validator: createCertificateValidator(models, validate, () => atMs) };
  }
}

/** Defined outside `#startReplay`, so that a pending timer does not keep evicted models in memory. */
const createEvictor = (replays: Map<bigint, Replay>, position: bigint) => (): boolean =>
  replays.delete(position);

function withoutRevocationsSince(validate: Ports['validate'], sinceMs: number): Ports['validate'] {
  return {
    ...validate,
    getPathStatuses: async (query) =>
      (await validate.getPathStatuses(query)).map((status) =>
        status.kind === 'revoked' && status.atMs > sinceMs ? { kind: 'good', untilMs: 0 } : status,
      ),
  };
}
