/** Says in sentences what happened to a message for one recipient, and why. Pure. */
import type { TFunction } from 'i18next';
import { capitalise, type ReasonValue, reasonText } from '#ui/api/reasons.ts';
import type { MessageTrace, RecipientTrace } from '#ui/api/types.ts';
import { parseFailure, storedText } from './stored-text.ts';

/** The gateway's summary of its decision for one recipient. */
export type Decided = MessageTrace['answers'][number];

export interface Outcome {
  readonly trace: RecipientTrace;
  readonly decided: Decided | undefined;
  /** One of its copies was delivered over a connection without TLS. */
  readonly lackedTls: boolean;
}

type Step = Extract<ReasonValue, { code: string }>;

/** The decisions that themselves mean that the message was not sent. */
const STOPPING_KINDS: readonly Decided['kind'][] = [
  'held',
  'returned',
  'deleted',
  'decrypt-request',
  'recall-request',
  'recalled',
  'discarded-by-sender',
];

const ENCRYPTED_KINDS: readonly Decided['kind'][] = [
  'encrypted',
  'encrypted-before',
  'mailbox',
  'precaution',
  'tls',
  'tls-bound',
];

/** The steps that explain an outcome which the deciding rule alone does not. Each also stands for the codes below it. */
const DECISIVE_STEPS = [
  'step.demand',
  'step.portalReply',
  'step.visitorReply',
  'step.repeatsHiddenSubject',
  'step.conversationOverridden',
  'step.conversationPresumed',
  'step.meetingCommand',
  'step.meetingConversation',
  'step.commandsIgnored',
  'step.keywordIgnored',
  'step.exempt',
  'step.combined',
  'step.strictest',
  'step.released',
  'step.releasedDespite',
  'step.firstDecision',
  'step.keyMayExist',
  'step.tls.mayExist',
  'step.tls.neverUnencrypted',
  'step.sentAfterFailedLookup',
  'step.profileRequiresEncryption',
  'step.otherOrganisation',
  'step.portalCopy',
  'step.question.rule',
  'step.question.doubt',
  'step.question.confirmed',
  'step.question.noPage',
  'step.question.noAuthor',
];

const isOfKind = ({ decided }: Outcome, kinds: readonly Decided['kind'][]): boolean =>
  decided !== undefined && kinds.includes(decided.kind);

/** The message has left, or is about to, without encryption. */
export const isExposed = (outcome: Outcome): boolean =>
  !isOfKind(outcome, [...ENCRYPTED_KINDS, ...STOPPING_KINDS, 'inside']);

const isDelivered = ({ trace }: Outcome): boolean =>
  trace.status === 'delivered' && !trace.hasUnverifiedBounce;

/** Recipients who do not have the message come first, and then those who got it unencrypted. */
export function listOutcomes({ decision, answers, hops }: MessageTrace): Outcome[] {
  const withoutTls = new Set(
    hops.flatMap(({ direction, tls, recipients }) => (direction === 'out' && !tls ? recipients : [])),
  );
  const lackedTls = ({ copies }: RecipientTrace): boolean =>
    copies.some(({ deliverTo }) => withoutTls.has(deliverTo));
  return (decision?.recipients ?? [])
    .map((trace, index) => ({ trace, decided: answers[index], lackedTls: lackedTls(trace) }))
    .sort(
      (a, b) =>
        Number(isDelivered(a)) - Number(isDelivered(b)) || Number(isExposed(b)) - Number(isExposed(a)),
    );
}

/** The first sentence is the most important one: a delivery that went wrong comes before the protection. */
export function describeOutcome(outcome: Outcome, t: TFunction): string[] {
  return [
    ...describeDelivery(outcome, t),
    ...describeDecision(outcome, t),
    ...describeCauses(outcome, t),
    ...(isExposed(outcome) && outcome.lackedTls ? [t('mail.withoutTls')] : []),
  ];
}

/** Empty if the recipient has the message, or if the decision already says why not. */
function describeDelivery(outcome: Outcome, t: TFunction): string[] {
  const { status, missing, hasUnverifiedBounce } = outcome.trace;
  const doubts = [
    ...(missing ? [t(`neededNotice.missing.${missing.purpose}`)] : []),
    ...(hasUnverifiedBounce ? [t('unverifiedBounce')] : []),
  ];
  if (doubts.length > 0 || status === 'delivered') return doubts;
  const isExplained =
    outcome.decided?.kind === 'held'
      ? status === 'quarantined' || isAwaitingLookup(outcome.decided)
      : isOfKind(outcome, STOPPING_KINDS);
  return isExplained ? [] : [t(`undelivered.${status}`)];
}

const isAwaitingLookup = (decided: Decided): boolean =>
  decided.kind === 'held' && parseFailure(decided.why).code === 'lookup-pending';

function sentenceName(decided: Decided, outcome: Outcome): string {
  if (isAwaitingLookup(decided)) return 'lookup';
  if (decided.kind === 'held' && decided.why === 'awaits-sender' && outcome.trace.status === 'quarantined')
    return 'awaits-sender';
  if (decided.kind === 'stripped') return `stripped-${decided.removed}`;
  if (decided.kind === 'held' && decided.why === 'held by rule' && decided.rule !== '') return 'held-by-rule';
  return decided.kind === 'mailbox' && isDelivered(outcome) ? 'mailbox-delivered' : decided.kind;
}

function describeDecision(outcome: Outcome, t: TFunction): string[] {
  const { decided, trace } = outcome;
  if (!decided) return [];
  const name = sentenceName(decided, outcome);
  const usedMethods = 'method' in decided ? [decided.method] : [];
  const methods = 'missing' in decided ? decided.missing : usedMethods;
  // The first key that has a translation applies.
  const keys = [...(decided.rule === '' ? [`answer.${name}-no-rule`] : []), `answer.${name}`];
  return [
    t(keys, {
      rule: decided.rule,
      recipient: trace.recipient,
      methods: methods.map((method) => t(`technology.${method}`, method)).join(', '),
      why: 'why' in decided ? storedText(decided.why, t) : '',
    }),
  ];
}

function describeCauses({ trace, decided }: Outcome, t: TFunction): string[] {
  const steps = (trace.reasonCodes ?? []).filter((step) => typeof step !== 'string');
  const sentences = steps.flatMap((step) => {
    const cause = toCause(step, decided);
    const text = cause && reasonText(cause, '', t);
    return text ? `${capitalise(text)}.` : [];
  });
  return [...new Set(sentences)];
}

/** The findings of other rules are left out, because they were too few to match. */
function toCause(step: Step, decided: Decided | undefined): Step | null {
  if (step.code === 'content.found')
    return step.params?.rule === decided?.rule ? { ...step, code: 'answer.found' } : null;
  // A bounce already says so.
  if (step.code === 'step.question.expired') return decided?.kind === 'held' ? step : null;
  if (step.code === 'step.demand.previewed') return { code: 'answer.demanded' };
  return DECISIVE_STEPS.some((code) => `${step.code}.`.startsWith(`${code}.`)) ? step : null;
}
