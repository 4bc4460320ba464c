/** Decides whether webmail servers can be taken out of service without making messages unreachable. */

import { setTimeout as sleep } from 'node:timers/promises';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { readWebmailState, type WebmailServerState } from '#node/storage/queue/webmail-state.ts';

const CATCH_UP_TIMEOUT_MS = 8_000; // A busy server is ahead of the others for a few seconds after each change.
const POLL_MS = 250;

export const isResponding = (state: WebmailServerState | undefined): state is WebmailServerState =>
  state !== undefined && (state.problem === null || ['full', 'damaged'].includes(state.problem.kind));

/** Returns null if a `remaining` server has a copy of this server's mailboxes, or else the problem. Pure. */
export function findOnlyCopyProblem(
  name: string,
  remaining: readonly string[],
  states: readonly WebmailServerState[],
): RefusalText | null {
  const state = states.find((server) => server.name === name);
  if (!isResponding(state) || state.counts === null)
    return refusalText('webmail.serverNotResponding', { server: name });
  const { mailboxes, items, posts } = state.counts;
  const isCopied = states.some(
    (server) => remaining.includes(server.name) && isResponding(server) && server.hasAllOf?.includes(name),
  );
  if (isCopied || mailboxes + items === 0)
    return posts > 0 ? refusalText('webmail.uncollectedReplies', { server: name }) : null;
  return remaining.length === 0
    ? refusalText('webmail.onlyCopy', { server: name, count: items })
    : refusalText('webmail.notInSync', { server: name, count: items });
}

/** Rejects with AdminRefusal unless the remaining servers have everything that the `leaving` ones hold. */
export async function requireOtherCopy(
  { layout, models }: Pick<ServiceDeps, 'layout' | 'models'>,
  leaving: readonly string[],
  overrideCommand: string,
): Promise<void> {
  const remaining = models.webmail.servers().flatMap(({ name }) => (leaving.includes(name) ? [] : name));
  const deadlineMs = performance.now() + CATCH_UP_TIMEOUT_MS;
  while (true) {
    const states = readWebmailState(layout).servers;
    const [problem] = leaving.flatMap((name) => findOnlyCopyProblem(name, remaining, states) ?? []);
    if (problem === undefined) return;
    const isFinal =
      remaining.length === 0 && leaving.every((name) => states.some((row) => row.name === name));
    if (isFinal || performance.now() > deadlineMs)
      throw new AdminRefusal('not-allowed', 'webmail.override', { problem, command: overrideCommand });
    await sleep(POLL_MS);
  }
}
