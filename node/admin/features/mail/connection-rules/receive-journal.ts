/** Reads the journal of `receive`: recent rejections, and accepted messages that new connection rules would have rejected. */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import { type FindRule, replyLine } from '#domain/mail/connection-rules/compiled-rules.ts';
import { POLICY_REJECTIONS, type Rejection } from '#domain/mail/connection-rules/rejections.ts';
import { readNewLines } from '#node/storage/trace/journal-tail.ts';

/** Recently accepted messages that the proposed rules would have rejected. */
export interface AffectedMessages {
  readonly peer: string;
  readonly listener: string;
  readonly rule: string;
  /** The reply that the client would have received. */
  readonly refusal: string;
  /** The number of messages. */
  readonly mails: number;
  readonly lastAtMs: number;
}

export interface RejectionRow {
  readonly atMs: number;
  readonly peer: string;
  readonly listener: string;
  /** Empty if not given yet, or for the null sender. */
  readonly sender: string;
  readonly recipient: string;
  readonly reply: string;
  /** Null if no rule was involved. */
  readonly rule: string | null;
}

/** A record in the `receive` journal: an accepted message or a rejection. */
const journalRecordSchema = z.object({
  atMs: z.number(),
  listener: z.string(),
  peer: z.string(),
  sender: z.string().nullable(),
  recipients: z.array(z.string()),
  reply: z.string(),
  tls: z.string().nullish(),
  rule: z.string().nullish(),
});

type JournalRecord = z.infer<typeof journalRecordSchema>;

const TAIL_BYTES = 1024 * 1024;
const REJECTIONS_MAX = 200;

/** Returns null for a line that a crash has truncated. */
const parseRecord = (line: string): JournalRecord | null =>
  journalRecordSchema.safeParse(parseJsonOrNull(line)).data ?? null;

/** Reads the last megabyte of the journal. Newest first. */
export function readRecentRejections(folder: string): RejectionRow[] {
  const lines = readTail(join(folder, 'receive.jsonl')).split('\n');
  const rejectionLines = lines.filter((line) => line.includes('"event":"refused"')).slice(-REJECTIONS_MAX);
  return rejectionLines.reverse().flatMap((line) => {
    const record = parseRecord(line);
    if (!record) return [];
    const { atMs, peer, listener, sender, recipients, reply, rule = null } = record;
    return [{ atMs, peer, listener, sender: sender ?? '', recipient: recipients[0] ?? '', reply, rule }];
  });
}

function readTail(path: string): string {
  let fd: number;
  try {
    fd = openSync(path, 'r');
  } catch {
    return ''; // Nothing has been received yet.
  }
  try {
    const { size } = fstatSync(fd);
    const bytes = Buffer.alloc(Math.min(size, TAIL_BYTES));
    return bytes.toString('utf8', 0, readSync(fd, bytes, 0, bytes.length, size - bytes.length));
  } finally {
    closeSync(fd);
  }
}

/** Finds the messages since `sinceMs` that the rules would have rejected. */
export async function findAffectedMessages(
  folder: string,
  findRule: FindRule,
  listenerEndpoint: (listener: string) => { localAddress: string; localPort: number } | null,
  sinceMs: number,
): Promise<AffectedMessages[]> {
  const affected = new Map<string, AffectedMessages>();
  for (const { lines } of readNewLines(folder, 'receive', null)) {
    await nextTurn(); // The journal can reach 256 MB, so yield to the event loop.
    for (const line of lines) {
      const record = line.includes('"event":"received"') ? parseRecord(line) : null;
      if (!record || record.atMs < sinceMs) continue;
      const endpoint = listenerEndpoint(record.listener);
      const match = endpoint && findRule({ peer: record.peer, listener: record.listener, ...endpoint });
      if (!match) continue;
      const rejection = findRejection(match, record);
      if (rejection === null) continue;
      const { peer, listener, atMs: lastAtMs } = record;
      const rule = match.rule.name;
      const refusal = replyLine(rejection);
      const key = JSON.stringify([peer, listener, rule, refusal]);
      const messageCount = (affected.get(key)?.mails ?? 0) + 1;
      affected.set(key, { peer, listener, rule, refusal, mails: messageCount, lastAtMs });
    }
  }
  return [...affected.values()].sort((a, b) => b.mails - a.mails);
}

/** The first rejection that the message would have met during its SMTP session. */
function findRejection(
  match: NonNullable<ReturnType<FindRule>>,
  { tls, sender, recipients }: JournalRecord,
): Rejection | null {
  if (match.connectRejection) return match.connectRejection;
  if (match.rule.tls === 'required' && !tls) return POLICY_REJECTIONS.tlsRequired;
  return (
    match.checkSender(sender) ??
    recipients.map((address) => match.checkRecipient(address)).find((item) => item !== null) ??
    null
  );
}
