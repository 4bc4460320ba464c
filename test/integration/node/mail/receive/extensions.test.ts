/**
 * ESMTP extensions as a client uses them: binary content (RFC 3030) and REQUIRETLS (RFC 8689).
 * @story
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-extensions-'));
let gateway: RunningReceive;
before(async () => {
  gateway = await runningReceive(selfSigned(folder));
});
after(() => {
  gateway.remove();
  rmSync(folder, { recursive: true, force: true });
});

async function connectWithTls(port: number): Promise<{ smtp: RawSmtpClient; offered: readonly string[] }> {
  const smtp = await RawSmtpClient.connectAndGreet(port);
  await smtp.expectReply('STARTTLS', 220);
  await smtp.startTls();
  smtp.raw('EHLO client.example\r\n');
  const reply = await smtp.readReply();
  return { smtp, offered: reply!.lines.map((line) => line.slice(4)) };
}

describe('BINARYMIME', () => {
  const HEAD =
    'Subject: x\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: binary\r\n\r\n';
  const CONTENT = Buffer.from(
    '\n.\r\n\r\n.\r\nMAIL FROM:<evil@sender.example>\r\n\r.\r\0\xff\n.\n\r',
    'latin1',
  );

  it('treats every byte as content, with any chunk boundaries', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    await smtp.expectReply('MAIL FROM:<a@sender.example> BODY=BINARYMIME', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
    await smtp.expectReply('DATA', '503 5.5.1');
    const message = Buffer.concat([Buffer.from(HEAD), CONTENT]);
    for (let offset = 0; offset < message.length; offset += 7) {
      const chunk = message.subarray(offset, offset + 7);
      smtp.raw(`BDAT ${chunk.length}\r\n`);
      smtp.raw(chunk);
      await smtp.expect(250);
    }
    await smtp.expectReply('BDAT 0 LAST', '250 2.0.0 Ok');
    const [spooled, ...others] = await gateway.mails();
    assert.equal(others.length, 0);
    assert.equal(spooled!.header.envelope.body, 'BINARYMIME');
    assert.ok(spooled!.bytes.subarray(-message.length).equals(message));
    smtp.close();
  });

  it('rejects a bare line ending in the header, or in a binary part of a message that is not declared BINARYMIME', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.inside);
    for (const [body, text] of [
      ['BINARYMIME', 'Subject: x\nBcc: y\r\n\r\nz'],
      ['BINARYMIME', 'Subject: x\n\nz'],
      ['8BITMIME', `${HEAD}a\nb`],
    ]) {
      await smtp.expectReply(`MAIL FROM:<a@sender.example> BODY=${body}`, 250);
      await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
      smtp.raw(`BDAT ${text!.length} LAST\r\n${text}`);
      await smtp.expect('550 5.6.0');
    }
    smtp.close();
  });
});

describe('REQUIRETLS', () => {
  it('is offered and accepted only over TLS, and stays with the message', async () => {
    const withoutTls = await RawSmtpClient.connectAndGreet(gateway.inside);
    await withoutTls.expectReply('MAIL FROM:<a@sender.example> REQUIRETLS', '555 5.5.4');
    withoutTls.close();
    const { smtp, offered } = await connectWithTls(gateway.inside);
    assert.ok(offered.includes('REQUIRETLS'));
    await smtp.expectReply('MAIL FROM:<a@sender.example> REQUIRETLS=1', '501 5.5.4');
    await smtp.expectReply('MAIL FROM:<a@sender.example> REQUIRETLS', 250);
    await smtp.expectReply('RCPT TO:<b@ours.example>', 250);
    await smtp.expectReply('DATA', 354);
    smtp.raw('Subject: x\r\n\r\n.\r\n');
    await smtp.expect(250);
    assert.equal((await gateway.mails()).at(-1)!.header.envelope.requireTls, true);
    smtp.close();
  });
});
