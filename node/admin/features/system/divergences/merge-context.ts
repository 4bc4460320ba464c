/**
 * The context shared by the steps of a divergence's merge. They pass diverged events to the merge rules of the offline journal
 * (node/mail/offline/), which decide what the current log allows.
 */

import type { NewEvent } from '#consensus/event-log.ts';
import { formatMergedReason, parseMergeOrigin } from '#domain/cluster/merged-reason.ts';
import { canonicalJson, fromBase64Url, parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import type { RecordedSecret } from '#domain/pki/keys/sealed-secret.ts';
import type { EraseDeps } from '#node/admin/features/users/erasure/execute-erasure.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { createMergeLog, mergeChange } from '#node/mail/offline/merge-journal.ts';
import type { Change, MergeLog, MergeRule } from '#node/mail/offline/merge-rule.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { clusterKeyName } from '#node/pki/keys/process/cluster-key.ts';
import {
  DATA_KEY_PREFIX,
  type DivergedEvent,
  type DivergedEvents,
} from '#node/storage/ledger/diverged-events.ts';
import { type CommandMeta, eventId } from '#node/storage/ledger/execute.ts';
import type { MergeKind } from './divergence-types.ts';

/** The payload fields that hold a private key or a password. */
const SECRET_FIELDS = ['secret', 'key', 'password'];

export interface LocalDivergence extends DivergedEvents {
  readonly id: string;
  readonly node: string;
  readonly generation: number;
}

/** One key, password, certificate or revocation. */
export interface MergeItem {
  readonly kind: MergeKind;
  /** The events that it stands for. */
  readonly sources: readonly DivergedEvent[];
  readonly state: 'pending' | 'merged' | 'conflict';
  /** Also called for merged items, since an earlier merge may have been interrupted. */
  apply(): Promise<void>;
}

export interface MergeContext {
  readonly deps: EraseDeps;
  readonly divergence: LocalDivergence;
  /** The diverged events by stream. */
  readonly streams: ReadonlyMap<string, readonly DivergedEvent[]>;
  /** The current log. Its `concurrentEvents` excludes the events that this merge has recorded. */
  readonly log: MergeLog;
  /** For a command that repeats a diverged event. */
  createMeta(source: DivergedEvent): CommandMeta;
  /** An event for the current log, with the time, actor and reason of `source`. Each `step` yields a different event ID. */
  copy(source: DivergedEvent, content?: Partial<NewEvent>, step?: number): NewEvent;
  /** Whether the log has the first `copy` of the event, or the first event of its command. */
  isRecorded(source: DivergedEvent): Promise<boolean>;
  /** Appends the events that the rule returns for the change, with their secrets resealed. The change must be built with `copy`. */
  applyRule(rule: Pick<MergeRule, 'merge' | 'finish'>, change: Change): Promise<void>;
}

export function createMergeContext(deps: EraseDeps, divergence: LocalDivergence, actor: Actor): MergeContext {
  const { ledger, nowMs } = deps;
  const { id, node, generation, base } = divergence;
  const formatReason = (reason: string): string => formatMergedReason(id, reason);
  const createMeta = (step: string): CommandMeta => ({
    requestId: `divergence|${id}|${step}`,
    actor: actor.actor,
    reason: formatReason(actor.reason),
    atMs: nowMs(),
  });
  // The old event IDs are not reused: some are derived from a message, and the current log may have them with other contents.
  const copyId = ({ position }: DivergedEvent, step: number): string =>
    eventId(createMeta(String(position)).requestId, step);
  const offlineLog = createMergeLog({ ledger, node, nowMs }, { base, generation, changes: [], dataKeys: [] });
  const log: MergeLog = {
    ...offlineLog,
    concurrentEvents: async (stream) =>
      (await offlineLog.concurrentEvents(stream)).filter(({ reason }) => {
        const origin = parseMergeOrigin(reason);
        return origin?.kind !== 'divergence' || origin.source !== id;
      }),
    createMeta: ([first], step) => createMeta(`${first.id}|${step}`),
  };
  const sourcesById = new Map<string, DivergedEvent>();

  return {
    deps,
    divergence,
    streams: Map.groupBy(divergence.events, ({ stream }) => stream),
    log,
    createMeta: ({ position }) => createMeta(String(position)),
    copy(source, content = {}, step = 0) {
      const { stream, kind, schema, atMs, actor: sourceActor, reason, payload } = source;
      const copied = {
        id: copyId(source, step),
        stream,
        kind,
        schema,
        atMs,
        actor: sourceActor,
        reason,
        payload,
      };
      sourcesById.set(copied.id, source);
      return { ...copied, ...content };
    },
    isRecorded: async (source) =>
      (await log.read(source.stream)).some((event) => event.id === copyId(source, 0)),
    async applyRule(rule, change) {
      const changeLog: MergeLog = {
        ...log,
        offlineEvents: (stream) => change.filter((event) => event.stream === stream),
      };
      const mergeAndReseal = async (): Promise<NewEvent[]> => {
        const events: NewEvent[] = [];
        for (const event of await rule.merge(change, changeLog)) {
          const source = sourcesById.get(event.id);
          events.push(source ? await resealSecrets(deps, divergence, event, source) : event);
        }
        return events;
      };
      await mergeChange(ledger, { merge: mergeAndReseal }, change, changeLog, formatReason);
      await rule.finish?.(change, changeLog);
    },
  };
}

/** Both histories may have a data key of the same name, so the old ones are never stored. */
async function resealSecrets(
  { keys }: EraseDeps,
  { node, vault, formerDirectory }: LocalDivergence,
  event: NewEvent,
  source: DivergedEvent,
): Promise<NewEvent> {
  // A PDF password may be known by a number instead of its version.
  const readVersion = ({ payload }: NewEvent): number =>
    (parseCanonicalJson(payload) as { number?: number }).number ?? source.version;
  const payload = { ...(parseCanonicalJson(event.payload) as Record<string, unknown>) };
  const box = vault[clusterKeyName(node)];
  for (const field of SECRET_FIELDS) {
    const secret = payload[field];
    if (!isSecret(secret)) continue;
    const dataKey = vault[DATA_KEY_PREFIX + secret.subject];
    if (dataKey === undefined)
      throw new KeysError('no-such-key', 'its data key is missing from the old vault');
    payload[field] = await keys.resealDivergedSecret({
      secret,
      eventRef: { stream: source.stream, version: readVersion(source), kind: source.kind },
      newVersion: readVersion(event),
      dataKey: fromBase64Url(dataKey),
      clusterKeyBox: box === undefined ? null : fromBase64Url(box),
      formerDirectory,
    });
  }
  return { ...event, payload: canonicalJson(payload) };
}

const isSecret = (value: unknown): value is RecordedSecret =>
  typeof value === 'object' && value !== null && 'ciphertext' in value;
