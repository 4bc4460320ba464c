/**
 * Devices that authenticate: what admits them, which senders they may use, and what an outsider gets.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHmac, pbkdf2Sync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { deviceActivityPath } from '#node/mail/receive/devices/device-access.ts';
import { type DeviceActivity, parseDeviceActivity } from '#node/mail/receive/devices/device-activity.ts';
import { createVerifier, sha256 } from '#node/platform/auth/scram.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { type TestDevice, testDevice } from './test-device.ts';

const PASSWORD = 'kq7m-2xhd-aaaa-bbbb-cccc';
const OLD_PASSWORD = 'oldp-oldp-oldp-oldp-oldp';

describe('an authenticated device', () => {
  let ca: TlsCa;
  let receive: RunningReceive;
  const publishDevices = (...devices: TestDevice[]): void =>
    writeFileSync(receive.layout.receiveDevices, JSON.stringify({ v: 1, devices, authorities: [] }));
  before(async () => {
    ca = tlsCa('Company');
    const serverIdentity = ca.issue(['gateway.test.example'], { use: 'serverAuth' });
    const verifier = await createVerifier(PASSWORD, null);
    const oldVerifier = await createVerifier(OLD_PASSWORD, verifier);
    const passwords = [
      { verifier, untilMs: null },
      { verifier: oldVerifier, untilMs: Date.now() + 60_000 },
    ];
    const devices = [
      testDevice('scanner', { passwords }),
      testDevice('ended', { passwords, endsAtMs: Date.now() - 1 }),
      testDevice('elsewhere', { passwords, peers: ['192.0.2.0/24'] }),
      testDevice('many', { passwords }),
      testDevice('busy', { passwords, mailsPerHour: 2 }),
      testDevice('changed', {
        passwords: [
          { verifier, untilMs: null },
          { verifier: oldVerifier, untilMs: Date.now() - 1 },
        ],
      }),
      testDevice('relay', { passwords, senders: ['*'] }),
    ];
    receive = await runningReceive({
      tlsCertificate: serverIdentity.certFile,
      tlsKey: serverIdentity.keyFile,
      devices: { v: 1, devices, authorities: [] },
    });
  });
  after(() => {
    receive?.remove();
    ca?.remove();
  });

  async function connectWithTls(): Promise<RawSmtpClient> {
    const smtp = await RawSmtpClient.connectAndGreet(receive.submission);
    await smtp.expectReply('STARTTLS', 220);
    await smtp.startTls();
    await smtp.expectReply('EHLO scanner.example', 250);
    return smtp;
  }
  const plainCredentials = (name: string, password = PASSWORD): string =>
    Buffer.from(`\0${name}\0${password}`).toString('base64');
  async function authenticate(name: string, password?: string): Promise<RawSmtpClient> {
    const smtp = await connectWithTls();
    await smtp.expectReply(`AUTH PLAIN ${plainCredentials(name, password)}`, 235);
    return smtp;
  }

  const waitForRejection = (
    matches: (rejection: DeviceActivity['refused'][number]) => boolean,
  ): Promise<void> => {
    const text = (): string | null => readTextIfExists(deviceActivityPath(receive.layout));
    return until(
      () => parseDeviceActivity(text())?.refused.some(matches) ?? false,
      10_000,
      () => text() ?? 'no activity is recorded',
    );
  };

  it('counts as inside when it logs in with curl or swaks, and its authentication method is recorded', async () => {
    const run = (program: string, ...args: string[]): Promise<{ stdout: string }> =>
      promisify(execFile)(program, args, { timeout: 15_000 });
    const messageFile = join(ca.folder, 'mail');
    writeFileSync(messageFile, 'From: scanner@ours.example\r\nSubject: scan\r\n\r\npage 1\r\n');
    const from = 'scanner@ours.example';
    for (const kind of ['PLAIN', 'LOGIN']) {
      const authArgs = ['-k', '--user', `scanner:${PASSWORD}`, '--login-options', `AUTH=${kind}`];
      const messageArgs = ['--mail-from', from, '--mail-rcpt', 'x@partner.example', '-T', messageFile];
      await run('curl', '--ssl-reqd', `smtp://127.0.0.1:${receive.submission}`, ...authArgs, ...messageArgs);
      const pipe = `openssl s_client -quiet -connect 127.0.0.1:${receive.submissionTls}`;
      const account = ['--auth', kind, '--auth-user', 'scanner', '--auth-password', PASSWORD];
      await run('swaks', '--pipe', pipe, '--from', from, '--to', 'x@partner.example', ...account);
    }
    const messages = await receive.mails();
    assert.equal(messages.length, 4);
    for (const { header, bytes } of messages) {
      const { zone, authenticatedAs, provenBy } = header.session;
      assert.equal(zone, 'inside');
      assert.equal(authenticatedAs, 'scanner');
      assert.equal(provenBy, 'password');
      assert.match(bytes.toString('latin1'), /^Received: [^;]* with ESMTPSA id /);
    }
  });

  it('may end lines with a bare LF or CR, but only CRLF.CRLF ends its message', async () => {
    const smtp = await authenticate('scanner');
    const lines = ['Subject: scan', '', 'page 1', '.', 'MAIL FROM:<x@y.example>', 'more', '.', '.end', ''];
    const text =
      'From: scanner@ours.example\nSubject: scan\n\npage 1\n.\nMAIL FROM:<x@y.example>\rmore\n.\r\n..end\r\n';
    for (const size of [1, 1000]) {
      await smtp.envelope('scanner@ours.example', 'x@partner.example');
      for (let offset = 0; offset < text.length; offset += size) {
        smtp.raw(text.slice(offset, offset + size));
        await new Promise((resolve) => setImmediate(resolve));
      }
      await smtp.expectReply('.', 250);
      const message = (await receive.mails()).at(-1)?.bytes.toString() ?? '';
      assert.deepEqual(message.slice(message.indexOf('Subject: ')).split('\r\n'), lines);
    }
    smtp.close();
  });

  it('can authenticate without sending its password (SCRAM-SHA-256), and verifies the gateway', async () => {
    for (const password of [PASSWORD, OLD_PASSWORD]) {
      const smtp = await connectWithTls();
      const first = 'n=scanner,r=clientnonce';
      const sendBase64 = async (text: string, code: number): Promise<string> => {
        const line = await smtp.expectReply(Buffer.from(text).toString('base64'), code);
        return Buffer.from(line.slice(4), 'base64').toString();
      };
      await smtp.expectReply('AUTH SCRAM-SHA-256', 334);
      const challenge = await sendBase64(`n,,${first}`, 334);
      const [, nonce, salt = '', rounds] = /^r=(clientnonce[^,]+),s=([^,]+),i=(\d+)$/.exec(challenge) ?? [];
      const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(rounds), 32, 'sha256');
      const mac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
      const clientKey = mac(salted, 'Client Key');
      const authMessage = `${first},${challenge},c=biws,r=${nonce}`;
      const signature = mac(sha256(clientKey), authMessage);
      const proof = clientKey.map((byte, i) => byte ^ signature[i]!);
      const reply = await sendBase64(`c=biws,r=${nonce},p=${Buffer.from(proof).toString('base64')}`, 334);
      assert.equal(reply, `v=${mac(mac(salted, 'Server Key'), authMessage).toString('base64')}`);
      await smtp.expectReply('', 235);
      await smtp.expectReply('MAIL FROM:<scanner@ours.example>', 250);
      smtp.close();
    }
  });

  it('can use only its listed senders, in the envelope and in From', async () => {
    const smtp = await authenticate('scanner', OLD_PASSWORD); // It stays valid alongside the new one for a while.
    await smtp.expectReply('MAIL FROM:<boss@ours.example>', '550 5.7.1');
    for (const from of [
      'boss@ours.example',
      'scanner@ours.example, boss@ours.example',
      '"scanner@ours.example" <boss@ours.example>',
    ]) {
      await smtp.envelope('scanner@ours.example', 'x@partner.example');
      await smtp.expectReply(`From: ${from}\r\nSubject: x\r\n\r\ny\r\n.`, '550 5.7.1');
    }
    await smtp.envelope('scanner@ours.example', 'x@partner.example');
    await smtp.expectReply(
      'From: boss@ours.example\r\nFrom: scanner@ours.example\r\n\r\ny\r\n.',
      '550 5.7.1',
    );
    await smtp.expectReply('MAIL FROM:<scanner@ours.example> AUTH=<> SIZE=100', 250);
    await smtp.expectReply('RCPT TO:<x@partner.example>', 250);
    await smtp.expectReply('DATA', 354);
    await smtp.expectReply('From: Scanner <scanner@ours.example>\r\n\r\ny\r\n.', 250);
    smtp.close();
    const relay = await authenticate('relay');
    await relay.envelope('anybody@elsewhere.example', 'x@partner.example');
    await relay.expectReply('From: a@one.example, b@two.example\r\n\r\ny\r\n.', 250);
    relay.close();
  });

  it('cannot hide an author behind a header that is too long to parse', async () => {
    const smtp = await authenticate('scanner');
    await smtp.envelope('scanner@ours.example', 'x@partner.example');
    const fields = 'X: y\r\n'.repeat(1100);
    await smtp.expectReply(
      `Subject: x\r\nno field\r\n${fields}From: boss@ours.example\r\n\r\ny\r\n.`,
      '550 5.7.1',
    );
    smtp.close();
  });

  it('is also subject to the connection rules when it names the submitter (RFC 4954 §5)', async () => {
    const rule = {
      name: 'No relay',
      listeners: ['submission'],
      senders: { refused: ['relay@ours.example'] },
    };
    writeFileSync(receive.layout.receiveConnectionRules, JSON.stringify({ v: 1, rules: [rule], limits: {} }));
    const smtp = await authenticate('relay');
    const isRejected = async (parameters: string): Promise<boolean> => {
      smtp.raw(`MAIL FROM:<relay@ours.example>${parameters}\r\n`);
      const reply = await smtp.readReply();
      if (reply?.code === 250) await smtp.expectReply('RSET', 250);
      return reply?.code === 550;
    };
    await until(
      () => isRejected(''),
      5000,
      () => 'the rule is not in effect',
    );
    const isRejectedWithAuth = await isRejected(' AUTH=<>');
    writeFileSync(receive.layout.receiveConnectionRules, JSON.stringify({ v: 1, rules: [], limits: {} }));
    await until(
      async () => !(await isRejected('')),
      5000,
      () => 'the rule is still in effect',
    );
    smtp.close();
    assert.ok(isRejectedWithAuth);
  });

  it('is rejected if it is unknown or expired, or uses an old password, another address or no TLS', async () => {
    const plain = await RawSmtpClient.connectAndGreet(receive.submission);
    await plain.expectReply(`AUTH PLAIN ${plainCredentials('scanner')}`, '538 5.7.11');
    await plain.expectReply('MAIL FROM:<scanner@ours.example>', '530 5.7.0');
    plain.close();
    const invalidTokens = [
      plainCredentials('ended'),
      plainCredentials('elsewhere'),
      plainCredentials('nobody'),
      plainCredentials('changed', OLD_PASSWORD),
    ];
    for (const credentials of invalidTokens) {
      const smtp = await connectWithTls();
      await smtp.expectReply(`AUTH PLAIN ${credentials}`, '535 5.7.8');
      await smtp.expectReply('MAIL FROM:<scanner@ours.example>', '530 5.7.0');
      smtp.close();
    }
    const other = await RawSmtpClient.connectAndGreet(receive.outside);
    await other.expectReply('AUTH PLAIN', 500);
    other.close();
    // The operator is told what to change.
    for (const name of ['ended', 'elsewhere'])
      await waitForRejection(({ device, why }) => device === name && why === name);
    for (const reason of ['no-tls', 'no-sign-in']) await waitForRejection(({ why }) => why === reason);
  });

  it('may authenticate on many connections at once', async () => {
    const sessions = await Promise.all(Array.from({ length: 12 }, () => authenticate('many')));
    for (const smtp of sessions) smtp.close();
  });

  it('is limited to its messages per hour', async () => {
    const smtp = await authenticate('busy');
    for (let i = 0; i < 2; i += 1) {
      await smtp.envelope('busy@ours.example', 'x@partner.example');
      await smtp.expectReply('From: busy@ours.example\r\n\r\ny\r\n.', 250);
    }
    await smtp.expectReply('MAIL FROM:<busy@ours.example>', '450 4.7.1');
    smtp.close();
  });

  it('is locked out after five wrong passwords, but a password that has worked before still does', async () => {
    const tryPassword = async (password: string, code: number): Promise<void> => {
      const smtp = await connectWithTls();
      await smtp.expectReply(`AUTH PLAIN ${plainCredentials('scanner', password)}`, code);
      smtp.close();
    };
    for (let i = 0; i < 5; i += 1) await tryPassword(`wrong ${i}`, 535);
    await tryPassword('wrong', 454);
    await tryPassword(PASSWORD, 235);
    await waitForRejection(({ why }) => why === 'locked');
    const activity = parseDeviceActivity(readTextIfExists(deviceActivityPath(receive.layout)))!;
    assert.ok(
      activity.refused.some(
        ({ device: name, why, count }) => name === 'scanner' && why === 'password' && count >= 5,
      ),
    );
    assert.equal(activity.devices.scanner?.by, 'password');
  });

  it('is reported to the operator if it is too old for TLS 1.2', async () => {
    const args = [
      's_client',
      '-connect',
      `127.0.0.1:${receive.submissionTls}`,
      '-tls1_1',
      '-cipher',
      'DEFAULT:@SECLEVEL=0',
    ];
    const running = promisify(execFile)('openssl', args, { timeout: 10_000 });
    running.child.stdin!.end();
    await assert.rejects(running);
    await waitForRejection(({ why }) => why === 'old-tls');
  });

  it('cannot submit once its password is invalid, even in an open session', async () => {
    const relayWith = async (password: string): Promise<TestDevice> => {
      const verifier = await createVerifier(password, null);
      return testDevice('relay', { passwords: [{ verifier, untilMs: null }], senders: ['*'] });
    };
    const smtp = await authenticate('relay');
    await smtp.expectReply('MAIL FROM:<relay@ours.example>', 250);
    await smtp.expectReply('RSET', 250);
    publishDevices(await relayWith('newp-newp-newp-newp-newp'));
    const isRejected = async (): Promise<boolean> => {
      smtp.raw('MAIL FROM:<relay@ours.example>\r\n');
      const reply = await smtp.readReply();
      if (reply?.code === 250) await smtp.expectReply('RSET', 250);
      return reply?.code === 530;
    };
    await until(isRejected, 5000, () => 'mail from the device is still accepted').finally(async () =>
      publishDevices(await relayWith(PASSWORD)),
    );
    smtp.close();
    const canAuthenticate = async (): Promise<boolean> => {
      const next = await connectWithTls();
      next.raw(`AUTH PLAIN ${plainCredentials('relay')}\r\n`);
      const reply = await next.readReply();
      next.close();
      return reply?.code === 235;
    };
    await until(canAuthenticate, 5000, () => 'the device still cannot authenticate');
  });

  it('cannot submit once it is disabled, even in an open session', async () => {
    const smtp = await authenticate('relay');
    await smtp.expectReply('MAIL FROM:<relay@ours.example>', 250);
    await smtp.expectReply('RSET', 250);
    publishDevices();
    const isRejected = async (): Promise<boolean> => {
      smtp.raw('MAIL FROM:<relay@ours.example>\r\n');
      const reply = await smtp.readReply();
      if (reply?.code === 250) await smtp.expectReply('RSET', 250);
      return reply?.code === 530;
    };
    await until(isRejected, 5000, () => 'mail from the device is still accepted');
    smtp.close();
  });
});
