/**
 * The answers to the questions about one message's recipients (ADR 0040). The first answer to a question stands.
 *
 * Stream `sender-answers/<spool id>`. Events name a question by its id, and hold no address.
 */
import { accept, type Decider, type Timed } from '#domain/kernel/decider.ts';
import type { Answer } from '#domain/policy/questions.ts';

export const senderAnswersStream = (spoolId: string): string => `sender-answers/${spoolId}`;

export type AnswerQuestion = Timed<{ type: 'AnswerQuestion'; questions: readonly string[]; answer: Answer }>;
export type QuestionAnswered = Timed<{
  type: 'QuestionAnswered';
  questions: readonly string[];
  answer: Answer;
}>;

/** The state maps question ids to their answers. */
export const senderAnswersDecider: Decider<AnswerQuestion, QuestionAnswered, ReadonlyMap<string, Answer>> = {
  initialState: new Map(),
  schemas: { QuestionAnswered: 1 },
  decide({ questions, answer, at }, answers) {
    const open = questions.filter((question) => !answers.has(question));
    return open.length === 0 ? accept() : accept({ type: 'QuestionAnswered', questions: open, answer, at });
  },
  evolve: (answers, { questions, answer }) =>
    new Map([...answers, ...questions.map((question) => [question, answer] as const)]),
};
