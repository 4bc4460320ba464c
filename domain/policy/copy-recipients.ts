/** Who gets something of a mail beside its recipients: copies, forwarded mail, alerts. */
import type { RuleSet } from './rule-set.ts';

/** Addresses as the book writes them, each once. */
export function copyRecipients(book: RuleSet): string[] {
  const found = book.rules
    .flatMap(({ passes }) => passes)
    .flatMap(({ deliverTo, actions }) => [
      ...(deliverTo === undefined ? [] : [deliverTo]),
      ...actions.flatMap((action) => (action.do === 'forward' || action.do === 'alert' ? action.to : [])),
    ]);
  return [...new Set(found)];
}
