/**
 * Presents messages that `protect` has not processed yet as queue entries: those in the spool, and those that an
 * operator stopped there, which are kept in the quarantine.
 *
 * Only `protect` can decrypt them. While it is unavailable, the envelope comes from the trace.
 */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { STOPPED } from '#domain/policy/planning/quarantine-reason.ts';
import type { LocalTraces } from '#node/history/traces/queries/local-traces.ts';
import type { SpoolCalls, SpooledEnvelope } from '#node/mail/protect/port/spool-calls.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { listQuarantineEntries } from '#node/storage/spool/quarantine-folder.ts';
import {
  parseSpoolFileName,
  parseSpoolIdTime,
  spoolFilePath,
  unprocessedQueueId,
} from '#node/storage/spool/spool-id.ts';
import type { ListedMessage } from './queued-messages.ts';

const RESPONSE_TIMEOUT_MS = 700; // All steps of a listing together must be shorter than another gateway's timeout.
const JUST_ARRIVED_MS = 5000;
const POLL_MS = 50;
const BATCH_SIZE = 100;
const UNKNOWN_ENVELOPE: SpooledEnvelope = { sender: '?', recipients: [], mayBounce: true };

export interface SpooledEntry extends ListedMessage {
  readonly mayBounce: boolean;
  /** Set for a message on hold, which is kept in the quarantine. */
  readonly holdId?: string;
}

interface SpoolPorts {
  readonly layout: Layout;
  readonly protect: Pick<SpoolCalls, 'listDeferred' | 'envelopes'>;
  readonly traces: Pick<LocalTraces, 'handleQuery'>;
}

interface CachedEnvelope {
  /** The file's mtime: a part released from quarantine returns under the same ID as a new file. */
  readonly mtimeMs: number;
  readonly envelope: SpooledEnvelope;
  readonly isFromTrace: boolean;
}

const orNull = <T>(call: Promise<T>): Promise<T | null> =>
  withTimeout(call, RESPONSE_TIMEOUT_MS).catch(() => null);

const readMtime = (layout: Layout, id: string): number | undefined =>
  statSync(spoolFilePath(layout, id), { throwIfNoEntry: false })?.mtimeMs;

const listSpoolIds = (layout: Layout): string[] =>
  existsSync(layout.spoolReady)
    ? readdirSync(layout.spoolReady).flatMap((name) => parseSpoolFileName(name) ?? [])
    : [];

export class SpoolView {
  readonly #ports: SpoolPorts;
  readonly #cache = new Map<string, CachedEnvelope>();

  constructor(ports: SpoolPorts) {
    this.#ports = ports;
  }

  /** Returns immediately; envelopes that have not been read yet are empty. */
  listCached(): SpooledEntry[] {
    return this.#buildEntries(listSpoolIds(this.#ports.layout), () => '');
  }

  /** With a large backlog, each call reads some more envelopes, oldest first. */
  async list(): Promise<SpooledEntry[]> {
    const { layout, protect } = this.#ports;
    const state =
      listSpoolIds(layout).length > 0
        ? await orNull(protect.listDeferred({}))
        : { isPaused: false, waits: [] };
    const waitReasons = new Map(
      state?.waits.flatMap(({ reason, spoolIds: ids }) => ids.map((id) => [id, reason])),
    );
    const listedIds =
      state?.isPaused === false ? await listIdsAfterSettling(layout, waitReasons) : listSpoolIds(layout);
    const mtimes = readMtimes(layout, listedIds);
    for (const [id, { mtimeMs }] of this.#cache) if (mtimes.get(id) !== mtimeMs) this.#cache.delete(id);
    const ids = [...mtimes.keys()].sort();
    await this.#loadMissingEnvelopes(ids, { isProtectUp: state !== null });
    const defaultReason = state?.isPaused ? 'mail processing is paused' : 'being processed';
    return this.#buildEntries(ids, (id) =>
      state === null ? 'the protect process does not respond' : (waitReasons.get(id) ?? defaultReason),
    );
  }

  /** Adds the envelope, if it can be read. */
  async withEnvelope(message: SpooledEntry): Promise<SpooledEntry> {
    if (message.held) return message;
    this.#cache.delete(message.spoolId);
    await this.#loadEnvelopes([message.spoolId], { isProtectUp: true });
    return toSpooledEntry(message.spoolId, this.#getEnvelope(message.spoolId), '');
  }

  #getEnvelope(id: string): SpooledEnvelope {
    return this.#cache.get(id)?.envelope ?? UNKNOWN_ENVELOPE;
  }

  /** Stops when the time for a listing is up. Envelopes from the trace are read again once `protect` responds. */
  async #loadMissingEnvelopes(
    ids: readonly string[],
    { isProtectUp }: { isProtectUp: boolean },
  ): Promise<void> {
    const fromTraceOnly = isProtectUp ? ids.filter((id) => this.#cache.get(id)?.isFromTrace) : [];
    const unread = [...ids.filter((id) => !this.#cache.has(id)), ...fromTraceOnly];
    const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS;
    for (let offset = 0; offset < unread.length && performance.now() < deadlineMs; offset += BATCH_SIZE)
      await this.#loadEnvelopes(unread.slice(offset, offset + BATCH_SIZE), { isProtectUp });
  }

  async #loadEnvelopes(ids: readonly string[], { isProtectUp }: { isProtectUp: boolean }): Promise<void> {
    const { layout, protect } = this.#ports;
    const mtimes = ids.map((id) => readMtime(layout, id));
    const decrypted = isProtectUp ? await orNull(protect.envelopes({ spoolIds: ids })) : null;
    const undecryptedIds = ids.filter((_, i) => !decrypted?.[i]);
    const fromTrace = await envelopesFromTrace(this.#ports, undecryptedIds);
    for (const [i, id] of ids.entries()) {
      const mtimeMs = mtimes[i];
      const envelope = decrypted?.[i] ?? fromTrace.get(id);
      if (mtimeMs !== undefined && envelope)
        this.#cache.set(id, { mtimeMs, envelope, isFromTrace: !decrypted?.[i] });
    }
  }

  #buildEntries(ids: readonly string[], getReason: (id: string) => string): SpooledEntry[] {
    const stopped = listStoppedEntries(this.#ports.layout, ids);
    return [...ids.map((id) => toSpooledEntry(id, this.#getEnvelope(id), getReason(id))), ...stopped];
  }
}

/** Omits the files that no longer exist. */
function readMtimes(layout: Layout, ids: readonly string[]): Map<string, number> {
  const mtimes = new Map<string, number>();
  for (const id of ids) {
    const mtimeMs = readMtime(layout, id);
    if (mtimeMs !== undefined) mtimes.set(id, mtimeMs);
  }
  return mtimes;
}

/** A part goes by its hold ID if another entry already has its message's queue ID. */
function listStoppedEntries(layout: Layout, spooledIds: readonly string[]): SpooledEntry[] {
  const listedIds = new Set(spooledIds);
  return listQuarantineEntries(layout).flatMap(({ holdId, spoolId, metadata, cause }): SpooledEntry[] => {
    if (!metadata || cause !== 'stopped') return [];
    const queueId = listedIds.has(spoolId) ? holdId : unprocessedQueueId(spoolId);
    listedIds.add(spoolId);
    const envelope = { ...metadata, mayBounce: metadata.sender !== null };
    return [{ ...toSpooledEntry(spoolId, envelope, STOPPED), queueId, held: true, holdId }];
  });
}

/** Omits recipients that are quarantined or have a final decision, since they are no longer in the spool. */
async function envelopesFromTrace(
  { layout, traces }: SpoolPorts,
  ids: string[],
): Promise<Map<string, SpooledEnvelope>> {
  const envelopes = new Map<string, SpooledEnvelope>();
  if (ids.length === 0) return envelopes;
  const { sources } = await traces.handleQuery({ ask: 'parts', spoolIds: ids });
  const quarantinedBySpoolId = Map.groupBy(listQuarantineEntries(layout), ({ spoolId }) => spoolId);
  for (const { of: replicaOwner, mails: messages } of sources)
    for (const { spoolId, parts } of messages) {
      const decided = replicaOwner === null ? parts.decided : null;
      const { sender } = parts.received ?? decided ?? {};
      if (sender === undefined || envelopes.has(spoolId)) continue;
      const quarantined = new Set(
        quarantinedBySpoolId.get(spoolId)?.flatMap(({ metadata }) => metadata?.recipients ?? []),
      );
      const undecidedRecipients = decided?.recipients.flatMap(({ end, recipient }) =>
        end === 'hold' ? [recipient] : [],
      );
      const recipients = (undecidedRecipients ?? parts.received?.recipients ?? []).filter(
        (to) => !quarantined.has(to),
      );
      envelopes.set(spoolId, { sender, recipients, mayBounce: sender !== null });
    }
  return envelopes;
}

/** Most messages leave the spool within milliseconds. Wait for that, so that they are listed in their next state. */
async function listIdsAfterSettling(
  layout: Layout,
  waitReasons: ReadonlyMap<string, string>,
): Promise<string[]> {
  const isStillSpooled = (id: string): boolean => readMtime(layout, id) !== undefined;
  const ids = listSpoolIds(layout);
  const arrived = ids.filter(
    (id) => !waitReasons.has(id) && Date.now() - (parseSpoolIdTime(id) ?? 0) < JUST_ARRIVED_MS,
  );
  const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS;
  while (arrived.some(isStillSpooled) && performance.now() < deadlineMs) await sleep(POLL_MS);
  return ids;
}

function toSpooledEntry(
  spoolId: string,
  { sender, recipients, mayBounce }: SpooledEnvelope,
  reason: string,
): SpooledEntry {
  return {
    queueId: unprocessedQueueId(spoolId),
    spoolId,
    sender,
    recipients: recipients.map((address) => ({ address, state: 'waiting', answer: '' })),
    queuedAtMs: parseSpoolIdTime(spoolId) || Date.now(), // The id of a notification has no time.
    attempts: 0,
    nextAtMs: Date.now(),
    held: false,
    lastAnswer: `not processed yet: ${reason}`,
    isUnprocessed: true,
    mayBounce,
  };
}
