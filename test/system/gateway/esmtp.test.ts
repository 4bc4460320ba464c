/** ESMTP extensions through the whole gateway: binary messages, and queue runs requested with ETRN. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import type { QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { freePort } from '#test/support/free-port.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';

const WAIT_MS = 30_000;
const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const eve = 'eve@branch.example';

let gateway: Gateway;
let openssl: OpensslPartner;
let branch: NextHop | null = null;
let branchPort = 0;

before(async () => {
  branchPort = await freePort();
  const routes = [{ domain: 'branch.example', host: '127.0.0.1', port: branchPort, tls: 'none' }];
  gateway = await runGateway({ send: { routes } });
  openssl = opensslPartner(bob);
  for (const domain of ['example.org', 'branch.example']) await addOurDomain(gateway, domain);
  const upload = {
    fileName: 'bob.pem',
    base64: openssl.certificate.toString('base64'),
    password: '',
    reason: 'test',
  };
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', upload);
  assert.equal(report.entries[0]?.outcome, 'imported');
});
after(async () => {
  await gateway?.remove();
  openssl?.remove();
  await branch?.close();
});

/** Contains what a line-based reader would misread: bare CR and LF, end-of-data markers, a command and NUL. */
const BINARY_CONTENT = Buffer.concat([
  Buffer.from('\n.\r\n\r\n.\r\nMAIL FROM:<evil@x.example>\r\n\r.\r\0\xff--b\n\n', 'latin1'),
  randomBytes(300_000),
  Buffer.from('\r\n.\r\n\n\r'),
]);

function binaryMail(to: string, id: string): Buffer {
  return Buffer.concat([
    Buffer.from(
      [
        `From: ${alice}`,
        `To: ${to}`,
        `Message-ID: <${id}@example.org>`,
        'Subject: binary',
        'MIME-Version: 1.0',
        'Content-Type: multipart/mixed; boundary=b7',
        'Content-Transfer-Encoding: binary',
        '',
        '--b7',
        'Content-Type: text/plain',
        '',
        'Hello',
        '--b7',
        'Content-Type: application/octet-stream',
        'Content-Transfer-Encoding: binary',
        '',
        '',
      ].join('\r\n'),
    ),
    BINARY_CONTENT,
    Buffer.from('\r\n--b7--\r\n'),
  ]);
}

async function submitBinary(port: number, from: string, to: string, mail: Buffer): Promise<void> {
  const smtp = await RawSmtpClient.connectAndGreet(port);
  await smtp.expectReply(`MAIL FROM:<${from}> BODY=BINARYMIME`, 250);
  await smtp.expectReply(`RCPT TO:<${to}>`, 250);
  smtp.raw(`BDAT ${mail.length} LAST\r\n`);
  smtp.raw(mail);
  await smtp.expect('250 2.0.0 Ok');
  smtp.close();
}

const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** The digests of the attachments, each decoded according to its encoding. */
function digestAttachments(mail: Buffer): string[] {
  const parts = mail.toString('latin1').split(/\r\n--b7(?:--)?\r\n/);
  return parts.flatMap((part) => {
    const headerEnd = part.indexOf('\r\n\r\n');
    if (!/octet-stream/.test(part.slice(0, headerEnd))) return [];
    assert.match(part.slice(0, headerEnd), /Content-Transfer-Encoding: base64/i);
    return [digest(Buffer.from(part.slice(headerEnd), 'base64'))];
  });
}

describe('a binary message', () => {
  it('is signed and encrypted, and its attachment is unchanged byte for byte', async () => {
    await submitBinary(gateway.insidePort, alice, bob, binaryMail(bob, 'to-bob'));
    const { raw } = await gateway.arrival(bob, ({ text }) => text.includes('to-bob'));
    assert.doesNotMatch(raw.toString('latin1'), /[^\t\r\n\x20-\x7e]/);
    openssl.file('in.eml', raw);
    const keys = ['-recip', 'cert.pem', '-inkey', 'key.pem'];
    openssl.file('signed.eml', openssl.run(['cms', '-decrypt', '-in', 'in.eml', ...keys]));
    const decrypted = openssl.run(['cms', '-verify', '-noverify', '-in', 'signed.eml']);
    assert.deepEqual(digestAttachments(decrypted), [digest(BINARY_CONTENT)]);
  });

  it('from outside reaches a mail server without BINARYMIME as one message with the same attachment', async () => {
    await submitBinary(gateway.outsidePort, bob, alice, binaryMail(alice, 'to-alice'));
    const { raw } = await gateway.arrival(alice, ({ text }) => text.includes('to-alice'));
    assert.deepEqual(digestAttachments(raw), [digest(BINARY_CONTENT)]);
    assert.ok(gateway.delivered.every(({ sender }) => !sender.includes('evil')));
  });
});

describe('ETRN', () => {
  it("delivers the mail queued for a domain to that domain's server", async () => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.insidePort);
    await smtp.expectReply('ETRN quiet.example', '251 2.0.0 OK, no messages');
    await submit(gateway.outsidePort, {
      from: bob,
      to: [eve],
      mail: `From: ${bob}\r\nTo: ${eve}\r\nSubject: waits\r\n\r\nHello\r\n`,
    });
    // An attempt that is still in progress would deliver the message as soon as the server listens.
    const hasAttempts = (times: number) => async (): Promise<boolean> => {
      const rows = await gateway.admin.query<QueueRow[]>('queue.list');
      return rows.some(({ recipients, attempts }) => recipients.includes(eve) && attempts >= times);
    };
    await until(hasAttempts(1), WAIT_MS, () => gateway.output());
    await smtp.expectReply('ETRN @branch.example', '253 2.0.0 OK, 1 pending');
    await until(hasAttempts(2), WAIT_MS, () => gateway.output());
    branch = await nextHop({}, branchPort);
    const { mails } = branch;
    // The branch office's mail server sends ETRN on the external listener.
    const branchClient = await RawSmtpClient.connectAndGreet(gateway.outsidePort);
    await branchClient.expectReply('ETRN partner.example', '459 4.7.1');
    await branchClient.expectReply('ETRN #queue', '459 4.7.1');
    await branchClient.expectReply('ETRN a b', '501 5.5.4');
    await branchClient.expectReply(
      'ETRN branch.example',
      '253 2.0.0 OK, 1 pending messages for node branch.example started',
    );
    await until(
      () => mails.length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.deepEqual(mails[0]?.to, [eve]);
    branchClient.close();
    smtp.close();
  });
});
