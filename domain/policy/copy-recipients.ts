/** Who gets something of a mail beside its recipients: copies, forwarded mail, alerts. */
import type { RuleBook } from './rule-set.ts';

/** Addresses as the book writes them, each once. */
export function otherReaders(book: RuleBook): string[] {
  const found = book.rules
    .flatMap(({ passes }) => passes)
    .flatMap(({ deliverTo, actions }) => [
      ...(deliverTo === undefined ? [] : [deliverTo]),
      ...actions.flatMap((action) => (action.do === 'forward' || action.do === 'alert' ? action.to : [])),
    ]);
  return [...new Set(found)];
}
