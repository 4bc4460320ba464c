/** Collects the questions that a draft's sender may be asked, and gives each its confirmation code. */

import type { ClassifiedMail } from '#domain/mail/stages.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import type { Question } from '#domain/policy/questions.ts';
import { createConfirmationCode, digestList } from '#node/mail/questions/confirmation-codes.ts';
import type { Preview, PreviewQuestion } from '#node/partners/add-in/port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';

export interface PlannedDraft {
  /** The plans of each scenario, beginning with those of an ordinary message. */
  readonly planned: readonly (readonly RecipientPlan[])[];
  readonly visibleExternal: readonly string[];
}

/** A preview leaves no trace, so it must not let a user probe for the addresses that only colleagues have used. */
export function withoutColleaguesLookAlikes(message: ClassifiedMail): ClassifiedMail {
  const recipientFacts = new Map(message.recipientFacts);
  for (const [address, recipient] of message.recipientFacts) {
    const { correspondent } = recipient;
    if (correspondent?.lookAlike && correspondent.lookAlike.suggestion === undefined)
      recipientFacts.set(address, {
        ...recipient,
        correspondent: { ...correspondent, lookAlike: undefined },
      });
  }
  return { ...message, recipientFacts };
}

/** `spellings` has the draft's text for each canonical address. Look-alikes come first, because clients have little room. */
export async function previewQuestions(
  { planned, visibleExternal }: PlannedDraft,
  author: string,
  spellings: ReadonlyMap<string, string>,
  keys: Pick<KeysPort, 'mac'>,
): Promise<Preview['questions']> {
  if (planned.flat().some(({ needsCorrespondents }) => needsCorrespondents === 'required')) return null;

  async function withCode(
    question: Question,
    recipient: string,
    isCertain: boolean,
  ): Promise<PreviewQuestion> {
    if (question.topic === 'list') {
      const target = { topic: 'list', digest: digestList(visibleExternal) } as const;
      return { ...question, isCertain, code: await createConfirmationCode(keys, author, target) };
    }
    const code = await createConfirmationCode(keys, author, { topic: 'address', recipient });
    return { ...question, recipient: spellings.get(recipient) ?? recipient, isCertain, code };
  }

  const found = new Map<string, Promise<PreviewQuestion>>();
  for (const [scenario, plans] of planned.entries()) {
    for (const { recipient, questions = [] } of plans) {
      for (const question of questions) {
        const key = question.topic === 'list' ? question.topic : recipient;
        if (!found.has(key)) found.set(key, withCode(question, recipient, scenario === 0));
      }
    }
  }
  const questions = await Promise.all(found.values());
  return questions.sort((a, b) => Number(isLookAlike(b)) - Number(isLookAlike(a)));
}

const isLookAlike = (question: Question): boolean =>
  question.topic === 'address' && question.doubt === 'look-alike';
