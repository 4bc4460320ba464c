/** Determines whether a decision needs the types of the attachments by their content. Pure. */
import { awaitsDecryptedFiles } from '../conditions/attachment-condition.ts';
import { type Condition, flattenConditions } from '../conditions/condition.ts';
import { partialMatch } from '../conditions/partial-match.ts';
import { getDirection, type MailFacts, type RecipientFacts } from '../facts.ts';
import { isEnabled } from './rule.ts';
import type { RuleSet } from './rule-set.ts';

const conditionsByRuleSet = new WeakMap<RuleSet, readonly Condition[]>();

const testsDetectedType = (when: Condition): boolean =>
  flattenConditions(when).some(
    (condition) => 'attachment' in condition && condition.attachment.detectedType !== undefined,
  );

function detectedTypeConditions(ruleSet: RuleSet): readonly Condition[] {
  const conditions =
    conditionsByRuleSet.get(ruleSet) ??
    ruleSet.rules
      .filter(isEnabled)
      .map(({ when }) => when)
      .filter(testsDetectedType);
  conditionsByRuleSet.set(ruleSet, conditions);
  return conditions;
}

const canApply = (ruleSet: RuleSet, mail: MailFacts, recipient: RecipientFacts): boolean =>
  detectedTypeConditions(ruleSet).some(
    (when) => partialMatch(when, { direction: getDirection(mail.zone, recipient.isOurs) }) !== 'never',
  );

/** For the message as it was received. */
export const needsDetectedTypes = (ruleSet: RuleSet, mail: MailFacts, recipient: RecipientFacts): boolean =>
  mail.attachments.length > 0 && canApply(ruleSet, mail, recipient);

/** For the recipient's version, after decryption. */
export const needsDecryptedTypes = (ruleSet: RuleSet, mail: MailFacts, recipient: RecipientFacts): boolean =>
  awaitsDecryptedFiles(mail, recipient) && canApply(ruleSet, mail, recipient);
