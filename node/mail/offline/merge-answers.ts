/** Merges senders' answers. If the log has an answer to the same question, that one stands. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type QuestionAnswered, senderAnswersDecider } from '#domain/mail/quarantine/sender-answers.ts';
import { ERASED_ADDRESS } from '#domain/users/erasure/pseudonym.ts';
import { type MergeRule, replayCommand } from './merge-rule.ts';

const SENDER = 'sender/';

export const answerMergeRule: MergeRule = {
  accepts: ([event, ...rest]) => rest.length === 0 && event.kind === 'QuestionAnswered',

  async merge([source], log) {
    const event = decodeEvent<QuestionAnswered>(senderAnswersDecider, source);
    const isErased =
      source.actor.startsWith(SENDER) && (await log.isErased(source.actor.slice(SENDER.length)));
    const actor = isErased ? `${SENDER}${ERASED_ADDRESS}` : source.actor;
    return replayCommand(
      log,
      senderAnswersDecider,
      { ...source, actor },
      { ...event, type: 'AnswerQuestion' },
    );
  },
};
