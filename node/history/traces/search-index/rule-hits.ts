/**
 * Counts the messages that each rule decided or monitored, from the trace index's terms `hit!<organisation> <rule>` and
 * `monitored!<organisation> <effect> <rule>`. The term `origin!elsewhere` marks the messages that this gateway decided
 * but did not receive, which another gateway may count too.
 */
import { z } from 'zod';
import { formatTimeKey, spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import { extractSearchTerms } from '#node/history/traces/model/message-terms.ts';
import type { MessageRecords } from '#node/history/traces/model/trace-records.ts';
import { termPrefix, toTerm } from '#node/history/traces/model/trace-terms.ts';
import type { Store } from './trace-postings.ts';

const MESSAGES_MAX = 100_000; // Per rule, which takes a fraction of a second.
const ADOPTED_MAX = 10_000; // Their records are fetched from every gateway.
const KEYS_PER_READ = 1000;

export const ruleHitCountSchema = z.object({
  organisation: z.string(),
  /** In lower case, like every term. */
  rule: z.string(),
  /** Set for matches in monitor mode: what the rule would have done. */
  effect: z.string().optional(),
  messages: z.number(),
  /** Whether counting stopped at the limit. */
  isCapped: z.boolean(),
});
export type RuleHitCount = z.infer<typeof ruleHitCountSchema>;

export const countRuleHits = async (store: Store, sinceMs: number): Promise<RuleHitCount[]> => [
  ...(await countTerms(store, 'hit', sinceMs)),
  ...(await countTerms(store, 'monitored', sinceMs)),
];

/** The spool IDs of the newest messages that this gateway decided but did not receive. */
export async function listAdoptedSince(store: Store, sinceMs: number): Promise<string[]> {
  const prefix = termPrefix(toTerm('origin', 'elsewhere'));
  const range = { gte: prefix + formatTimeKey(sinceMs), lt: `${prefix}\uffff` };
  const keys = await store.keys({ ...range, reverse: true, limit: ADOPTED_MAX }).all();
  return keys.map((key) => spoolIdFromTimeKey(key.slice(prefix.length)));
}

/** Takes each gateway's records of one message. Returns a negative count for every hit that repeats another gateway's. */
export function offsetDuplicateHits(records: readonly MessageRecords[]): RuleHitCount[] {
  if (records.length < 2) return [];
  return records
    .flatMap((parts) => [...extractSearchTerms(parts)].filter((term) => /^(?:hit|monitored)!/.test(term)))
    .filter((term, index, terms) => terms.indexOf(term) < index)
    .map((term) => ({ ...parseTerm(term), messages: -1, isCapped: false }));
}

function parseTerm(term: string): Pick<RuleHitCount, 'organisation' | 'effect' | 'rule'> {
  const [organisation = '', ...words] = term.slice(term.indexOf('!') + 1).split(' ');
  const monitored = term.startsWith('monitored!') && { effect: words.shift() };
  return { organisation, ...monitored, rule: words.join(' ') };
}

async function countTerms(
  store: Store,
  field: 'hit' | 'monitored',
  sinceMs: number,
): Promise<RuleHitCount[]> {
  const prefix = `term!${field}!`;
  const counts: RuleHitCount[] = [];
  const end = `term!${field}"`; // `"` is the character after `!`.
  let lowerBound = prefix;
  for (;;) {
    const [first] = await store.keys({ gt: lowerBound, lt: end, limit: 1 }).all();
    if (first === undefined) return counts;
    const term = first.slice(0, first.indexOf('\u0000'));
    lowerBound = `${term}\u0001`;
    const messages = await countKeys(store, `${term}\u0000${formatTimeKey(sinceMs)}`, lowerBound);
    if (messages === 0) continue;
    counts.push({ ...parseTerm(term.slice('term!'.length)), messages, isCapped: messages === MESSAGES_MAX });
  }
}

async function countKeys(store: Store, gte: string, lt: string): Promise<number> {
  const keys = store.keys({ gte, lt, limit: MESSAGES_MAX });
  try {
    let count = 0;
    for (;;) {
      const batch = await keys.nextv(KEYS_PER_READ);
      if (batch.length === 0) return count;
      count += batch.length;
    }
  } finally {
    await keys.close();
  }
}
