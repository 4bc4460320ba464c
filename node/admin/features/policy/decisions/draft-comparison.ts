/** What a draft rule set would change for past messages, merged from the results of all gateways. */

import { type Change, EFFECTS, getLosses, type Loss } from '#node/history/decisions/changed-decision.ts';
import type { DraftTestResult } from '#node/history/decisions/try-draft.ts';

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
