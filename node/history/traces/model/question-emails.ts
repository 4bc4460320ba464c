/** Recognises the emails that ask a sender about recipients. No record lists them, but their queue ids end in a known digest. Pure. */

import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { QUESTION_EMAILS, type QuestionEmailKind, questionEmailKey } from '#domain/policy/questions.ts';
import { namesDigest } from '#node/storage/queue/queue-header.ts';
import type { MessageRecords } from './trace-records.ts';

/** By queue id. Null if no recipient has waited for the sender. */
export function findQuestionEmails(parts: MessageRecords): Map<string, QuestionEmailKind> | null {
  const { received, decided, holds = [], sent } = parts;
  const waits = [...holds, ...(decided?.recipients ?? [])].filter(
    ({ why }) => parseQuarantineReason(why) === 'awaits-sender',
  );
  if (waits.length === 0) return null;
  // The envelope had all recipients at first, and later those who waited together.
  const envelopes = [
    received?.recipients ?? [],
    ...[...Map.groupBy(waits, ({ atMs }) => atMs).values()].map((group) =>
      group.map(({ recipient }) => recipient),
    ),
  ];
  const to = decided?.author ?? decided?.sender ?? '';
  const kinds = new Map(
    QUESTION_EMAILS.flatMap((kind) =>
      envelopes.map((recipients) => [namesDigest([to, questionEmailKey(kind, recipients)]), kind] as const),
    ),
  );
  const emails = new Map<string, QuestionEmailKind>();
  for (const { queueId } of sent) {
    const kind = kinds.get(queueId.slice(queueId.lastIndexOf('.') + 1));
    if (kind) emails.set(queueId, kind);
  }
  return emails;
}
