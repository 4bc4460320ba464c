/** Counts the messages that each rule decided, from the trace index's terms `hit!<organisation> <rule>`. */
import { z } from 'zod';
import { formatTimeKey } from './build-trace.ts';
import type { Store } from './trace-postings.ts';

const PREFIX = 'term!hit!';
const MESSAGES_MAX = 100_000; // Per rule, which takes a fraction of a second.
const KEYS_PER_READ = 1000;

export const ruleHitCountSchema = z.object({
  organisation: z.string(),
  /** In lower case, like every term. */
  rule: z.string(),
  messages: z.number(),
  /** Whether counting stopped at the limit. */
  isCapped: z.boolean(),
});
export type RuleHitCount = z.infer<typeof ruleHitCountSchema>;

export async function countRuleHits(store: Store, sinceMs: number): Promise<RuleHitCount[]> {
  const counts: RuleHitCount[] = [];
  for (let after = PREFIX; ; ) {
    const [first] = await store.keys({ gt: after, lt: 'term!hit"', limit: 1 }).all();
    if (first === undefined) return counts;
    const term = first.slice(0, first.indexOf('\u0000'));
    after = `${term}\u0001`;
    const messages = await countKeys(store, `${term}\u0000${formatTimeKey(sinceMs)}`, after);
    if (messages === 0) continue;
    const [organisation = '', ...words] = term.slice(PREFIX.length).split(' ');
    counts.push({ organisation, rule: words.join(' '), messages, isCapped: messages === MESSAGES_MAX });
  }
}

async function countKeys(store: Store, gte: string, lt: string): Promise<number> {
  const keys = store.keys({ gte, lt, limit: MESSAGES_MAX });
  try {
    let count = 0;
    for (let read = -1; read !== 0; count += read) read = (await keys.nextv(KEYS_PER_READ)).length;
    return count;
  } finally {
    await keys.close();
  }
}
