/**
 * Withholds a recipient's copies until the sender has answered the questions about them (ADR 0040). Pure.
 *
 * It runs after the protection has been decided, and can only stop a plan. A question that has been asked stays open until it
 * is answered, whatever the rules and the history say by then.
 */

import { getDirection } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import type { Answers, CorrespondentFacts, Question, QuestionFacts } from '../questions.ts';
import { type Reason, reason } from '../reasons.ts';
import { evaluateRule } from '../rules/candidate-rules.ts';
import type { CompiledRule } from '../rules/compile.ts';
import { findActions, isRecipientPass } from '../rules/rule-actions.ts';
import type { PlanContext } from './context.ts';
import { isConfidential } from './conversation-marks.ts';
import { findDoubts } from './find-doubts.ts';
import type { Floor, FloorSource } from './floor.ts';
import { type RecipientPlan, withReasons } from './plan.ts';
import { isRecipientsCopy } from './plan-proof.ts';
import { isEncryptionRequired } from './protection-order.ts';
import { AWAITS_SENDER, UNCONFIRMED_RECIPIENT } from './quarantine-reason.ts';

/** What a preview or a dry run assumes. */
const UNANSWERED: Omit<QuestionFacts, 'askedAtMs'> = { channel: 'page', canBounce: true, answers: {} };

const CONFIDENTIAL_SOURCES: readonly FloorSource[] = ['button', 'conversation', 'hidden-subject'];

const POSSIBLE_CORRESPONDENTS: readonly CorrespondentFacts[] = [
  { isKnown: true },
  { isKnown: true, lookAlike: {} },
  { isKnown: false },
  { isKnown: false, lookAlike: {} },
];

export function planQuestions(plan: RecipientPlan, floor: Floor, context: PlanContext): RecipientPlan {
  const { ruleSet, mail, recipient } = context;
  if (getDirection(mail.zone, recipient.isOurs) !== 'outgoing') return plan;
  const wasAsked = recipient.firstDecision?.questions !== undefined;
  const rules = wasAsked ? [] : ruleSet.questions.filter((rule) => isInScope(rule, plan, floor, context));
  const needsCorrespondents = findCorrespondentNeed(rules, context);
  if (!needsCorrespondents) return applyRules(plan, rules, context);
  const unchecked = { ...withReasons(plan, reason('step.question.unchecked')), needsCorrespondents };
  return applyRules(unchecked, [], context);
}

function applyRules(
  plan: RecipientPlan,
  rules: readonly CompiledRule[],
  context: PlanContext,
): RecipientPlan {
  const { firstDecision, correspondent } = context.recipient;
  const asked = firstDecision?.questions?.map((question) =>
    question.topic === 'address' ? { ...question, ...correspondent?.lookAlike } : question,
  );
  const questions = new Map(asked?.map((question) => [question.topic, question]));
  const steps: Reason[] = [];
  for (const rule of rules) {
    const doubts = findDoubts(rule, context);
    if (doubts.length === 0) continue;
    const { name, monitor } = rule.rule;
    steps.push(reason(monitor ? 'monitor.would.ask' : 'step.question.rule', { rule: name }));
    if (correspondent?.isUncertain) steps.push(reason('step.question.uncertain'));
    if (monitor) continue;
    for (const doubt of doubts) if (!questions.has(doubt.topic)) questions.set(doubt.topic, doubt);
  }
  return applyAnswers(
    steps.length > 0 ? withReasons(plan, ...steps) : plan,
    [...questions.values()],
    context,
  );
}

/** The plan that a withheld recipient gets once the sender has confirmed. */
export const asIfConfirmed = (plan: RecipientPlan): RecipientPlan =>
  plan.withheld ? { ...plan, ...plan.withheld } : plan;

/** A plan that is stopped for another reason is checked when it is released. */
function isInScope(
  { rule }: CompiledRule,
  plan: RecipientPlan,
  floor: Floor,
  { ruleSet, mail, recipient }: PlanContext,
): boolean {
  const ownCopies = plan.copies.filter((copy) => isRecipientsCopy(copy, plan.recipient));
  // A message that lacks a key may still send the author's keys.
  if (plan.end.kind !== 'delivered') return plan.keysApart !== undefined;
  if (ownCopies.length === 0) return false;
  if (findActions(rule.passes, 'askSender').some(({ about }) => about === 'all')) return true;
  if (!ownCopies.some(({ protection }) => isEncryptionRequired(protection))) return false;
  // Encryption that depends only on whether the recipient has a key says nothing about the content.
  const deciding = ruleSet.rules.find((candidate) => candidate.rule.name === plan.rule)?.rule;
  const [action] = findActions((plan.passes ?? deciding?.passes ?? []).filter(isRecipientPass), 'encrypt');
  return (
    action?.otherwise !== 'clear' ||
    floor.some(({ source }) => CONFIDENTIAL_SOURCES.includes(source)) ||
    isConfidential(ruleSet, mail, recipient, plan)
  );
}

/** Undefined if the history has been looked up, or cannot change the result. */
export function findCorrespondentNeed(
  questionRules: readonly CompiledRule[],
  { ruleSet, mail, recipient }: PlanContext,
): RecipientPlan['needsCorrespondents'] {
  if (recipient.correspondent || getDirection(mail.zone, recipient.isOurs) !== 'outgoing') return undefined;
  const possibleMatches = (rule: CompiledRule): Set<string> =>
    new Set(
      POSSIBLE_CORRESPONDENTS.map(
        (correspondent) => evaluateRule(ruleSet, rule, mail, { ...recipient, correspondent }).match,
      ),
    );
  const affected = [
    ...ruleSet.correspondentRules.filter((rule) => possibleMatches(rule).size > 1),
    ...questionRules.filter((rule) => [...possibleMatches(rule)].some((match) => match !== 'never')),
  ];
  if (affected.length === 0) return undefined;
  return affected.every(({ rule }) => rule.monitor) ? 'optional' : 'required';
}

function applyAnswers(
  plan: RecipientPlan,
  questions: readonly Question[],
  { recipient, overrides }: PlanContext,
): RecipientPlan {
  const { channel, canBounce, answers } = recipient.question ?? UNANSWERED;
  // Even without an open question: a gateway that took the message over may not have the same doubts.
  const isDiscarded = Object.values(answers).includes('discard');
  if (questions.length === 0 && !isDiscarded) return plan;
  const explained = withReasons(plan, ...questions.flatMap((question) => explain(question, answers)));
  if (isDiscarded) return withhold(explained, { kind: 'deleted' }, reason('step.question.discarded'));
  const open = questions.filter(({ topic }) => answers[topic] !== 'send');
  const confirmed = questions.map(({ topic }) => topic).filter((topic) => answers[topic] === 'send');
  const result: RecipientPlan = { ...explained, confirmed: confirmed.length > 0 ? confirmed : undefined };
  if (open.length === 0 || overrides.includes(OVERRIDES.recipientCheck)) return result;

  const stop = (end: RecipientPlan['end'], step: Reason): RecipientPlan => ({
    ...withhold(result, end, step),
    questions: open,
  });
  const quarantine = (cause: string): RecipientPlan['end'] => ({
    kind: 'hold',
    reason: cause,
    byRule: true,
    override: OVERRIDES.recipientCheck,
  });
  if (channel === 'none') return stop(quarantine(UNCONFIRMED_RECIPIENT), reason('step.question.noAuthor'));
  const isExpired = open.some(({ topic }) => answers[topic] === 'expired');
  if (channel === 'page' && !isExpired) return stop(quarantine(AWAITS_SENDER), reason('step.question.asked'));
  const step = reason(isExpired ? 'step.question.expired' : 'step.question.noPage');
  const failure = isExpired ? 'recipient-not-confirmed' : 'confirmation-needed';
  return stop(
    canBounce ? { kind: 'back-to-sender', failure, text: '' } : quarantine(UNCONFIRMED_RECIPIENT),
    step,
  );
}

function explain(question: Question, answers: Answers): Reason[] {
  const doubt =
    question.topic === 'list'
      ? reason('step.question.doubt.list', { recipients: question.count })
      : reason(`step.question.doubt.${question.doubt}`);
  return answers[question.topic] === 'send'
    ? [doubt, reason(`step.question.confirmed.${question.topic}`)]
    : [doubt];
}

/** The rule's notices and new keys wait with the copies. */
function withhold(plan: RecipientPlan, end: RecipientPlan['end'], step: Reason): RecipientPlan {
  const { asks, content } = plan;
  return {
    ...withReasons(plan, step),
    withheld: { copies: plan.copies, end: plan.end },
    copies: [],
    end,
    asks: asks && { ...asks, acknowledge: false, alertTo: [], makeKeys: [] },
    content: content && { ...content, notifiesSender: false },
    keysApart: undefined,
    proof: undefined,
    awaitsLookup: undefined,
  };
}
