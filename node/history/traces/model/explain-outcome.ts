/**
 * Picks the decisive reason for a recipient's outcome from those that the pipeline recorded. Pure. The UI and the
 * command line turn it into a sentence.
 */

import type { Message } from '#domain/kernel/text/message.ts';
import {
  isRecallFailure,
  RECALL_REQUEST_REASON,
  RECALLED_EARLY_REASON,
} from '#domain/partners/webmail/recall-command.ts';
import { findPrecautionaryRule } from '#domain/policy/planning/plan-precaution.ts';
import { methodName, type Reason, reason } from '#domain/policy/reasons.ts';
import { ALREADY_PROCESSED } from '#node/mail/pipeline/contracts/report.ts';
import { classifyProtection } from '#node/storage/trace/protection-label.ts';
import { type CopyTrace, failureCause, mayBeDueToRule, type RecipientTrace } from './trace-model.ts';

/** `method` is smime, openpgp or pdf. `rule` is empty if the outcome is not due to a rule. */
export type OutcomeExplanation =
  | { readonly kind: 'encrypted'; readonly method: string; readonly rule: string }
  /** Delivered to the recipient's webmail mailbox. */
  | { readonly kind: 'mailbox'; readonly rule: string }
  /** Delivered over verified TLS, or bound to it and not delivered. */
  | { readonly kind: 'tls' | 'tls-bound'; readonly rule: string }
  /** A precautionary rule found weak evidence. `method` may also be webmail or tls. */
  | { readonly kind: 'precaution'; readonly method: string; readonly rule: string }
  /** A precautionary rule found weak evidence, but none of its methods was available. */
  | { readonly kind: 'precaution-not-possible'; readonly missing: readonly string[]; readonly rule: string }
  /** Already encrypted by the sender. */
  | { readonly kind: 'encrypted-before'; readonly rule: string }
  /** None of the rule's methods was available, and the rule allows sending anyway. */
  | { readonly kind: 'not-possible'; readonly missing: readonly string[]; readonly rule: string }
  /** The rule would encrypt an automatic message, which is sent without its quotes, or without any of its text, instead. */
  | { readonly kind: 'stripped'; readonly removed: 'quotes' | 'all'; readonly rule: string }
  /** No rule requires encryption. */
  | { readonly kind: 'not-asked'; readonly rule: string }
  /** Decided by the setting for meeting requests. */
  | { readonly kind: 'meeting'; readonly rule: string }
  /** Addressed to an internal user. */
  | { readonly kind: 'inside'; readonly rule: string }
  /** Sent to the decrypt address. Any copies are the results, for the requesting user. */
  | { readonly kind: 'decrypt-request'; readonly rule: string }
  /** A sender's request about an earlier message, or a message that was recalled in the quarantine. */
  | { readonly kind: 'recall-request' | 'recalled'; readonly rule: string }
  /** The sender was asked about the recipient, and chose not to send the message. */
  | { readonly kind: 'discarded-by-sender'; readonly rule: string }
  /** Quarantined or bounced. `why` is the cause, as a code or text from the trace. */
  | { readonly kind: 'held' | 'returned'; readonly why: string; readonly rule: string }
  | { readonly kind: 'deleted'; readonly rule: string };

type RecipientDecision = Pick<RecipientTrace, 'rule' | 'reasons' | 'reasonCodes' | 'end' | 'why'> & {
  readonly copies: readonly (Pick<CopyTrace, 'protection' | 'zone'> & Partial<Pick<CopyTrace, 'status'>>)[];
};

/** The codes of the fixed texts with which versions before reason codes recorded these steps. */
const LEGACY_STEPS: readonly (readonly [prefix: string, step: Message])[] = [
  ['already encrypted by the sender', reason('step.alreadyEncrypted')],
  ['no encryption possible', reason('step.noEncryption.clear')],
  ['a meeting request, by the setting', reason('step.meeting.signed')],
  ['direction: incoming', reason('step.direction.incoming')],
  ['direction: outgoing', reason('step.direction.outgoing')],
  ['direction: relay', reason('step.direction.relay')],
  ['direction: internal', reason('step.direction.internal')],
  ...(['smime', 'openpgp', 'pdf', 'webmail'] as const).map(
    (method) =>
      [`${method} not possible: `, reason('step.methodUnavailable', { method: methodName(method) })] as const,
  ),
];

type DecisionSteps = Pick<RecipientDecision, 'reasons' | 'reasonCodes'>;

const decisionSteps = ({ reasons, reasonCodes }: DecisionSteps): Message[] =>
  reasonCodes?.filter((reasonCode) => typeof reasonCode !== 'string') ??
  reasons.flatMap((text) => LEGACY_STEPS.find(([prefix]) => text.startsWith(prefix))?.[1] ?? []);

export const hasStep = (decision: DecisionSteps, prefix: string): boolean =>
  decisionSteps(decision).some(({ code }) => code.startsWith(prefix));

export const isDecryptRequest = ({ reasonCodes = [] }: Pick<RecipientDecision, 'reasonCodes'>): boolean =>
  reasonCodes.some((reasonCode) => typeof reasonCode !== 'string' && reasonCode.code.startsWith('decrypt.'));

/** For an incoming message the step proves nothing, because another pass of the rule may have decrypted it. */
export const isEncryptedBySender = (decision: RecipientDecision): boolean =>
  hasStep(decision, 'step.alreadyEncrypted') && !hasStep(decision, 'step.direction.incoming');

/** The message has passed the gateway before, and the trace of that pass says how it was protected. */
export const isSecondPass = ({ reasons }: Pick<RecipientDecision, 'reasons'>): boolean =>
  reasons.includes(ALREADY_PROCESSED);

export const isDiscardedBySender = (decision: DecisionSteps): boolean =>
  hasStep(decision, 'step.question.discarded');

/** Whether a bounce is for a recipient whom the sender has not confirmed. */
const isUnconfirmed = (why: string): boolean =>
  why === 'recipient-not-confirmed' || why === 'confirmation-needed';

/** The rules that asked the sender about the recipient. */
export const listQuestionRules = (reasonCodes: readonly Reason[] = []): string[] =>
  reasonCodes.flatMap((step) =>
    typeof step !== 'string' && step.code === 'step.question.rule' ? [String(step.params?.rule)] : [],
  );

const ADDED_ENCRYPTION_STEPS = ['step.repeatsHiddenSubject', 'step.portalReply', 'step.visitorReply'];

export function explainOutcome(decision: RecipientDecision): OutcomeExplanation {
  const { rule: name, end, why, reasons } = decision;
  const rule = isRecallFailure(why) || isUnconfirmed(why) ? '' : (name ?? '');
  if (end === 'hold') return { kind: 'held', why, rule: mayBeDueToRule(why) ? rule : '' };
  if (end === 'back-to-sender') return { kind: 'returned', why: failureCause({ rule: name, why }), rule };
  if (isDecryptRequest(decision)) return { kind: 'decrypt-request', rule };
  if (reasons.includes(RECALL_REQUEST_REASON)) return { kind: 'recall-request', rule: '' };
  if (reasons.includes(RECALLED_EARLY_REASON)) return { kind: 'recalled', rule: '' };
  if (isDiscardedBySender(decision)) return { kind: 'discarded-by-sender', rule: '' };
  if (end === 'deleted') return { kind: 'deleted', rule };
  const protection = explainProtection(decision, rule);
  return explainPrecaution(decision, protection) ?? protection ?? explainNoProtection(decision, rule);
}

/** Null unless a precautionary rule accounts for the outcome. */
function explainPrecaution(
  decision: RecipientDecision,
  protection: OutcomeExplanation | null,
): OutcomeExplanation | null {
  const rule = findPrecautionaryRule(decision.reasonCodes);
  if (rule === undefined) return null;
  if (hasStep(decision, 'step.precaution.unencrypted'))
    return { kind: 'precaution-not-possible', missing: listUnavailableMethods(decision), rule };
  const step = decisionSteps(decision).find(({ code }) => code === 'step.precaution.encrypted');
  if (!step || !protection) return null;
  return protection.kind === 'tls-bound'
    ? { ...protection, rule }
    : { kind: 'precaution', method: getMethod(step), rule };
}

const getMethod = ({ params }: Message): string => (params!.method as Message).code.replace('method.', '');

/** With several copies, reports the least protected one, so that an encrypted copy never hides an unencrypted one. */
function explainProtection(decision: RecipientDecision, rule: string): OutcomeExplanation | null {
  const { copies } = decision;
  // An extra copy that stays inside, such as one for the archive, exposes nothing.
  const exposed = copies.filter(({ zone }) => zone !== 'inside');
  const protections = (exposed.length > 0 ? exposed : copies).map(({ protection }) =>
    classifyProtection(protection),
  );
  const hasUnencrypted = protections.some(
    (protection) => protection === 'signed' || protection === 'clear' || protection === 'untouched',
  );
  if (hasUnencrypted) return null;
  // The rule itself would have sent the message unencrypted.
  const requiredBy = ADDED_ENCRYPTION_STEPS.some((step) => hasStep(decision, step)) ? '' : rule;
  const tlsCopy = copies.find(({ protection }) => classifyProtection(protection) === 'tls');
  if (tlsCopy) return { kind: tlsCopy.status === 'delivered' ? 'tls' : 'tls-bound', rule: requiredBy };
  const method = protections.find(
    (protection) => protection === 'smime' || protection === 'openpgp' || protection === 'pdf',
  );
  if (method) return { kind: 'encrypted', method, rule: requiredBy };
  return protections.includes('webmail') ? { kind: 'mailbox', rule: requiredBy } : null;
}

function explainNoProtection(decision: RecipientDecision, rule: string): OutcomeExplanation {
  const hasStepPrefix = (prefix: string): boolean => hasStep(decision, prefix);
  if (hasStepPrefix('step.stripped.'))
    return { kind: 'stripped', removed: hasStepPrefix('step.stripped.quotes') ? 'quotes' : 'all', rule };
  if (hasStepPrefix('step.alreadyEncrypted')) return { kind: 'encrypted-before', rule };
  if (hasStepPrefix('step.noEncryption.'))
    return { kind: 'not-possible', missing: listUnavailableMethods(decision), rule };
  if (hasStepPrefix('step.meeting.')) return { kind: 'meeting', rule };
  if (hasStepPrefix('step.direction.incoming') || hasStepPrefix('step.direction.internal'))
    return { kind: 'inside', rule };
  return { kind: 'not-asked', rule };
}

function listUnavailableMethods(decision: RecipientDecision): string[] {
  const methods = decisionSteps(decision)
    .filter(({ code }) => code === 'step.methodUnavailable')
    .map(getMethod);
  return [...new Set(methods)];
}
