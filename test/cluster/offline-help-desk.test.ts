/**
 * The help desk works on the standby of a real pair while the voter is down, also on the voter's messages. When the voter
 * returns, it delivers none of them, and the audit log has every action. During a partition, the voter keeps delivering.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type { QuarantineRow, QueuedRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { PdfPairDetail } from '#node/admin/features/partners/pdf/pdf-service.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { killWithEtcd } from '#test/support/cluster/kill-gateway.ts';
import { addDomain, cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import { findOwners, untilTwoCopies } from '#test/support/cluster/two-copies.ts';
import { acceptMessage } from '#test/support/cluster/waiting-messages.ts';
import { Wires } from '#test/support/cluster/wires.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WITHIN_MS = 120_000;
const OWN_DOMAIN = 'ours.example';
const CLIENT = 'client@clients.example';
const REASON = 'phone call';
let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;
let hop: NextHop;
let deferredPattern: RegExp | null = /^RCPT.*later/;
const wires = new Wires();
const spoolIds = new Map<string, string>();

before(async () => {
  hop = await nextHop({
    on: (line) => (deferredPattern?.test(line) ? '451 4.2.0 not now' : undefined),
  });
  const routes = [OWN_DOMAIN, 'example.org', 'clients.example', 'partner.example'].map((domain) => ({
    domain,
    host: '127.0.0.1',
    port: hop.port,
    tls: 'none',
  }));
  cluster = await ScratchCluster.start({
    wires,
    settings: {
      send: { routes, retryAfterMs: [2000] },
      cluster: { takeoverAfterMs: '8s', offlineLimitMs: 3_600_000 },
    },
  });
  await cluster.init();
  await addDomain(cluster.first, OWN_DOMAIN);
  await cluster.join();
  [voter, standby] = cluster.gateways as [Gateway, Gateway];
  for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
  await addOurDomain(voter, 'example.org');
  const encrypt = {
    do: 'encrypt',
    methods: ['pdf'],
    otherwise: 'back-to-sender',
    headers: 'copied',
  } as const;
  await pdfStage(voter).publish([
    { name: 'review', when: { recipient: 'held@*' }, passes: [{ actions: [{ do: 'hold' }] }] },
    { name: 'pdf', when: { direction: 'outgoing' }, passes: [{ actions: [encrypt] }] },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'decrypt' }] }] },
  ]);
});
after(async () => {
  await cluster?.remove();
  wires.close();
  await hop.close();
});

const eventually = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WITHIN_MS, () => cluster.output());
const onStandby = (...args: string[]) => cli(standby.settingsFile, ...args, '--reason', REASON);
const listQuarantined = (on: Gateway) => on.admin.query<QuarantineRow[]>('queue.held');
const listQueued = (on: Gateway) => on.admin.query<QueuedRow[]>('queue.list');
const countDeliveriesTo = (address: string): number =>
  hop.mails.filter(({ to }) => to.includes(address)).length;

describe('the help desk while the voter is down', () => {
  it("releases, deletes and bounces the voter's messages", async () => {
    for (const name of ['released', 'deleted', 'bounced'])
      spoolIds.set(name, await acceptMessage(voter, name, [`held@${OWN_DOMAIN}`], `${name}@partner.example`));
    spoolIds.set('deferred', await acceptMessage(voter, 'deferred', [`later@${OWN_DOMAIN}`]));
    await eventually(async () => (await listQuarantined(voter)).length === 3);
    await untilTwoCopies([voter, standby], [...spoolIds.values()], WITHIN_MS, () => cluster.output());
    await killWithEtcd(voter);
    await eventually(async () => (await listQuarantined(standby)).length === 3);
    await eventually(async () => (await listQueued(standby)).some(({ attempts }) => attempts > 0));

    const rows = await listQuarantined(standby);
    const holdId = (name: string): string =>
      rows.find(({ spoolId }) => spoolId === spoolIds.get(name))!.holdId;
    const [{ queueId }] = (await listQueued(standby)) as [QueuedRow];
    await succeeds(onStandby('queue', 'hold', queueId));
    await succeeds(onStandby('queue', 'delete', queueId));
    await succeeds(onStandby('quarantine', 'release', holdId('released'), '--skip-rule'));
    await succeeds(onStandby('quarantine', 'delete', holdId('deleted')));
    await succeeds(onStandby('quarantine', 'bounce', holdId('bounced')));
    await eventually(
      () =>
        countDeliveriesTo(`held@${OWN_DOMAIN}`) === 1 && countDeliveriesTo('bounced@partner.example') === 1,
    );
  });

  it('shows and resends a PDF password that was made offline, and unlocks its recipient', async () => {
    await pdfStage(standby).send({ to: [CLIENT], subject: 'Your results' });
    await eventually(() => countDeliveriesTo(CLIENT) === 1 && countDeliveriesTo(alice) === 1);
    const { history } = await standby.admin.query<PdfPairDetail>('pdf.pair', {
      sender: alice,
      recipient: CLIENT,
    });
    const pair = [CLIENT, '--sender', alice];
    const { out } = await succeeds(
      onStandby('pdf', 'show-password', ...pair, '--number', String(history[0]!.number)),
    );
    await succeeds(onStandby('pdf', 'resend-notice', ...pair));
    await succeeds(onStandby('pdf', 'unlock', ...pair));
    const password = out.trim().split('\n')[0]!;
    await eventually(() => countDeliveriesTo(alice) === 2);
    for (const { raw } of hop.mails.filter(({ to }) => to.includes(alice))) assert.ok(raw.includes(password));
    const unknown = { sender: alice, recipient: 'other@clients.example' };
    await assert.rejects(standby.admin.query('pdf.pair', unknown), /unreachable: gw-1/);
  });

  it('finds every action in the audit log when the voter is back, and no message is delivered again', async () => {
    deferredPattern = null;
    await voter.start();
    await eventually(() => !existsSync(standby.layout.offlineJournal));
    await eventually(() =>
      [...spoolIds.values()].every((id) => findOwners([voter, standby], id).length === 0),
    );
    const search = `made offline on gw-2: ${REASON}`;
    const { rows } = await voter.admin.query<Page<AuditRow>>('audit.events', { search });
    assert.deepEqual(rows.map(({ kind }) => kind).reverse(), [
      'QueuedMailStopped',
      'QueuedMailDeleted',
      'HeldMailReleased',
      'HeldMailDropped',
      'HeldMailReturned',
      'PdfPasswordShown',
      'PdfNoticeAsked',
      'PdfAccountUnlocked',
    ]);
    assert.equal(countDeliveriesTo(`held@${OWN_DOMAIN}`), 1);
    assert.equal(countDeliveriesTo(`later@${OWN_DOMAIN}`), 0);
    assert.equal(countDeliveriesTo('bounced@partner.example'), 1);
    assert.equal(countDeliveriesTo(alice), 2);
  });
});

describe('the help desk during a network partition', () => {
  it('deletes messages on both sides, and an alert reports one that the other side has already delivered', async () => {
    for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
    deferredPattern = /^RCPT.*(?:waiting|gone)/;
    const waiting = await acceptMessage(standby, 'waiting', [`waiting@${OWN_DOMAIN}`]);
    const gone = await acceptMessage(standby, 'gone', [`gone@${OWN_DOMAIN}`]);
    await untilTwoCopies([voter, standby], [waiting, gone], WITHIN_MS, () => cluster.output());
    wires.isolate(standby.folder);
    await cluster.waitForStatus(standby, ({ writable }) => !writable);
    await eventually(async () => (await listQueued(voter)).length === 2);
    for (const { queueId } of await listQueued(standby))
      await succeeds(onStandby('queue', 'delete', queueId));
    deferredPattern = /^RCPT.*waiting/;
    await eventually(() => countDeliveriesTo(`gone@${OWN_DOMAIN}`) === 1);

    const unknown = { sender: alice, recipient: 'other@clients.example' };
    assert.equal(await voter.admin.query('pdf.pair', unknown), null);
    const history = await cli(voter.settingsFile, 'pdf', 'history', unknown.recipient, '--sender', alice);
    assert.match(history.error, /unreachable: gw-2/);

    wires.heal();
    await eventually(() => findOwners([voter, standby], waiting).length === 0);
    const alert = /delivered 1 message that was deleted, bounced or put on hold on gw-2/;
    await eventually(async () => alert.test(JSON.stringify(await voter.admin.query('status.overview'))));
    assert.equal(countDeliveriesTo(`waiting@${OWN_DOMAIN}`), 0);
  });

  it("puts the other side's copies on hold when it holds a message or deletes by domain", async () => {
    for (const gateway of [voter, standby]) await cluster.waitUntilHealthy(gateway);
    deferredPattern = /^RCPT.*(?:paused|bulk)/;
    const sendToPartner = (gateway: Gateway, to: string) =>
      submit(gateway.insidePort, {
        from: alice,
        to: [to],
        mail: `From: ${alice}\r\nSubject: news\r\n\r\nnews\r\n`,
      });
    const paused = await acceptMessage(standby, 'paused', [`paused@${OWN_DOMAIN}`]);
    const bulk = (await sendToPartner(standby, 'bulk@partner.example')).split(' ').at(-1)!;
    await untilTwoCopies([voter, standby], [paused, bulk], WITHIN_MS, () => cluster.output());
    wires.isolate(standby.folder);
    await cluster.waitForStatus(standby, ({ writable }) => !writable);
    const findQueued = async (on: Gateway, id: string) =>
      (await listQueued(on)).find(({ spoolId }) => spoolId === id);
    await eventually(async () => !!(await findQueued(voter, paused)) && !!(await findQueued(voter, bulk)));
    await succeeds(onStandby('queue', 'hold', (await findQueued(standby, paused))!.queueId));
    await onStandby('queue', 'delete', '--domain', 'partner.example');
    assert.equal(await findQueued(standby, bulk), undefined);
    await sendToPartner(voter, 'bulk-later@partner.example');

    wires.heal();
    const alert = /2 messages are on hold because of a queue action on gw-2/;
    await eventually(async () => alert.test(JSON.stringify(await voter.admin.query('status.overview'))));
    deferredPattern = null;
    await eventually(() => countDeliveriesTo('bulk-later@partner.example') === 1);
    for (const id of [paused, bulk]) assert.equal((await findQueued(voter, id))?.nextAttemptMs, null);
    await eventually(async () =>
      /partner\.example: on hold/.test((await cli(voter.settingsFile, 'trace', bulk)).out),
    );
    await succeeds(onStandby('queue', 'resume', (await findQueued(voter, paused))!.queueId));
    await eventually(() => countDeliveriesTo(`paused@${OWN_DOMAIN}`) === 1);
    assert.equal(countDeliveriesTo('bulk@partner.example'), 0);
  });
});
