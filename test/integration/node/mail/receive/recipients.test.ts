/**
 * Recipients are verified before incoming mail is accepted, so that no bounce goes to a forged sender. Verification
 * never loses mail.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { pino } from 'pino';
import { classifyProbeReply } from '#node/mail/receive/probe-recipient.ts';
import { RecipientVerifier } from '#node/mail/receive/recipient-verification.ts';
import { adoptLiveSettings } from '#node/platform/config/live-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { serveValue } from '#node/platform/ipc/value-socket.ts';
import { freePort } from '#test/support/free-port.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { type HopScript, type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const countRcptCommands = (hop: NextHop, address: string): number =>
  hop.lines.filter((line) => line === `RCPT TO:<${address}>`).length;

for (const [description, reply] of Object.entries({
  'a surplus reply': (line: string) => (line.startsWith('MAIL') ? '250 ok\r\n250 ok\r\n' : undefined),
  'a reply that RCPT cannot have': (line: string) => (line.startsWith('RCPT') ? '220 ready\r\n' : undefined),
}))
  it(`draws no conclusion about a recipient from ${description}`, async (t) => {
    const hop = await nextHop({
      on: (line) => reply(line) ?? (line.startsWith('RCPT') ? '550 5.1.1 User unknown\r\n' : undefined),
    });
    const send = { routes: [{ domain: '*', host: '127.0.0.1', port: hop.port, tls: 'none' }] };
    const settings = settingsSchema.parse({
      node: 'one',
      hostname: 'gateway.example',
      data: '/unused',
      send,
    });
    const verifier = new RecipientVerifier(settings, () => [], pino({ enabled: false }));
    t.after(() => {
      verifier.close();
      return hop.close();
    });
    assert.equal(await verifier.verify('nobody@ours.example'), 'unsure');
    assert.equal(countRcptCommands(hop, 'nobody@ours.example'), 1);
  });

it("probes the server of the current route, and forgets the previous server's replies", async (t) => {
  const previous = await nextHop({
    on: (line) => (line.startsWith('RCPT') ? '550 5.1.1 User unknown' : undefined),
  });
  const next = await nextHop();
  const routedTo = ({ port }: NextHop) =>
    settingsSchema.parse({ send: { routes: [{ domain: '*', host: '127.0.0.1', port, tls: 'none' }] } });
  const settings = routedTo(previous);
  const verifier = new RecipientVerifier(settings, () => [], pino({ enabled: false }));
  t.after(() => {
    verifier.close();
    return Promise.all([previous.close(), next.close()]);
  });
  assert.equal(await verifier.verify('moved@ours.example'), 'rejected');
  adoptLiveSettings(settings, routedTo(next));
  assert.equal(await verifier.verify('moved@ours.example'), 'accepted');
});

describe('a recipient from outside', () => {
  let mailServer: NextHop;
  let gateway: RunningReceive;
  let smtp: RawSmtpClient;
  const publishPolicy = (overrides: object): void =>
    writeFileSync(
      gateway.layout.receivePolicy,
      JSON.stringify({ v: 1, domains: ['ours.example', 'listed.example', 'open.example'], ...overrides }),
    );
  before(async () => {
    mailServer = await nextHop({
      on(line) {
        if (line.startsWith('RCPT TO:<nobody')) return '550 5.1.1 User unknown\r\n';
        if (line.startsWith('RCPT TO:<full')) return '452 4.2.2 Mailbox full\r\n';
        if (line.startsWith('RCPT TO:<inner')) return '550 5.7.1 Authentication required\r\n';
        return undefined;
      },
    });
    gateway = await runningReceive({}, mailServer.port);
    publishPolicy({
      checks: { 'ours.example': 'mail-server', 'listed.example': 'people', 'open.example': 'none' },
      people: ['anna@listed.example'],
      ruled: ['tenders@ours.example', 'nobody-*@ours.example'],
    });
    smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
  });
  after(async () => {
    smtp.close();
    gateway.remove();
    await mailServer.close();
  });

  it('is rejected if the mail server does not know it, with one probe for many attempts', async () => {
    await smtp.expectReply('RCPT TO:<anna@ours.example>', 250);
    await smtp.expectReply('RCPT TO:<nobody@ours.example>', '550 5.1.1');
    await smtp.expectReply('RCPT TO:<NoBody@ours.example>', '550 5.1.1');
    await smtp.expectReply('RCPT TO:<anna@ours.example>', 250);
    assert.equal(countRcptCommands(mailServer, 'anna@ours.example'), 1);
    assert.equal(countRcptCommands(mailServer, 'nobody@ours.example'), 1);
    assert.equal(mailServer.sessions, 1);
    assert.equal(mailServer.mails.length, 0);
  });

  it('is deferred while other gateways may know it and this one is out of date', async () => {
    const leaseFile = gateway.layout.policyLeaseFile;
    writeFileSync(leaseFile, '0');
    await smtp.expectReply('RCPT TO:<somebody@new.example>', '451 4.3.2');
    await smtp.expectReply('RCPT TO:<bert@listed.example>', '451 4.3.2');
    await smtp.expectReply('RCPT TO:<anna@listed.example>', 250);
    let untilMs = Date.now() - 1;
    const leaseServer = await serveValue(
      gateway.layout.policyLeaseSocket,
      () => String(untilMs),
      assert.ifError,
    );
    await smtp.expectReply('RCPT TO:<somebody@new.example>', '451 4.3.2');
    untilMs += 60_000;
    await smtp.expectReply('RCPT TO:<somebody@new.example>', 550);
    await smtp.expectReply('RCPT TO:<bert@listed.example>', '550 5.1.1');
    await leaseServer.close();
    await smtp.expectReply('RCPT TO:<somebody@new.example>', '451 4.3.2');
    rmSync(leaseFile);
    await smtp.expectReply('RCPT TO:<somebody@new.example>', 550);
  });

  it('is accepted if the rejection is not about the address, a rule handles it, or it is postmaster', async () => {
    for (const name of ['full', 'inner', 'tenders', 'nobody-1', 'postmaster'])
      await smtp.expectReply(`RCPT TO:<${name}@ours.example>`, 250);
    assert.equal(
      countRcptCommands(mailServer, 'tenders@ours.example') +
        countRcptCommands(mailServer, 'nobody-1@ours.example'),
      0,
    );
  });

  it('is accepted if a server without enhanced codes rejects all bounces, or everything from the gateway', async () => {
    const usualScript = mailServer.script;
    let sender = '';
    const rejectRecipients = (isRejected: (address: string) => boolean): void => {
      mailServer.script = {
        on(line) {
          if (line.startsWith('MAIL')) sender = line.slice('MAIL FROM:<'.length, line.indexOf('>'));
          const [, address] = /^RCPT TO:<(.*)>/.exec(line) ?? [];
          return address !== undefined && isRejected(address) ? '550 not permitted\r\n' : undefined;
        },
      };
    };
    rejectRecipients(() => true);
    await smtp.expectReply('RCPT TO:<relayed@ours.example>', 250);
    rejectRecipients(() => sender === '');
    await smtp.expectReply('RCPT TO:<newsletter@ours.example>', 250);
    rejectRecipients((address) => !address.startsWith('postmaster@'));
    await smtp.expectReply('RCPT TO:<stranger@ours.example>', '550 5.1.1');
    mailServer.script = usualScript;
  });

  it('is rejected by a server that delays its reply, as Exchange does', async () => {
    const usualScript = mailServer.script;
    mailServer.script = {
      on: async (line) => {
        if (!line.startsWith('RCPT TO:<late')) return undefined;
        await setTimeout(5_100);
        return '550 5.1.10 RESOLVER.ADR.RecipientNotFound\r\n';
      },
    };
    await smtp.expectReply('RCPT TO:<late@ours.example>', '550 5.1.1');
    mailServer.script = usualScript;
  });

  it("is checked against known users, or not at all, as the domain's setting specifies", async () => {
    await smtp.expectReply('RCPT TO:<Anna@listed.example>', 250);
    await smtp.expectReply('RCPT TO:<anna+shop@listed.example>', 250);
    await smtp.expectReply('RCPT TO:<ben@listed.example>', '550 5.1.1');
    await smtp.expectReply('RCPT TO:<whoever@open.example>', 250);
  });

  it('is accepted as a signed return address (BATV) only for a known user', async () => {
    await smtp.expectReply('DATA', 354);
    await smtp.expectReply('Subject: resets the count of errors\r\n\r\n.', 250);
    await smtp.expectReply('MAIL FROM:<>', 250);
    for (const form of ['prvs=0123abcdef=%', 'prvs=%/0123abcdef', 'btv1==123abc==%', 'msprvs1=19000abc=%']) {
      await smtp.expectReply(`RCPT TO:<${form.replace('%', 'anna')}@listed.example>`, 250);
      await smtp.expectReply(`RCPT TO:<${form.replace('%', 'ben')}@listed.example>`, '550 5.1.1');
    }
  });

  it('is accepted if it is the abuse mailbox or the return address of a forwarded message (SRS)', async () => {
    for (const local of [
      'Abuse',
      'SRS0=ab12=XY=a.example=jo',
      'SRS1=ab=b.example==cd=XY=a.example=jo',
      'bounces+SRS=ab=XY',
    ])
      await smtp.expectReply(`RCPT TO:<${local}@listed.example>`, 250);
  });

  it('is accepted if the mail server cannot be reached', async () => {
    mailServer.script = { greeting: () => 'drop', on: () => 'drop' };
    await smtp.expectReply('RCPT TO:<nobody.else@ours.example>', 250);
    const sessionsBefore = mailServer.sessions;
    await smtp.expectReply('RCPT TO:<nobody.either@ours.example>', 250);
    assert.equal(mailServer.sessions, sessionsBefore, 'the mail server is not contacted again immediately');
  });
});

describe('the host that verifies a recipient', () => {
  const rejectingUnknown = (reply: string): HopScript => ({
    on: (line) => (line.startsWith('RCPT TO:<nobody') ? `${reply}\r\n` : undefined),
  });
  async function assertRejectsUnknown(gateway: RunningReceive): Promise<void> {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<anna@ours.example>', 250);
    await smtp.expectReply('RCPT TO:<nobody@ours.example>', '550 5.1.1');
    smtp.close();
  }

  it('is the next one of the route when the first is down', async (t) => {
    const second = await nextHop(rejectingUnknown('550 5.1.1 User unknown'));
    const route = { host: '127.0.0.1', port: await freePort(), otherHosts: [`127.0.0.1:${second.port}`] };
    const gateway = await runningReceive({}, undefined, { send: { routes: [{ domain: '*', ...route }] } });
    t.after(() => gateway.remove());
    t.after(() => second.close());
    await assertRejectsUnknown(gateway);
  });

  it('is the cloud service that hosts the mailboxes, whatever the mailer table says', async (t) => {
    const ca = tlsCa('Cloud');
    const tlsCaFile = join(ca.folder, 'root.pem');
    writeFileSync(tlsCaFile, ca.root);
    const cloud = await nextHop({
      ...rejectingUnknown('550 5.4.1 Recipient address rejected: Access denied. AS(201806281)'),
      tls: createSecureContext(ca.issue(['localhost'], { use: 'serverAuth' })),
      ehlo: ['STARTTLS'],
    });
    const routes = [{ domain: '*', host: '127.0.0.1', port: await freePort() }];
    const gateway = await runningReceive({}, undefined, { send: { routes, tlsCaFile } });
    t.after(() => gateway.remove());
    t.after(() => cloud.close());
    t.after(() => ca.remove());
    const server = {
      name: 'tenant',
      kind: 'exchange-online',
      domains: ['ours.example'],
      tenantId: null,
      ranges: [],
      unverified: [],
      proofs: [],
      mailboxHost: { host: 'localhost', port: cloud.port },
    };
    writeFileSync(gateway.layout.receiveCloud, JSON.stringify({ v: 1, servers: [server] }));
    await assertRejectsUnknown(gateway);
  });
});

describe("a mail server's reply", () => {
  it('counts as a rejection of the recipient only if it is about the address', () => {
    for (const reply of [
      '550 5.1.1 x',
      '550 5.1.10 RESOLVER.ADR.RecipientNotFound',
      '550 no such user',
      '553 x',
      '550 5.2.1 x',
    ])
      assert.equal(classifyProbeReply(reply), 'rejected', reply);
    for (const reply of [
      '451 4.7.1 Greylisted',
      '550 5.7.133 x',
      '554 5.7.1 x',
      '554 x',
      '550 5.4.1 Relay Access Denied',
      '421 bye',
      '',
      '552 5.2.2 full',
      '550 5.1.8 Sender address rejected: Domain not found',
      '553 5.1.7 x',
    ])
      assert.equal(classifyProbeReply(reply), 'unsure', reply);
    assert.equal(classifyProbeReply('251 will forward'), 'accepted');
  });
});
