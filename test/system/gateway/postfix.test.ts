/** Postfix around the gateway, with the settings that docs/guides/mail-servers.md shows: only ports and addresses are the test's. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { freePort } from '#test/support/free-port.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { countGatewayHops, edgeLayout, filesBelow, MAIL_SERVER, splitLines } from './postfix-recipes.ts';

const WAIT_MS = 90_000;
const TRUSTED_HOST = '127.0.0.17';
const RULE_SET: RuleSet = {
  version: 1,
  commands: {},
  rules: [{ name: 'all', when: { recipient: '*' }, passes: [{ actions: [{ do: 'nothing' }] }] }],
};

async function publishPassThroughRules(gateway: Gateway): Promise<void> {
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  await gateway.admin.mutate('policy.saveDraft', { book: RULE_SET, version });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
}

async function send(port: number, from: string, to: string, subject: string, client?: string): Promise<void> {
  const smtp = await RawSmtpClient.to(port, '127.0.0.1', client);
  await smtp.expect(220);
  await smtp.expectReply('EHLO client.example', 250);
  await smtp.expectReply(`MAIL FROM:<${from}> RET=HDRS ENVID=e-${subject}`, 250);
  await smtp.expectReply(`RCPT TO:<${to}> NOTIFY=SUCCESS,FAILURE ORCPT=rfc822;first@o.example`, 250);
  await smtp.expectReply('DATA', 354);
  await smtp.expectReply(
    `From: ${from || 'daemon@example.org'}\r\nTo: ${to}\r\nSubject: ${subject}\r\n\r\n${subject}\r\n.`,
    250,
  );
  smtp.close();
}

const QUICK_RETRIES = ['minimal_backoff_time = 1s', 'maximal_backoff_time = 1s', 'queue_run_delay = 1s'];

function waitForArrival(hop: NextHop, subject: string): Promise<void> {
  const hasArrived = (): boolean => hop.mails.some(({ raw }) => raw.includes(`Subject: ${subject}`));
  return until(hasArrived, WAIT_MS, () => `${subject} has not arrived`);
}

describe('Sealgate as a Postfix content filter', () => {
  let gateway: Gateway;
  let server: Postfix;
  let partner: NextHop;
  let frontPort: number;
  let submissionPort: number;
  let submissionTlsPort: number;

  before(async () => {
    const files = filesBelow('Sealgate as a content filter');
    const reinjectionPort = await freePort();
    const { send: sending } = parse(files['sealgate.yaml'] ?? '') as { send: { routes: { port: number }[] } };
    partner = await nextHop();
    const routes = [
      ...sending.routes.map((row) => ({ ...row, domain: 'postfix.example', port: reinjectionPort })),
      { domain: 'partner.example', host: '127.0.0.1', port: partner.port, tls: 'none' },
    ];
    gateway = await runGateway({ send: { routes } });
    frontPort = await freePort();
    submissionPort = await freePort();
    submissionTlsPort = await freePort();
    const { tlsCertificate, tlsKey } = selfSigned(gateway.folder);
    const services = (files['master.cf'] ?? '')
      .replace(
        /^25 (.*\n)/m,
        `127.0.0.1:${frontPort} $1${files['port-25']?.replace('192.0.2.17', TRUSTED_HOST)}`,
      )
      .replaceAll('10026', String(reinjectionPort))
      .replaceAll(':2526', `:${gateway.outsidePort}`)
      .replaceAll(':2525', `:${gateway.insidePort}`);
    server = await postfix(
      [
        ...splitLines(files['main.cf']?.replace(':2525', `:${gateway.insidePort}`)),
        'virtual_alias_maps = inline:{ { team@postfix.example = member@partner.example } }',
        `smtpd_tls_chain_files = ${tlsKey} ${tlsCertificate}`,
        ...QUICK_RETRIES,
      ],
      [
        ...splitLines(services),
        `127.0.0.1:${submissionPort} inet n - n - - smtpd`,
        `127.0.0.1:${submissionTlsPort} inet n - n - - smtpd -o smtpd_tls_wrappermode=yes`,
      ],
    );
    await publishPassThroughRules(gateway);
    await addOurDomain(gateway, 'postfix.example');
  });
  after(async () => {
    await server?.stop();
    await partner?.close();
    await gateway?.remove();
  });

  const listDelivered = (subject: string): string[] =>
    server.delivered().filter((mail) => mail.includes(`Subject: ${subject}`));

  it('sees each message once, in both directions, and preserves DSN parameters and the null sender', async () => {
    await send(frontPort, 'eve@partner.example', 'bob@postfix.example', 'incoming');
    await send(submissionPort, 'bob@postfix.example', 'eve@partner.example', 'outgoing');
    await send(submissionPort, '', 'eve@partner.example', 'bounce');
    await until(
      () => listDelivered('incoming').length === 1,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.equal(countGatewayHops(listDelivered('incoming')[0] ?? ''), 1);
    await waitForArrival(partner, 'outgoing');
    await waitForArrival(partner, 'bounce');
    for (const { raw } of partner.mails.filter(({ raw }) => /Subject: (?:outgoing|bounce)/.test(String(raw))))
      assert.equal(countGatewayHops(raw.toString()), 1);
    const commands = partner.lines.join('\n');
    assert.match(commands, /MAIL FROM:<bob@postfix\.example>.* RET=HDRS ENVID=e-outgoing/);
    assert.match(commands, /MAIL FROM:<>.* ENVID=e-bounce/);
    assert.match(
      commands,
      /RCPT TO:<eve@partner\.example> NOTIFY=SUCCESS,FAILURE ORCPT=rfc822;first@o\.example/,
    );
  });

  it('sees mail from the sendmail command, from port 465, and from a listed host on port 25 as outgoing', async () => {
    const from = 'bob@postfix.example';
    const to = 'eve@partner.example';
    server.sendmail(from, to, 'Subject: by-sendmail\n\nHello\n');
    const implicitTls = await RawSmtpClient.to(submissionTlsPort);
    await implicitTls.startTls();
    const listed = await RawSmtpClient.to(frontPort, '127.0.0.1', TRUSTED_HOST);
    for (const [subject, smtp] of Object.entries({ 'by-465': implicitTls, 'by-25': listed })) {
      await smtp.expect(220);
      await smtp.expectReply('EHLO client.example', 250);
      await smtp.envelope(from, to);
      await smtp.expectReply(`From: ${from}\r\nSubject: ${subject}\r\n\r\nHello\r\n.`, 250);
      smtp.close();
    }
    for (const subject of ['by-sendmail', 'by-465', 'by-25']) {
      await waitForArrival(partner, subject);
      const copies = partner.mails
        .map(({ raw }) => String(raw))
        .filter((mail) => mail.includes(`Subject: ${subject}`));
      assert.deepEqual(copies.map(countGatewayHops), [1], subject);
      assert.doesNotMatch(copies[0] ?? '', /from outside/);
    }
  });

  it('sees mail that an alias redirects to another domain as outgoing', async () => {
    await send(submissionPort, 'bob@postfix.example', 'team@postfix.example', 'from-colleague');
    await send(frontPort, 'eve@partner.example', 'team@postfix.example', 'from-outside');
    for (const [subject, expected] of Object.entries({ 'from-colleague': 1, 'from-outside': 2 })) {
      await waitForArrival(partner, subject);
      const copies = partner.mails
        .map(({ raw }) => String(raw))
        .filter((mail) => mail.includes(`Subject: ${subject}`));
      assert.deepEqual(copies.map(countGatewayHops), [expected], subject);
    }
  });

  it('loses and duplicates nothing when either side is down for a while', async () => {
    await gateway.stop();
    await send(submissionPort, 'bob@postfix.example', 'eve@partner.example', 'gateway-away');
    await gateway.start();
    await waitForArrival(partner, 'gateway-away');

    server.halt();
    await send(gateway.outsidePort, 'eve@partner.example', 'bob@postfix.example', 'postfix-away');
    const isQueued = async (): Promise<boolean> =>
      (await gateway.admin.query<QueueRow[]>('queue.list')).some((row) => !row.isUnprocessed);
    await until(isQueued, WAIT_MS, () => gateway.output());
    server.resume();
    await gateway.admin.mutate('queue.actOnDomain', {
      act: 'retry',
      domain: 'postfix.example',
      reason: 'back',
    });
    await until(
      () => listDelivered('postfix-away').length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.equal(listDelivered('postfix-away').length, 1);
    assert.equal(partner.mails.filter(({ raw }) => raw.includes('Subject: gateway-away')).length, 1);
  });
});

describe('Postfix in front of Sealgate and behind it', () => {
  it('relays mail to the internal mail server, delivers its outgoing mail, and returns bounces to it', async () => {
    const edge = await edgeLayout();
    const inside = await nextHop({}, edge.ports.mailServer, MAIL_SERVER);
    const partner = await nextHop({
      on: (line) => (line.startsWith('RCPT TO:<no@') ? '550 5.1.1 unknown' : undefined),
    });
    const gateway = await runGateway(edge.settings);
    const server = await edge.startRelay(partner, QUICK_RETRIES);
    try {
      await publishPassThroughRules(gateway);
      await edge.addDomain(gateway);
      await send(edge.ports.mx, 'eve@partner.example', 'ann@example.org', 'incoming');
      await waitForArrival(inside, 'incoming');
      await send(edge.ports.inside, 'ann@example.org', 'eve@partner.example', 'outgoing', MAIL_SERVER);
      await waitForArrival(partner, 'outgoing');
      await send(edge.ports.inside, 'ann@example.org', 'no@partner.example', 'refused', MAIL_SERVER);
      await until(
        () => inside.mails.some(({ from, raw }) => from === '' && raw.includes('550 5.1.1 unknown')),
        WAIT_MS,
        () => 'no report',
      );
    } finally {
      await server.stop();
      await inside.close();
      await partner.close();
      await gateway.remove();
    }
  });
});
