/** Header fields that a rule book asks about. */
import { fieldsAskedBy } from '#domain/policy/decision-record.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';

const fieldsOfBooks = new WeakMap<RuleBook, readonly string[]>();

/** A large book takes long enough to be read once only. */
export function fieldsOf(book: RuleBook | undefined): readonly string[] {
  if (!book) return [];
  const known = fieldsOfBooks.get(book) ?? [...fieldsAskedBy(book)];
  fieldsOfBooks.set(book, known);
  return known;
}
