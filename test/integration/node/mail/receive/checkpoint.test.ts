/**
 * CHECKPOINT/RESTART (RFC 1845): a client whose connection drops resumes from the last data that the gateway received.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';

const WAIT_MS = 20_000;
const MB = 1024 * 1024;

let gateway: RunningReceive;
before(async () => {
  gateway = await runningReceive();
});
after(() => gateway.remove());

const MAIL = 'MAIL FROM:<a@sender.example> TRANSID=';
const dotStuff = (text: string): string => text.replace(/^\./gm, '..');

/** Base64 lines, with an occasional line that starts with dots. */
function largeMail(sizeBytes: number): Buffer {
  const lines = randomBytes((sizeBytes * 3) / 4)
    .toString('base64')
    .match(/.{1,76}/g)!;
  return Buffer.from(
    `Subject: large\r\n\r\n${lines.map((line, i) => (i % 50 ? line : `..${line}`)).join('\r\n')}\r\n`,
  );
}

async function beginTransaction(id: string): Promise<RawSmtpClient> {
  const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
  await smtp.expectReply(MAIL + id, '250 2.1.0');
  await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
  await smtp.expectReply('DATA', 354);
  return smtp;
}

/** Reconnects with the same transaction, and returns the offset that the server reports. */
async function reconnect(id: string): Promise<{ talk: RawSmtpClient; offset: number }> {
  const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
  const reply = await smtp.expectReply(MAIL + id, 355);
  return { talk: smtp, offset: Number(/^355 (\d+) /.exec(reply)?.[1]) };
}

const writeToSocket = (smtp: RawSmtpClient, octets: string): Promise<void> =>
  new Promise((resolve) => smtp.socket.write(octets, 'latin1', () => resolve()));

const drafts = (): number => readdirSync(gateway.layout.spoolIncoming).length;

const draftBytes = (): number =>
  readdirSync(gateway.layout.spoolIncoming)
    .map((name) => statSync(join(gateway.layout.spoolIncoming, name)).size)
    .reduce((sum, size) => sum + size, 0);

async function listSpooled(subject: string): Promise<Buffer[]> {
  const mails = await gateway.mails();
  return mails.map(({ bytes }) => bytes).filter((bytes) => bytes.includes(`Subject: ${subject}\r\n`));
}

describe('a transaction with TRANSID', () => {
  it('resumes from the last offset when a 40 MB transfer is interrupted repeatedly', async () => {
    const mail = largeMail(40 * MB);
    let smtp = await beginTransaction('<large@client.example>');
    let offset = 0;
    for (const to of [11 * MB + 17, 25 * MB + 3]) {
      await writeToSocket(smtp, dotStuff(mail.toString('latin1', offset, to)));
      await until(
        () => draftBytes() > to - 3 * MB,
        WAIT_MS,
        () => `${draftBytes()} of ${to}`,
      );
      smtp.socket.destroy();
      const next = await reconnect('<large@client.example>');
      assert.ok(next.offset > offset && next.offset <= to, `${next.offset} of ${to}`);
      assert.ok(to - next.offset < 3 * MB, 'hardly anything has to be sent twice');
      ({ talk: smtp, offset } = next);
      await smtp.expectReply('RCPT TO:<b@ours.example>', 250); // Some clients repeat it.
      await smtp.expectReply('RCPT TO:<c@ours.example>', 503);
      await smtp.expectReply('DATA', `354 `);
    }
    await writeToSocket(smtp, `${dotStuff(mail.toString('latin1', offset))}.\r\n`);
    await smtp.expect('250 2.0.0 Ok', WAIT_MS);
    const [bytes, ...others] = await listSpooled('large');
    assert.equal(others.length, 0);
    assert.ok(bytes!.subarray(-mail.length).equals(mail));
    smtp.close();
  });

  it('that was already accepted gets the same reply, and is not accepted twice', async () => {
    const smtp = await beginTransaction('<taken@client.example>');
    const mail = 'Subject: taken\r\n\r\nx\r\n';
    smtp.raw(`${mail}.\r\n`);
    const firstReply = await smtp.expect('250 2.0.0 Ok');
    smtp.close();
    const again = await reconnect('<taken@client.example>');
    assert.equal(again.offset, mail.length);
    await again.talk.expectReply('DATA', 354);
    assert.equal(await again.talk.expectReply('.', 250), firstReply);
    again.talk.close();
    const other = await reconnect('<taken@client.example>');
    await other.talk.expectReply('DATA', 354);
    other.talk.raw('Subject: taken\r\n\r\nanother\r\n.\r\n');
    await other.talk.expect('554 5.5.0');
    assert.equal((await listSpooled('taken')).length, 1);
    other.talk.close();
  });

  it('resumes even while the gateway still waits on the old connection', async () => {
    const old = await beginTransaction('<half-open@client.example>');
    await writeToSocket(old, 'Subject: half-open\r\n\r\nfirst\r\n.');
    await until(
      async () => {
        const { talk, offset } = await reconnect('<half-open@client.example>');
        if (offset === 0) return false;
        await talk.expectReply('DATA', 354);
        talk.raw('..second\r\n.\r\n');
        await talk.expect('250 2.0.0 Ok');
        talk.close();
        return true;
      },
      WAIT_MS,
      () => 'the transfer was not resumed',
    );
    await old.expectClosed();
    assert.match(String((await listSpooled('half-open'))[0]), /\r\nfirst\r\n\.second\r\n$/);
  });

  it('is not available to a client with another name, sender or listener', async () => {
    const smtp = await beginTransaction('<mine@client.example>');
    await writeToSocket(smtp, `Subject: mine\r\n\r\n${'x\r\n'.repeat(200_000)}`);
    smtp.socket.destroy();
    const stranger = await RawSmtpClient.to(gateway.inside);
    await stranger.expect(220);
    await stranger.expectReply('EHLO other.example', 250);
    await stranger.expectReply(`${MAIL}<mine@client.example>`, '250 2.1.0');
    stranger.close();
    const sender = await RawSmtpClient.connectAndGreet(gateway.inside);
    await sender.expectReply('MAIL FROM:<other@sender.example> TRANSID=<mine@client.example>', '250 2.1.0');
    sender.close();
    const outside = await RawSmtpClient.connectAndGreet(gateway.outside);
    await outside.expectReply(`${MAIL}<mine@client.example>`, '250 2.1.0');
    outside.close();
    const own = await reconnect('<mine@client.example>');
    assert.ok(own.offset > 0);
    await own.talk.expectReply('RSET', 250); // It is abandoned, and nothing is kept.
    await until(
      () => drafts() === 0,
      WAIT_MS,
      () => 'the draft stays',
    );
    await own.talk.expectReply(`${MAIL}<mine@client.example>`, '250 2.1.0');
    own.talk.close();
  });

  it('is kept only a few times per peer, and never without an ID', async () => {
    const mail = `Subject: x\r\n\r\n${'x\r\n'.repeat(200_000)}`;
    for (let n = 0; n < 7; n += 1) {
      const smtp = await beginTransaction(`<many${n}@client.example>`);
      await writeToSocket(smtp, mail);
      smtp.socket.destroy();
    }
    const plain = await RawSmtpClient.connectAndGreet(gateway.inside);
    await plain.envelope();
    await writeToSocket(plain, mail);
    plain.socket.destroy();
    await until(
      () => drafts() === 5,
      WAIT_MS,
      () => `${drafts()} drafts`,
    );
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply('MAIL FROM:<> TRANSID=no-id', '501 5.5.4');
    await smtp.expectReply(`${MAIL}<many0@client.example>`, '250 2.1.0');
    smtp.close();
  });
});
