/**
 * The record of a decision: its input and its result, so that it can be replayed with the same or another rule set.
 * Pure.
 *
 * A record contains subjects, attachment names and directory data, so it is stored encrypted (node/storage/decisions/).
 * It never contains a message body.
 */
import { flattenConditions } from '../conditions/condition.ts';
import { parseFacts, recordingFacts, serialiseFacts } from '../recorded-facts.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { type DecisionView, decideWithFloors, type RuleSetLookup } from './decide.ts';
import type { Floor } from './floor.ts';
import type { RecipientPlan } from './plan.ts';

export interface DecisionRecord {
  readonly spoolId: string;
  readonly atMs: number;
  /** The event log position. */
  readonly position: string;
  /** The newest rule set schema that the recording version supported. Newer conditions may need facts that it did not record. */
  readonly words: number;
  readonly view: DecisionView;
  /** Per recipient: the organisation whose rules applied, and the log position at which they were published. */
  readonly ruleBooks: readonly { readonly organisation: string; readonly position: string }[];
  /** One per recipient. */
  readonly plans: readonly RecipientPlan[];
}

/**
 * Decides, and records which facts were read. `fields` lists further header fields to record because another rule set
 * may test them. `floors` has one per recipient, and is not part of the record.
 */
export function decideAndRecord(
  ruleSetFor: RuleSetLookup,
  view: DecisionView,
  fields: Iterable<string>,
): Pick<DecisionRecord, 'view' | 'plans'> & { readonly floors: readonly Floor[] } {
  const mail = recordingFacts(view.mail);
  const recipients = view.recipients.map(recordingFacts);
  const recording = { ...view, mail, recipients, others: (view.others ?? []).map(recordingFacts) };
  for (const name of fields) mail.header(name);
  const decisions = decideWithFloors(ruleSetFor, withLowerCaseHeaders(recording));
  return {
    view: recording,
    plans: decisions.map(({ plan }) => plan),
    floors: decisions.map(({ floor }) => floor),
  };
}

export function serialiseDecision(record: DecisionRecord): string {
  const { spoolId, atMs, position, words, ruleBooks, view, plans } = record;
  return serialiseFacts({ spoolId, atMs, position, words, ruleBooks, view, plans, combinesRules: true });
}

/** Function-valued facts throw `NotRecordedError` for arguments that were not recorded. */
export function parseDecision(text: string): DecisionRecord {
  const { combinesRules, ...record } = parseFacts(text) as DecisionRecord & { combinesRules?: true };
  const { view } = record;
  const mail = combinesRules ? view.mail : { ...view.mail, isFirstMatchOnly: true };
  return { ...record, view: withLowerCaseHeaders({ ...view, mail }) };
}

/** Records each header field under its lower-case name, however a rule spells it. */
function withLowerCaseHeaders(view: DecisionView): DecisionView {
  const { mail } = view;
  return { ...view, mail: { ...mail, header: (name) => mail.header(name.toLowerCase()) } };
}

/** The header fields that the rules test, in lower case. Disabled rules count, so that enabling one can be previewed. */
export function referencedFields({ rules }: RuleSet): Set<string> {
  const conditions = rules.flatMap(({ when }) => flattenConditions(when));
  return new Set(
    conditions.flatMap((condition) => ('header' in condition ? [condition.header.name.toLowerCase()] : [])),
  );
}
