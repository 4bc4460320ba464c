/** The rules that were published at one position of the log. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { RuleBook } from '#domain/policy/rule-book.ts';
import { RULE_BOOK_STREAM, type RuleBookEvent, ruleBookDecider } from '#domain/policy/rule-book-record.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export async function ruleSetAt(ledger: Pick<LedgerPort, 'read'>, position: string): Promise<RuleBook> {
  const [event] = await ledger.read(BigInt(position), 1);
  const isRules = event?.stream === RULE_BOOK_STREAM || event?.stream.startsWith(`${RULE_BOOK_STREAM}/`);
  const change = event && isRules ? decodeEvent<RuleBookEvent>(ruleBookDecider, event) : null;
  if (change?.type === 'RuleBookPublished') return change.book;
  throw new AdminRefusal('unavailable', `No rules were published at position ${position} of the log.`);
}
