/** Determines when a message that waits for its sender's answer must be decided again. */

import type { QuestionWait } from '#domain/policy/questions.ts';
import { type AnswerPorts, expireQuestions, readAnswers } from '#node/mail/questions/answers.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';

/** Returns null if the message must keep waiting. Expiry is recorded as an answer, so that a late `send` cannot contradict a bounce. */
export async function checkQuestions(
  ports: AnswerPorts & { readonly log: Log },
  spoolId: string,
  { ids, remindAtMs, expiresAtMs }: QuestionWait,
): Promise<string | null> {
  try {
    if (ports.nowMs() >= expiresAtMs) {
      await expireQuestions(ports, spoolId, ids);
      return 'the sender has not answered';
    }
    const answers = await readAnswers(ports.ledger, spoolId);
    if (ids.some((id) => answers.has(id))) return 'the sender has answered';
  } catch (error) {
    // The other quarantined messages must still be checked.
    if (!isUnavailable(error))
      ports.log.error({ spoolId, error: (error as Error).message }, "cannot check for a sender's answer");
    return null;
  }
  return remindAtMs !== undefined && ports.nowMs() >= remindAtMs ? 'the sender is due a reminder' : null;
}
