/**
 * Stage `plan`, and the record of what it saw, for a replay of the decision and for drafts that are tried on old mail
 * (node/storage/decisions/). The record leaves the worker beside the report of the mail, never in it.
 */
import { type DecisionRecord, decideWatched, decisionText } from '#domain/policy/decision-record.ts';
import type { RecipientPlan } from '#domain/policy/plan.ts';
import { RULE_BOOK_SCHEMA } from '#domain/policy/rule-book-record.ts';
import { type Known, type MaybeOpened, planMail, viewOf } from './decision.ts';
import { ruleBookOf } from './facts.ts';
import type { PolicySnapshot } from './rule-books.ts';

const RECORD_CHARS_MAX = 2 * 1024 * 1024; // A mail to a thousand recipients has half of it.

interface DecidedMail {
  readonly plans: readonly RecipientPlan[];
  /** Null: none is kept, or it cannot be made. */
  readonly record: string | null;
}

export function decideMail(
  mail: MaybeOpened,
  { facts, policyOf }: Known<PolicySnapshot>,
  records: boolean,
): DecidedMail {
  const bookOf = (recipient: string): PolicySnapshot['book'] => policyOf(recipient).book;
  if (!records) return { plans: planMail(mail, bookOf), record: null };
  const view = viewOf(mail);
  const deciding = new Set(view.recipients.map(({ address }) => policyOf(address)));
  const fields = [...deciding].flatMap((policy) => [...policy.fields]);
  const decided = decideWatched(bookOf, view, [...fields, ...facts.draftFields]);
  const record = textOf({
    spoolId: mail.header.spoolId,
    atMs: Date.now(),
    position: facts.position,
    words: RULE_BOOK_SCHEMA,
    ruleBooks: view.recipients.map(({ address }) => ruleBookOf(facts, address)),
    ...decided,
  });
  return { plans: decided.plans, record };
}

/** No mail waits or fails for its record. */
function textOf(record: DecisionRecord): string | null {
  try {
    const text = decisionText(record);
    return text.length > RECORD_CHARS_MAX ? null : text;
  } catch {
    return null;
  }
}
