/**
 * The record of a decision: all that it saw and what came of it, so that it can be made again, with the same rule book or with
 * another one. Pure.
 *
 * It holds subjects, names of attachments and what is known of people: it lies sealed (node/storage/decisions/). Never a body.
 */
import type { Condition } from './condition.ts';
import { type DecisionView, decide, type RuleSetFor } from './decide.ts';
import type { RecipientPlan } from './plan.ts';
import { parseFacts, recordingFacts, serialiseFacts } from './recorded-facts.ts';
import type { RuleSet } from './rule-set.ts';

export interface DecisionRecord {
  readonly spoolId: string;
  readonly atMs: number;
  /** Of the log. */
  readonly position: string;
  /** Schema of the newest rule book that the program knew: newer words may ask for facts that it had not. */
  readonly words: number;
  readonly view: DecisionView;
  /** For each recipient whose rules decided, and the log position of their publication. */
  readonly ruleBooks: readonly { readonly organisation: string; readonly position: string }[];
  /** For each recipient. */
  readonly plans: readonly RecipientPlan[];
}

/** Decides, and remembers what was asked. `fields`: of the header, that another book may ask for. */
export function decideAndRecord(
  ruleSetFor: RuleSetFor,
  view: DecisionView,
  fields: Iterable<string>,
): Pick<DecisionRecord, 'view' | 'plans'> {
  const mail = recordingFacts(view.mail);
  const recipients = view.recipients.map(recordingFacts);
  const watched = { ...view, mail, recipients, others: (view.others ?? []).map(recordingFacts) };
  for (const name of fields) mail.header(name);
  return { view: watched, plans: decide(ruleSetFor, inAnyCase(watched)) };
}

export const serialiseDecision = (record: DecisionRecord): string => serialiseFacts(record);

/** Functions of its facts throw `NotRecorded` for what was not asked then. */
export function parseDecision(text: string): DecisionRecord {
  const record = parseFacts(text) as DecisionRecord;
  return { ...record, view: inAnyCase(record.view) };
}

/** Fields of a header are recorded under one name each, however a rule writes it. */
function inAnyCase(view: DecisionView): DecisionView {
  const { mail } = view;
  return { ...view, mail: { ...mail, header: (name) => mail.header(name.toLowerCase()) } };
}

/** Header fields that the rules ask for, lower case. */
export function referencedFields({ rules }: RuleSet): Set<string> {
  return new Set(rules.flatMap(({ when }) => fieldsIn(when)).map((name) => name.toLowerCase()));
}

function fieldsIn(condition: Condition): string[] {
  if ('all' in condition) return condition.all.flatMap(fieldsIn);
  if ('any' in condition) return condition.any.flatMap(fieldsIn);
  if ('not' in condition) return fieldsIn(condition.not);
  return 'header' in condition ? [condition.header.name] : [];
}
