/** What the gateways of a cluster found when they tried a draft, put together: the newest mails of all of them. Pure. */
import { EFFECTS } from '#node/admin/features/policy/records/changed-decision.ts';
import type { TriedMails } from '#node/admin/features/policy/records/try-draft.ts';
import type { ComparedGroup, DraftComparison } from './decisions-types.ts';

const EXAMPLES_MAX = 5;
const GROUPS_MAX = 200; // More is not read by a person; the counts are of all.

export function mergeTrials(
  tried: readonly TriedMails[],
  mailsMax: number,
): Omit<DraftComparison, 'silent' | 'keptDays'> {
  const mails = tried
    .flatMap((item) => item.mails)
    .sort(([a], [b]) => b - a)
    .slice(0, mailsMax);
  const sinceMs = mails.at(-1)?.[0] ?? null;
  const counts = ({ atMs }: { readonly atMs: number }): boolean => sinceMs !== null && atMs >= sinceMs;
  const groups = new Map<string, ComparedGroup>();
  let changed = 0;
  for (const { changes, changed: found } of tried) {
    for (const { change: index, looksForKey, ...example } of found.filter(counts)) {
      const change = changes[index]!;
      // Without the codes, which gateways of earlier versions do not send.
      const { effect, from, to } = change;
      const key = JSON.stringify([effect, from.rule, from.result, to.rule, to.result]);
      const group = groups.get(key) ?? { ...change, recipients: 0, looksForKey: 0, examples: [] };
      groups.set(key, {
        ...group,
        recipients: group.recipients + 1,
        looksForKey: group.looksForKey + (looksForKey ? 1 : 0),
        examples: newest([...group.examples, example]),
      });
      changed += 1;
    }
  }
  const unknown = new Map<string, number>();
  for (const { asked: request } of tried.flatMap((item) => item.unknown).filter(counts))
    unknown.set(request, (unknown.get(request) ?? 0) + 1);
  return {
    mails: mails.length,
    recipients: mails.reduce((sum, [, recipients]) => sum + recipients, 0),
    sinceMs,
    changed,
    groups: [...groups.values()].sort(byWeight).slice(0, GROUPS_MAX),
    unknown: [...unknown].map(([request, recipients]) => ({ asked: request, recipients })),
  };
}

const newest = (examples: ComparedGroup['examples']): ComparedGroup['examples'] =>
  examples.toSorted((a, b) => b.atMs - a.atMs).slice(0, EXAMPLES_MAX);

const byWeight = (a: ComparedGroup, b: ComparedGroup): number =>
  EFFECTS.indexOf(a.effect) - EFFECTS.indexOf(b.effect) || b.recipients - a.recipients;
