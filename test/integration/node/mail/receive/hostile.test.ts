/** Hostile peers: smuggling, injection, floods. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { readRecentRejections } from '#node/admin/features/mail/connection-rules/receive-journal.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import {
  type RunningReceive,
  runningReceive,
  spoolFolder,
} from '#test/support/node/mail/receive/running-receive.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';

const TIMEOUT_MS = 30_000;

describe('SMTP smuggling', () => {
  let gateway: RunningReceive;
  before(async () => {
    gateway = await runningReceive();
  });
  after(() => gateway.remove());

  const smuggled = 'MAIL FROM:<evil@sender.example>\r\nRCPT TO:<b@ours.example>\r\nDATA\r\nSubject: evil\r\n';
  const falseEndings = {
    'LF.LF': '\n.\n',
    'LF.CRLF': '\n.\r\n',
    'CR.CRLF': '\r.\r\n',
    'CRLF.LF': '\r\n.\n',
    'CRLF.CR': '\r\n.\r',
    'CRLF NUL.CRLF': '\r\n\x00.\r\n',
    'CRLF.CR CRLF': '\r\n.\r\r\n',
    'CR.CR': '\r.\r',
    '.LF': '.\n',
  };

  for (const [name, end] of Object.entries(falseEndings)) {
    for (const zone of ['outside', 'inside'] as const) {
      for (const isByteWise of [false, true]) {
        it(`${name} from ${zone} does not end a message, sent ${isByteWise ? 'byte by byte' : 'in one piece'}`, async () => {
          const smtp = await RawSmtpClient.connectAndGreet(gateway[zone]);
          await smtp.envelope();
          const text = `Subject: x\r\n\r\nfirst${end}${smuggled}\r\n.\r\n`;
          if (isByteWise) {
            for (const byte of Buffer.from(text, 'latin1')) {
              smtp.raw(Uint8Array.of(byte));
              await new Promise(setImmediate);
            }
          } else smtp.raw(text);
          const isAccepted = zone === 'inside' || end.includes('\x00');
          await smtp.expect(isAccepted ? 250 : '550 5.6.0');
          await smtp.expectReply('NOOP', '250 2.0.0 OK'); // One message, one reply: nothing after the dot was treated as a command.
          smtp.close();
          const messages = await gateway.mails();
          for (const { header } of messages) assert.equal(header.envelope.sender, 'a@sender.example');
          if (isAccepted) assert.ok(messages.at(-1)?.bytes.includes(smuggled));
        });
      }
    }
  }

  it('a bare CR or LF anywhere in DATA from outside is rejected', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    for (const text of ['a\nb\r\n', 'a\rb\r\n', 'Subject: x\n\r\n']) {
      await smtp.envelope();
      smtp.raw(`${text}.\r\n`);
      await smtp.expect('550 5.6.0');
    }
    smtp.close();
  });

  it('a command from outside that ends with a bare LF ends the session', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    smtp.raw('NOOP\nMAIL FROM:<evil@sender.example>\r\nRCPT TO:<b@ours.example>\r\n');
    await smtp.expect('521 5.5.2');
    await smtp.expectClosed();
  });

  it('NUL and other control characters in a command are rejected', async () => {
    for (const port of [gateway.inside, gateway.outside]) {
      const smtp = await RawSmtpClient.connectAndGreet(port);
      await smtp.expectReply('MAIL FROM:<a\x00@sender.example>', '500 5.5.2');
      if (port === gateway.outside) await smtp.expectReply('MAIL\tFROM:<a@sender.example>', '500 5.5.2');
      await smtp.expectReply('NOOP\rQUIT', '500 5.5.2');
      await smtp.expectReply('NOOP', 250);
      smtp.close();
    }
  });

  it('data sent after DATA or EHLO without waiting is rejected', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    const countBefore = readdirSync(gateway.layout.spoolReady).length;
    smtp.raw('MAIL FROM:<a@sender.example>\r\nRCPT TO:<b@ours.example>\r\nDATA\r\nSubject: x\r\n\r\n.\r\n');
    for (const start of [250, 250, '554 5.5.0']) await smtp.expect(start);
    await smtp.expectClosed();
    const early = await RawSmtpClient.to(gateway.inside);
    early.raw('EHLO x\r\nMAIL FROM:<a@sender.example>\r\n');
    for (const start of [220, '554 5.5.0']) await early.expect(start);
    await early.expectClosed();
    assert.equal(readdirSync(gateway.layout.spoolReady).length, countBefore);
  });
});

describe('a peer', () => {
  it('cannot inject text into Received through EHLO, or a line break through ENVID or ORCPT', async () => {
    const gateway = await runningReceive();
    const smtp = await RawSmtpClient.to(gateway.inside);
    await smtp.expect(220);
    await smtp.expectReply('EHLO x)(evil;', 250);
    await smtp.expectReply('MAIL FROM:<a@sender.example> ENVID=x+0D+0AX', '501 5.5.4');
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example> ORCPT=rfc822;b+0D+0ARCPT', '501 5.5.4');
    await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
    await smtp.expectReply('DATA', 354);
    smtp.raw('Subject: x\r\n\r\n.\r\n');
    await smtp.expect(250);
    const [message] = await gateway.mails();
    assert.ok(message?.bytes.toString().startsWith('Received: from unknown ([127.0.0.1])\r\n'));
    smtp.close();
    await gateway.stop();
    gateway.remove();
  });
});

describe('STARTTLS', () => {
  let gateway: RunningReceive;
  before(async () => {
    const files = await runningReceive(); // Only for a folder that is removed with the gateway.
    await files.stop();
    gateway = await runningReceive(selfSigned(files.root));
    after(() => files.remove());
  });
  after(() => gateway.remove());

  it('upgrades the connection, restarts the session, and is recorded in Received', async () => {
    const smtp = await RawSmtpClient.to(gateway.inside);
    await smtp.expect(220);
    smtp.raw('EHLO client.example\r\n');
    assert.ok((await smtp.readReply())?.lines.includes('250 STARTTLS'));
    await smtp.expectReply('MAIL FROM:<before@sender.example>', 250);
    await smtp.expectReply('STARTTLS', '220 2.0.0');
    await smtp.startTls();
    await smtp.expectReply('RCPT TO:<b@ours.example>', '503 5.5.1');
    await smtp.expectReply('MAIL FROM:<a@sender.example>', '503 5.5.1');
    smtp.raw('EHLO tls.example\r\n');
    assert.ok(!(await smtp.readReply())?.lines.some((line) => line.includes('STARTTLS')));
    await smtp.envelope();
    smtp.raw('Subject: x\r\n\r\n.\r\n');
    await smtp.expect(250);
    const message = (await gateway.mails()).at(-1)!;
    assert.deepEqual(message.header.session.tls, { protocol: 'TLSv1.3', cipher: 'TLS_AES_256_GCM_SHA384' });
    assert.match(
      message.bytes.toString(),
      /^Received: from tls\.example \S+\r\n\tby \S+ with ESMTPS id \S+\r\n\t\(version=TLSv1\.3 cipher=TLS_AES_256_GCM_SHA384\);/,
    );
    await smtp.expectReply('STARTTLS', '503 5.5.1');
    smtp.close();
  });

  it('drops what was sent before the handshake', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    smtp.raw('STARTTLS\r\nEHLO evil\r\nMAIL FROM:<evil@sender.example>\r\nRCPT TO:<b@ours.example>\r\nNOOP');
    await smtp.expect('220 2.0.0');
    await smtp.startTls();
    await smtp.expectReply('RSET', '250 2.0.0'); // The first reply over TLS; the partial NOOP is gone too.
    await smtp.expectReply('MAIL FROM:<a@sender.example>', '503 5.5.1');
    smtp.close();
  });

  it('is not offered without a certificate of our own', async () => {
    const plain = await runningReceive();
    const smtp = await RawSmtpClient.connectAndGreet(plain.inside);
    await smtp.expectReply('STARTTLS', '500 5.5.2');
    smtp.close();
    await plain.stop();
    plain.remove();
  });
});

describe('connection limits', () => {
  it('closes an idle connection', async () => {
    const gateway = await runningReceive({ idleTimeoutMs: 300 });
    const idle = await RawSmtpClient.connectAndGreet(gateway.inside);
    await idle.expect('421 4.4.2');
    await idle.expectClosed();
    await gateway.stop();
    gateway.remove();
  });

  it('rejects a client that has too many connections, until it closes one', async () => {
    const gateway = await runningReceive({ connectionsMax: 3, connectionsPerPeerMax: 2 });
    const first = await RawSmtpClient.connectAndGreet(gateway.inside);
    const second = await RawSmtpClient.connectAndGreet(gateway.outside);
    const third = await RawSmtpClient.to(gateway.inside);
    await third.expect('421 4.7.0');
    await third.expectClosed();
    second.close();
    let greeting = '421';
    while (greeting.startsWith('421')) {
      const candidate = await RawSmtpClient.to(gateway.inside);
      greeting = (await candidate.readReply())!.lines[0]!;
      candidate.close();
    }
    assert.match(greeting, /^220 /);
    first.close();
    await gateway.stop();
    gateway.remove();
  });

  it('stops counting a closed connection, with or without TLS, or cut off during the handshake', async () => {
    const files = spoolFolder();
    const gateway = await runningReceive({ ...selfSigned(files.root), connectionsPerPeerMax: 1 });
    const connectWhenAccepted = async (): Promise<RawSmtpClient> => {
      const deadline = performance.now() + TIMEOUT_MS;
      while (performance.now() < deadline) {
        const smtp = await RawSmtpClient.to(gateway.outside);
        if ((await smtp.readReply())?.code === 220) return smtp;
        smtp.close();
      }
      throw new Error('a connection that has ended still counts');
    };
    for (const end of ['tls', 'plain', 'handshake', 'tls', 'tls']) {
      const smtp = await connectWhenAccepted();
      if (end !== 'plain') await smtp.expectReply('STARTTLS', 220);
      if (end === 'tls') await smtp.startTls();
      smtp.close();
    }
    (await connectWhenAccepted()).close();
    await gateway.stop();
    gateway.remove();
    files.remove();
  });

  it('rejects peers that are not on the list', async () => {
    const gateway = await runningReceive({ peers: ['192.0.2.0/24', '::1'] });
    const smtp = await RawSmtpClient.to(gateway.inside, '127.0.0.1', '127.0.0.9');
    await smtp.expect('554 5.7.1');
    await smtp.expectClosed();
    await until(
      () =>
        readRecentRejections(gateway.layout.trace).some(({ rule }) =>
          rule?.includes('peers of this listener'),
        ),
      TIMEOUT_MS,
      () => 'the reason is not reported to the operator',
    );
    await gateway.stop();
    gateway.remove();
  });
});

describe('a clean shutdown', () => {
  it('ends sessions between messages, finishes the message in progress, and accepts no new one', async () => {
    const gateway = await runningReceive();
    const idle = await RawSmtpClient.connectAndGreet(gateway.inside);
    const busy = await RawSmtpClient.connectAndGreet(gateway.inside);
    await busy.envelope();
    // Large enough to be written before it ends, so a file shows that the server has read it.
    busy.raw(`Subject: x\r\n\r\n${`${'x'.repeat(98)}\r\n`.repeat(20_000)}half`);
    await until(
      () => readdirSync(gateway.layout.spoolIncoming).length > 0,
      TIMEOUT_MS,
      () => 'nothing in the spool',
    );
    const stopped = gateway.stop();
    await idle.expect('421 4.3.2');
    await idle.expectClosed();
    await assert.rejects(RawSmtpClient.to(gateway.inside));
    busy.raw(' and whole\r\n.\r\n');
    await busy.expect('250 2.0.0');
    await busy.expect('421 4.3.2');
    await stopped;
    assert.equal((await gateway.mails()).length, 1);
    gateway.remove();
  });
});
