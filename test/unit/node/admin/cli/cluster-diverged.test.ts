/** What the commands for diverged events say, and their exit codes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { divergenceLossWarnings } from '#node/admin/cli/commands/cluster-diverged.ts';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const pendingKeys = [{ kind: 'private-key', count: 2 }];
const row = {
  id: 'gw-1-gen1',
  events: 11,
  from: '40',
  gateway: 'gw-1',
  contents: { pending: pendingKeys, conflicts: [] },
};

function runCluster(responses: Record<string, unknown>, ...args: string[]): ReturnType<typeof runWith> {
  const responsesByProcedure: Record<string, unknown> = { 'divergences.list': [row], ...responses };
  return runWith((procedure) => responsesByProcedure[procedure], 'cluster', ...args);
}

it('lists the items that a merge would add', async () => {
  for (const args of [['diverged'], ['merge-diverged', '--dry-run']])
    assert.match(
      (await runCluster({}, ...args)).text,
      /11 events .* kept on gw-1\n +to merge: 2 private keys/,
    );
});

it('lists the events with their state', async () => {
  const event = { position: '40', atMs: 0, kind: 'KeyGenerated', stream: 'key/1', name: 'dora@example.org' };
  const rows = [{ ...event, actor: 'system', reason: '', redactedBy: null, state: 'pending' }];
  const { text } = await runCluster({ 'divergences.events': { rows, total: 1 } }, 'diverged-events');
  assert.match(text, /KeyGenerated .* dora@example.org +to merge/);
});

it('fails if something could not be merged', async () => {
  const result = {
    merged: [],
    pending: pendingKeys,
    conflicts: [],
    problems: ['event 40: the HSM is unavailable'],
  };
  const { isOk, text } = await runCluster(
    { 'divergences.merge': result },
    'merge-diverged',
    '--reason',
    'back',
  );
  assert.equal(isOk, false);
  assert.match(text, /not merged: 2 private keys\n +event 40/);
});

it('warns before a dismissal unless everything is known to be merged', async () => {
  const warnsOfLoss = async (contents: unknown): Promise<boolean> =>
    /lost for good/.test(
      (await runCluster({ 'divergences.list': [{ ...row, contents }] }, 'dismiss-diverged', '--dry-run'))
        .text,
    );
  assert.equal(await warnsOfLoss(row.contents), true);
  assert.equal(await warnsOfLoss(null), true);
  assert.equal(await warnsOfLoss({ pending: [], conflicts: [] }), false);
});

it('warns before the removal of a gateway that may have unmerged keys', async () => {
  const getWarnings = async (name: string, listed: object): Promise<string> => {
    const api = { divergences: { list: { query: async () => [listed] } } };
    const member = { name, role: 'voter' };
    return (await divergenceLossWarnings(api as never, { divergences: [row] } as never, member)).join();
  };
  assert.match(await getWarnings('gw-1', row), /only gw-1 has diverged events with 2 private keys/);
  assert.match(await getWarnings('gw-1', { ...row, gateway: null, contents: null }), /gw-1 may have/);
  assert.equal(await getWarnings('gw-2', row), '');
  assert.equal(await getWarnings('gw-1', { ...row, contents: { pending: [], conflicts: [] } }), '');
});
