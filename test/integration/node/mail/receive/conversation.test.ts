/** SMTP sessions with the receive process over raw sockets, as a mail server sees them. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';

const MESSAGE = 'From: a@sender.example\r\nSubject: x\r\n\r\nHello\r\n';

describe('receive', () => {
  let gateway: RunningReceive;
  before(async () => {
    gateway = await runningReceive({ recipientsMax: 3, sizeBytesMax: 1_000_000, receivedLinesMax: 5 });
  });
  after(() => gateway.remove());

  it('greets and advertises its extensions', async () => {
    const smtp = await RawSmtpClient.to(gateway.inside);
    await smtp.expect('220 gateway.test.example ESMTP');
    smtp.raw('EHLO client.example\r\n');
    const ehloReply = await smtp.readReply();
    assert.deepEqual(
      ehloReply?.lines.map((line) => line.slice(4)),
      [
        'gateway.test.example',
        'PIPELINING',
        'SIZE 1000000',
        '8BITMIME',
        'SMTPUTF8',
        'CHUNKING',
        'BINARYMIME',
        'ENHANCEDSTATUSCODES',
        'DSN',
        'CHECKPOINT',
        'ETRN',
        'LIMITS RCPTMAX=3',
      ],
    );
    await smtp.expectReply('QUIT', '221 2.0.0');
  });

  it('spools a message sealed, byte for byte, with its envelope, its session and a Received field', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply(
      'MAIL FROM:<a@sender.example> SIZE=100 BODY=8BITMIME RET=HDRS ENVID=a+2Bb',
      '250 2.1.0',
    );
    await smtp.expectReply(
      'RCPT TO:<b@OURS.example> NOTIFY=SUCCESS,DELAY ORCPT=rfc822;b+2Bx@ours.example',
      '250 2.1.5',
    );
    await smtp.expectReply('RCPT TO:<c@ours.example> NOTIFY=NEVER', '250 2.1.5');
    await smtp.expectReply('DATA', 354);
    const fields = 'Message-ID: <1@x>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0100\r\nFrom: a@sender.example\r\n';
    smtp.raw(`${fields}\r\n..dot\r\nä\r\n.\r\n`);
    const queued = await smtp.expect('250 2.0.0 Ok: queued as gateway-1.1.');
    const message = (await gateway.mails()).at(-1)!;
    const { header } = message;
    assert.equal(queued.split(' ').at(-1), header.spoolId);
    assert.deepEqual(header.envelope, {
      sender: 'a@sender.example',
      recipients: [
        { address: 'b@ours.example', notify: ['SUCCESS', 'DELAY'], orcpt: 'rfc822;b+x@ours.example' },
        { address: 'c@ours.example', notify: ['NEVER'] },
      ],
      body: '8BITMIME',
      smtpUtf8: false,
      requireTls: false,
      dsn: { ret: 'HDRS', envid: 'a+b' },
    });
    assert.equal(header.session.zone, 'inside');
    assert.equal(header.session.helo, 'client.example');
    assert.equal(header.sizeBytes, message.bytes.length);
    assert.equal(header.messageIdMade, null);
    const [received, rest] = message.bytes.toString('utf8').split(/(?=Message-ID)/);
    assert.match(
      received!,
      /^Received: from client\.example \(\[127\.0\.0\.1\]\)\r\n\tby gateway\.test\.example with ESMTP id gateway-1\.1\.[0-9A-Z]{26};\r\n\t\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d \+0000\r\n$/,
    );
    assert.equal(rest, `${fields}\r\n.dot\r\nä\r\n`);
    smtp.close();
  });

  it('adds Message-ID and Date if they are missing', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.envelope();
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    const { header, bytes } = (await gateway.mails()).at(-1)!;
    assert.equal(header.messageIdMade, `<${header.spoolId}@gateway.test.example>`);
    assert.ok(bytes.includes(`\r\nMessage-ID: ${header.messageIdMade}\r\nDate: `));
    assert.ok(bytes.toString().endsWith(`\r\n${MESSAGE}`));
    smtp.close();
  });

  it('derives a missing From from the sender for devices, but not for external clients', async () => {
    for (const [port, from, isFromAdded] of [
      [gateway.inside, 'a@sender.example', true],
      [gateway.inside, '', false],
      [gateway.outside, 'a@sender.example', false],
    ] as const) {
      const smtp = await RawSmtpClient.connectAndGreet(port);
      await smtp.envelope(from);
      await smtp.expectReply('Subject: Scan\r\n\r\nHello\r\n.', 250);
      const text = (await gateway.mails()).at(-1)!.bytes.toString();
      assert.equal(
        /\r\nFrom: <a@sender\.example>\r\nSubject: Scan\r\n\r\nHello/.test(text),
        isFromAdded,
        text,
      );
      smtp.close();
    }
  });

  it('accepts a message without a header, without a body, or without either', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    for (const text of ['just text\r\n', 'Subject: only\r\n', '', '\r\nbody\r\n']) {
      await smtp.envelope();
      smtp.raw(`${text}.\r\n`);
      await smtp.expect(250);
      const { bytes } = (await gateway.mails()).at(-1)!;
      const separated = text.startsWith('just') ? `\r\n\r\n${text}` : `\r\n${text}`;
      assert.ok(bytes.toString().endsWith(separated), JSON.stringify(bytes.toString()));
    }
    smtp.close();
  });

  it('accepts pipelined groups and several messages in one session', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    for (let i = 0; i < 3; i += 1) {
      smtp.raw('MAIL FROM:<>\r\nRCPT TO:<b@ours.example>\r\nRCPT TO:<b@>\r\nDATA\r\n');
      await smtp.expect('250 2.1.0');
      await smtp.expect('250 2.1.5');
      await smtp.expect('501 5.1.3');
      await smtp.expect(354);
      smtp.raw(`${MESSAGE}.\r\nRSET\r\n`);
      await smtp.expect('250 2.0.0 Ok');
      await smtp.expect('250 2.0.0');
    }
    assert.equal((await gateway.mails()).at(-1)!.header.envelope.sender, null);
    smtp.close();
  });

  it('accepts a message in BDAT chunks (RFC 3030)', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    smtp.raw(
      'MAIL FROM:<a@sender.example>\r\nRCPT TO:<b@ours.example>\r\nBDAT 9\r\nSubject: BDAT 11\r\n1\r\n\r\n.\r\n\r\nB',
    );
    for (const start of ['250 2.1.0', '250 2.1.5', '250 2.0.0 9', '250 2.0.0 11']) await smtp.expect(start);
    await smtp.expectReply('DATA', '503 5.5.1');
    await smtp.expectReply('BDAT 0 LAST', '250 2.0.0 Ok');
    assert.ok((await gateway.mails()).at(-1)!.bytes.toString().endsWith('\r\nSubject: 1\r\n\r\n.\r\n\r\nB'));
    smtp.raw('BDAT 4 LAST\r\nQUIT'); // Discarded with the chunk, not executed.
    await smtp.expect('503 5.5.1');
    await smtp.expectReply('NOOP', 250);
    await smtp.expectReply('BDAT x', '501 5.5.4');
    await smtp.expectClosed();
  });

  it('executes nothing after a rejected BDAT, where another server may have read a message', async () => {
    for (const command of [
      'BDAT\t6',
      'BDAT 6\u0001',
      `BDAT ${'0'.repeat(3000)}6`,
      `bdat ${' '.repeat(3000)}6`,
    ]) {
      const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
      smtp.raw(`${command} LAST\r\nNOOP\r\n`);
      assert.ok(((await smtp.readReply())?.code ?? 0) >= 500);
      await smtp.expectClosed();
    }
  });

  it('gives an enhanced status code for every rejected command', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('RCPT TO:<b@ours.example>', '503 5.5.1');
    await smtp.expectReply('DATA', '503 5.5.1');
    await smtp.expectReply('MAIL FROM:a@x.example', '501 5.1.7');
    await smtp.expectReply('MAIL FROM:<a@x.example> FOO=1', '555 5.5.4');
    await smtp.expectReply('MAIL FROM:<a@x.example> BODY=BINARY', '501 5.5.4');
    await smtp.expectReply('MAIL FROM:<a@x.example> ENVID=a+0D+0Ab', '501 5.5.4');
    await smtp.expectReply('MAIL FROM:<ä@x.example>', '553 5.6.7');
    await smtp.expectReply('MAIL FROM:<a@x.example> SIZE=1000001', '552 5.3.4');
    await smtp.expectReply('AUTH PLAIN AGEAYg==', '500 5.5.2');
    await smtp.expectReply('STARTTLS', '500 5.5.2');
    await smtp.expectReply('EXPN x', '500 5.5.2');
    smtp.raw(Buffer.from('MAIL FROM:<\xe4@x.example> SMTPUTF8\r\n', 'latin1'));
    await smtp.expect('501 5.1.7');
    smtp.close();
  });

  it('accepts UTF-8 addresses with SMTPUTF8', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    smtp.raw(
      Buffer.from('MAIL FROM:<bärbel@sender.example> SMTPUTF8\r\nRCPT TO:<ü@bücher.example>\r\nDATA\r\n'),
    );
    for (const start of [250, 250, 354]) await smtp.expect(start);
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    const { header, bytes } = (await gateway.mails()).at(-1)!;
    assert.equal(header.envelope.sender, 'bärbel@sender.example');
    assert.equal(header.envelope.recipients[0]?.address, 'ü@xn--bcher-kva.example');
    assert.ok(bytes.includes(' with UTF8SMTP id '));
    smtp.close();
  });

  it('accepts recipients from outside only for our domains', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>', '250 2.1.5');
    await smtp.expectReply('RCPT TO:<b@other.example>', '550 5.7.1');
    await smtp.expectReply('RCPT TO:<postmaster>', '250 2.1.5');
    await smtp.expectReply('RCPT TO:<info@gateway.test.example>', '550 5.1.1');
    await smtp.expectReply('DATA', 354);
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    const { header } = (await gateway.mails()).at(-1)!;
    const addresses = header.envelope.recipients.map(({ address }) => address);
    assert.deepEqual(addresses, ['b@ours.example', 'postmaster@ours.example']);
    smtp.close();
  });

  it('adds no Message-ID or Date to a message from outside', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.envelope();
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    const { header, bytes } = (await gateway.mails()).at(-1)!;
    assert.equal(header.messageIdMade, null);
    assert.match(bytes.toString(), /^Received: [^\r]*\r\n(?:\t[^\r]*\r\n)+From: a@sender\.example\r\n/);
    smtp.close();
  });

  it('accepts white space after a command', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply('MAIL FROM:<a@sender.example> ', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>  ', 250);
    await smtp.expectReply('DATA \t', 354);
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
    smtp.raw(`BDAT ${MESSAGE.length} LAST \r\n${MESSAGE}`);
    await smtp.expect('250 2.0.0 Ok');
    await smtp.expectReply('RSET ', 250);
    await smtp.expectReply('QUIT ', 221);
  });

  it('names the limit when it rejects a header with too many fields, and does not count body lines as fields', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.envelope();
    smtp.raw(`${'X-Spam: 1\r\n'.repeat(1000)}\r\ntext\r\n.\r\n`);
    await smtp.expect('550 5.6.0 More than 1000 header fields');
    await smtp.envelope();
    smtp.raw(`Subject: x\r\n${'a line of text without a colon\r\n'.repeat(1100)}.\r\n`);
    await smtp.expect(250);
    smtp.close();
  });

  it('limits the number of distinct recipients', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    for (const to of ['1', '2', '3', '3']) await smtp.expectReply(`RCPT TO:<${to}@ours.example>`, 250);
    await smtp.expectReply('RCPT TO:<4@ours.example>', '452 4.5.3');
    await smtp.expectReply('RSET', 250);
    smtp.close();
  });

  it('rejects a message that is too large or has too many hops, and continues the session', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.envelope();
    smtp.raw(`Subject: x\r\n\r\n${'x'.repeat(998)}\r\n${`${'y'.repeat(98)}\r\n`.repeat(10_000)}.\r\n`);
    await smtp.expect('552 5.3.4');
    await smtp.envelope();
    smtp.raw(`${'Received: from x\r\n\tby y;\r\n'.repeat(6)}\r\nloop\r\n.\r\n`);
    await smtp.expect('554 5.4.6');
    await smtp.expectReply('NOOP', '250 2.0.0');
    smtp.close();
  });

  it('rejects a command that is too long, and continues the session', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    smtp.raw(`NOOP ${'x'.repeat(3000)}\r\n`);
    await smtp.expect('500 5.5.2');
    smtp.raw('y'.repeat(5000));
    await smtp.expect('500 5.5.2');
    smtp.raw('\r\n');
    await smtp.expectReply('NOOP', '250 2.0.0');
    smtp.close();
  });

  it('ends a session after 20 errors', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    for (let i = 0; i < 9; i += 1) await smtp.expectReply('FOO', 500);
    for (let i = 0; i < 10; i += 1) await smtp.expectReply('MAIL FROM:<', 501);
    await smtp.expectReply('MAIL FROM:<', 501);
    await smtp.expect('421 4.7.0');
    await smtp.expectClosed();
  });

  it('counts errors only since the last accepted message', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    for (let sent = 0; sent < 3; sent += 1) {
      for (let i = 0; i < 15; i += 1) await smtp.expectReply('RCPT TO:<b>', 503);
      await smtp.envelope();
      smtp.raw(`${MESSAGE}.\r\n`);
      await smtp.expect(250);
    }
    smtp.close();
  });

  it('writes a trace record for each accepted message and rejected recipient', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('MAIL FROM:<traced@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<b@elsewhere.example>', 550);
    await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
    await smtp.expectReply('DATA', 354);
    smtp.raw(`${MESSAGE}.\r\n`);
    await smtp.expect(250);
    smtp.close();
    const listTraceRecords = (): object[] =>
      readFileSync(join(gateway.layout.trace, 'receive.jsonl'), 'utf8')
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line))
        .filter((record) => record.sender === 'traced@sender.example')
        .map(({ event, listener, zone, peer, recipients, tls, reply }) => {
          return { event, listener, zone, peer, recipients, tls, reply: reply.slice(0, 9) };
        });
    await until(
      () => listTraceRecords().length >= 2,
      30_000,
      () => 'two log lines are expected',
    );
    const common = { listener: 'outside', zone: 'outside', peer: '127.0.0.1', tls: null };
    assert.deepEqual(listTraceRecords(), [
      { ...common, event: 'refused', recipients: ['RCPT TO:<b@elsewhere.example>'], reply: '550 5.7.1' },
      { ...common, event: 'received', recipients: ['b@ours.example'], reply: '250 2.0.0' },
    ]);
  });

  it('keeps a complete message even if the peer does not wait for the reply', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    const countBefore = readdirSync(gateway.layout.spoolReady).length;
    await smtp.envelope();
    smtp.socket.end(`${MESSAGE}.\r\n`);
    while (readdirSync(gateway.layout.spoolReady).length === countBefore) await new Promise(setImmediate);
    assert.ok((await gateway.mails()).at(-1)!.bytes.toString().endsWith(MESSAGE));
  });

  it('leaves nothing behind if the peer disconnects in the middle of a message', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.envelope();
    const countBefore = readdirSync(gateway.layout.spoolReady).length;
    smtp.raw(`Subject: x\r\n\r\n${`${'z'.repeat(98)}\r\n`.repeat(6000)}`);
    while (readdirSync(gateway.layout.spoolIncoming).length === 0) await new Promise(setImmediate);
    smtp.close();
    while (readdirSync(gateway.layout.spoolIncoming).length > 0) await new Promise(setImmediate);
    assert.equal(readdirSync(gateway.layout.spoolReady).length, countBefore);
  });
});

describe('receive, before it knows our domains', () => {
  it('defers recipients', async () => {
    const gateway = await runningReceive();
    rmSync(gateway.layout.receivePolicy);
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outside);
    await smtp.expectReply('MAIL FROM:<a@sender.example>', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>', '451 4.3.0');
    smtp.close();
    await gateway.stop();
    gateway.remove();
  });
});
