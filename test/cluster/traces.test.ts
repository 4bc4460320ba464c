/**
 * One search finds the messages of all gateways, using the replicated traces of any that is gone. Uses real gateways
 * and a real etcd.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { ClusterQuarantineList } from '#node/admin/features/mail/queue/queue-types.ts';
import type { HistoryStatus } from '#node/history/replication/history-status.ts';
import type {
  MailFlow,
  MessagePage,
  MessageTraceResult,
} from '#node/history/traces/queries/cluster-traces.ts';
import { stopEtcdMembers } from '#test/support/cluster/process-watchdog.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const DOMAIN = 'ours.example';
let cluster: ScratchCluster;
/** Spool IDs, by the name of the accepting gateway. */
const spoolIds = new Map<string, string>();

before(async () => {
  cluster = await ScratchCluster.voters(3);
  await addDomain(cluster.first, DOMAIN);
  for (const [i, gateway] of cluster.gateways.entries()) {
    await cluster.waitForDomain(gateway, DOMAIN);
    spoolIds.set(`gw-${i + 1}`, await submitMessage(gateway, `sender-${i + 1}@partner.example`));
    await gateway.arrival(`b@${DOMAIN}`);
  }
});
after(() => cluster?.remove());

/** Retries until the listener knows the domain and the other gateways. */
async function submitMessage(gateway: Gateway, from: string): Promise<string> {
  const mail = `From: ${from}\r\nSubject: hello\r\n\r\nhello\r\n`;
  let reply = '';
  const isAccepted = async (): Promise<boolean> => {
    reply = await submit(gateway.outsidePort, { from, to: [`b@${DOMAIN}`], mail }).catch(() => '');
    return reply.startsWith('250');
  };
  await until(isAccepted, WITHIN_MS, () => cluster.output());
  return reply.slice(reply.lastIndexOf(' ') + 1);
}

/** Waits until a search on this gateway satisfies the predicate. */
async function waitForMessageList(
  on: Gateway,
  condition: (page: MessagePage) => boolean,
): Promise<MessagePage> {
  let page: MessagePage | null = null;
  const isConditionMet = async (): Promise<boolean> => {
    page = await on.admin.query<MessagePage>('mails.list', { search: '@partner.example' });
    return condition(page);
  };
  await until(isConditionMet, WITHIN_MS, () => `${JSON.stringify(page, null, 1)}\n${cluster.output()}`);
  return page as unknown as MessagePage;
}

/** `<id> <gateway>` of each row. */
const listOrigins = ({ rows }: MessagePage): string[] =>
  rows.map(({ spoolId, gateways }) =>
    [spoolId, ...gateways.map(({ name, isCopy }) => (isCopy ? `${name} copy` : name))].join(' '),
  );

describe('the traces of a cluster', () => {
  it('are found on every gateway, each labelled with the gateway that handled it', async () => {
    const all = [...spoolIds].map(([name, id]) => `${id} ${name}`).reverse();
    for (const gateway of cluster.gateways) {
      const page = await waitForMessageList(gateway, ({ rows }) =>
        rows.every(({ state }) => state === 'sent'),
      );
      assert.deepEqual(listOrigins(page), all);
      assert.deepEqual(page.silent, []);
    }
    const oldestFirst = { search: '@partner.example', order: 'atMs' };
    assert.deepEqual(
      listOrigins(await cluster.first.admin.query('mails.list', oldestFirst)),
      all.toReversed(),
    );
    const { out } = await succeeds(cli(cluster.first.settingsFile, 'trace', spoolIds.get('gw-2')!));
    assert.match(out, /^on gw-2$/m);
  });

  it('are counted across all gateways for the charts, each message once', async () => {
    const { rows, silent } = await cluster.first.admin.query<MailFlow>('mails.flow', {});
    assert.equal(
      rows.reduce((sum, { fromOutside }) => sum + fromOutside, 0),
      spoolIds.size,
    );
    assert.deepEqual(silent, []);
  });

  it('link to the decision, which any gateway can replay through the one that made it', async () => {
    const { out } = await succeeds(
      cli(cluster.first.settingsFile, 'trace', spoolIds.get('gw-2')!, '--replay'),
    );
    assert.match(out, /on gw-2, log position \d+.*\n {2}replayed: the same decision/);
  });

  it('link to a message quarantined on another gateway, which can be listed, viewed and bounced from here', async () => {
    const [first, second] = cluster.gateways as [Gateway, Gateway];
    const byHand = `byhand@${DOMAIN}`;
    const { version, published } = await first.admin.query<{
      version: number;
      published: { book: RuleSet };
    }>('policy.state');
    const hold = { name: 'By hand', when: { recipient: byHand }, passes: [{ actions: [{ do: 'hold' }] }] };
    const ruleSet = { ...published.book, rules: [hold, ...published.book.rules] };
    await first.admin.mutate('policy.saveDraft', { book: ruleSet, version });
    await first.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
    const from = 'held@elsewhere.example';
    const mail = `From: ${from}\r\nSubject: hello\r\n\r\nhello\r\n`;
    let rows: ClusterQuarantineList['rows'] = [];
    const isListed = async (): Promise<boolean> => {
      // That gateway delivers the message until it has received the rules above.
      await submit(second.outsidePort, { from, to: [byHand], mail }).catch(() => '');
      ({ rows } = await first.admin.query<ClusterQuarantineList>('queue.heldEverywhere', { sender: from }));
      return rows.length > 0;
    };
    await until(isListed, WITHIN_MS, () => cluster.output());
    const [row] = rows;
    assert.equal(row?.gateway, 'gw-2');
    const id = row?.holdId ?? '';
    assert.match((await succeeds(cli(first.settingsFile, 'queue', 'look', id))).out, /text\/plain/);
    await succeeds(cli(first.settingsFile, 'queue', 'return', id, '--reason', 'from the other one'));
    const report = await second.arrival(from);
    assert.match(report.text, /Final-Recipient: rfc822; byhand@ours\.example/);
  });

  it('do not wait for a paused gateway, and report that it does not respond', async () => {
    const [first, second] = cluster.gateways as [Gateway, Gateway];
    const pids = listChildren(second.process().pid as number).map(({ pid }) => pid);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    try {
      const page = await waitForMessageList(first, ({ silent }) => silent.length > 0);
      assert.equal(page.silent[0]?.name, 'gw-2');
      assert.ok(listOrigins(page).includes(`${spoolIds.get('gw-1')} gw-1`));
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
    await waitForMessageList(first, ({ silent }) => silent.length === 0);
  });

  it('outlive their gateway: they are read from the replica, and marked accordingly', async () => {
    const [first, second, third] = cluster.gateways as [Gateway, Gateway, Gateway];
    const spoolId = spoolIds.get('gw-3')!;
    const isHistoryUpToDate = async (): Promise<boolean> =>
      (await first.admin.query<HistoryStatus>('cluster.history')).isUpToDate;
    await until(isHistoryUpToDate, WITHIN_MS, () => cluster.output());
    await third.stop('SIGKILL');
    await stopEtcdMembers(third.layout);
    for (const gateway of [first, second]) {
      const page = await waitForMessageList(gateway, ({ silent }) => silent.length > 0);
      assert.deepEqual(page.silent, [{ name: 'gw-3', hasCopy: true }]);
      assert.ok(listOrigins(page).includes(`${spoolId} gw-3 copy`), listOrigins(page).join('\n'));
      const { mail } = await gateway.admin.query<MessageTraceResult>('mails.get', { spoolId });
      assert.equal(mail?.state, 'sent');
    }
    const { out } = await succeeds(cli(first.settingsFile, 'trace', '--search', '@partner.example'));
    assert.match(out, /gw-3 \(copy\)/);
    assert.match(out, /gw-3 is not responding: its messages are shown from the copy/);
  });
});
