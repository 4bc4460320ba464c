/** What real clients do where the RFCs leave room, or in spite of them: half-close, loose syntax, bare line endings, old TLS. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { testDevice } from './test-device.ts';

const MESSAGE = 'Subject: x\r\n\r\nHello\r\n';
const ENVELOPE = 'MAIL FROM:<a@ours.example>\r\nRCPT TO:<b@ours.example>\r\n';

let ca: TlsCa;
let gateway: RunningReceive;
before(async () => {
  ca = tlsCa('Company');
  const serverIdentity = ca.issue(['gateway.test.example'], { use: 'serverAuth', newKey: ['rsa:2048'] });
  const devices = { v: 1 as const, devices: [], authorities: [] };
  gateway = await runningReceive({
    tlsCertificate: serverIdentity.certFile,
    tlsKey: serverIdentity.keyFile,
    devices,
  });
});
after(() => {
  gateway?.remove();
  ca?.remove();
});

const lastMessage = async () => (await gateway.mails()).at(-1)!;

/** The codes of all replies until the server closes. */
async function halfClose(smtp: RawSmtpClient, text: string): Promise<number[]> {
  smtp.socket.end(text);
  const codes: number[] = [];
  for (let reply = await smtp.readReply(); reply; reply = await smtp.readReply()) codes.push(reply.code);
  return codes;
}

describe('envelopes of real relays', () => {
  it('are accepted from inside and from outside', async () => {
    const forwarded = `user+caf_=${'x'.repeat(60)}=ours.example@sender.example`;
    for (const zone of ['inside', 'outside'] as const) {
      const smtp = await RawSmtpClient.to(gateway[zone]);
      await smtp.expect(220);
      await smtp.expectReply('EHLO app_1.stack_default', 250);
      await smtp.expectReply(`MAIL FROM:<${forwarded}> SIZE=100 AUTH=<> ENVID=X400:+20[/C+3dGB/;1]`, 250);
      await smtp.expectReply('RCPT TO:<b@ours.example> ORCPT=rfc822;root', 250);
      await smtp.expectReply('DATA', 354);
      await smtp.expectReply(`${MESSAGE}.`, 250);
      smtp.close();
      const { envelope } = (await lastMessage()).header;
      assert.equal(envelope.sender, forwarded);
      assert.equal(envelope.dsn.envid, 'X400: [/C=GB/;1]');
      assert.equal(envelope.recipients[0]?.orcpt, 'rfc822;root');
    }
  });
});

async function connectWithTls(options: ConnectionOptions = {}): Promise<RawSmtpClient> {
  const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
  await smtp.expectReply('STARTTLS', 220);
  await smtp.startTls(options);
  await smtp.expectReply('EHLO client.example', 250);
  return smtp;
}

describe('a client that caches TLS sessions, as Postfix does', () => {
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    it(`resumes its session with ${maxVersion}`, async () => {
      const first = await connectWithTls({ maxVersion });
      const second = await connectWithTls({ maxVersion, session: (first.socket as TLSSocket).getSession() });
      assert.ok((second.socket as TLSSocket).isSessionReused());
      first.close();
      second.close();
    });
  }
});

describe('a client that closes its side after its last command', () => {
  for (const zone of ['inside', 'outside'] as const) {
    for (const hasTls of [false, true]) {
      it(`gets every reply: ${zone}, ${hasTls ? 'with' : 'without'} TLS`, async () => {
        const connect = async (): Promise<RawSmtpClient> => {
          const smtp = await RawSmtpClient.connectAndGreet(gateway[zone]);
          if (!hasTls) return smtp;
          await smtp.expectReply('STARTTLS', 220);
          await smtp.startTls();
          await smtp.expectReply('EHLO client.example', 250);
          return smtp;
        };
        const countBefore = (await gateway.mails()).length;
        for (const quit of ['QUIT\r\n', '']) {
          const quitReplies = quit === '' ? [] : [221];
          const smtp = await connect();
          await smtp.envelope();
          assert.deepEqual(await halfClose(smtp, `${MESSAGE}.\r\n${quit}`), [250, ...quitReplies]);
          const chunked = `${ENVELOPE}BDAT ${MESSAGE.length} LAST\r\n${MESSAGE}`;
          assert.deepEqual(await halfClose(await connect(), chunked + chunked + quit), [
            ...Array(6).fill(250),
            ...quitReplies,
          ]);
        }
        const truncated = await connect();
        await truncated.envelope();
        assert.deepEqual(await halfClose(truncated, MESSAGE), []);
        assert.equal((await gateway.mails()).length - countBefore, 6);
      });
    }
  }

  it('gets every reply with implicit TLS', async () => {
    const smtp = await RawSmtpClient.to(gateway.submissionTls);
    await smtp.startTls();
    await smtp.expect(220);
    await smtp.expectReply('EHLO client.example', 250);
    // The password check is asynchronous, so its reply comes after the client has closed.
    const password = Buffer.from('\0nobody\0wrong').toString('base64');
    assert.deepEqual(await halfClose(smtp, `AUTH PLAIN ${password}\r\nQUIT\r\n`), [535, 221]);
  });

  it('is disconnected at once if a TLS handshake was to follow', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    const chunked = `${ENVELOPE}BDAT ${MESSAGE.length} LAST\r\n${MESSAGE}`;
    assert.deepEqual((await halfClose(smtp, `${chunked}STARTTLS\r\n`)).slice(0, 3), [250, 250, 250]);
    const awaitingHandshake = await RawSmtpClient.connectAndGreet(gateway.inside);
    await awaitingHandshake.expectReply('STARTTLS', 220);
    assert.deepEqual(await halfClose(awaitingHandshake, ''), []);
  });
});

describe('the syntax of old devices', () => {
  const PATHS = {
    ' scan@ours.example': 'scan@ours.example',
    'scan@ours.example': 'scan@ours.example',
    '\t< scan@ours.example >': 'scan@ours.example',
    '<root>': 'root@ours.example',
    root: 'root@ours.example',
    '<<scan@ours.example>>': 'scan@ours.example',
    '<Scanner <scan@ours.example>>': 'scan@ours.example',
    ' "Scanner <3>" <scan@ours.example>': 'scan@ours.example',
  };

  it('is accepted from inside', async () => {
    const smtp = await RawSmtpClient.to(gateway.inside);
    await smtp.expect(220);
    for (const verb of ['HELO', 'EHLO']) await smtp.expectReply(`${verb} HP LaserJet`, 250);
    for (const [path, address] of Object.entries({
      ...PATHS,
      '<"a b"@ours.example>': '"a b"@ours.example',
    })) {
      await smtp.expectReply(`MAIL FROM:${path} ENVID=kept`, 250);
      await smtp.expectReply(`RCPT TO:${path}`, 250);
      await smtp.expectReply('DATA', 354);
      await smtp.expectReply(`${MESSAGE}.`, 250);
      const { sender, recipients, dsn } = (await lastMessage()).header.envelope;
      assert.equal(sender, address, path);
      assert.deepEqual(recipients, [{ address }], path);
      assert.deepEqual(dsn, { envid: 'kept' }, path);
    }
    smtp.close();
  });

  it('is rejected from outside', async () => {
    const smtp = await RawSmtpClient.to(gateway.outside);
    await smtp.expect(220);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 503);
    await smtp.expectReply('EHLO HP LaserJet', 501);
    await smtp.expectReply('EHLO client.example', 250);
    for (const path of Object.keys(PATHS)) await smtp.expectReply(`MAIL FROM:${path}`, 50); // Any 50x reply.
    smtp.close();
  });

  it('does not let a device bypass its list of senders', async () => {
    const devices = [testDevice('scan', { byAddress: true, peers: ['127.0.0.9'] })];
    const limited = await runningReceive();
    try {
      writeFileSync(limited.layout.receiveDevices, JSON.stringify({ v: 1, devices, authorities: [] }));
      const smtp = await RawSmtpClient.to(limited.inside, '127.0.0.1', '127.0.0.9');
      await smtp.expect(220);
      for (const path of ['boss@ours.example', '<boss>'])
        await smtp.expectReply(`MAIL FROM:${path}`, '550 5.7.1');
      await smtp.expectReply('MAIL FROM : scan', 250);
      smtp.close();
    } finally {
      limited.remove();
    }
  });

  it('may end every line with LF and omit HELO, for one message per connection', async () => {
    const smtp = await RawSmtpClient.to(gateway.inside);
    await smtp.expect(220);
    smtp.raw('MAIL FROM:<a@ours.example>\nRCPT TO:<b@ours.example>\nDATA\n');
    for (const code of [250, 250, 354]) await smtp.expect(code);
    smtp.raw(`Subject: x\n\n..dot\n.\n${ENVELOPE}BDAT 0 LAST\r\n`);
    for (const code of [250, 421]) await smtp.expect(code);
    await smtp.expectClosed();
    assert.ok((await lastMessage()).bytes.toString().endsWith('\r\nSubject: x\r\n\r\n.dot\r\n'));
  });
});

describe('bare line endings', () => {
  const text = 'Subject: x\nTo: b@ours.example\r\n\r\none\ntwo\rthree\r\r\n';
  const repaired = 'Subject: x\r\nTo: b@ours.example\r\n\r\none\r\ntwo\r\nthree\r\n';

  it('are repaired in BDAT from anyone, and in DATA from inside', async () => {
    for (const port of [gateway.outside, gateway.inside]) {
      const smtp = await RawSmtpClient.connectAndGreet(port);
      assert.deepEqual(
        await halfClose(smtp, `${ENVELOPE}BDAT ${text.length} LAST\r\n${text}`),
        [250, 250, 250],
      );
      assert.ok((await lastMessage()).bytes.toString().endsWith(repaired));
    }
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.envelope('data@ours.example');
    await smtp.expectReply(`${text}.`, 250);
    smtp.close();
    assert.ok((await lastMessage()).bytes.toString().endsWith(repaired));
  });
});

describe('old TLS', () => {
  const tlsOptions = (version: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2', ciphers: string) =>
    ({ minVersion: version, maxVersion: version, ciphers: `${ciphers}:@SECLEVEL=0` }) as const;
  const OLD_TLS_OPTIONS = [
    tlsOptions('TLSv1.2', 'ECDHE-RSA-AES256-SHA384'),
    tlsOptions('TLSv1.2', 'AES128-SHA'),
    tlsOptions('TLSv1.1', 'DHE-RSA-AES256-SHA'),
    tlsOptions('TLSv1', 'ECDHE-RSA-AES128-SHA'),
  ];
  const connectAndRequestTls = async (port: number): Promise<RawSmtpClient> => {
    const smtp = await RawSmtpClient.connectAndGreet(port);
    await smtp.expectReply('STARTTLS', 220);
    return smtp;
  };

  it('is accepted from mail servers, and recorded with its real version', async () => {
    for (const options of [...OLD_TLS_OPTIONS, tlsOptions('TLSv1.2', 'DHE-RSA-AES256-GCM-SHA384')]) {
      const smtp = await connectAndRequestTls(gateway.outside);
      await smtp.startTls(options);
      await smtp.expectReply('EHLO client.example', 250);
      await smtp.envelope();
      await smtp.expectReply(`${MESSAGE}.`, 250);
      smtp.close();
      const cipher = options.ciphers.split(':')[0];
      assert.deepEqual((await lastMessage()).header.session.tls, { protocol: options.maxVersion, cipher });
    }
  });

  it('does not allow REQUIRETLS below version 1.2', async () => {
    for (const options of OLD_TLS_OPTIONS) {
      const smtp = await connectAndRequestTls(gateway.inside);
      await smtp.startTls(options);
      await smtp.expectReply('EHLO client.example', 250);
      await smtp.expectReply('MAIL FROM:<> REQUIRETLS', options.maxVersion === 'TLSv1.2' ? 250 : 555);
      smtp.close();
    }
  });

  it('is rejected on the submission port, and a cipher suite without encryption on the outside port too', async () => {
    const attempts = [
      ...OLD_TLS_OPTIONS.map((options) => [gateway.submission, options] as const),
      [gateway.outside, tlsOptions('TLSv1.2', 'eNULL:aNULL')] as const,
    ];
    for (const [port, options] of attempts) {
      const smtp = await connectAndRequestTls(port);
      await assert.rejects(smtp.startTls(options));
      smtp.close();
    }
  });
});
