/** Merges senders' answers. If the log has an answer to the same question, that one stands. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type QuestionAnswered, senderAnswersDecider } from '#domain/mail/quarantine/sender-answers.ts';
import { type MergeRule, replayCommand } from './merge-rule.ts';

export const answerMergeRule: MergeRule = {
  accepts: ([event, ...rest]) => rest.length === 0 && event.kind === 'QuestionAnswered',

  merge([source], log) {
    const event = decodeEvent<QuestionAnswered>(senderAnswersDecider, source);
    return replayCommand(log, senderAnswersDecider, source, { ...event, type: 'AnswerQuestion' });
  },
};
