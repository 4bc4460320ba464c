/**
 * Reads from disk which recipients of each quarantined or deferred message are still pending. Unlike the registry, this
 * survives restarts and takeovers, and reflects what operators have deleted.
 *
 * A missing address would mean a lost delivery after a takeover. A message is therefore omitted if any part of it is in
 * the pipeline, has not been tried yet, or is a report or notice, and the directories are read in the order in which
 * parts move.
 */
import type { Layout } from '#node/platform/config/layout.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { isQuarantined, type QueuedState } from '#node/storage/queue/queue-state.ts';
import {
  isDamaged,
  listQuarantineEntries,
  quarantineFilePath,
} from '#node/storage/spool/quarantine-folder.ts';
import { extractSpoolId } from '#node/storage/spool/spool-id.ts';
import type { QuarantinedPart } from '../protocol/progress.ts';
import type { MessageState } from '../protocol/shadow-protocol.ts';
import { listFileNames, listLocalMessages } from './local-messages.ts';

export interface WaitingMessage {
  readonly addresses: Set<string>;
  /** The quarantined file, when nothing else is left of the message. It can stand in for the original. */
  onlyFile: string | null;
}

/**
 * For each deferred or quarantined message, the addresses and queue ids that its next owner must not deliver until an operator
 * says so. The message's own entries are also listed by address, because their ids change with their pending recipients.
 * Addresses that a rule has quarantined are included, because the rule may no longer match by then.
 */
export function listPartsOnHold(
  layout: Layout,
  isHeldByDrain: (queueId: string) => boolean,
): Map<string, string[]> {
  const messages = new Map<string, string[]>();
  for (const state of listQueue(layout).deferred) {
    const spoolId = extractSpoolId(state.queueId);
    if (spoolId === null) continue;
    const isForDrain = isHeldByDrain(state.queueId) && !state.isHeldByOperator;
    const isOnHold = state.held && state.heldUntilMs === undefined && !isQuarantined(state) && !isForDrain;
    const addresses = state.kind === 'mail' ? pendingAddresses(state) : [];
    const parts = isOnHold ? [...addresses, state.queueId] : [];
    messages.set(spoolId, [...(messages.get(spoolId) ?? []), ...parts]);
  }
  for (const { spoolId, metadata, cause } of listQuarantineEntries(layout)) {
    if (!metadata) continue;
    const addresses = cause === 'stopped' || metadata.rule !== undefined ? metadata.recipients : [];
    messages.set(spoolId, [...(messages.get(spoolId) ?? []), ...addresses]);
  }
  return messages;
}

/** For each message, the parts that rules have quarantined. */
export function listQuarantinedParts(layout: Layout): Map<string, QuarantinedPart[]> {
  const messages = new Map<string, QuarantinedPart[]>();
  for (const { spoolId, metadata } of listQuarantineEntries(layout)) {
    if (metadata?.rule === undefined) continue;
    const { recipients, rule, reason } = metadata;
    messages.set(spoolId, [...(messages.get(spoolId) ?? []), { recipients, rule, reason }]);
  }
  return messages;
}

/** For each deferred queue entry that is bound to verified TLS, its message and its pending addresses. */
export const listTlsBoundAddresses = (layout: Layout): [spoolId: string, addresses: string[]][] =>
  listQueue(layout).deferred.flatMap((state) =>
    state.isBoundToTls ? [[state.spoolId, pendingAddresses(state)]] : [],
  );

const pendingAddresses = ({ recipients }: QueuedState): string[] =>
  recipients.flatMap(({ state, address }) => (state === 'waiting' ? [address] : []));

export function listWaitingMessages(layout: Layout): Map<string, WaitingMessage> {
  const messages = new Map<string, WaitingMessage>();
  const undetermined = new Set<string | null>();

  function add(spoolId: string, addresses: readonly string[], file: string | null): void {
    if (addresses.length === 0) undetermined.add(spoolId);
    const message = messages.get(spoolId) ?? { addresses: new Set(), onlyFile: file };
    if (message.onlyFile !== file) message.onlyFile = null;
    for (const address of addresses) message.addresses.add(address);
    messages.set(spoolId, message);
  }

  function readSpool(): void {
    for (const { holdId, spoolId, metadata } of listQuarantineEntries(layout))
      add(
        spoolId,
        metadata && !isDamaged(holdId) ? metadata.recipients : [],
        quarantineFilePath(layout, holdId),
      );
    for (const name of listFileNames(layout.spoolReady)) undetermined.add(extractSpoolId(name));
  }

  readSpool();
  const { deferred, fresh } = listQueue(layout);
  for (const state of deferred) {
    const spoolId = extractSpoolId(state.queueId);
    if (spoolId !== null) add(spoolId, state.kind === 'mail' ? pendingAddresses(state) : [], null);
  }
  for (const name of [...fresh, ...listFileNames(layout.queueReports)])
    undetermined.add(extractSpoolId(name));
  readSpool();
  for (const id of undetermined) if (id !== null) messages.delete(id);
  return messages;
}

/** The state of each of these messages on this gateway, in the order of the ids. */
export async function readMessageStates(
  layout: Layout,
  ids: readonly string[],
  isHeldByDrain: (queueId: string) => boolean,
): Promise<MessageState[]> {
  // Scan twice, because one scan can miss a message that is moving.
  const firstScan = await listLocalMessages(layout);
  const secondScan = await listLocalMessages(layout);
  const live = firstScan.live.union(secondScan.live);
  const waiting = listWaitingMessages(layout);
  const onHold = listPartsOnHold(layout, isHeldByDrain);
  return ids.map((id) => {
    const pending = waiting.get(id)?.addresses;
    if (pending) return { pending: [...pending], onHold: onHold.get(id) ?? [] };
    return live.has(id) ? 'unknown' : 'finished';
  });
}
