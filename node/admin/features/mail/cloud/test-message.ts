/** Derives the outcome of a test message between a cloud service and the gateway from its trace. Pure. */
import { findReplyHint, type ReplyHint } from '#domain/mail/cloud-setup/reply-hints.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';

/** `out`: sent from a mailbox in the cloud service. `in`: sent to one. */
export const TEST_DIRECTIONS = ['out', 'in'] as const;
export type TestDirection = (typeof TEST_DIRECTIONS)[number];

/**
 * - `nothing`: no message has arrived.
 * - `not-proven`: it arrived, but was not authenticated as coming from this tenant.
 * - `on-its-way`, `waits`: in progress, so check again; `waits` means that a server deferred it.
 * - `sent-back`: bounced by the gateway's own rules, for example because the recipient has no key.
 * - `held`: quarantined or on hold. `returned`: rejected by a server, or deleted.
 * - `again`: it looped back to the gateway.
 */
export type TestState =
  'nothing' | 'not-proven' | 'on-its-way' | 'waits' | 'held' | 'returned' | 'sent-back' | 'again' | 'passed';

export interface TestMessageResult {
  readonly state: TestState;
  /** The ID of the message that was found. */
  readonly spoolId: string | null;
  readonly atMs: number | null;
  /** The last server contacted. `answer` is its reply and `hint` explains it. */
  readonly host: string;
  readonly answer: string;
  readonly hint: ReplyHint | null;
}

const NOT_FOUND: TestMessageResult = {
  state: 'nothing',
  spoolId: null,
  atMs: null,
  host: '',
  answer: '',
  hint: null,
};

/** `messages` are all that match the test, newest first. */
export function evaluateTestMessage(
  test: TestDirection,
  messages: readonly MessageTrace[],
): TestMessageResult {
  const [newest] = messages;
  if (!newest) return NOT_FOUND;
  const copies = newest.decision?.recipients.flatMap((item) => item.copies) ?? [];
  const lastAttempt = copies
    .flatMap(({ attempts }) => attempts)
    .toSorted((a, b) => a.atMs - b.atMs)
    .at(-1);
  const isRefused = lastAttempt !== undefined && lastAttempt.outcome !== 'delivered';
  return {
    state: deriveTestState(test, newest, messages, lastAttempt?.outcome),
    spoolId: newest.spoolId,
    atMs: newest.atMs,
    host: lastAttempt?.host ?? '',
    answer: lastAttempt?.answer ?? '',
    hint: isRefused ? findReplyHint(lastAttempt.answer) : null,
  };
}

function deriveTestState(
  test: TestDirection,
  newest: MessageTrace,
  messages: readonly MessageTrace[],
  lastOutcome: string | undefined,
): TestState {
  const hasSameMessageId = ({ messageId }: MessageTrace): boolean =>
    messageId !== '' && messageId === newest.messageId;
  if (messages.filter(hasSameMessageId).length > 1) return 'again';
  if (test === 'out' && newest.session?.zone !== 'inside') return 'not-proven';
  switch (newest.state) {
    case 'sent':
      return 'passed';
    case 'held':
      return 'held';
    case 'returned':
      return lastOutcome === undefined ? 'sent-back' : 'returned';
    case 'deleted':
      return 'returned';
    case 'in-line':
    case 'sending':
      return lastOutcome === 'deferred' ? 'waits' : 'on-its-way';
  }
}
