/** Counts the messages that each rule decided, across all gateways. */

import { MONITOR_EFFECTS, type MonitorEffect } from '#domain/policy/planning/monitor-rules.ts';
import type { QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX } from '#node/history/traces/queries/trace-query.ts';
import { offsetDuplicateHits, type RuleHitCount } from '#node/history/traces/search-index/rule-hits.ts';

interface MessageCount {
  readonly messages: number;
  /** Whether the actual number is higher than `messages`. */
  readonly isCapped: boolean;
}

export interface RuleHits {
  /** The start of the period. */
  readonly sinceMs: number;
  /** For each published rule, the number of messages that it decided. */
  readonly rules: readonly (MessageCount & {
    readonly rule: string;
    /** The messages that it matched in monitor mode, by what it would have done. Absent if there are none. */
    readonly monitored?: readonly (MessageCount & { readonly effect: MonitorEffect })[];
  })[];
  /** Gateways that did not respond, and whose messages are missing. */
  readonly silent: readonly string[];
}

const HITS_TIMEOUT_MS = 10_000;

/** The counts of all gateways, with corrections for the messages that several of them have handled. */
export async function loadClusterHits(
  queryGateways: QueryGateways,
  sinceMs: number,
): Promise<{ hits: RuleHitCount[]; silent: string[] }> {
  const responses = await queryGateways({ ask: 'rule-hits', sinceMs }, HITS_TIMEOUT_MS);
  const hits = responses.flatMap(({ sources }) => sources?.[0]?.hits ?? []);
  const silent = responses.filter(({ sources }) => !sources?.[0]?.hits).map(({ name }) => name);
  const counted = responses.filter(({ sources }) => sources?.[0]?.hits);
  if (counted.length < 2) return { hits, silent };
  const adopted = [...new Set(responses.flatMap(({ sources }) => sources?.[0]?.adopted ?? []))];
  while (adopted.length > 0) {
    const partResponses = await queryGateways(
      { ask: 'parts', spoolIds: adopted.splice(0, ROWS_MAX) },
      HITS_TIMEOUT_MS,
    );
    const sources = partResponses.flatMap(({ node, sources: responseSources }) =>
      (responseSources ?? []).map(({ of, mails }) => ({ owner: of ?? node, mails })),
    );
    // One record per message and counted gateway, however many gateways hold a copy of it.
    const mails = [...new Set(counted.map(({ node }) => node))].flatMap((node) => {
      const records = sources.flatMap(({ owner, mails: found }) => (owner === node ? found : []));
      return [...new Map(records.map((mail) => [mail.spoolId, mail])).values()];
    });
    for (const duplicates of Map.groupBy(mails, ({ spoolId }) => spoolId).values())
      hits.push(...offsetDuplicateHits(duplicates.map(({ parts }) => parts)));
  }
  return { hits, silent };
}

export function summariseRuleHits(rule: string, hits: readonly RuleHitCount[]): RuleHits['rules'][number] {
  const countHits = (effect?: MonitorEffect): MessageCount => {
    const matching = hits.filter((hit) => hit.effect === effect);
    const messages = matching.reduce((sum, hit) => sum + hit.messages, 0);
    return { messages, isCapped: matching.some(({ isCapped }) => isCapped) };
  };
  const monitored = MONITOR_EFFECTS.map((effect) => ({ effect, ...countHits(effect) })).filter(
    ({ messages }) => messages > 0,
  );
  return { rule, ...countHits(), ...(monitored.length > 0 && { monitored }) };
}
