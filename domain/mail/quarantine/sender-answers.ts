/**
 * The answers to the questions about one message's recipients (ADR 0058). The first answer to a question stands.
 *
 * Stream `sender-answers/<spool id>`. Events name a question by its id, and hold no address.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import type { Answer } from '#domain/policy/questions.ts';

export const senderAnswersStream = (spoolId: string): string => `sender-answers/${spoolId}`;

export type AnswerQuestion = Timed<{ type: 'AnswerQuestion'; question: string; answer: Answer }>;
export type QuestionAnswered = Timed<{ type: 'QuestionAnswered'; question: string; answer: Answer }>;

/** The state maps question ids to their answers. */
export const senderAnswersDecider: Decider<AnswerQuestion, QuestionAnswered, ReadonlyMap<string, Answer>> = {
  initialState: new Map(),
  schemas: { QuestionAnswered: 1 },
  decide: ({ question, answer, at }, answers) =>
    answers.has(question) ? accept() : accept({ type: 'QuestionAnswered', question, answer, at }),
  evolve: (answers, { question, answer }) => new Map(answers).set(question, answer),
};
