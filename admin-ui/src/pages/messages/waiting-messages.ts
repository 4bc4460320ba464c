/**
 * Finds and acts on the parts of messages that are quarantined or queued, and reports the results. In the API, `pastRule`
 * releases a message without the rule that quarantined it, `release` applies all rules again, and `stop` holds.
 */
import type { TFunction } from 'i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { QuarantineRow, QueuedRow } from '#ui/api/types.ts';
import { toast } from '#ui/components/toast.tsx';
import { appliesToQueued, filterUnchangedRule } from './current-parts.ts';
import { failureText } from './failure-text.ts';

export type MessageAction = 'release' | 'reprocess' | 'retry' | 'resume' | 'hold' | 'bounce' | 'delete';

export interface WaitingMessages {
  readonly quarantined?: readonly Pick<QuarantineRow, 'holdId' | 'rule' | 'sender' | 'recipients'>[];
  /** A message trace knows only the ID. */
  readonly queued?: readonly (Pick<QueuedRow, 'queueId'> & Partial<Pick<QueuedRow, 'sender' | 'waiting'>>)[];
  /** The number of selected messages to which the action does not apply. */
  readonly skipped?: number;
}

/** Quarantine causes that are stored in place of a rule name. The rules still apply after a release. */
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

/** Finds the messages in the quarantine and, if the operator has access to it, in the queue. */
export async function findWaitingMessages(
  action: MessageAction,
  spoolIds: readonly string[],
  canUseQueue: boolean,
): Promise<Required<WaitingMessages>> {
  const quarantined: QuarantineRow[] = [];
  const queued: QueuedRow[] = [];
  let skipped = 0;
  for (const spoolId of spoolIds) {
    const query = { search: spoolId, limit: PARTS_MAX };
    const [inQuarantine, inQueue] = await Promise.all([
      api.queue.heldEverywhere.query(query),
      canUseQueue && appliesToQueue(action) ? api.queue.queuedEverywhere.query(query) : null,
    ]);
    // The search also finds a message whose last reply quotes this ID.
    const quarantinedParts = inQuarantine.rows.filter((row) => row.spoolId === spoolId);
    // An undeliverable message is in both lists. It counts as quarantined.
    const queuedParts = (inQueue?.rows ?? []).filter(
      (row) =>
        row.spoolId === spoolId &&
        appliesToQueued(action, row) &&
        !quarantinedParts.some(({ holdId }) => holdId === row.queueId),
    );
    const found = appliesToQuarantine(action) ? quarantinedParts : [];
    quarantined.push(...found);
    queued.push(...queuedParts);
    if (found.length + queuedParts.length === 0) skipped += 1;
  }
  return { quarantined, queued, skipped };
}

type Results = Awaited<ReturnType<typeof api.queue.actOnHeld.mutate>>;

const QUARANTINE_COMMANDS = { reprocess: 'release', bounce: 'sendBack', delete: 'drop' } as const;
const QUEUE_COMMANDS = {
  retry: 'retry',
  resume: 'retry',
  hold: 'stop',
  bounce: 'giveBack',
  delete: 'remove',
} as const;

/** Returns one function for each batch of IDs, so that the caller can run them one after the other. */
function batchCalls(ids: readonly string[], call: (ids: string[]) => Promise<Results>) {
  return Array.from(
    { length: Math.ceil(ids.length / IDS_PER_CALL) },
    (_, index) => () => call(ids.slice(index * IDS_PER_CALL, (index + 1) * IDS_PER_CALL)),
  );
}

interface ActionInput {
  readonly reason: string;
  /** The text of a bounce. */
  readonly text: string;
}

function quarantineCommand(action: MessageAction, rule: string | null) {
  if (action !== 'release') return QUARANTINE_COMMANDS[action as keyof typeof QUARANTINE_COMMANDS];
  return rule === null ? 'release' : 'pastRule';
}

function quarantineCalls(
  action: MessageAction,
  quarantined: readonly Pick<QuarantineRow, 'holdId' | 'rule'>[],
  input: ActionInput,
) {
  const byCommand = Map.groupBy(quarantined, ({ rule }) => quarantineCommand(action, rule));
  return [...byCommand].flatMap(([act, parts]) =>
    batchCalls(
      parts.map(({ holdId }) => holdId),
      (holdIds) => api.queue.actOnHeld.mutate({ act, holdIds, ...input }),
    ),
  );
}

function queueCalls(
  action: MessageAction,
  queued: NonNullable<WaitingMessages['queued']>,
  input: ActionInput,
) {
  const act = QUEUE_COMMANDS[action as keyof typeof QUEUE_COMMANDS];
  return batchCalls(
    queued.map(({ queueId }) => queueId),
    (queueIds) => api.queue.actOnQueued.mutate({ act, queueIds, ...input }),
  );
}

/** If a call fails, the results of the earlier ones are still reported. */
export async function applyMessageAction(
  action: MessageAction,
  { quarantined: selected = [], queued = [], skipped: inapplicable = 0 }: WaitingMessages,
  input: ActionInput,
  t: TFunction,
): Promise<void> {
  const lookUp = async (search: string) => (await api.queue.heldEverywhere.query({ search })).rows;
  const quarantined = action === 'release' ? await filterUnchangedRule(selected, lookUp) : selected;
  const skipped = inapplicable + selected.length - quarantined.length;
  const calls = [...quarantineCalls(action, quarantined, input), ...queueCalls(action, queued, input)];
  const results: Results = [];
  try {
    for (const call of calls) results.push(...(await call()));
  } finally {
    reportResults(action, results, t);
  }
  if (skipped > 0) toast(t('messageAction.skipped', { count: skipped }), 'warn');
}

function reportResults(action: MessageAction, results: Results, t: TFunction): void {
  const expectedState = action === 'bounce' ? 'bounced' : 'queued';
  const problems = results.flatMap(({ problem, outcome }) => {
    if (problem !== null || !outcome || outcome.end === expectedState) return problem ?? [];
    const { end: finalState, rule, why: reason } = outcome;
    const cause =
      reason === '' || (finalState === 'quarantined' && rule !== null && !FINDINGS.has(rule))
        ? t('held.outcome.rule', { rule })
        : failureText(reason, t);
    return t(`held.outcome.${finalState}`, { cause });
  });
  const done = results.length - problems.length;
  if (done > 0)
    toast(t(`messageAction.${action === 'reprocess' ? 'release' : action}.done`, { count: done }));
  for (const [problem, { length }] of Map.groupBy(problems, (text) => text))
    toast(results.length > 1 ? `${t('queue.count', { count: length })}: ${problem}` : problem, 'warn');
}
