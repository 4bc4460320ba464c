/**
 * The monthly report and the go-live checklist on the command line, with real gateways and a real etcd.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import type { MonthlyReport } from '#node/admin/features/monitoring/reports/reports-types.ts';
import type { HistoryStatus } from '#node/history/replication/history-status.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WITHIN_MS = 120_000;
const ANNA = 'anna@ours.example';
const TEAM = 'it@ours.example';
const BOB = 'bob@partner.example';

let cluster: ScratchCluster;
let first: Gateway;
let second: Gateway;

/** Retries until the listener knows the domain and the other gateway. */
function send(port: number, from: string, to: string): Promise<unknown> {
  const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: hello\r\n\r\nhello\r\n`;
  const isAccepted = async () =>
    (await submit(port, { from, to: [to], mail }).catch(() => '')).startsWith('250');
  return until(isAccepted, WITHIN_MS, () => cluster.output());
}

const run = async (on: Gateway, ...args: string[]) => (await succeeds(cli(on.settingsFile, ...args))).out;

before(async () => {
  cluster = await ScratchCluster.voters(3);
  [first, second] = cluster.gateways as [Gateway, Gateway];
  await addDomain(first, 'ours.example');
  const { version } = await first.admin.query<{ version: number }>('policy.state');
  const passes = [{ actions: [{ do: 'nothing' }] }];
  const rules = ['outgoing', 'incoming'].map((direction) => ({
    name: direction,
    when: { direction },
    passes,
  }));
  await first.admin.mutate('policy.saveDraft', { book: { version: 1, commands: {}, rules }, version });
  await first.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
  await cluster.waitForDomain(second, 'ours.example');
  await send(second.outsidePort, BOB, ANNA);
  await second.arrival(ANNA);
  await send(first.insidePort, ANNA, BOB);
  await first.arrival(BOB);
});
after(() => cluster?.remove());

it('counts the messages of all gateways, writes them as CSV and emails them', async () => {
  let report: MonthlyReport | undefined;
  const isCounted = async (): Promise<boolean> => {
    report = await first.admin.query<MonthlyReport>('reports.monthly', {});
    return report.outgoing.noTls === 1 && report.incoming.noTls === 1;
  };
  await until(isCounted, WITHIN_MS, () => JSON.stringify(report));
  const file = join(cluster.folder, 'report.csv');
  await run(second, 'report', '--csv', file);
  assert.match(
    readFileSync(file, 'utf8'),
    /"outgoing","partner\.example","1".*\r\n.*"incoming","partner\.example","1"/,
  );
  assert.match(await run(second, 'report', 'unencrypted'), /1 of 1 unencrypted\n.*\npartner\.example +1/);
  await run(first, 'report', 'email', '--to', TEAM);
  await run(first, 'report', 'send', '--month', report!.month);
  const { text } = await first.arrival(TEAM);
  assert.match(text, /Outgoing: 1 \(0% encrypted\)/);
  assert.match(text, /Content-Type: text\/csv/);
});

it('shows a checklist item as dismissed on a gateway other than the one that dismissed it', async () => {
  await run(first, 'checklist', 'dismiss', 'https');
  const { code, out } = await cli(second.settingsFile, 'checklist');
  assert.equal(code, 1);
  assert.match(out, /^https +dismissed/m);
  assert.match(out, /^failover +open +Run a failover drill that includes gw-1, gw-2, gw-3\./m);
});

it('names a gateway that does not respond, and counts its messages from the copy', async () => {
  const isCopied = async (): Promise<boolean> =>
    (await first.admin.query<HistoryStatus>('cluster.history')).isUpToDate;
  await until(isCopied, WITHIN_MS, () => cluster.output());
  await second.stop();
  const { code, out } = await cli(first.settingsFile, 'report');
  assert.equal(code, 1);
  assert.match(out, /gw-2 is not responding/);
  assert.match(out, /incoming +partner\.example/);
});
