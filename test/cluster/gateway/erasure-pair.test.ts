/**
 * Users are erased on a pair without a witness, after a switchover: with both gateways up, and while the standby is down.
 * Neither data folder has their addresses or names afterwards, and the standby can still replace the voter.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { setTimeout as wait } from 'node:timers/promises';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { acceptMessage } from '#test/support/cluster/waiting-messages.ts';
import { filesContaining } from '#test/support/consensus/redactions.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 240_000;
const SEARCH_EVERY_MS = 3000; // A search reads etcd's write-ahead log, which has over 100 MB.
const OWN_DOMAIN = 'ours.example';
// Compression leaves the first occurrence of a rare word readable.
const WORDS = ['quixberg', 'vondrazyk', 'kwartjeson'] as const;
const [BOTH_UP, STANDBY_DOWN, KEPT] = WORDS;
let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;
let hop: NextHop;

const getAddress = (word: string): string => `${word}@${OWN_DOMAIN}`;
const eventually = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const erase = (on: Gateway, word: string, despiteWaiting = false) =>
  on.admin.mutate('erasure.erase', {
    address: getAddress(word),
    confirm: getAddress(word),
    despiteWaiting,
    reason: 'case 7',
  });

async function waitUntilErased(folders: readonly string[]): Promise<void> {
  let found: string[] = [];
  const isClear = async (): Promise<boolean> => {
    if (found.length > 0) await wait(SEARCH_EVERY_MS);
    found = [];
    for (const folder of folders)
      for (const word of [BOTH_UP, STANDBY_DOWN]) found.push(...(await filesContaining(folder, word)));
    return found.length === 0;
  };
  await until(isClear, WITHIN_MS, () => found.join('\n'));
}

before(async () => {
  hop = await nextHop();
  const routes = [{ domain: OWN_DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' }];
  cluster = await ScratchCluster.start({
    settings: { send: { routes }, cluster: { log: { trimEveryMs: '1s' } } },
  });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
  await cluster.join();
  [first, second] = cluster.gateways as [Gateway, Gateway];
  for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
  for (const word of WORDS) {
    const address = getAddress(word);
    await first.admin.mutate('people.enroll', { address, name: `Ann de ${word}` });
    await first.admin.mutate('certificates.createKeys', { address, technology: 'openpgp' });
  }
  for (const [n, gateway] of [first, second].entries())
    await acceptMessage(gateway, `before-${n}`, WORDS.map(getAddress));
  await eventually(() => hop.mails.flatMap(({ to }) => to).length === 2 * WORDS.length);
  for (const { layout } of [first, second])
    for (const folder of [layout.ledger, layout.trace, layout.traceReplicaIndexes])
      await eventually(async () => existsSync(folder) && (await filesContaining(folder, BOTH_UP)).length > 0);
});
after(async () => {
  await cluster?.remove();
  await hop?.close();
});

describe('an erasure on a pair', () => {
  it('clears the etcd data that a switchover has left on the standby', async () => {
    await succeeds(cli(first.settingsFile, 'cluster', 'switchover', '--reason', 'maintenance'));
    for (const gateway of [first, second]) await cluster.waitUntilHealthy(gateway);
    assert.notDeepEqual(await filesContaining(first.layout.etcd, BOTH_UP), []);
    await erase(first, BOTH_UP);
    await waitUntilErased([first.layout.etcd]);
  });

  it('clears both data folders, also if the standby was down meanwhile', async () => {
    await killWithEtcd(first);
    await assert.rejects(erase(second, STANDBY_DOWN), /gw-1, which is not responding/);
    await erase(second, STANDBY_DOWN, true);
    assert.notDeepEqual(await filesContaining(first.layout.root, STANDBY_DOWN), []);
    await first.start();
    await waitUntilErased([first.layout.root, second.layout.root]);
  });

  it('lets the standby replace a lost voter, with a log that verifies', async () => {
    await killWithEtcd(second);
    await cluster.waitForStatus(first, ({ condition }) => condition === 'pair-apart');
    const recoverArgs = ['cluster', 'recover', '--confirm-dead', 'gw-2', '--reason', 'burnt'];
    await succeeds(cli(first.settingsFile, ...recoverArgs));
    await cluster.waitForStatus(first, ({ generation, writable }) => generation === 2 && writable);
    await cluster.waitUntilSoleMember(first);
    await acceptMessage(first, 'afterwards', [getAddress(KEPT)]);
    await eventually(() => hop.mails.some(({ raw }) => raw.includes('afterwards')));
    const file = `${cluster.folder}/log.jsonl`;
    await succeeds(cli(first.settingsFile, 'audit', 'export', file));
    assert.match((await succeeds(cli(first.settingsFile, 'audit', 'verify', file))).out, /redacted/);
    await waitUntilErased([first.layout.root]);
    assert.notDeepEqual(await filesContaining(first.layout.ledger, KEPT), []);
  });
});
