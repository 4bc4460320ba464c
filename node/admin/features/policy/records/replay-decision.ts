/**
 * A recorded decision, made again: the rule book of that time, the facts that it saw, and the code of now. What comes out has
 * to be what was decided then, and what the trace of the mail says. Pure.
 */

import { compileRuleSet } from '#domain/policy/compile.ts';
import { type DecisionView, decide, viewOfOne } from '#domain/policy/decide.ts';
import type { DecisionRecord } from '#domain/policy/decision-record.ts';
import { type EvaluatedRule, explainRules } from '#domain/policy/explain.ts';
import { directionOf, type RecipientFacts } from '#domain/policy/facts.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { effectiveFacts } from '#domain/policy/plan-commands.ts';
import { PERSON_UNKNOWN } from '#domain/policy/plan-uncertain.ts';
import { describeReasons, formatReason, type Reason } from '#domain/policy/reasons.ts';
import { serialiseFacts } from '#domain/policy/recorded-facts.ts';
import type { RuleSet } from '#domain/policy/rule-set.ts';
import { describePlan, type PlanResult } from '#node/admin/features/policy/rules/result-text.ts';

/** What the trace says of a recipient. */
export interface TracedDecision {
  readonly recipient: string;
  readonly rule: string | null;
  /** Absent: no rules decided, such as when an operator returned the mail. */
  readonly ruleBook?: DecisionRecord['ruleBooks'][number] | undefined;
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Reason[] | undefined;
}

/** One thing that is not as it was. */
export interface ReplayDifference {
  readonly what: 'rule' | 'result' | 'reasons' | 'details' | 'trace';
  readonly before: string;
  readonly now: string;
}

export interface ReplayedDecision extends PlanResult {
  readonly recipient: string;
  readonly atMs: number;
  /** Of the log. */
  readonly position: string;
  readonly ruleBook: DecisionRecord['ruleBooks'][number];
  readonly rule: string | null;
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Reason[] | undefined;
  /** Empty: the same decision. Anything else is a fault of the gateway. */
  readonly differences: readonly ReplayDifference[];
  /** Each rule that was asked, with its conditions and what they saw; empty where no rule is asked. */
  readonly asked: readonly EvaluatedRule[];
}

/** Rule books by the log position of their publication. */
export type BooksByPosition = ReadonlyMap<string, RuleSet>;

/** `traced`: the recipients to look at; left out are those whose decision is not in the record. */
export function replayDecision(
  record: DecisionRecord,
  books: BooksByPosition,
  traced: readonly TracedDecision[],
): ReplayedDecision[] {
  const { view, plans, atMs, position, ruleBooks } = record;
  const compiled = new Map([...books].map(([at, book]) => [at, compileRuleSet(book)]));
  return traced.flatMap((trace) => {
    const index = view.recipients.findIndex(({ address }) => address === trace.recipient);
    const recipient = view.recipients[index];
    const then = plans[index];
    const ruleBook = ruleBooks[index];
    const book = compiled.get(ruleBook?.position ?? '');
    const isOther = trace.ruleBook !== undefined && trace.ruleBook.position !== ruleBook?.position;
    if (!recipient || !then || !ruleBook || !book || isOther) return [];
    const [now] = decide(() => book, viewOfOne(view, recipient));
    const { rule, reasons } = now!;
    return {
      ...{ recipient: trace.recipient, atMs, position, ruleBook, rule },
      ...describeReasons(reasons),
      ...describePlan(now!),
      differences: differencesOf(then, now!, trace),
      asked: askedRules(book.book, { ...view, mail: effectiveFacts(view.mail, now!) }, recipient),
    };
  });
}

function askedRules(book: RuleSet, view: DecisionView, recipient: RecipientFacts): EvaluatedRule[] {
  const { mail, past, isPortalCopy } = view;
  // Neither is asked of any rule.
  if (isPortalCopy || directionOf(mail.zone, recipient.isOurs) === 'relay') return [];
  return explainRules(book, mail, recipient, past);
}

/** The plan without its explanatory texts, whose wording may change between versions. */
function withoutWording({ reasons: _, awaitsLookup, inDoubt, end, ...plan }: RecipientPlan): RecipientPlan {
  const isUnknown = end.kind === 'hold' && inDoubt && end.reason.startsWith(`${PERSON_UNKNOWN}:`);
  return {
    ...plan,
    end: isUnknown ? { ...end, reason: PERSON_UNKNOWN } : end,
    ...(inDoubt && { inDoubt: { ...inDoubt, why: '' } }),
    ...(awaitsLookup && { awaitsLookup: 'yes' }),
    reasons: [],
  };
}

const textOf = (reasons: readonly Reason[]): string => reasons.map(formatReason).join('; ');

function differencesOf(then: RecipientPlan, now: RecipientPlan, trace: TracedDecision): ReplayDifference[] {
  const [recorded, replayed] = [withoutWording(then), withoutWording(now)];
  // Earlier versions recorded English text instead of codes. Only their trace can be compared with it.
  const expected = then.reasons.some((one) => typeof one === 'string') ? then.reasons : now.reasons;
  const pairs: [ReplayDifference['what'], string, string][] = [
    ['rule', then.rule ?? '', now.rule ?? ''],
    ['result', describePlan(recorded).result, describePlan(replayed).result],
    ['reasons', textOf(then.reasons), textOf(expected)],
    ['details', serialiseFacts(recorded), serialiseFacts(replayed)],
  ];
  if (trace.ruleBook) {
    // Later stages append their own reasons to those of the decision.
    const traced = (trace.reasonCodes ?? trace.reasons).slice(0, expected.length);
    pairs.push(['trace', trace.rule ?? '', now.rule ?? '']);
    pairs.push(['trace', textOf(traced), textOf(expected)]);
  }
  const differing = pairs.filter(([, before, after]) => before !== after);
  // The whole plan differs, too, where a part of it does.
  const relevant = differing.length > 1 ? differing.filter(([what]) => what !== 'details') : differing;
  return relevant.map(([what, before, after]) => ({ what, before, now: after }));
}
