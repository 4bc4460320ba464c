/**
 * Commands on one gateway of a pair say what the other has, and when it lacks a change. After a cut, both name the same
 * duplicates.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { after, before, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage, quarantineByRule } from '#test/support/cluster/waiting-messages.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { builtPage } from '#test/support/e2e/built-page.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type OpenClusterPage, openClusterPage } from './cluster-page.ts';

const WITHIN_MS = 120_000;
const OWN_DOMAIN = 'ours.example';
const DEFERRED_RECIPIENT = `later@${OWN_DOMAIN}`;
const wires = new Wires();
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let hop: NextHop;
let browser: OpenClusterPage;
let isDeferring = true;
let quarantined: string;
let deferred: string[];

const eventually = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const run = ({ settingsFile }: Gateway, ...args: string[]) => succeeds(cli(settingsFile, ...args));
const readStatus = async ({ admin }: Gateway): Promise<GatewayStatus> =>
  (await admin.query<{ status: GatewayStatus }>('status.overview')).status;

before(async () => {
  builtPage(); // The build blocks this process, and with it the wires.
  hop = await nextHop({
    on: (line) => (isDeferring && /^RCPT.*later/.test(line) ? '451 4.2.0 not now' : undefined),
  });
  const routes = [{ domain: OWN_DOMAIN, host: '127.0.0.1', port: hop.port, tls: 'none' }];
  cluster = await ScratchCluster.start({
    wires,
    settings: { send: { routes, retryAfterMs: [2000] }, cluster: { takeoverAfterMs: '8s' } },
  });
  await cluster.init();
  voter = cluster.first;
  await addDomain(voter, OWN_DOMAIN);
  standby = await cluster.join();
  for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
  await quarantineByRule(cluster, [voter, standby]);
});
after(async () => {
  await browser?.dispose();
  await cluster?.remove();
  await hop.close();
});

it('mentions the messages and alerts of the other gateway without changing the listed rows or the exit code', async () => {
  quarantined = await acceptMessage(voter, 'quarantined', [`held@${OWN_DOMAIN}`]);
  deferred = [
    await acceptMessage(voter, 'one', [DEFERRED_RECIPIENT]),
    await acceptMessage(standby, 'two', [DEFERRED_RECIPIENT]),
  ];
  await untilTwoCopies([voter, standby], [quarantined, ...deferred], WITHIN_MS, () => cluster.output());
  await eventually(async () => {
    const { spool, queue } = await readStatus(voter);
    return spool.held === 1 && queue.deferred === 1;
  });
  const quarantine = await run(standby, 'quarantine', 'list', '--json');
  assert.deepEqual(JSON.parse(quarantine.out), []);
  assert.match(quarantine.error, /gw-1 has 1 more message; add --all-gateways/);
  assert.match((await run(standby, 'queue')).error, /gw-1 has 1 more message/);
  assert.match(
    (await cli(standby.settingsFile, 'status')).out,
    /^others On gw-1: 0 being processed, 1 quarantined, 1 queued, 1 deferred\. Active alerts: [1-9]/m,
  );
  for (const topic of ['alerts', 'tlsResults', 'tlsReports', 'devices', 'scanners', 'rejections']) {
    const [other] = await standby.admin.query<{ counts: object | null }[]>('status.otherGateways', { topic });
    assert.ok(other?.counts, topic);
  }
});

it('gives no warning when a change has reached both gateways', async () => {
  for (const [i, gateway] of [voter, standby].entries())
    assert.equal((await run(gateway, 'domains', 'add', `both-${i}.example`)).error, '');
});

it("shows the other gateway's alerts on the overview", async () => {
  await acceptMessage(standby, 'on-the-standby', [`held@${OWN_DOMAIN}`]);
  browser = await openClusterPage(voter, 'administrator');
  browser.page.setDefaultTimeout(60_000);
  await browser.page.goto(voter.webUrl);
  const notice = browser.page.getByText(/gw-2 has \d+ active alert/);
  await notice.waitFor({ state: 'attached' });
  if (await notice.isHidden()) await browser.page.getByText(/more items? to review/).click();
  await notice.waitFor();
});

it('names the gateway that lacks a change during a cut', async () => {
  const voterFolder = dirname(voter.settingsFile);
  const standbyFolder = dirname(standby.settingsFile);
  wires.cut(voterFolder, standbyFolder);
  wires.cut(standbyFolder, voterFolder);
  const added = await run(voter, 'domains', 'add', 'apart.example', '--json');
  assert.ok(JSON.parse(added.out));
  assert.match(added.error, /^Warning: gw-2 has not confirmed this change[^\n]*\n$/);
  const deleted = await run(voter, 'quarantine', 'delete', quarantined, '--reason', 'misaddressed');
  assert.equal(deleted.out, 'deleted\n');
  assert.match(deleted.error, /gw-2 keeps copies .* and may still deliver them/);
  assert.match((await run(voter, 'alerts')).error, /gw-2 is not responding/);
  const { log, cluster: summary } = await readStatus(voter);
  const behind = summary?.members.find(({ isSelf }) => !isSelf)?.behind;
  assert.match(log?.notice ?? '', new RegExp(`; ${behind} events are stored on this gateway only`));
});

it('names the unreachable gateway and its unconfirmed change in the admin UI too', async () => {
  const { page } = browser;
  await page.goto(`${voter.webUrl}/system/alarms`);
  await page.getByText('gw-2 is not responding, so its part is not shown.').waitFor();
  await page.goto(`${voter.webUrl}/domains`);
  await page.getByRole('button', { name: /^Add/ }).click();
  await page.getByPlaceholder('example.org').fill('from-the-page.example');
  await page.keyboard.press('Enter');
  await page.getByText('gw-2 has not confirmed this change').waitFor();
});

it('names the same duplicates on both gateways after the cut', async () => {
  isDeferring = false;
  await eventually(() => hop.mails.length === 4);
  wires.heal();
  for (const gateway of [voter, standby]) {
    await eventually(async () => (await readStatus(gateway)).copies?.duplicates.confirmed === 2);
    const { out } = await cli(gateway.settingsFile, 'status');
    assert.match(out, /2 messages were delivered twice/);
    assert.deepEqual(out.match(/(?<=^twice {2}).*/gm)?.sort(), deferred.toSorted());
  }
  await browser.page.goto(`${voter.webUrl}/cluster`);
  for (const name of deferred) await browser.page.getByRole('link', { name }).waitFor();
  await browser.page.close();
});

it('reports since when a standby may be out of date if it starts without the voter', async () => {
  await cluster.waitUntilHealthy(standby);
  await standby.stop();
  const stoppedMs = Date.now();
  await killWithEtcd(voter);
  await standby.start();
  await cluster.waitForStatus(standby, ({ condition }) => condition === 'pair-apart');
  const { out } = await cli(standby.settingsFile, 'status');
  const [, time] = /may be out of date since (\S+ \S+) UTC/.exec(out) ?? [];
  assert.ok(Date.parse(`${time}Z`) < stoppedMs, out);
  assert.match(out, /^others gw-1 is not responding/m);
});
