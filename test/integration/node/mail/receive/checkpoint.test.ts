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

const TIMEOUT_MS = 20_000;
const MB = 1024 * 1024;
/** The gateway writes in blocks, so the end of an interrupted transfer may have to be sent again. */
const RESENT_BYTES_MAX = 3 * MB;
const CHECKPOINTS_PER_PEER_MAX = 5;

let gateway: RunningReceive;
before(async () => {
  gateway = await runningReceive();
});
after(() => gateway.remove());

const MAIL_WITH_TRANSID = 'MAIL FROM:<a@sender.example> TRANSID=';
const dotStuff = (text: string): string => text.replace(/^\./gm, '..');

/** Base64 lines, with an occasional line that starts with dots. */
function largeMessage(sizeBytes: number): Buffer {
  const lines = randomBytes((sizeBytes * 3) / 4)
    .toString('base64')
    .match(/.{1,76}/g)!;
  return Buffer.from(
    `Subject: large\r\n\r\n${lines.map((line, i) => (i % 50 ? line : `..${line}`)).join('\r\n')}\r\n`,
  );
}

async function beginTransaction(id: string): Promise<RawSmtpClient> {
  const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
  await smtp.expectReply(MAIL_WITH_TRANSID + id, '250 2.1.0');
  await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
  await smtp.expectReply('DATA', 354);
  return smtp;
}

/** Reconnects with the same transaction, and returns the offset that the server reports. */
async function reconnect(id: string): Promise<{ smtp: RawSmtpClient; offset: number }> {
  const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
  const reply = await smtp.expectReply(MAIL_WITH_TRANSID + id, 355);
  return { smtp, offset: Number(/^355 (\d+) /.exec(reply)?.[1]) };
}

const writeToSocket = (smtp: RawSmtpClient, octets: string): Promise<void> =>
  new Promise((resolve) => smtp.socket.write(octets, 'latin1', () => resolve()));

const countDrafts = (): number => readdirSync(gateway.layout.spoolIncoming).length;

const draftBytes = (): number =>
  readdirSync(gateway.layout.spoolIncoming)
    .map((name) => statSync(join(gateway.layout.spoolIncoming, name)).size)
    .reduce((sum, size) => sum + size, 0);

async function listSpooled(subject: string): Promise<Buffer[]> {
  const messages = await gateway.mails();
  return messages.map(({ bytes }) => bytes).filter((bytes) => bytes.includes(`Subject: ${subject}\r\n`));
}

describe('a transaction with TRANSID', () => {
  it('resumes from the last offset when a 40 MB transfer is interrupted repeatedly', async () => {
    const message = largeMessage(40 * MB);
    let smtp = await beginTransaction('<large@client.example>');
    let offset = 0;
    // The odd offsets interrupt the transfer in the middle of a line.
    for (const cutAt of [11 * MB + 17, 25 * MB + 3]) {
      await writeToSocket(smtp, dotStuff(message.toString('latin1', offset, cutAt)));
      await until(
        () => draftBytes() > cutAt - RESENT_BYTES_MAX,
        TIMEOUT_MS,
        () => `${draftBytes()} of ${cutAt}`,
      );
      smtp.socket.destroy();
      const next = await reconnect('<large@client.example>');
      assert.ok(next.offset > offset && next.offset <= cutAt, `${next.offset} of ${cutAt}`);
      assert.ok(cutAt - next.offset < RESENT_BYTES_MAX, 'hardly anything has to be sent twice');
      ({ smtp, offset } = next);
      await smtp.expectReply('RCPT TO:<b@ours.example>', 250); // Some clients repeat it.
      await smtp.expectReply('RCPT TO:<c@ours.example>', 503);
      await smtp.expectReply('DATA', `354 `);
    }
    await writeToSocket(smtp, `${dotStuff(message.toString('latin1', offset))}.\r\n`);
    await smtp.expect('250 2.0.0 Ok', TIMEOUT_MS);
    const [bytes, ...others] = await listSpooled('large');
    assert.equal(others.length, 0);
    assert.ok(bytes!.subarray(-message.length).equals(message));
    smtp.close();
  });

  it('gets the same reply if it was already accepted, and is not accepted twice', async () => {
    const smtp = await beginTransaction('<taken@client.example>');
    const message = 'Subject: taken\r\n\r\nx\r\n';
    smtp.raw(`${message}.\r\n`);
    const firstReply = await smtp.expect('250 2.0.0 Ok');
    smtp.close();
    const repeated = await reconnect('<taken@client.example>');
    assert.equal(repeated.offset, message.length);
    await repeated.smtp.expectReply('DATA', 354);
    assert.equal(await repeated.smtp.expectReply('.', 250), firstReply);
    repeated.smtp.close();
    const altered = await reconnect('<taken@client.example>');
    await altered.smtp.expectReply('DATA', 354);
    altered.smtp.raw('Subject: taken\r\n\r\nanother\r\n.\r\n');
    await altered.smtp.expect('554 5.5.0');
    assert.equal((await listSpooled('taken')).length, 1);
    altered.smtp.close();
  });

  it('resumes even while the gateway still waits on the old connection', async () => {
    const old = await beginTransaction('<half-open@client.example>');
    await writeToSocket(old, 'Subject: half-open\r\n\r\nfirst\r\n.');
    await until(
      async () => {
        const { smtp, offset } = await reconnect('<half-open@client.example>');
        if (offset === 0) return false;
        await smtp.expectReply('DATA', 354);
        smtp.raw('..second\r\n.\r\n');
        await smtp.expect('250 2.0.0 Ok');
        smtp.close();
        return true;
      },
      TIMEOUT_MS,
      () => 'the transfer was not resumed',
    );
    await old.expectClosed();
    assert.match(String((await listSpooled('half-open'))[0]), /\r\nfirst\r\n\.second\r\n$/);
  });

  it('is not available to a client with another name, sender or listener', async () => {
    const smtp = await beginTransaction('<mine@client.example>');
    await writeToSocket(smtp, `Subject: mine\r\n\r\n${'x\r\n'.repeat(200_000)}`);
    smtp.socket.destroy();
    const otherClient = await RawSmtpClient.to(gateway.inside);
    await otherClient.expect(220);
    await otherClient.expectReply('EHLO other.example', 250);
    await otherClient.expectReply(`${MAIL_WITH_TRANSID}<mine@client.example>`, '250 2.1.0');
    otherClient.close();
    const otherSender = await RawSmtpClient.connectAndGreet(gateway.inside);
    await otherSender.expectReply(
      'MAIL FROM:<other@sender.example> TRANSID=<mine@client.example>',
      '250 2.1.0',
    );
    otherSender.close();
    const outside = await RawSmtpClient.connectAndGreet(gateway.outside);
    await outside.expectReply(`${MAIL_WITH_TRANSID}<mine@client.example>`, '250 2.1.0');
    outside.close();
    const resumed = await reconnect('<mine@client.example>');
    assert.ok(resumed.offset > 0);
    await resumed.smtp.expectReply('RSET', 250); // It is abandoned, and nothing is kept.
    await until(
      () => countDrafts() === 0,
      TIMEOUT_MS,
      () => 'the draft was not removed',
    );
    await resumed.smtp.expectReply(`${MAIL_WITH_TRANSID}<mine@client.example>`, '250 2.1.0');
    resumed.smtp.close();
  });

  it('is kept up to a limit per peer, and never without a valid ID', async () => {
    const message = `Subject: x\r\n\r\n${'x\r\n'.repeat(200_000)}`;
    for (let n = 0; n < CHECKPOINTS_PER_PEER_MAX + 2; n += 1) {
      const smtp = await beginTransaction(`<many${n}@client.example>`);
      await writeToSocket(smtp, message);
      smtp.socket.destroy();
    }
    const withoutId = await RawSmtpClient.connectAndGreet(gateway.inside);
    await withoutId.envelope();
    await writeToSocket(withoutId, message);
    withoutId.socket.destroy();
    await until(
      () => countDrafts() === CHECKPOINTS_PER_PEER_MAX,
      TIMEOUT_MS,
      () => `${countDrafts()} drafts`,
    );
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply('MAIL FROM:<> TRANSID=no-id', '501 5.5.4');
    await smtp.expectReply(`${MAIL_WITH_TRANSID}<many0@client.example>`, '250 2.1.0');
    smtp.close();
  });
});
