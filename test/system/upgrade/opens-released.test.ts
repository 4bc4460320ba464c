/**
 * Data written by released commits opens completely and remains usable. `fixtures/NAME.tar.gz` never changes; each
 * release adds its own, along with its date in `release-clock.ts`.
 *
 * 33c3f97: internal and external users, rule sets, PDF passwords and administrators; quarantined, deferred and accepted
 * messages; one gateway, and the same one as a cluster of three with its etcd data.
 * faa2ebf: the same, with groups, tokens, DKIM keys, webmail and recorded decisions.
 * 8021e53: the same, with content rules, content protection, an erasure and a smart host password. Its cluster is a pair
 * with shared settings.
 * c43056c: those two upgraded, with the wizard's answers and rules, protected conversations, built-in webmail, OAuth
 * routes, TLS roots, add-in tokens and proofs of delivery. The voter has copies of the standby's history and messages.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { releaseClock } from './release-clock.ts';

/** The data contains fixed ports, which cannot conflict in a separate network namespace. Root needs no user namespace for that. */
const OWN_NETWORK = [
  process.getuid?.() === 0 ? '-n' : '-rn',
  'sh',
  '-c',
  'ip link set lo up && exec "$@"',
  'sh',
];

function openReleased(
  childArgs: readonly string[],
  clock: Record<string, string>,
): Promise<{ code: number | null; output: string }> {
  const program = [process.execPath, 'test/system/upgrade/child-open-released.ts', ...childArgs];
  const canIsolateNetwork = spawnSync('unshare', [...OWN_NETWORK, 'true']).status === 0;
  const [command = '', ...args] = canIsolateNetwork ? ['unshare', ...OWN_NETWORK, ...program] : program;
  const child = spawn(command, args, { env: { ...process.env, ...clock } });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (piece) => {
      output += piece;
    });
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, output })));
}

for (const [commit, cluster] of [
  ['33c3f97', 'cluster'],
  ['faa2ebf', 'cluster'],
  ['8021e53', 'pair'],
  ['c43056c', 'pair'],
] as const)
  describe(`the data of commit ${commit}`, () => {
    for (const [what, name] of [
      ['of one gateway', `${commit}-single`],
      [`of a ${cluster}`, `${commit}-${cluster}`],
    ] as const)
      it(`${what}: the data opens completely, its messages are delivered, and changes can be made`, async () => {
        const { code, output } = await openReleased([name], releaseClock(commit));
        assert.equal(code, 0, output);
      });
  });

it("the voter of commit c43056c takes over its lost standby's messages, history and route secrets", async () => {
  const { code, output } = await openReleased(['c43056c-pair', 'voter'], releaseClock('c43056c'));
  assert.equal(code, 0, output);
});
