/**
 * Internet, Postfix with rspamd, the gateway and a second Postfix as the mail server, with the settings that
 * docs/guides/mail-servers.md shows: only ports and addresses are the test's.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { GTUBE, runRspamdMilter } from '#test/support/gateway/rspamd-milter.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import type { ScannerProgram } from '#test/support/gateway/virus-scanners.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import {
  countGatewayHops,
  type EdgeLayout,
  edgeLayout,
  filesBelow,
  MAIL_SERVER,
  RELAY,
  splitLines,
} from './postfix-recipes.ts';

const WAIT_MS = 90_000;
const ANN = 'ann@example.org';
const BOB = 'bob@partner.example';
/** Only reported with XCLIENT, because Postfix and rspamd trust loopback clients. */
const CLIENT = '198.51.100.4';

let edge: EdgeLayout;
let internet: NextHop;
let rspamd: ScannerProgram;
let relay: Postfix;
let gateway: Gateway;
let mailServer: Postfix;
let partner: OpensslPartner;

before(async () => {
  edge = await edgeLayout();
  internet = await nextHop();
  partner = opensslPartner(BOB);
  rspamd = await runRspamdMilter();
  mailServer = await postfix(
    [
      ...splitLines(edge.localise(filesBelow('Postfix as the mail server')['main.cf'])),
      'myhostname = mail.example.org',
      'virtual_mailbox_domains = example.org',
      `virtual_mailbox_maps = inline:{ ${ANN}=box/ }`,
      `smtp_bind_address = ${MAIL_SERVER}`,
    ],
    [`${MAIL_SERVER}:${edge.ports.mailServer} inet n - n - - smtpd`],
  );
  const filter = filesBelow('Postfix with rspamd as the filter')['main.cf'];
  relay = await edge.startRelay(internet, [
    ...splitLines(filter?.replace(':11332', `:${rspamd.port}`)),
    'smtpd_authorized_xclient_hosts = 127.0.0.1',
    'smtpd_peername_lookup = no',
  ]);
  gateway = await runGateway(edge.settings);
  await edge.addDomain(gateway);
  await gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
});
after(async () => {
  await relay?.stop();
  await mailServer?.stop();
  await rspamd?.remove();
  await internet?.close();
  partner?.remove();
  await gateway?.remove();
});

const buildHeader = (from: string, to: string, subject: string): string =>
  `From: ${from}\nTo: ${to}\nSubject: ${subject}\nMessage-ID: <${subject}@test.example>\nDate: ${new Date().toUTCString()}\n`;
const buildMessage = (from: string, to: string, subject: string, text = 'Hello'): string =>
  `${buildHeader(from, to, subject)}MIME-Version: 1.0\nContent-Type: text/plain\n\n${text}\n`;

/** Sends a message to the MX host, and returns the first rejection or the final reply. */
async function attemptDelivery(from: string, to: string, mail: string): Promise<string> {
  const smtp = await RawSmtpClient.connectAndGreet(edge.ports.mx);
  try {
    await smtp.expectReply(`XCLIENT ADDR=${CLIENT} NAME=out.partner.example`, 220);
    await smtp.expectReply('EHLO out.partner.example', 250);
    let reply = '';
    for (const step of [
      `MAIL FROM:<${from}>`,
      `RCPT TO:<${to}>`,
      'DATA',
      `${mail.replace(/\r?\n/g, '\r\n')}.`,
    ]) {
      smtp.raw(`${step}\r\n`);
      reply = await smtp.expect('', WAIT_MS);
      if (!/^[23]/.test(reply)) break;
    }
    return reply;
  } finally {
    smtp.close();
  }
}

/** Retries while Postfix is still verifying the recipient, as a mail server would. */
async function sendFromInternet(from: string, to: string, mail: string): Promise<string> {
  let reply = '';
  const isFinal = async (): Promise<boolean> => {
    reply = await attemptDelivery(from, to, mail);
    return !reply.includes('verification in progress');
  };
  await until(isFinal, WAIT_MS, () => reply);
  return reply;
}

async function waitForMessage(texts: () => string[], subject: string): Promise<string> {
  const find = () => texts().find((text) => text.includes(`<${subject}@test.example>`));
  await until(
    () => find() !== undefined,
    WAIT_MS,
    () => `no ${subject}:\n${gateway.output()}`,
  );
  return find() ?? '';
}

const waitForDelivery = (subject: string) => waitForMessage(() => mailServer.delivered(), subject);
const readFilterLog = (): string[] => readFileSync(join(rspamd.folder, 'rspamd.log'), 'utf8').split('\n');
const waitForFilterVerdict = (subject: string) =>
  waitForMessage(() => readFilterLog().filter((line) => line.includes('rspamd_task_write_log')), subject);

describe('Postfix with rspamd in front of the gateway', () => {
  it('delivers outgoing mail encrypted, once, and without filtering it', async () => {
    mailServer.sendmail(ANN, BOB, buildMessage(ANN, BOB, 'outgoing', 'secret plans'));
    const mail = await waitForMessage(() => internet.mails.map(({ raw }) => String(raw)), 'outgoing');
    assert.equal(countGatewayHops(mail), 1);
    assert.match(mail, /by mx\.postfix\.example /);
    assert.match(mail, /smime-type=enveloped-data/);
    const signed = partner.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], mail);
    assert.match(String(partner.run(['cms', '-verify', '-noverify'], signed)), /secret plans/);
    assert.ok(!readFilterLog().join('\n').includes('outgoing@test.example'));
  });

  it('rejects spam at the MX host, where the filter sees the real client', async () => {
    const spammer = 'spammer@partner.example';
    assert.match(
      await sendFromInternet(spammer, ANN, buildMessage(spammer, ANN, 'spam', GTUBE)),
      /^554 5\.7\.1 /,
    );
    const verdict = await waitForFilterVerdict('spam');
    assert.ok(verdict.includes(`ip: ${CLIENT},`), verdict);
    assert.match(verdict, /\(reject\).*GTUBE/);
  });

  it('passes encrypted mail, which the gateway decrypts', async () => {
    const { rows } = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>(
      'certificates.list',
      { search: ANN, kind: 'own' },
    );
    const { base64 } = await gateway.admin.query<{ base64: string }>('certificates.export', {
      id: rows.find(({ usage }) => usage.includes('encrypt'))?.id,
      format: 'pem',
    });
    partner.file('ann.pem', Buffer.from(base64, 'base64'));
    // The filter would reject this text if it could read it.
    const encrypted = partner.run(['cms', '-encrypt', '-aes256', '-text', 'ann.pem'], `${GTUBE}\n`);
    assert.match(
      await sendFromInternet(BOB, ANN, `${buildHeader(BOB, ANN, 'encrypted')}${encrypted}`),
      /^250 /,
    );
    assert.match(await waitForFilterVerdict('encrypted'), /\(no action\)/);
    const mail = await waitForDelivery('encrypted');
    assert.ok(mail.includes(GTUBE), mail);
    assert.match(mail, /^X-Sealgate-Status: [\s\S]*status=decrypted/m);
    assert.equal(countGatewayHops(mail), 1);
  });

  it('never passes rejected spam to the gateway', async () => {
    const isTraced = async (sender: string): Promise<boolean> =>
      (await cli('--data', gateway.layout.root)('trace', '--to', ANN)).out.includes(sender);
    await until(
      () => isTraced(BOB),
      WAIT_MS,
      () => 'the later message has no trace',
    );
    assert.equal(await isTraced('spammer@'), false);
    assert.equal(mailServer.delivered().length, 1);
  });

  it('rejects recipients that the mail server does not know', async () => {
    const nobody = 'nobody@example.org';
    assert.match(await sendFromInternet(BOB, nobody, buildMessage(BOB, nobody, 'unknown')), /^550 .*5\.1\.1/);
  });

  it('is treated as external by the gateway, even for an internal sender address', async () => {
    assert.match(await sendFromInternet(ANN, ANN, buildMessage(ANN, ANN, 'forged')), /^250 /);
    assert.match(await waitForDelivery('forged'), /from outside/);
    assert.match(
      await sendFromInternet(ANN, BOB, buildMessage(ANN, BOB, 'relayed')),
      /^[45]54 .*Relay access denied/,
    );

    const outside = await RawSmtpClient.to(edge.ports.outside, '127.0.0.1', RELAY);
    await outside.expect(220);
    await outside.expectReply('EHLO mx.postfix.example', 250);
    await outside.expectReply(`MAIL FROM:<${ANN}>`, 250);
    await outside.expectReply(`RCPT TO:<${BOB}>`, '550 5.7.1');
    outside.close();
    const inside = await RawSmtpClient.to(edge.ports.inside, '127.0.0.1', RELAY);
    await inside.expect('554 5.7.1');
    inside.close();
  });

  it('cannot be bypassed by connecting to the gateway', async () => {
    const smtp = await RawSmtpClient.to(edge.ports.outside, '127.0.0.1', '127.0.0.99');
    await smtp.expect('554 5.7.1');
    smtp.close();
  });

  it('defers incoming mail while rspamd is down', async () => {
    await rspamd.remove();
    const smtp = await RawSmtpClient.connectAndGreet(edge.ports.mx);
    await smtp.expectReply(`MAIL FROM:<${BOB}>`, '451 4.7.1');
    smtp.close();
    assert.equal(internet.mails.length, 1);
  });
});
