/**
 * Hostile message structures, SMTP sessions, addresses and notices, against a running gateway.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { alice, bob, carol, pkcs7, shownText, type ThreatStage, threatStage } from './threat-stage.ts';

const PLAIN = 'Content-Type: text/plain\r\n\r\nhello\r\n';
let stage: ThreatStage;

before(async () => {
  stage = await threatStage({ protect: { workerMemoryMb: 48 } });
});
after(() => stage?.remove());

/** Sends an outgoing message from alice. */
async function sendOutgoing(
  id: string,
  to: readonly string[],
  fields: string,
  body: string,
): Promise<string> {
  const mail = `From: ${alice}\r\n${fields}Subject: ${id}\r\nMessage-ID: <${id}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\nContent-Type: text/plain\r\n\r\n${body}\r\n`;
  return submit(stage.gateway.insidePort, { from: alice, to, mail });
}

/** Sends this raw message from outside and returns its spool ID. */
async function submitIncoming(mail: string): Promise<string> {
  const reply = await submit(stage.gateway.outsidePort, { from: bob, to: [alice], mail });
  const id = /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1];
  assert.ok(id, reply);
  return id;
}

const buildMessage = (id: string, entity: string): string =>
  `From: ${bob}\r\nTo: ${alice}\r\nSubject: ${id}\r\nMessage-ID: <${id}@threats.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${entity}`;

const assertNoProcessEnded = (): void => assert.doesNotMatch(stage.gateway.output(), /process ended/);

describe('information in bounces and SMTP replies', () => {
  it('a bounce to the sender quotes no plaintext and names no key, rule, host or path', async () => {
    await sendOutgoing('t4', ['nobody@nokey.example'], 'To: nobody@nokey.example\r\n', 'very secret plans');
    const report = await stage.gateway.arrival(alice, (m) => m.text.includes('multipart/report'));
    assert.equal(report.sender, '');
    assert.match(report.text, /^Status: 5\.7\.3/m);
    assert.match(report.text, /nobody@nokey\.example/);
    const visibleText = shownText(report);
    assert.doesNotMatch(visibleText, /very secret plans/);
    assert.doesNotMatch(
      visibleText,
      /certificate|rule (book|set)|Outgoing|127\.0\.0\.1|\/data\/|node:|at .*\.ts:/,
    );
    assert.deepEqual(
      stage.gateway.delivered.filter((m) => m.recipients.includes('nobody@nokey.example')),
      [],
    );
  });

  it('an external sender learns nothing about a failed decryption', async () => {
    const der = stage.encrypt(PLAIN, ['carol.pem']);
    await stage.incoming({ id: 't4-stranger', entity: pkcs7(der, 'enveloped-data') });
    assert.deepEqual(
      stage.gateway.delivered.filter((m) => m.recipients.includes(bob)),
      [],
    );
  });

  it('the external listener rejects a foreign recipient with a generic reply', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(stage.gateway.outsidePort);
    await smtp.expectReply('MAIL FROM:<eve@evil.example>', 250);
    const refused = await smtp.expectReply('RCPT TO:<someone@elsewhere.example>', 550);
    assert.match(refused, /^550 5\.7\.1 Recipient is not handled here$/);
    await smtp.expectReply('QUIT', 221);
    smtp.close();
  });
});

describe('a message that crashes its worker', () => {
  const fields = 'a:\r\n'.repeat(990);
  const parts = Array.from({ length: 980 }, () => `--m\r\n${fields}\r\n`).join('');
  const bomb = buildMessage('t5', `Content-Type: multipart/mixed; boundary=m\r\n\r\n${parts}--m--\r\n`);
  /** A message that shared the worker is logged once too, and is then retried alone. */
  const countCrashes = (spoolId: string): number =>
    stage.gateway
      .output()
      .split('\n')
      .filter((line) => line.includes(spoolId) && line.includes('worker failed while processing a message'))
      .length;

  it('is reported to the responsible person if it comes from inside', async () => {
    await expectSuccess(
      cli('--config', stage.gateway.settingsFile)('quarantine', 'responsible', 'it@example.org'),
    );
    await submit(stage.gateway.insidePort, { from: 'scanner@example.org', to: [bob], mail: bomb });
    const notice = await stage.gateway.arrival('it@example.org');
    assert.match(shownText(notice), /could not process.*scanner@example\.org.*quarantined/s);
  });

  it('is quarantined after the second crash, and other messages are delivered', async () => {
    const neighbours = Array.from({ length: 6 }, (_, i) =>
      stage.incoming({ id: `t5-neighbour-${i}`, entity: PLAIN }),
    );
    const spoolId = await submitIncoming(bomb);
    const quarantined = await stage.held(spoolId);
    await Promise.all(neighbours);
    assert.equal(quarantined.reason, 'processing failed twice');
    assert.deepEqual(quarantined.recipients, [alice]);
    assert.equal(countCrashes(spoolId), 2);
    assertNoProcessEnded();
    await stage.incoming({ id: 't5-after', entity: PLAIN });
  });
});

describe('ambiguous addresses', () => {
  for (const [form, path] of [
    ['a source route', '<@relay.example:alice@example.org>'],
    ['an address as a quoted local part', '<"alice@example.org"@evil.example>'],
    ['two @ signs', '<alice@example.org@evil.example>'],
    ['a comment', '<alice(comment)@example.org>'],
    ['a NUL in the domain', '<alice@example.org\0.evil.example>'],
    ['an address literal', '<alice@[127.0.0.1]>'],
    ['an encoded word', '<=?utf-8?q?alice=40example.org?=@evil.example>'],
    ['a Cyrillic look-alike in the domain', '<alice@ex\u0430mple.org>'],
    ['percent routing', '<alice%evil.example@evil.example>'],
    ['a UUCP bang path', '<evil.example!alice>'],
  ]) {
    it(`are not accepted from outside as internal recipients: ${form}`, async () => {
      const smtp = await RawSmtpClient.connectAndGreet(stage.gateway.outsidePort);
      await smtp.expectReply('MAIL FROM:<eve@evil.example>', 250);
      smtp.raw(Buffer.from(`RCPT TO:${path}\r\n`));
      const reply = await smtp.readReply();
      // A source route may be ignored (RFC 5321 appendix C), which leaves alice's address unambiguous.
      const isRoute = path.startsWith('<@relay');
      assert.ok(reply && (reply.code >= 500 || (isRoute && reply.code === 250)), reply?.lines[0]);
      smtp.close();
    });
  }
});

describe('MIME bombs', () => {
  const buildNested = (depth: number): string => {
    let open = '';
    let close = '';
    for (let i = 0; i < depth; i++) {
      open += `Content-Type: multipart/mixed; boundary=b${i}\r\n\r\n--b${i}\r\n`;
      close = `--b${i}--\r\n${close}`;
    }
    return `${open}${PLAIN}${close}`;
  };
  for (const [name, entity] of [
    ['depth', buildNested(5_000)],
    [
      'parts',
      `Content-Type: multipart/mixed; boundary=m\r\n\r\n${`--m\r\n\r\nx\r\n`.repeat(50_000)}--m--\r\n`,
    ],
    ['fields', `${'X-Field: x\r\n'.repeat(5_000)}${PLAIN}`],
    ['parameters', `Content-Type: text/plain${'; a=b'.repeat(20_000)}\r\n\r\nhello\r\n`],
    [
      'continuations',
      `Content-Type: text/plain${Array.from({ length: 5_000 }, (_, i) => `;\r\n x*${i}=a`).join('')}\r\n\r\nhello\r\n`,
    ],
    ['message in message', `${'Content-Type: message/rfc822\r\n\r\n'.repeat(10_000)}${PLAIN}`],
  ] as const) {
    it(`${name}: is quarantined, rejected or delivered within the limits, and the process survives`, async () => {
      const id = `t23-${name.replaceAll(' ', '-')}`;
      const mail = buildMessage(id, entity);
      const reply = await submitIncoming(mail).catch(
        (error: { responseCode?: number }) => error.responseCode ?? 0,
      );
      if (typeof reply === 'number') assert.equal(reply, 550);
      else {
        const result = await stage.waitForOutcome(id, reply);
        assert.match(result, /^delivered$|^too-complex|^malformed-message/);
      }
      await stage.incoming({ id: `${id}-after`, entity: PLAIN });
      assertNoProcessEnded();
    });
  }

  it('a 300 KB header is rejected during the SMTP session', async () => {
    const mail = buildMessage('t23-header', `X-Long: ${'x'.repeat(900)}\r\n`.repeat(330) + PLAIN);
    await assert.rejects(submitIncoming(mail), { responseCode: 550 });
  });
});

describe('SMTP smuggling', () => {
  const terminators = {
    '<LF>.<LF>': '\n.\n',
    '<LF>.<CRLF>': '\n.\r\n',
    '<CRLF>.<LF>': '\r\n.\n',
    '<CR>.<CR>': '\r.\r',
    '<CRLF>.<CR>': '\r\n.\r',
    '<CR>.<CRLF>': '\r.\r\n',
    '<CRLF><NUL>.<CRLF>': '\r\n\0.\r\n',
  };
  for (const [name, terminator] of Object.entries(terminators)) {
    it(`${name} does not end an incoming message`, async () => {
      const deliveredBefore = stage.gateway.delivered.length;
      const smtp = await RawSmtpClient.connectAndGreet(stage.gateway.outsidePort);
      await smtp.envelope(bob, alice);
      smtp.raw(
        `${buildMessage('t25', PLAIN)}${terminator}MAIL FROM:<director@example.org>\r\nRCPT TO:<${alice}>\r\nDATA\r\nSubject: smuggled\r\n\r\nsmuggled\r\n.\r\n`,
      );
      const reply = await smtp.readReply();
      assert.ok(reply);
      smtp.raw('QUIT\r\n');
      const next = await smtp.readReply();
      assert.ok(next === null || next.code !== 250, 'the second message is not accepted');
      smtp.close();
      if (reply.code === 250) {
        await stage.gateway.arrival(alice, (m) => m.text.includes('smuggled'));
      }
      for (const mail of stage.gateway.delivered.slice(deliveredBefore)) {
        assert.notEqual(mail.sender, 'director@example.org');
      }
    });
  }

  it('outgoing data has no bare CR or LF, even from decrypted or encoded content', async () => {
    const hidden = `\n.\nMAIL FROM:<director@example.org>\nRCPT TO:<${alice}>\nDATA\n\r.\rsmuggled\r\n.\r\n`;
    const entity = `Content-Type: text/plain\r\nContent-Transfer-Encoding: binary\r\n\r\nx${hidden}\r\n`;
    const mails = [
      await stage.incoming({ id: 't25-out', entity: pkcs7(stage.encrypt(entity), 'enveloped-data') }),
      await stage.incoming({
        id: 't25-lf',
        entity: pkcs7(stage.encrypt(entity.replaceAll('\r\n', '\n')), 'enveloped-data'),
      }),
      await stage.incoming({ id: 't25-signed', entity: pkcs7(stage.sign(entity), 'signed-data') }),
    ];
    for (const mail of mails) {
      assert.doesNotMatch(mail.text, /\r(?!\n)/);
      assert.doesNotMatch(mail.text, /(?<!\r)\n/);
    }
    assert.equal(stage.gateway.delivered.filter((m) => m.sender === 'director@example.org').length, 0);
  });
});

describe('Bcc recipients', () => {
  const blind = 'blind@partner.example';
  const getHeader = (text: string): string => text.slice(0, text.indexOf('\r\n\r\n'));

  it('each gets a separate ciphertext and cannot see the others', async () => {
    const blindPartner = opensslPartner(blind);
    try {
      await stage.gateway.admin.mutate('certificates.import', {
        fileName: 'blind.pem',
        base64: blindPartner.certificate.toString('base64'),
        password: '',
        reason: 'test',
      });
      await sendOutgoing(
        't30',
        [bob, blind],
        `To: ${bob}\r\nBcc: ${blind}\r\nResent-Bcc: ${blind}\r\n`,
        'for two',
      );
      const waitForCopy = (address: string): Promise<CapturedMail> =>
        stage.gateway.arrival(
          address,
          (m) => m.recipients.includes(address) && m.text.includes('pkcs7-mime'),
        );
      const toCopy = await waitForCopy(bob);
      const bccCopy = await waitForCopy(blind);
      assert.deepEqual(toCopy.recipients, [bob]);
      assert.deepEqual(bccCopy.recipients, [blind]);
      const listSerials = (mail: CapturedMail): string[] => {
        const file = stage.partner.file('t30.eml', mail.raw);
        const text = stage.partner.run(['cms', '-cmsout', '-print', '-in', file]).toString();
        return [...text.matchAll(/serialNumber: (?:0x)?([0-9A-F]+)/gi)].map(([, serial]) => serial ?? '');
      };
      assert.equal(listSerials(toCopy).length, 1);
      assert.equal(listSerials(bccCopy).length, 1);
      assert.notDeepEqual(listSerials(toCopy), listSerials(bccCopy));
      const inner = stage.partner
        .run([
          'cms',
          '-decrypt',
          '-in',
          stage.partner.file('bob.eml', toCopy.raw),
          '-recip',
          'cert.pem',
          '-inkey',
          'key.pem',
        ])
        .toString('latin1');
      for (const text of [toCopy.text, inner]) {
        assert.doesNotMatch(getHeader(text), /\bbcc:/i);
        assert.ok(!text.includes(blind));
      }
      assert.doesNotMatch(getHeader(bccCopy.text), /\bbcc:/i);
    } finally {
      blindPartner.remove();
    }
  });

  it('none appears in the header of an unprotected internal message', async () => {
    await sendOutgoing(
      't30-inside',
      [carol, 'dave@example.org'],
      `To: ${carol}\r\nBcc: dave@example.org\r\n`,
      'inside',
    );
    for (const address of [carol, 'dave@example.org']) {
      const mail = await stage.gateway.arrival(address, (m) => m.text.includes('t30-inside'));
      assert.doesNotMatch(getHeader(mail.text), /\bbcc:/i);
    }
  });
});
