/**
 * Replays a recorded decision with the rule set and facts of that time, using the current code. The result must match
 * both the record and the message's trace. Pure.
 */

import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import { type EvaluatedRule, explainRules } from '#domain/policy/analysis/explain.ts';
import { getDirection, type RecipientFacts } from '#domain/policy/facts.ts';
import { type DecisionView, decide, singleRecipientView } from '#domain/policy/planning/decide.ts';
import type { DecisionRecord } from '#domain/policy/planning/decision-record.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { parseQuarantineReason, USER_UNKNOWN } from '#domain/policy/planning/quarantine-reason.ts';
import { describePlan, type PlanResult } from '#domain/policy/planning/result-text.ts';
import { rewordUnappliedSteps } from '#domain/policy/planning/unapplied-steps.ts';
import { effectiveFacts } from '#domain/policy/planning/variants.ts';
import { describeReasons, formatReason, type Reason } from '#domain/policy/reasons.ts';
import { serialiseFacts } from '#domain/policy/recorded-facts.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';

/** A recipient's decision as shown in the trace. */
export interface TracedDecision {
  readonly recipient: string;
  readonly rule: string | null;
  /** The rule set that decided. Absent if no rules applied, for example when an operator bounced the message. */
  readonly ruleBook?: DecisionRecord['ruleBooks'][number] | undefined;
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Reason[] | undefined;
}

/** One difference between the original decision and the replay. `what` names the part that differs. */
export interface ReplayDifference {
  readonly what: 'rule' | 'result' | 'reasons' | 'details' | 'trace';
  readonly before: string;
  readonly now: string;
}

export interface ReplayedDecision extends PlanResult {
  readonly recipient: string;
  readonly atMs: number;
  /** The event log position at the time of the decision. */
  readonly position: string;
  /** The rule set that decided. */
  readonly ruleBook: DecisionRecord['ruleBooks'][number];
  readonly rule: string | null;
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Reason[] | undefined;
  /** Empty if the decision is the same. Any difference indicates a bug in the gateway. */
  readonly differences: readonly ReplayDifference[];
  /** Each evaluated rule, with its conditions and their inputs. Empty if no rule is evaluated. */
  readonly asked: readonly EvaluatedRule[];
}

/** Rule sets by the event log position of their publication. */
export type RuleSetsByPosition = ReadonlyMap<string, RuleSet>;

/** Replays the decisions for the recipients in `traced`, omitting those that are not in the record. */
export function replayDecision(
  record: DecisionRecord,
  ruleSets: RuleSetsByPosition,
  traced: readonly TracedDecision[],
): ReplayedDecision[] {
  const { view, plans, atMs, position, ruleBooks } = record;
  const compiled = new Map(
    [...ruleSets].map(([ruleSetPosition, ruleSet]) => [ruleSetPosition, compileRuleSet(ruleSet)]),
  );
  return traced.flatMap((trace) => {
    const index = view.recipients.findIndex(({ address }) => address === trace.recipient);
    const recipient = view.recipients[index];
    const original = plans[index];
    const ruleBook = ruleBooks[index];
    const ruleSet = compiled.get(ruleBook?.position ?? '');
    const usedOtherRuleSet = trace.ruleBook !== undefined && trace.ruleBook.position !== ruleBook?.position;
    if (!recipient || !original || !ruleBook || !ruleSet || usedOtherRuleSet) return [];
    const replayedPlan = decide(() => ruleSet, singleRecipientView(view, recipient))[0]!;
    const { rule, reasons } = replayedPlan;
    return {
      recipient: trace.recipient,
      atMs,
      position,
      ruleBook,
      rule,
      ...describeReasons(reasons),
      ...describePlan(replayedPlan),
      differences: findDifferences(original, replayedPlan, trace),
      asked: listEvaluatedRules(
        ruleSet.source,
        { ...view, mail: effectiveFacts(view.mail, replayedPlan) },
        recipient,
        rule,
      ),
    };
  });
}

function listEvaluatedRules(
  ruleSet: RuleSet,
  view: DecisionView,
  recipient: RecipientFacts,
  decidedBy: string | null,
): EvaluatedRule[] {
  const { mail, past, isPortalCopy } = view;
  // No rules are evaluated for either of these.
  if (isPortalCopy || getDirection(mail.zone, recipient.isOurs) === 'relay') return [];
  return explainRules(ruleSet, mail, recipient, past, decidedBy);
}

/** The plan without its explanatory texts, whose wording may change between versions. */
function withoutWording({ reasons: _, awaitsLookup, inDoubt, end, ...plan }: RecipientPlan): RecipientPlan {
  const isUnknown =
    end.kind === 'hold' && inDoubt && parseQuarantineReason(end.reason) === 'directory-pending';
  return {
    ...plan,
    end: isUnknown ? { ...end, reason: USER_UNKNOWN } : end,
    ...(inDoubt && { inDoubt: { ...inDoubt, why: '' } }),
    ...(awaitsLookup && { awaitsLookup: 'yes' }),
    reasons: [],
  };
}

const formatReasons = (reasons: readonly Reason[]): string => reasons.map(formatReason).join('; ');

/** The order of a plan's fields may change between versions. */
const serialiseSorted = (plan: RecipientPlan): string =>
  new TextDecoder().decode(canonicalJson(JSON.parse(serialiseFacts(plan))));

/** Release 1.0.0 left these steps out of some explanations. */
const OPTIONAL_STEP = /^step\.(?:rule$|released|conversationHidesSubject$)/;

/**
 * The order of the steps may change between versions. The earliest versions recorded English text instead of codes, which can
 * only be compared with the trace.
 */
function areReproduced(recorded: readonly Reason[], replayed: readonly Reason[]): boolean {
  if (recorded.some((step) => typeof step === 'string')) return true;
  const recordedTexts = recorded.map(formatReason);
  const isOmitted = (step: Reason): boolean =>
    typeof step !== 'string' && OPTIONAL_STEP.test(step.code) && !recordedTexts.includes(formatReason(step));
  const replayedTexts = replayed.filter((step) => !isOmitted(step)).map(formatReason);
  return recordedTexts.toSorted().join('\n') === replayedTexts.toSorted().join('\n');
}

function findDifferences(
  original: RecipientPlan,
  replayedPlan: RecipientPlan,
  trace: TracedDecision,
): ReplayDifference[] {
  const recorded = withoutWording(original);
  const replayed = withoutWording(replayedPlan);
  // Reasons that count as reproduced are compared in their recorded form, so that they show no difference.
  const expected = areReproduced(original.reasons, replayedPlan.reasons)
    ? original.reasons
    : replayedPlan.reasons;
  const pairs: [ReplayDifference['what'], string, string][] = [
    ['rule', original.rule ?? '', replayedPlan.rule ?? ''],
    ['result', describePlan(recorded).result, describePlan(replayed).result],
    ['reasons', formatReasons(original.reasons), formatReasons(expected)],
    ['details', serialiseSorted(recorded), serialiseSorted(replayed)],
  ];
  if (trace.ruleBook) {
    // Later stages append their own reasons to those of the decision, and reword the steps that were not applied.
    const planned = trace.reasonCodes ? rewordUnappliedSteps(expected, []) : expected;
    const traced = rewordUnappliedSteps(trace.reasonCodes ?? trace.reasons, []).slice(0, planned.length);
    pairs.push(['trace', trace.rule ?? '', replayedPlan.rule ?? '']);
    pairs.push(['trace', formatReasons(traced), formatReasons(planned)]);
  }
  const differing = pairs.filter(([, before, after]) => before !== after);
  // If a part of the plan differs, so does the whole; report only the part.
  const relevant = differing.length > 1 ? differing.filter(([field]) => field !== 'details') : differing;
  return relevant.map(([field, before, after]) => ({ what: field, before, now: after }));
}
