/**
 * Replays decisions, counts them by rule and tests the draft against past messages, using all gateways' decision records and the rule sets
 * in the event log.
 */

import { DAY_MS } from '#domain/kernel/time-units.ts';
import { MONITOR_EFFECTS, type MonitorEffect } from '#domain/policy/planning/monitor-rules.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { isErasedPlaceholder } from '#domain/users/erasure/scrub-record.ts';
import { loadRuleSetAt } from '#node/admin/features/policy/rules/policy-service.ts';
import type { RuleSetOwner } from '#node/admin/features/policy/rules/policy-types.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { requireKnownOrganisation } from '#node/admin/server/api/known-organisation.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { type Change, EFFECTS, getLosses, type Loss } from '#node/history/decisions/changed-decision.ts';
import type { RecordReader } from '#node/history/decisions/record-reader.ts';
import type { ReplayedDecision } from '#node/history/decisions/replay-decision.ts';
import type { DraftTestResult } from '#node/history/decisions/try-draft.ts';
import type { AccessRecord } from '#node/history/traces/model/trace-records.ts';
import { normaliseValue } from '#node/history/traces/model/trace-terms.ts';
import type { ClusterTraces, QueryGateways } from '#node/history/traces/queries/cluster-traces.ts';
import { ROWS_MAX } from '#node/history/traces/queries/trace-query.ts';
import { offsetDuplicateHits, type RuleHitCount } from '#node/history/traces/search-index/rule-hits.ts';
import type { Journal } from '#node/storage/trace/journal.ts';
import { assignToLatest, findRecords } from './find-records.ts';

export interface Replay {
  readonly spoolId: string;
  readonly recipients: readonly (ReplayedDecision & {
    /** The gateway that holds the record; empty on a standalone gateway. */
    readonly gateway: string;
  })[];
  /** Recipients whose decision was not recorded. */
  readonly missing: readonly string[];
  /** Gateways that did not respond, and may hold the missing records. */
  readonly silent: readonly string[];
}

export interface ComparedGroup extends Change {
  readonly recipients: number;
  /** How many of these recipients would first have needed a key lookup, whose result is unknown. */
  readonly looksForKey: number;
  /** The most recent examples. */
  readonly examples: readonly {
    readonly spoolId: string;
    readonly atMs: number;
    readonly recipient: string;
  }[];
}

export interface DraftComparison {
  /** Number of messages examined. */
  readonly mails: number;
  readonly recipients: number;
  /** When the oldest of them was decided; null if there are none. */
  readonly sinceMs: number | null;
  readonly changed: number;
  /** The number of recipients whose mail was encrypted, signed or scanned, and would be delivered without that protection. */
  readonly lost: Readonly<Record<Loss, number>>;
  /** Most important first. */
  readonly groups: readonly ComparedGroup[];
  /** Recipients for whom the draft needs a fact that was not recorded, grouped by that fact (`asked`). */
  readonly unknown: readonly { readonly asked: string; readonly recipients: number }[];
  /** Gateways that did not respond, and whose messages are missing. */
  readonly silent: readonly string[];
  /** `protect.decisionsKeptDays` of this gateway. */
  readonly keptDays: number;
}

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

const HITS_DAYS = 7;
const EXAMPLES_MAX = 5;
const GROUPS_MAX = 200; // More than anyone reads; the totals still cover all groups.

/** Merges the gateways' results of testing a draft, keeping the newest messages overall. Pure. */
export function mergeDraftResults(
  gatewayResults: readonly DraftTestResult[],
  mailsMax: number,
): Omit<DraftComparison, 'silent' | 'keptDays'> {
  const results = deduplicate(gatewayResults);
  const mails = results
    .flatMap((result) => result.mails)
    .sort(([a], [b]) => b - a)
    .slice(0, mailsMax);
  const sinceMs = mails.at(-1)?.[0] ?? null;
  const isInRange = ({ atMs }: { readonly atMs: number }): boolean => sinceMs !== null && atMs >= sinceMs;
  const { groups, changed, lost } = groupChanges(results, isInRange);
  const unknown = new Map<string, number>();
  for (const { asked: fact } of results.flatMap((result) => result.unknown).filter(isInRange))
    unknown.set(fact, (unknown.get(fact) ?? 0) + 1);
  return {
    mails: mails.length,
    recipients: mails.reduce((sum, [, recipients]) => sum + recipients, 0),
    sinceMs,
    changed,
    lost,
    groups: groups.sort(byImportance).slice(0, GROUPS_MAX),
    unknown: [...unknown].map(([fact, recipients]) => ({ asked: fact, recipients })),
  };
}

/** Groups the changed recipients by what changes for them, and counts them. */
function groupChanges(
  results: readonly DraftTestResult[],
  isInRange: (entry: { readonly atMs: number }) => boolean,
) {
  const groups = new Map<string, ComparedGroup>();
  let changed = 0;
  const lost = { encryption: 0, signature: 0, scan: 0 };
  for (const { changes, changed: changedRecipients } of results) {
    for (const { change: index, looksForKey, ...example } of changedRecipients.filter(isInRange)) {
      const change = changes[index]!;
      // The group key omits the message codes, which gateways of earlier versions do not send.
      const { effect, from, to } = change;
      const loses = getLosses(change);
      for (const loss of loses) lost[loss] += 1;
      const key = JSON.stringify([effect, loses, from.rule, from.result, to.rule, to.result]);
      const group = groups.get(key) ?? { ...change, loses, recipients: 0, looksForKey: 0, examples: [] };
      groups.set(key, {
        ...group,
        recipients: group.recipients + 1,
        looksForKey: group.looksForKey + (looksForKey ? 1 : 0),
        examples: newestExamples([...group.examples, example]),
      });
      changed += 1;
    }
  }
  return { groups: [...groups.values()], changed, lost };
}

/** A message that was handed over has records on several gateways. The one with the first decision keeps it. */
function deduplicate(gatewayResults: readonly DraftTestResult[]): DraftTestResult[] {
  const earliest = new Map<string, { readonly atMs: number; readonly result: DraftTestResult }>();
  for (const result of gatewayResults)
    for (const [atMs, , spoolId] of result.mails)
      if (spoolId !== undefined && atMs < (earliest.get(spoolId)?.atMs ?? Number.POSITIVE_INFINITY))
        earliest.set(spoolId, { atMs, result });
  return gatewayResults.map((result) => {
    const isOwner = (spoolId = ''): boolean => (earliest.get(spoolId)?.result ?? result) === result;
    return {
      ...result,
      mails: result.mails.filter(([, , spoolId]) => isOwner(spoolId)),
      changed: result.changed.filter(({ spoolId }) => isOwner(spoolId)),
      unknown: result.unknown.filter(({ spoolId }) => isOwner(spoolId)),
    };
  });
}

const newestExamples = (examples: ComparedGroup['examples']): ComparedGroup['examples'] =>
  examples.toSorted((a, b) => b.atMs - a.atMs).slice(0, EXAMPLES_MAX);

/** Lost protection ranks directly after unencrypted delivery. */
const LOST_PROTECTION_RANK = EFFECTS.indexOf('in-clear') + 0.5;
const importanceRank = ({ effect, loses = [] }: ComparedGroup): number =>
  effect !== 'in-clear' && loses.length > 0 ? LOST_PROTECTION_RANK : EFFECTS.indexOf(effect);

const byImportance = (a: ComparedGroup, b: ComparedGroup): number =>
  importanceRank(a) - importanceRank(b) || b.recipients - a.recipients;

const HITS_TIMEOUT_MS = 10_000;
const COMPARE_TIMEOUT_MS = 60_000;

export const unreadableRecordsError = (detail: string): AdminRefusal =>
  new AdminRefusal('unavailable', 'policy.recordsUnreadable', { detail });

interface DecisionsDeps extends Pick<ServiceDeps, 'ledger' | 'models' | 'settings'> {
  readonly queryGateways: QueryGateways;
  readonly traces: Pick<ClusterTraces, 'get'>;
  readonly reader: RecordReader;
  readonly journal: Pick<Journal, 'write'>;
  readonly nowMs: () => number;
}

export function decisionsService(deps: DecisionsDeps) {
  const { policy } = deps.models;
  const resolveOwner = ({ organisation }: RuleSetOwner): string | null =>
    organisation === undefined ? null : requireKnownOrganisation(deps.models, organisation);
  return {
    /** The access is recorded in the message's trace. */
    replay: ({ spoolId }: { spoolId: string }, actor: Actor) => replayDecisions(deps, spoolId, actor),
    async hits(request: RuleSetOwner): Promise<RuleHits> {
      const owner = resolveOwner(request);
      const sinceMs = deps.nowMs() - HITS_DAYS * DAY_MS;
      const { hits, silent } = await loadClusterHits(deps.queryGateways, sinceMs);
      const counts = hits.filter(({ organisation }) =>
        owner === null ? policy.get(organisation).published === null : organisation === owner,
      );
      const byRule = Map.groupBy(counts, ({ rule }) => rule);
      const rules = (policy.get(owner).published ?? policy.published)?.book.rules ?? [];
      return {
        sinceMs,
        rules: rules.map(({ name }) => summariseRuleHits(name, byRule.get(normaliseValue(name)) ?? [])),
        silent,
      };
    },
    async compare(request: RuleSetOwner & { mailsMax: number; days: number }): Promise<DraftComparison> {
      const { mailsMax, days } = request;
      const owner = resolveOwner(request);
      const { published, draft, version } = policy.get(owner);
      if (!draft) throw new AdminRefusal('unknown', 'policy.noDraft');
      if (!published && !policy.published) throw new AdminRefusal('unknown', 'policy.notPublished');
      const sinceMs = deps.nowMs() - days * DAY_MS;
      const responses = await deps.queryGateways(
        { ask: 'try-draft', ...(owner !== null && { organisation: owner }), version, mailsMax, sinceMs },
        COMPARE_TIMEOUT_MS,
      );
      const results = responses.map(({ name, sources }) => ({ name, result: sources?.[0]?.tried }));
      const gatewayResults = results.flatMap(({ result }) => result ?? []);
      return {
        ...mergeDraftResults(gatewayResults, mailsMax),
        silent: results.filter(({ result }) => !result).map(({ name }) => name),
        keptDays: deps.settings.protect.decisionsKeptDays,
      };
    },
  };
}

async function replayDecisions(deps: DecisionsDeps, spoolId: string, actor: Actor): Promise<Replay> {
  const { mail } = await deps.traces.get(spoolId);
  if (!mail) throw new AdminRefusal('unknown', 'policy.noMessage');
  if (!mail.decision) throw new AdminRefusal('not-allowed', 'policy.notDecided');
  const allRecipients = mail.decision.recipients.map(({ recipient }) => recipient);
  if ([mail.sender ?? '', ...allRecipients].some(isErasedPlaceholder))
    throw new AdminRefusal('not-allowed', 'policy.recordErased');
  const { records, silent } = await findRecords(mail, deps.queryGateways);
  const access = { event: 'replayed', atMs: actor.atMs, spoolId, by: actor.actor } satisfies AccessRecord;
  deps.journal.write(access);
  const ruleSets = new Map<string, RuleSet>();
  const decisions = [];
  const gateways = new Map<string, string>();
  for (const { record, positions, gateway, recipients } of assignToLatest(records)) {
    const traced = mail.decision.recipients.filter(({ recipient }) => recipients.includes(recipient));
    if (traced.length === 0) continue;
    for (const position of positions)
      if (!ruleSets.has(position)) ruleSets.set(position, await loadRuleSetAt(deps.ledger, position));
    for (const { recipient } of traced) gateways.set(recipient, gateway);
    decisions.push({ record, traced });
  }
  const replayed = decisions.length === 0 ? [] : await deps.reader.run('replay', { ruleSets, decisions });
  return {
    spoolId,
    recipients: replayed.map((decision) => ({
      ...decision,
      gateway: gateways.get(decision.recipient) ?? '',
    })),
    missing: allRecipients.filter(
      (recipient) => !replayed.some((decision) => decision.recipient === recipient),
    ),
    silent,
  };
}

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

function summariseRuleHits(rule: string, hits: readonly RuleHitCount[]): RuleHits['rules'][number] {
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
