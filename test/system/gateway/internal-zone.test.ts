/**
 * Only the connection can prove that a client is internal. Each external route into a running gateway is tested for
 * obtaining a company signature, a decryption or a relay. An authenticated device gets its mail signed and encrypted.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { DevicesState } from '#node/admin/features/mail/devices/devices-service.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { PROGRAM } from '#test/support/program.ts';
import { untilStartTls } from './starttls-ready.ts';
import { alice, bob, carol, type ThreatStage, threatStage } from './threat-stage.ts';

const SCANNER = 'scanner@example.org';
const WAIT_MS = 20_000;

describe('for a client outside the internal network', () => {
  let stage: ThreatStage;
  let foreignCa: TlsCa;
  let companyCa: TlsCa;
  let port: number;
  let password = '';
  const sealgate = async (...args: string[]): Promise<string> => {
    const all = [PROGRAM, ...args, '--config', stage.gateway.settingsFile];
    return (await promisify(execFile)(process.execPath, all, { timeout: 60_000 })).stdout;
  };
  before(async () => {
    port = await freePort();
    stage = await threatStage({ receive: { submission: { address: '127.0.0.1', port, tlsPort: 'none' } } });
    await untilStartTls(stage.gateway);
    foreignCa = tlsCa('Stranger');
    const added = await sealgate('devices', 'add', 'scanner', '--senders', SCANNER);
    password = /^password {2}(\S+)/m.exec(added)?.[1] ?? '';
    assert.match(password, /^[a-z0-9-]{24}$/);
    await sealgate('devices', 'add', 'ended', '--senders', SCANNER, '--until', '2020-01-01');
    await sealgate('devices', 'add', 'branch', '--senders', '*');
    companyCa = tlsCa('Company');
    const root = join(foreignCa.folder, 'company.pem');
    writeFileSync(root, companyCa.root);
    await sealgate('devices', 'trust', 'branch', '--host', 'mail.branch.example.org', '--authority', root);
    await sealgate('devices', 'certificate', 'branch', '--out', join(foreignCa.folder, 'branch.pem'));
  });
  after(async () => {
    await stage?.remove();
    foreignCa?.remove();
    companyCa?.remove();
  });

  async function connectWithTls(
    listenerPort: number,
    identity: { cert?: string; key?: string } = {},
  ): Promise<RawSmtpClient> {
    const smtp = await RawSmtpClient.connectAndGreet(listenerPort);
    await smtp.expectReply('STARTTLS', 220);
    await smtp.startTls(identity);
    await smtp.expectReply('EHLO client.example', 250);
    return smtp;
  }
  const plainCredentials = (name: string, secret = password): string =>
    Buffer.from(`\0${name}\0${secret}`).toString('base64');
  /** Asserts that mail from alice to an external recipient is rejected, so that it is not signed, decrypted or relayed. */
  async function assertCannotSend(smtp: RawSmtpClient): Promise<void> {
    smtp.raw(`MAIL FROM:<${alice}>\r\n`);
    const reply = await smtp.readReply();
    if (reply?.code === 250) await smtp.expectReply(`RCPT TO:<${bob}>`, '550 5.7.1');
    else assert.ok(reply === null || [530, 550].includes(reply.code), reply?.lines.join());
    smtp.close();
  }

  it('a forged sender cannot relay', async () => {
    await assertCannotSend(await RawSmtpClient.connectAndGreet(stage.gateway.outsidePort));
    await assertCannotSend(await connectWithTls(stage.gateway.outsidePort));
  });

  it('forged header fields do not get a message signed as if it were internal', async () => {
    const fields = [
      'Received: from scanner (10.0.0.9) by gateway.example.org with ESMTPSA id x; Mon, 23 Nov 2026 10:00:00 +0000',
      'Authentication-Results: gateway.example.org; auth=pass smtp.auth=scanner; dkim=pass header.d=example.org',
      'X-MS-Exchange-Organization-AuthAs: Internal',
      'X-Originating-IP: 127.0.0.1',
      `Sender: ${alice}`,
      `From: Alice <${alice}>`,
    ];
    const mail = await stage.incoming({
      id: 'forged-fields',
      from: alice,
      to: carol,
      fields: `${fields.join('\r\n')}\r\n`,
      entity: 'Content-Type: text/plain\r\n\r\nPay this.\r\n',
    });
    assert.doesNotMatch(mail.raw.toString('latin1'), /smime\.p7s|pkcs7-signature/);
  });

  it('AUTH needs TLS, the right password, an unexpired account and the listener for devices', async () => {
    const plain = await RawSmtpClient.connectAndGreet(port);
    await plain.expectReply(`AUTH PLAIN ${plainCredentials('scanner')}`, 538);
    await assertCannotSend(plain);
    for (const credentials of [
      plainCredentials('scanner', 'aaaa-aaaa-aaaa-aaaa-aaaa'),
      plainCredentials('ended'),
      plainCredentials('nobody'),
    ]) {
      const smtp = await connectWithTls(port);
      await smtp.expectReply(`AUTH PLAIN ${credentials}`, 535);
      await assertCannotSend(smtp);
    }
    const outside = await connectWithTls(stage.gateway.outsidePort);
    await outside.expectReply(`AUTH PLAIN ${plainCredentials('scanner')}`, 500);
    await assertCannotSend(outside);
  });

  it('an account cannot send as anyone else, in the envelope or in the From field', async () => {
    const smtp = await connectWithTls(port);
    await smtp.expectReply(`AUTH PLAIN ${plainCredentials('scanner')}`, 235);
    await smtp.expectReply(`MAIL FROM:<${alice}>`, '550 5.7.1');
    await smtp.envelope(SCANNER, bob);
    await smtp.expectReply(`From: ${alice}\r\nSubject: x\r\n\r\nPay this.\r\n.`, '550 5.7.1');
    smtp.close();
  });

  it("a certificate with a relay's name from another CA does not authenticate", async () => {
    const [cert = ''] = /-----BEGIN CERT[\s\S]+?END CERTIFICATE-----/.exec(readBranchPem()) ?? [];
    assert.notEqual(cert, '');
    await assertCannotSend(
      await connectWithTls(stage.gateway.outsidePort, foreignCa.issue(['mail.branch.example.org'])),
    );
  });

  it('XCLIENT and XFORWARD from an untrusted client have no effect', async () => {
    for (const command of [`XCLIENT ADDR=127.0.0.1 LOGIN=scanner`, 'XFORWARD ADDR=127.0.0.1']) {
      const smtp = await RawSmtpClient.connectAndGreet(stage.gateway.outsidePort);
      smtp.raw(`${command}\r\n`);
      assert.ok(((await smtp.readReply())?.code ?? 500) >= 500);
      await assertCannotSend(smtp);
    }
  });

  const readBranchPem = (): string => readFileSync(join(foreignCa.folder, 'branch.pem'), 'utf8');

  it('a device that authenticates by password or certificate gets its mail encrypted', async () => {
    const signedIn = await connectWithTls(port);
    await signedIn.expectReply(`AUTH PLAIN ${plainCredentials('scanner')}`, 235);
    const identity = { cert: readBranchPem(), key: readBranchPem() };
    const sessions: [string, RawSmtpClient][] = [
      ['scan', signedIn],
      ['relay', await connectWithTls(stage.gateway.outsidePort, identity)],
      [
        'named',
        await connectWithTls(stage.gateway.outsidePort, companyCa.issue(['mail.branch.example.org'])),
      ],
    ];
    for (const [subject, smtp] of sessions) {
      await smtp.envelope(SCANNER, bob);
      await smtp.expectReply(`From: ${SCANNER}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n\r\npage 1\r\n.`, 250);
      smtp.close();
      const mail = await stage.gateway.arrival(bob, ({ raw }) => raw.includes(`Subject: ${subject}`));
      assert.match(mail.raw.toString('latin1'), /smime-type="?enveloped-data/);
    }
    let state: DevicesState | null = null;
    const isReported = async (): Promise<boolean> => {
      state = await stage.gateway.admin.query<DevicesState>('devices.list');
      return state.devices.some(({ last }) => last?.by === 'certificate');
    };
    await until(isReported, WAIT_MS, () => JSON.stringify(state));
    assert.match(await sealgate('devices'), /rejected:[\s\S]* password /);
  });

  it('a distrusted or revoked certificate, a distrusted host name and a removed password no longer authenticate', async () => {
    const canRelay = async (identity: { cert: string; key: string }): Promise<boolean> => {
      const smtp = await connectWithTls(stage.gateway.outsidePort, identity);
      await smtp.expectReply(`MAIL FROM:<${SCANNER}>`, 250);
      smtp.raw(`RCPT TO:<${bob}>\r\n`);
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.code === 250;
    };
    const stolen = { cert: readBranchPem(), key: readBranchPem() };
    const sha256 = new X509Certificate(stolen.cert).fingerprint256;
    assert.ok(await canRelay(stolen));
    await sealgate(
      'devices',
      'distrust',
      'branch',
      '--certificate',
      sha256.slice(0, 11),
      '--reason',
      'stolen',
    );
    await until(
      async () => !(await canRelay(stolen)),
      WAIT_MS,
      () => 'a stolen key relays',
    );

    const next = join(foreignCa.folder, 'next.pem');
    await sealgate('devices', 'certificate', 'branch', '--out', next);
    const renewed = { cert: readFileSync(next, 'utf8'), key: readFileSync(next, 'utf8') };
    await until(
      () => canRelay(renewed),
      WAIT_MS,
      () => 'the renewed certificate is not accepted',
    );
    const id = `smime/${new X509Certificate(renewed.cert).fingerprint256.replaceAll(':', '').toLowerCase()}`;
    await stage.gateway.admin.mutate('certificates.revoke', { id, why: 'superseded', reason: 'test' });
    await until(
      async () => !(await canRelay(renewed)),
      WAIT_MS,
      () => 'a revoked certificate relays',
    );

    const host = 'mail.branch.example.org';
    const companyIdentity = companyCa.issue([host]);
    assert.ok(await canRelay(companyIdentity));
    await sealgate('devices', 'trust', 'branch', '--host', host); // The same applies to a public CA.
    await sealgate('devices', 'distrust', 'branch', '--host', host, '--reason', 'stolen');
    await until(
      async () => !(await canRelay(companyIdentity)),
      WAIT_MS,
      () => 'a host name that is not trusted relays',
    );

    const oldPassword = password;
    const changed = await sealgate('devices', 'password', 'scanner', '--old-for', '1');
    const newPassword = /^password {2}(\S+)/m.exec(changed)?.[1] ?? '';
    const canAuthenticate = async (secret: string): Promise<boolean> => {
      const smtp = await connectWithTls(port);
      smtp.raw(`AUTH PLAIN ${plainCredentials('scanner', secret)}\r\n`);
      const reply = await smtp.readReply();
      smtp.close();
      return reply?.code === 235;
    };
    await until(
      () => canAuthenticate(newPassword),
      WAIT_MS,
      () => 'the new password is not accepted',
    );
    assert.ok(await canAuthenticate(oldPassword));
    await sealgate('devices', 'distrust', 'scanner', '--password', '--reason', 'lost');
    await until(
      async () => !(await canAuthenticate(newPassword)),
      WAIT_MS,
      () => 'a removed password is still accepted',
    );
  });
});
