/** Lists and filters quarantined messages for the admin server. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { describeQuarantineFinding } from '#domain/mail/quarantine/quarantine-finding.ts';
import { getQuarantineKind, QUARANTINE_KINDS } from '#domain/mail/quarantine/quarantine-kind.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { matchesSearch } from '#node/admin/server/api/list-rows.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { QUEUE_FILE_SUFFIX } from '#node/storage/queue/queue-header.ts';
import { listQueue } from '#node/storage/queue/queue-listing.ts';
import { isQuarantined } from '#node/storage/queue/queue-state.ts';
import {
  findQuarantineEntry,
  isDamaged,
  listQuarantineEntries,
} from '#node/storage/spool/quarantine-folder.ts';
import { mergePages, type NamedList, pageAfterCursor, quarantineCursor } from './pagination.ts';
import type { CursorRequest, QuarantineList, QuarantineQuery, QuarantineRow } from './queue-types.ts';
import { pendingRecipients } from './queued-messages.ts';

type QuarantineEntry = ReturnType<typeof listQuarantineEntries>[number];

/** Oldest first. */
export function listQuarantineRows(layout: Layout): QuarantineRow[] {
  return listQuarantineEntries(layout)
    .map(toQuarantineRow)
    .sort((a, b) => a.heldAtMs - b.heldAtMs);
}

/** Undeliverable messages that are quarantined instead of bounced. They stay in the outgoing queue and keep their queue ID. */
export function undeliverableRows(layout: Layout): QuarantineRow[] {
  return listQueue(layout)
    .deferred.filter(isQuarantined)
    .map((state) => ({
      holdId: state.queueId,
      spoolId: state.spoolId,
      sender: state.sender ?? '',
      recipients: pendingRecipients(state),
      sizeBytes: readQueueFileSize(layout, state.queueId),
      reason: state.lastAnswer,
      heldAtMs: state.queuedAtMs,
      rule: null,
      kind: 'decision',
    }));
}

function readQueueFileSize(layout: Layout, queueId: string): number {
  const path = join(layout.queueReady, `${queueId}${QUEUE_FILE_SUFFIX}`);
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** Looks a message up by its full ID. */
export function findQuarantineRow(layout: Layout, holdId: string): QuarantineRow | null {
  const entry = findQuarantineEntry(layout, holdId);
  return entry && toQuarantineRow(entry);
}

function toQuarantineRow({ holdId, spoolId, metadata }: QuarantineEntry): QuarantineRow {
  const findingCode = metadata && describeQuarantineFinding(metadata);
  return {
    holdId,
    spoolId,
    sender: metadata?.sender ?? '',
    recipients: metadata?.recipients ?? [],
    sizeBytes: metadata?.sizeBytes ?? 0,
    reason: metadata?.reason ?? 'unknown',
    heldAtMs: metadata?.heldAtMs ?? 0,
    rule: metadata?.rule ?? null,
    kind: getQuarantineKind({ ...metadata, isDamaged: isDamaged(holdId) }),
    ...(findingCode && { finding: formatReason(findingCode), findingCode }),
    organisation: metadata?.organisation,
  };
}

export function filterQuarantineRows(
  allRows: readonly QuarantineRow[],
  query: QuarantineQuery,
): QuarantineList {
  const { organisation } = query;
  const rows =
    organisation === undefined ? allRows : allRows.filter((row) => row.organisation === organisation);
  const matching = rows.filter((row) => matchesQuery(row, query));
  const kinds = QUARANTINE_KINDS.flatMap((groupKind) => {
    const group = rows.filter((row) => row.kind === groupKind);
    return group.length === 0
      ? []
      : [{ kind: groupKind, mails: group.length, oldestMs: group[0]?.heldAtMs ?? 0 }];
  });
  return { ...pageAfterCursor(matching, quarantineCursor, query), total: matching.length, kinds };
}

function matchesQuery(
  row: QuarantineRow,
  { search, kind, rule, sender, recipient, beforeMs }: QuarantineQuery,
): boolean {
  const searchedTexts = [
    row.holdId,
    row.sender,
    ...row.recipients,
    row.rule ?? '',
    row.reason,
    row.finding ?? '',
  ];
  return (
    (kind === null || row.kind === kind) &&
    (beforeMs === null || row.heldAtMs <= beforeMs) &&
    (rule === '' || matchesSearch(rule, row.rule ?? '')) &&
    matchesSearch(sender, row.sender) &&
    matchesSearch(recipient, ...row.recipients) &&
    search.split(/\s+/).every((word) => matchesSearch(word, ...searchedTexts))
  );
}

/** The number of messages in an unfiltered list that need an operator's attention. */
export const countOperatorTasks = ({ total, kinds }: Pick<QuarantineList, 'total' | 'kinds'>): number =>
  total - (kinds.find(({ kind }) => kind === 'sender')?.mails ?? 0);

/** Merges the lists of several gateways. */
export function mergeQuarantineLists(
  lists: readonly NamedList<QuarantineList>[],
  request: CursorRequest,
): QuarantineList<QuarantineRow & { readonly gateway: string }> {
  const kinds = Map.groupBy(
    lists.flatMap(({ list }) => list.kinds),
    ({ kind }) => kind,
  );
  return {
    ...mergePages(lists, quarantineCursor, request),
    total: lists.reduce((sum, { list }) => sum + list.total, 0),
    kinds: [...kinds].map(([kind, group]) => ({
      kind,
      mails: group.reduce((sum, { mails: count }) => sum + count, 0),
      oldestMs: Math.min(...group.map(({ oldestMs }) => oldestMs)),
    })),
  };
}
