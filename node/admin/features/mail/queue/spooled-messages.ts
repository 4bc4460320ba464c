/**
 * Presents messages that `protect` has not processed yet as queue entries: those in the spool, and those that an
 * operator stopped there, which are kept in the quarantine.
 *
 * Only `protect` can decrypt them. While it is unavailable, the envelope comes from the trace.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalTraces } from '#node/admin/features/mail/messages/local-traces.ts';
import type { SpoolCalls, SpooledEnvelope } from '#node/mail/protect/spool/spool-commands.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import { heldMails, STOPPED } from '#node/storage/spool/hold-folder.ts';
import { spooledAtMs, spooledFileOf, spoolIdOfFile, unprocessedIdOf } from '#node/storage/spool/spool-id.ts';
import type { ListedMessage } from './queued-messages.ts';

const RESPONSE_MS = 700; // All steps of a listing together must be shorter than another gateway's timeout.
const JUST_ARRIVED_MS = 5000;
const POLL_MS = 50;
const BATCH_SIZE = 100;
const UNKNOWN_ENVELOPE: SpooledEnvelope = { sender: '?', recipients: [], mayBounce: true };

export interface SpooledMessage extends ListedMessage {
  readonly mayBounce: boolean;
  /** Set for a stopped message. */
  readonly holdId?: string;
}

interface SpoolPorts {
  readonly layout: Layout;
  readonly protect: Pick<SpoolCalls, 'waits' | 'envelopes'>;
  readonly traces: Pick<LocalTraces, 'answer'>;
}

interface CachedEnvelope {
  /** The file's mtime: a part released from quarantine returns under the same ID as a new file. */
  readonly stamp: number;
  readonly envelope: SpooledEnvelope;
  readonly isFromTrace: boolean;
}

const orNull = <T>(call: Promise<T>): Promise<T | null> => withTimeout(call, RESPONSE_MS).catch(() => null);

export function spooledMessages({ layout, protect, traces }: SpoolPorts) {
  const cache = new Map<string, CachedEnvelope>();
  const mtimeOf = (id: string): number | undefined =>
    statSync(spooledFileOf(layout, id), { throwIfNoEntry: false })?.mtimeMs;
  const spoolIds = (): string[] =>
    existsSync(layout.spoolReady)
      ? readdirSync(layout.spoolReady).flatMap((name) => spoolIdOfFile(name) ?? [])
      : [];

  /** Omits recipients that are quarantined or have a final decision, since they are no longer in the spool. */
  async function envelopesFromTrace(ids: string[]): Promise<Map<string, SpooledEnvelope>> {
    const envelopes = new Map<string, SpooledEnvelope>();
    if (ids.length === 0) return envelopes;
    const { sources } = await traces.answer({ ask: 'parts', spoolIds: ids });
    const holds = Map.groupBy(heldMails(layout), ({ spoolId }) => spoolId);
    for (const { of, mails } of sources)
      for (const { spoolId, parts } of mails) {
        const decided = of === null ? parts.decided : null;
        const { sender } = parts.received ?? decided ?? {};
        if (sender === undefined || envelopes.has(spoolId)) continue;
        const quarantined = new Set(holds.get(spoolId)?.flatMap(({ held }) => held?.recipients ?? []));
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

  async function read(ids: readonly string[], isProtectUp: boolean): Promise<void> {
    const mtimes = ids.map(mtimeOf);
    const decrypted = isProtectUp ? await orNull(protect.envelopes({ spoolIds: ids })) : null;
    const fromTrace = await envelopesFromTrace(ids.filter((_, n) => !decrypted?.[n]));
    for (const [n, id] of ids.entries()) {
      const [stamp, envelope] = [mtimes[n], decrypted?.[n] ?? fromTrace.get(id)];
      if (stamp !== undefined && envelope) cache.set(id, { stamp, envelope, isFromTrace: !decrypted?.[n] });
    }
  }

  function entries(ids: readonly string[], reasonOf: (id: string) => string): SpooledMessage[] {
    const listedIds = new Set(ids);
    const stopped = heldMails(layout).flatMap(({ holdId, spoolId, held }): SpooledMessage[] => {
      if (held?.reason !== STOPPED) return [];
      const queueId = listedIds.has(spoolId) ? holdId : unprocessedIdOf(spoolId);
      listedIds.add(spoolId);
      const envelope = { ...held, mayBounce: held.sender !== null };
      return [{ ...entry(spoolId, envelope, STOPPED), queueId, held: true, holdId }];
    });
    return [
      ...ids.map((id) => entry(id, cache.get(id)?.envelope ?? UNKNOWN_ENVELOPE, reasonOf(id))),
      ...stopped,
    ];
  }

  /** Most messages leave the spool within milliseconds. Wait for that, so that they are listed in their next state. */
  async function idsAfterSettling(waits: ReadonlyMap<string, string>): Promise<string[]> {
    const isStillHere = (id: string): boolean => mtimeOf(id) !== undefined;
    const ids = spoolIds();
    const arrived = ids.filter(
      (id) => !waits.has(id) && Date.now() - (spooledAtMs(id) ?? 0) < JUST_ARRIVED_MS,
    );
    const deadlineMs = performance.now() + RESPONSE_MS;
    while (arrived.some(isStillHere) && performance.now() < deadlineMs) await sleep(POLL_MS);
    return ids;
  }

  return {
    /** Returns immediately; envelopes that have not been read yet are empty. */
    known: (): SpooledMessage[] => entries(spoolIds(), () => ''),
    /** With a large backlog, each call reads some more envelopes, oldest first. */
    async list(): Promise<SpooledMessage[]> {
      const state = spoolIds().length > 0 ? await orNull(protect.waits({})) : { isPaused: false, waits: [] };
      const waits = new Map(
        state?.waits.flatMap(({ reason, spoolIds: ids }) => ids.map((id) => [id, reason])),
      );
      const mtimes = new Map<string, number>();
      for (const id of state?.isPaused === false ? await idsAfterSettling(waits) : spoolIds()) {
        const stamp = mtimeOf(id);
        if (stamp !== undefined) mtimes.set(id, stamp);
      }
      for (const [id, { stamp }] of cache) if (mtimes.get(id) !== stamp) cache.delete(id);
      const ids = [...mtimes.keys()].sort();
      const fromTraceOnly = state === null ? [] : ids.filter((id) => cache.get(id)?.isFromTrace);
      const unread = [...ids.filter((id) => !cache.has(id)), ...fromTraceOnly];
      const deadlineMs = performance.now() + RESPONSE_MS;
      for (let at = 0; at < unread.length && performance.now() < deadlineMs; at += BATCH_SIZE)
        await read(unread.slice(at, at + BATCH_SIZE), state !== null);
      const defaultReason = state?.isPaused ? 'mail processing is paused' : 'being processed';
      return entries(ids, (id) =>
        state === null ? 'the protect process does not respond' : (waits.get(id) ?? defaultReason),
      );
    },
    /** Adds the envelope, if it can be read. */
    async described(mail: SpooledMessage): Promise<SpooledMessage> {
      if (mail.held) return mail;
      cache.delete(mail.spoolId);
      await read([mail.spoolId], true);
      return entry(mail.spoolId, cache.get(mail.spoolId)?.envelope ?? UNKNOWN_ENVELOPE, '');
    },
  };
}

function entry(
  spoolId: string,
  { sender, recipients, mayBounce }: SpooledEnvelope,
  why: string,
): SpooledMessage {
  return {
    queueId: unprocessedIdOf(spoolId),
    spoolId,
    sender,
    recipients: recipients.map((address) => ({ address, state: 'waiting', answer: '' })),
    queuedAtMs: spooledAtMs(spoolId) || Date.now(), // The id of a notification has no time.
    attempts: 0,
    nextAtMs: Date.now(),
    held: false,
    lastAnswer: `not processed yet: ${why}`,
    isUnprocessed: true,
    mayBounce,
  };
}
