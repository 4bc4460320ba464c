/**
 * Finds and acts on the parts of messages that are quarantined or queued, and words the results. In the API, `pastRule`
 * releases a message without the rule that quarantined it, `release` applies all rules again, and `stop` holds.
 */
import type { TFunction } from 'i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { failureText } from '#ui/api/reasons.ts';
import type { QuarantineRow, QueuedRow } from '#ui/api/types.ts';
import { toast } from '#ui/components/toast.tsx';
import { appliesToQueued, withSameRule } from './current-parts.ts';

export type MessageAction = 'release' | 'reprocess' | 'retry' | 'resume' | 'hold' | 'bounce' | 'delete';

export interface Waiting {
  readonly quarantined?: readonly Pick<QuarantineRow, 'holdId' | 'rule' | 'sender' | 'recipients'>[];
  /** A message trace knows only the ID. */
  readonly queued?: readonly (Pick<QueuedRow, 'queueId'> & Partial<Pick<QueuedRow, 'sender' | 'waiting'>>)[];
  /** The number of selected messages to which the action does not apply. */
  readonly skipped?: number;
}

/** The findings that take the place of the rule in the quarantine. Overriding one leaves the rule in force. */
export const FINDINGS: ReadonlyMap<string, string> = new Map([
  ['(virus found)', 'virus'],
  ['(not scanned)', 'notScanned'],
  ['(spam)', 'spam'],
  ['(unreadable content)', 'unreadable'],
  ['(first decision)', 'firstDecision'],
  ['(bounce without key)', 'bounce'],
]);

const PARTS_MAX = INPUTS.queue.heldEverywhere.limit.max;
const IDS_PER_CALL = INPUTS.queue.actOnHeld.holdIds.maxItems;

const appliesToQuarantine = (action: MessageAction): boolean =>
  ['release', 'reprocess', 'bounce', 'delete'].includes(action);
const appliesToQueue = (action: MessageAction): boolean => action !== 'release' && action !== 'reprocess';

/** Looks up where the messages are waiting now. `mayUseQueue`: the operator has access to the queue. */
export async function findWaiting(
  action: MessageAction,
  spoolIds: readonly string[],
  mayUseQueue: boolean,
): Promise<Required<Waiting>> {
  const quarantined: QuarantineRow[] = [];
  const queued: QueuedRow[] = [];
  let skipped = 0;
  for (const spoolId of spoolIds) {
    const query = { search: spoolId, limit: PARTS_MAX };
    const [inQuarantine, inQueue] = await Promise.all([
      api.queue.heldEverywhere.query(query),
      mayUseQueue && appliesToQueue(action) ? api.queue.queuedEverywhere.query(query) : null,
    ]);
    // The search also finds a message whose last reply quotes this ID.
    const held = inQuarantine.rows.filter((row) => row.spoolId === spoolId);
    // An undeliverable message is in both lists. It counts as quarantined.
    const pending = (inQueue?.rows ?? []).filter(
      (row) =>
        row.spoolId === spoolId &&
        appliesToQueued(action, row) &&
        !held.some(({ holdId }) => holdId === row.queueId),
    );
    const found = appliesToQuarantine(action) ? held : [];
    quarantined.push(...found);
    queued.push(...pending);
    if (found.length + pending.length === 0) skipped += 1;
  }
  return { quarantined, queued, skipped };
}

type Results = Awaited<ReturnType<typeof api.queue.actOnHeld.mutate>>;

const QUARANTINE_ACTS = { reprocess: 'release', bounce: 'sendBack', delete: 'drop' } as const;
const QUEUE_ACTS = {
  retry: 'retry',
  resume: 'retry',
  hold: 'stop',
  bounce: 'giveBack',
  delete: 'remove',
} as const;

function inBatches(ids: readonly string[], call: (ids: string[]) => Promise<Results>) {
  return Array.from(
    { length: Math.ceil(ids.length / IDS_PER_CALL) },
    (_, n) => () => call(ids.slice(n * IDS_PER_CALL, (n + 1) * IDS_PER_CALL)),
  );
}

/** If a call fails, the results of the earlier ones are still reported. */
export async function actOnWaiting(
  action: MessageAction,
  { quarantined: seen = [], queued = [], skipped: unsuitable = 0 }: Waiting,
  input: { readonly reason: string; readonly text: string },
  t: TFunction,
): Promise<void> {
  const lookUp = async (search: string) => (await api.queue.heldEverywhere.query({ search })).rows;
  const quarantined = action === 'release' ? await withSameRule(seen, lookUp) : seen;
  const skipped = unsuitable + seen.length - quarantined.length;
  const quarantineAct = (rule: string | null) =>
    action === 'release' ? (rule === null ? 'release' : 'pastRule') : QUARANTINE_ACTS[action as 'delete'];
  const calls = [
    ...[...Map.groupBy(quarantined, ({ rule }) => quarantineAct(rule))].flatMap(([act, parts]) =>
      inBatches(
        parts.map(({ holdId }) => holdId),
        (holdIds) => api.queue.actOnHeld.mutate({ act, holdIds, ...input }),
      ),
    ),
    ...inBatches(
      queued.map(({ queueId }) => queueId),
      (queueIds) => api.queue.actOnQueued.mutate({ act: QUEUE_ACTS[action as 'delete'], queueIds, ...input }),
    ),
  ];
  const results: Results = [];
  try {
    for (const call of calls) results.push(...(await call()));
  } finally {
    report(action, results, t);
  }
  if (skipped > 0) toast(t('messageAction.skipped', { count: skipped }), 'warn');
}

function report(action: MessageAction, results: Results, t: TFunction): void {
  const intended = action === 'bounce' ? 'bounced' : 'queued';
  const problems = results.flatMap(({ problem, outcome }) => {
    if (problem !== null || !outcome || outcome.end === intended) return problem ?? [];
    const { end, rule, why } = outcome;
    const cause =
      why === '' || (end === 'quarantined' && rule !== null && !FINDINGS.has(rule))
        ? t('held.outcome.rule', { rule })
        : failureText(why, t);
    return t(`held.outcome.${end}`, { cause });
  });
  const done = results.length - problems.length;
  if (done > 0)
    toast(t(`messageAction.${action === 'reprocess' ? 'release' : action}.done`, { count: done }));
  for (const [problem, { length }] of Map.groupBy(problems, (one) => one))
    toast(results.length > 1 ? `${t('queue.count', { count: length })}: ${problem}` : problem, 'warn');
}
