/** Reads and records the answers to the questions about a message. In `protect`, both work without a majority. */

import { hash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import { senderAnswersDecider, senderAnswersStream } from '#domain/mail/quarantine/sender-answers.ts';
import type { Answer, QuestionTopic } from '#domain/policy/questions.ts';
import { type CommandMeta, execute, loadState, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const ID_CHARS = 16;

export interface AnswerPorts {
  readonly ledger: Pick<LedgerPort, 'readStream' | 'append'>;
  readonly node: string;
  nowMs(): number;
}

interface AnswerRequest {
  readonly spoolId: string;
  /** The question's id. */
  readonly question: string;
  readonly answer: Answer;
  readonly author: string;
}

/** The same on every gateway. All recipients of a message share the question about its list. */
export function questionId(spoolId: string, topic: QuestionTopic, recipient: string): string {
  const about = topic === 'list' ? '' : addressKey(recipient);
  return hash('sha256', `${spoolId}|${topic}|${about}`).slice(0, ID_CHARS);
}

/** The answers by question id. */
export const readAnswers = (
  ledger: Pick<LedgerPort, 'readStream'>,
  spoolId: string,
): Promise<ReadonlyMap<string, Answer>> =>
  loadState(ledger, senderAnswersDecider, senderAnswersStream(spoolId));

/** Returns the answer that stands, which may be an earlier one. Rejects with the event log's errors. */
export async function recordAnswer(
  ports: AnswerPorts,
  { spoolId, question, answer, author }: AnswerRequest,
): Promise<Answer> {
  // Includes the answer, or the log would take a competing answer for a repetition of this one.
  const requestId = `answer|${spoolId}|${question}|${answer}`;
  const meta = { requestId, actor: `sender/${author}`, reason: 'on the answer page', atMs: ports.nowMs() };
  const recorded = (await record(ports, spoolId, [question], answer, meta)).get(question);
  if (recorded === undefined) throw new Error('the answer was not recorded');
  return recorded;
}

/** Answers those of the questions that are still open with `expired`. Rejects with the event log's errors. */
export async function expireQuestions(
  ports: AnswerPorts,
  spoolId: string,
  questions: readonly string[],
): Promise<void> {
  const requestId = `answer|${spoolId}|${hash('sha256', questions.join()).slice(0, ID_CHARS)}|expired`;
  const meta = nodeMeta(ports.node, requestId, 'the sender did not answer in time', ports.nowMs());
  await record(ports, spoolId, questions, 'expired', meta);
}

async function record(
  { ledger }: AnswerPorts,
  spoolId: string,
  questions: readonly string[],
  answer: Answer,
  meta: CommandMeta,
): Promise<ReadonlyMap<string, Answer>> {
  const command = { type: 'AnswerQuestion', questions, answer, at: meta.atMs } as const;
  const result = await execute(ledger, senderAnswersDecider, senderAnswersStream(spoolId), command, meta);
  if (result.kind !== 'done') throw new Error('the answer was not recorded');
  return result.state;
}
