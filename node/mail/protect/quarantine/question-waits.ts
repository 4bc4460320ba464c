/** Determines when a message that waits for its sender's answer must be decided again. */

import type { QuestionWait } from '#domain/policy/questions.ts';
import { readAnswers, recordAnswer } from '#node/mail/questions/answers.ts';
import { isUnavailable } from '#node/storage/ledger/execute.ts';

type Ports = Parameters<typeof recordAnswer>[0];

/** Returns null if the message must keep waiting. Expiry is recorded as an answer, so that a late `send` cannot contradict a bounce. */
export async function checkQuestions(
  ports: Ports,
  spoolId: string,
  { ids, remindAtMs, expiresAtMs }: QuestionWait,
): Promise<string | null> {
  try {
    if (ports.nowMs() >= expiresAtMs) {
      for (const question of ids) await recordAnswer(ports, { spoolId, question, answer: 'expired' });
      return 'the sender has not answered';
    }
    const answers = await readAnswers(ports.ledger, spoolId);
    if (ids.some((id) => answers.has(id))) return 'the sender has answered';
  } catch (error) {
    if (isUnavailable(error)) return null;
    throw error;
  }
  return remindAtMs !== undefined && ports.nowMs() >= remindAtMs ? 'the sender is due a reminder' : null;
}
