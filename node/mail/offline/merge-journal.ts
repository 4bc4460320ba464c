/** Appends the offline journal to the event log. Every step is idempotent, so an interrupted merge is simply repeated. */

import type { StoredEvent } from '#consensus/event-log.ts';
import { formatOfflineReason } from '#domain/cluster/merged-reason.ts';
import { type OfflineConflict, offlineMergeDecider, offlineStream } from '#domain/cluster/offline-changes.ts';
import { parseCanonicalJson } from '#domain/kernel/canonical-json.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type ErasureEvent, erasureDecider, erasureStream } from '#domain/users/erasure/erasure.ts';
import { type Pseudonym, PseudonymIndex } from '#domain/users/erasure/pseudonym.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { execute, nodeMeta, tryAppend } from '#node/storage/ledger/execute.ts';
import type { OfflineDataKey, OfflineJournal } from '#node/storage/ledger/offline-port.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { Change, MergeLog, MergeRule } from './merge-rule.ts';

const PAGE_EVENTS = 500;
const CONFLICTS_MAX = 10_000; // They must fit in one event.

export interface MergePorts extends Pick<MailContext, 'node' | 'nowMs'> {
  /** The log itself, not the fork. */
  readonly ledger: Pick<LedgerPort, 'read' | 'readStream' | 'append'>;
  readonly keys: Pick<KeysPort, 'replicateDataKey' | 'eraseDataKey'>;
  readonly rules: readonly MergeRule[];
}

/**
 * Merges the journal's changes and data keys. `mergedIds` collects those that are done, so that a retry skips them. The
 * local log must have caught up with the majority.
 */
export async function mergeChanges(
  ports: MergePorts,
  journal: OfflineJournal,
  mergedIds: Set<string>,
  signal: AbortSignal,
): Promise<void> {
  const log = createMergeLog(ports, journal);
  // Data keys go first, so that no gateway sees a secret that it cannot decrypt.
  await replicateDataKeys(ports, journal, log, mergedIds);
  for (const change of journal.changes as readonly Change[]) {
    if (mergedIds.has(change[0].id)) continue;
    signal.throwIfAborted();
    const rule = ports.rules.find((candidate) => candidate.accepts(change));
    if (!rule) throw new Error(`this version cannot merge the offline change ${change[0].kind}`);
    await mergeChange(ports.ledger, rule, change, log, (reason) => formatOfflineReason(ports.node, reason));
    await rule.finish?.(change, log);
    mergedIds.add(change[0].id);
  }
}

/** Completes the merge of a journal whose changes have all been merged. */
export async function recordMerge(ports: MergePorts, journal: OfflineJournal): Promise<void> {
  const { node, nowMs, ledger, keys } = ports;
  const log = createMergeLog(ports, journal);
  // An erasure may have begun during the merge.
  for (const key of journal.dataKeys)
    if (await isOwnerErased(key, log))
      await keys.eraseDataKey({ subject: key.subject, keyIds: listSealedKeyIds(journal, key) });
  const { base, changes } = journal;
  const last = changes.at(-1)?.[0];
  if (!last) return;
  const meta = nodeMeta(node, `offline merge|${last.id}`, '', nowMs());
  const summary = { gateway: node, base: String(base), changes: changes.length, at: meta.atMs };
  const conflicts = await findConflicts(ports.rules, changes as readonly Change[], log);
  await execute(
    ledger,
    offlineMergeDecider,
    offlineStream(node),
    { type: 'OfflineChangesMerged', ...summary, conflicts: conflicts.length > 0 ? conflicts : undefined },
    meta,
  );
}

async function findConflicts(
  rules: readonly MergeRule[],
  changes: readonly Change[],
  log: MergeLog,
): Promise<OfflineConflict[]> {
  const conflicts: OfflineConflict[] = [];
  for (const change of changes) {
    const conflict = await rules.find((rule) => rule.accepts(change))?.findConflict?.(change, log);
    if (conflict) conflicts.push(conflict);
  }
  return conflicts.slice(0, CONFLICTS_MAX);
}

async function replicateDataKeys(
  { keys }: MergePorts,
  { dataKeys }: OfflineJournal,
  log: MergeLog,
  mergedIds: Set<string>,
): Promise<void> {
  for (const key of dataKeys) {
    if (mergedIds.has(key.subject)) continue;
    if (!(await isOwnerErased(key, log))) await keys.replicateDataKey({ subject: key.subject });
    mergedIds.add(key.subject);
  }
}

const isOwnerErased = ({ owner }: OfflineDataKey, log: MergeLog): Promise<boolean> =>
  log.isErased(owner.slice(owner.indexOf('/') + 1));

/** The private keys that a data key seals. */
function listSealedKeyIds({ changes }: OfflineJournal, { subject }: OfflineDataKey): string[] {
  return changes.flat().flatMap(({ kind, payload }) => {
    if (kind !== 'KeyGenerated') return [];
    const { keyId, secret } = parseCanonicalJson(payload) as { keyId: string; secret?: { subject: string } };
    return secret?.subject === subject ? [keyId] : [];
  });
}

/** `formatReason` adds the events' origin to their reason. */
export async function mergeChange(
  ledger: MergePorts['ledger'],
  rule: Pick<MergeRule, 'merge'>,
  change: Change,
  log: MergeLog,
  formatReason: (reason: string) => string,
): Promise<void> {
  const { stream } = change[0];
  for (let attempt = 0; ; attempt++) {
    const version = (await log.read(stream)).length;
    // It may already be recorded: by an earlier merge, or by the other side for the same message.
    for (const { id, stream: ownStream } of change)
      if ((await log.read(ownStream)).some((event) => event.id === id)) return;
    const events = await rule.merge(change, log);
    if (events.length === 0) return;
    const marked = events.map((event) => ({ ...event, reason: formatReason(event.reason) }));
    if (await tryAppend(ledger, marked, { stream, version }, attempt)) return;
  }
}

function extractPseudonyms(stored: StoredEvent): Pseudonym[] {
  if (!stored.stream.startsWith(erasureStream(''))) return [];
  const event = decodeEvent<ErasureEvent>(erasureDecider, stored);
  if (event.type === 'PseudonymChosen') return [event];
  if (event.type !== 'AddressErased' || !event.of) return [];
  return [{ pseudonym: event.address, salt: event.of.salt, digests: [event.of.digest] }];
}

export function createMergeLog(
  { ledger, node, nowMs }: Pick<MergePorts, 'ledger' | 'node' | 'nowMs'>,
  journal: OfflineJournal,
): MergeLog {
  const { base, changes } = journal;
  const ownIds = new Set(changes.flat().map(({ id }) => id));
  const isUnseen = ({ position, generation, id }: StoredEvent): boolean =>
    (position > base || generation > journal.generation) && !ownIds.has(id);
  const concurrentEvents: MergeLog['concurrentEvents'] = async (stream) =>
    (await ledger.readStream(stream)).filter(isUnseen);
  // A completed erasure has left its address's stream, and is known only by its digests.
  const pseudonyms: Pseudonym[] = [];
  let nextPosition = base + 1n;
  async function loadConcurrentErasures(): Promise<PseudonymIndex<Pseudonym>> {
    for (;;) {
      const events = await ledger.read(nextPosition, PAGE_EVENTS);
      if (events.length === 0) break;
      pseudonyms.push(...events.flatMap(extractPseudonyms));
      nextPosition = events.at(-1)!.position + 1n;
    }
    return new PseudonymIndex(pseudonyms);
  }
  return {
    read: (stream) => ledger.readStream(stream),
    concurrentEvents,
    offlineEvents: (stream) => changes.flat().filter((event) => event.stream === stream),
    isErased: async (address) =>
      (await concurrentEvents(erasureStream(address))).length > 0 ||
      (await loadConcurrentErasures()).findByAddress(address).length > 0,
    createMeta: ([{ id }], step) =>
      nodeMeta(node, `offline merge|${id}|${step}`, `merge of offline changes: ${step}`, nowMs()),
  };
}
