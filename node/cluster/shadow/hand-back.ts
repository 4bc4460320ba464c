/**
 * Prepares the data directory of a removed gateway that rejoins under a new node id.
 *
 * Its messages stay in place. They are neither delivered nor copied until every other gateway has reported which of
 * them it took over (own-spool.ts). This is idempotent, because a join can be repeated after a crash.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { readHandover } from './owner/drain.ts';
import { listLocalMessages } from './owner/local-messages.ts';
import { readOwnState, writeOwnState } from './owner/own-state.ts';

/** Returns the number of undelivered messages in the folder. */
export async function prepareHandBack(layout: Layout, formerNode: string): Promise<number> {
  const shadowPath = (name: string): string => join(layout.shadow, name);
  const { live } = await listLocalMessages(layout);
  const state = readOwnState(shadowPath('own.json'));
  const { dropped = [], former = [] } = state ?? {};
  for (const { id } of dropped) live.delete(id);
  if (!former.some(({ node }) => node === formerNode)) {
    const since = state?.returning?.since ?? state?.epoch ?? 0;
    // A handover is recorded under the owner's own epoch, a takeover under a later one.
    const handoverIds = readHandover(shadowPath('handing.json'))?.ids ?? [];
    const spools = [
      { node: formerNode, since, ids: [...live] },
      { node: formerNode, since: Math.max(0, since - 1), ids: handoverIds },
    ].filter(({ ids }) => ids.length > 0);
    writeOwnState(shadowPath('own.json'), {
      v: 1,
      epoch: 1,
      returning: null,
      dropped,
      former: [...former, ...spools],
    });
  }
  for (const name of ['handing.json', 'draining', 'grants.json', 'restored.json'])
    rmSync(shadowPath(name), { force: true });
  return live.size;
}
