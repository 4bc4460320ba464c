/** Adds the state of the questions about a message: whether its author can answer, and what they have answered. */

import { addressKey } from '#domain/formats/address/address.ts';
import { readConfirmationCodes } from '#domain/mail/confirmation-code.ts';
import { isWrittenByPerson } from '#domain/mail/notices/notice.ts';
import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { Answer, QuestionFacts, QuestionTopic } from '#domain/policy/questions.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import { questionId } from '#node/mail/questions/answers.ts';
import { createConfirmationCode, digestList } from '#node/mail/questions/confirmation-codes.ts';

type Facts = Pick<FactsResponse, 'answerUrl' | 'visibleExternal' | 'isAuthorKnown'>;
type Keys = Pick<PipelinePorts['keys'], 'mac'>;

/** `plans` were made without these facts. */
export async function withQuestionFacts<Mail extends ClassifiedMail>(
  message: Mail,
  plans: readonly RecipientPlan[],
  facts: Facts,
  { callMain, keys }: Pick<PipelinePorts, 'callMain'> & { readonly keys: Keys },
): Promise<Mail> {
  const { spoolId, envelope } = message.header;
  const author = findPerson(message, facts);
  const recorded = await callMain('answers', { spoolId });
  const codes =
    author === null ? new Set() : readConfirmationCodes(message.entity.header, message.facts.subject);
  async function findAnswer(plan: RecipientPlan, topic: QuestionTopic): Promise<Answer | undefined> {
    const answer = recorded.get(questionId(spoolId, topic, plan.recipient));
    if (answer || author === null || codes.size === 0) return answer;
    return codes.has(await createCode(author, topic, plan.recipient, facts, keys)) ? 'send' : undefined;
  }

  const channel = chooseChannel(author, facts);
  const nowMs = Date.now();
  const declinesReports = new Set(
    envelope.recipients.filter(({ notify }) => notify?.includes('NEVER')).map(({ address }) => address),
  );
  const recipientFacts = new Map(message.recipientFacts);
  for (const plan of plans) {
    const recipient = recipientFacts.get(plan.recipient);
    if (!recipient || recipient.isOurs) continue;
    const { askedAtMs } = recipient.firstDecision ?? {};
    const question: QuestionFacts = {
      channel,
      canBounce: envelope.sender !== null && !declinesReports.has(plan.recipient),
      answers: { address: await findAnswer(plan, 'address'), list: await findAnswer(plan, 'list') },
      askedAtMs: askedAtMs ?? nowMs,
    };
    recipientFacts.set(plan.recipient, { ...recipient, question });
  }
  return { ...message, recipientFacts };
}

export const createCode = (
  author: string,
  topic: QuestionTopic,
  recipient: string,
  { visibleExternal = [] }: Facts,
  keys: Keys,
): Promise<string> =>
  createConfirmationCode(
    keys,
    author,
    topic === 'list' ? { topic, digest: digestList(visibleExternal) } : { topic, recipient },
  );

/** The author, if that is a person who reads the replies to this message. */
function findPerson({ facts, entity }: ClassifiedMail, { isAuthorKnown }: Facts): string | null {
  const isAutomatic = facts.automatic !== undefined || facts.isAutomaticResponse === true;
  // A mail server that authenticates is a device too, but submits the mail of known users.
  const isApplication = (facts.submittedBy !== undefined && !isAuthorKnown) || !facts.senderIsOurs;
  if (facts.author === null || isAutomatic || isApplication) return null;
  const isPerson = [facts.sender, facts.author].every((address) => isWrittenByPerson(address, entity.header));
  return isPerson ? addressKey(facts.author) : null;
}

function chooseChannel(author: string | null, { answerUrl }: Facts): QuestionFacts['channel'] {
  if (author === null) return 'none';
  return answerUrl === undefined ? 'code' : 'page';
}
