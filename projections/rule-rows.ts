/** The rule books as rows of the gateway's state: one for each rule, so that a difference names the rule and who changed it. */
import type { RuleBook } from '#domain/policy/rule-book.ts';
import type { ReadModels } from './read-models.ts';
import type { StateRow } from './state-row.ts';

/** Rows are asked for after every event, and a book may have thousands of rules. */
const KNOWN = new WeakMap<RuleBook, readonly StateRow[]>();

const booksOf = (models: ReadModels) =>
  [null, ...models.organisations.names()].map((owner) => ({ owner, ...models.policy.of(owner) }));

/** A rule of an organisation's own book is `town: Board`. `follows` changes only for the neighbours of a rule that moves. */
export function ruleRows(models: ReadModels): StateRow[] {
  return booksOf(models).flatMap(({ owner, published }) => {
    if (!published) return [];
    const { rules } = published.book;
    const rows =
      KNOWN.get(published.book) ??
      rules.map(({ name, ...rule }, place) => ({
        ...rule,
        id: owner === null ? name : `${owner}: ${name}`,
        follows: rules[place - 1]?.name ?? null,
      }));
    KNOWN.set(published.book, rows);
    return rows;
  });
}

/** What a book has beside its rules: lists, commands, switches, and whether a draft waits. The common one is `*`. */
export function bookRows(models: ReadModels): StateRow[] {
  return booksOf(models).flatMap(({ owner, published, draft }) => {
    if (!published && !draft) return [];
    const { rules: _, version: __, ...rest } = published?.book ?? {};
    return [
      {
        ...rest,
        id: owner ?? '*',
        draftSavedAtMs: draft?.savedAtMs ?? null,
        draftInForceAtMs: draft?.schedule?.fromMs ?? null,
      },
    ];
  });
}
