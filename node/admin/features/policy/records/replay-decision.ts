/**
 * A recorded decision, made again: the rule book of that time, the facts that it saw, and the code of now. What comes out has
 * to be what was decided then, and what the trace of the mail says. Pure.
 */
import { compileRuleBook } from '#domain/policy/compile.ts';
import { type DecisionView, decide, viewOfOne } from '#domain/policy/decide.ts';
import type { DecisionRecord } from '#domain/policy/decision-record.ts';
import { type AskedRule, explainRules } from '#domain/policy/explain.ts';
import { directionOf, type RecipientFacts } from '#domain/policy/facts.ts';
import { mailAsAsked } from '#domain/policy/obeyed-commands.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { factsText } from '#domain/policy/recorded-facts.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import { resultText } from '#node/admin/features/policy/rules/result-text.ts';

/** What the trace says of a recipient. */
export interface TracedDecision {
  readonly recipient: string;
  readonly rule: string | null;
  /** Absent: no rules decided, such as when an operator returned the mail. */
  readonly ruleBook?: DecisionRecord['ruleBooks'][number] | undefined;
  readonly reasons: readonly string[];
}

/** One thing that is not as it was. */
export interface ReplayDifference {
  readonly what: 'rule' | 'result' | 'reasons' | 'details' | 'trace';
  readonly before: string;
  readonly now: string;
}

export interface ReplayedDecision {
  readonly recipient: string;
  readonly atMs: number;
  /** Of the log. */
  readonly position: string;
  readonly ruleBook: DecisionRecord['ruleBooks'][number];
  readonly rule: string | null;
  /** As the dry run says it. */
  readonly result: string;
  readonly reasons: readonly string[];
  /** Empty: the same decision. Anything else is a fault of the gateway. */
  readonly differences: readonly ReplayDifference[];
  /** Each rule that was asked, with its conditions and what they saw; empty where no rule is asked. */
  readonly asked: readonly AskedRule[];
}

/** Rule books by the log position of their publication. */
export type BooksByPosition = ReadonlyMap<string, RuleBook>;

/** `traced`: the recipients to look at; left out are those whose decision is not in the record. */
export function replayDecision(
  record: DecisionRecord,
  books: BooksByPosition,
  traced: readonly TracedDecision[],
): ReplayedDecision[] {
  const { view, plans, atMs, position, ruleBooks } = record;
  const compiled = new Map([...books].map(([at, book]) => [at, compileRuleBook(book)]));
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
      ...{ recipient: trace.recipient, atMs, position, ruleBook, rule, reasons },
      result: resultText(now!),
      differences: differencesOf(then, now!, trace),
      asked: askedRules(book.book, { ...view, mail: mailAsAsked(view.mail, now!) }, recipient),
    };
  });
}

function askedRules(book: RuleBook, view: DecisionView, recipient: RecipientFacts): AskedRule[] {
  const { mail, past, isPortalCopy } = view;
  // Neither is asked of any rule.
  if (isPortalCopy || directionOf(mail.zone, recipient.isOurs) === 'relay') return [];
  return explainRules(book, mail, recipient, past);
}

function differencesOf(then: RecipientPlan, now: RecipientPlan, trace: TracedDecision): ReplayDifference[] {
  const pairs: [ReplayDifference['what'], string, string][] = [
    ['rule', then.rule ?? '', now.rule ?? ''],
    ['result', resultText(then), resultText(now)],
    ['reasons', then.reasons.join('; '), now.reasons.join('; ')],
    ['details', factsText(then), factsText(now)],
  ];
  if (trace.ruleBook) {
    // What came after the decision stands behind its reasons.
    const reasons = trace.reasons.slice(0, now.reasons.length);
    pairs.push(['trace', trace.rule ?? '', now.rule ?? '']);
    pairs.push(['trace', reasons.join('; '), now.reasons.join('; ')]);
  }
  const differing = pairs.filter(([, before, after]) => before !== after);
  // The whole plan differs, too, where a part of it does.
  const told = differing.length > 1 ? differing.filter(([what]) => what !== 'details') : differing;
  return told.map(([what, before, after]) => ({ what, before, now: after }));
}
