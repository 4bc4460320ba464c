/**
 * Outgoing mail is DKIM-signed by its mail domain, and an independent implementation verifies the signatures.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { SMTPServer } from 'smtp-server';
import { parse, stringify } from 'yaml';
import { FROM_OUTSIDE } from '#domain/mail/author.ts';
import type { DkimKeysRow } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  type DkimStage,
  dkimStage,
  DOMAIN as domain,
  RULES,
  selectorsIn,
} from '#test/support/gateway/dkim-stage.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { PROGRAM } from '#test/support/program.ts';
import { dkimVerdicts } from './mail-verifier.ts';

const reason = 'test';
let stage: DkimStage;
/** Accepts recipients, and then rejects the message. */
const rejectingServer = new SMTPServer({
  authOptional: true,
  disabledCommands: ['STARTTLS', 'AUTH'],
  onData: (stream, _, done) =>
    void stream.resume().on('end', () => done(Object.assign(new Error('no'), { responseCode: 554 }))),
});
before(async () => {
  const port = await freePort();
  await new Promise<void>((resolve) => rejectingServer.listen(port, '127.0.0.1', resolve));
  const routes = [{ domain: 'refusing.example', host: '127.0.0.1', port, tls: 'none' }];
  stage = await dkimStage({ send: { routes } });
});
after(async () => {
  await stage?.remove();
  await new Promise<void>((resolve) => rejectingServer.close(() => resolve()));
});

/** Returns whether each signature of the message is valid. */
const verifySignatures = (mail: string): boolean[] => dkimVerdicts(mail, stage.resolver.server);
// A signed message has two signatures: RSA and Ed25519.
const BOTH_VALID = [true, true];
const BOTH_INVALID = [false, false];

describe('a mail domain with DKIM keys', () => {
  it('does not sign until their records are in DNS', async () => {
    const { admin } = stage.gateway;
    const { name } = await admin.mutate<DkimKeysRow>('dkim.make', { domain, reason });
    await assert.rejects(admin.mutate('dkim.use', { domain, name, reason }), /no record found/);
    assert.deepEqual(selectorsIn(await stage.sendOutgoing({ id: 'early' })), []);
    await admin.mutate('dkim.revoke', { domain, name, reason });
  });

  it('signs outgoing mail with RSA and Ed25519, however it was processed', async () => {
    await stage.signWithNewKeys();
    for (const subject of ['To  be\tsigned', 'To be left as it is']) {
      const mail = await stage.sendOutgoing({ id: `m${subject.length}`, subject });
      assert.equal(/multipart\/signed/.test(mail), !subject.includes('as it is'), mail);
      assert.deepEqual(selectorsIn(mail), ['sealgate2', 'sealgate2-ed']);
      assert.deepEqual(verifySignatures(mail), BOTH_VALID, mail);
      assert.deepEqual(verifySignatures(mail.replace('Hello.', 'Hallo.')), BOTH_INVALID);
      assert.deepEqual(verifySignatures(mail.replace(/^From:/m, 'Subject: another\r\nFrom:')), BOTH_INVALID);
      assert.deepEqual(
        verifySignatures(mail.replace(/^From:/m, 'Cc: another@partner.example\r\nFrom:')),
        BOTH_INVALID,
      );
    }
  });

  it('signs the form that is actually sent, even if the next hop supports neither 8-bit text nor UTF-8', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(stage.gateway.insidePort);
    await smtp.expectReply('MAIL FROM:<alice@example.org> SMTPUTF8 BODY=8BITMIME', 250);
    await smtp.expectReply('RCPT TO:<utf8@partner.example>', 250);
    await smtp.expectReply('DATA', 354);
    const part =
      'MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n';
    smtp.raw(`From: <alice@example.org>\r\nSubject: Grüße, as it is\r\n${part}\r\nSchöne Grüße.\r\n`);
    await smtp.expectReply('.', 250);
    smtp.close();
    const mail = (await stage.gateway.arrival('utf8@partner.example')).text;
    assert.match(mail, /^Subject: =\?utf-8\?/im);
    assert.match(mail, /^Content-Transfer-Encoding: (?:base64|quoted-printable)/im);
    assert.deepEqual(verifySignatures(mail), BOTH_VALID, mail);
  });

  it('removes the internal mail server’s signature if processing has invalidated it, and keeps other signatures', async () => {
    const exchangeSignature = [
      'DKIM-Signature: v=1; a=rsa-sha256; d=example.org; s=exchange; h=from; bh=x; b=x',
    ];
    const listSignature = ['DKIM-Signature: v=1; a=rsa-sha256; d=list.example; s=list; h=from; bh=x; b=x'];
    const mail = await stage.sendOutgoing({ id: 'twice', fields: [...exchangeSignature, ...listSignature] });
    assert.doesNotMatch(mail, /s=exchange/);
    assert.match(mail, /s=list/);
    assert.match(
      await stage.sendOutgoing({ id: 'twice-left', subject: 'as it is', fields: exchangeSignature }),
      /s=exchange/,
    );
  });

  it('signs neither for other domains nor for relayed mail', async () => {
    const foreign = await stage.sendOutgoing({
      id: 'foreign',
      subject: 'as it is',
      from: 'Bob <bob@other.example>',
    });
    assert.deepEqual(selectorsIn(foreign), []);
    const fields = [
      'Received: from elsewhere by mx.example.org; Mon, 23 Nov 2026 09:00:00 +0000',
      'Resent-From: <alice@example.org>',
    ];
    const relayed = await stage.sendOutgoing({
      id: 'passed',
      subject: 'as it is',
      sender: 'bob@other.example',
      fields,
    });
    assert.deepEqual(selectorsIn(relayed), []);
  });

  it("signs the gateway's own reports", async () => {
    const { gateway } = stage;
    const mail = Buffer.from('From: <bob@partner.example>\r\nSubject: to go back\r\n\r\nHello.\r\n');
    await submit(gateway.outsidePort, { from: 'reports@partner.example', to: ['alice@example.org'], mail });
    const { text } = await gateway.arrival('reports@partner.example');
    assert.match(text, /^From: .*MAILER-DAEMON@gateway\.example\.org/m);
    assert.deepEqual(verifySignatures(text), BOTH_VALID, text);
  });

  it("signs the mail server's bounces, but not one that came from outside", async () => {
    const { gateway } = stage;
    const bounce = async (to: string, fields: string): Promise<string> => {
      const mail = `${fields}X-Failed-Recipients: alice@example.org\r\nSubject: as it is\r\n\r\nMailbox full.\r\n`;
      await submit(gateway.insidePort, { from: '', to: [to], mail: Buffer.from(mail) });
      return (await gateway.arrival(to)).text;
    };
    const own = await bounce('full@partner.example', 'From: MAILER-DAEMON@mail.example.org\r\n');
    assert.deepEqual(verifySignatures(own), BOTH_VALID, own);
    const received = `Received: from x by gateway.example.org ${FROM_OUTSIDE}; Mon, 23 Nov 2026 09:00:00 +0000\r\n`;
    const forged = await bounce('forged@partner.example', `${received}From: MAILER-DAEMON@example.org\r\n`);
    assert.deepEqual(selectorsIn(forged), []);
  });

  it("signs the rejection of a Sieve script, which comes from the mail server's host name", async () => {
    const { gateway } = stage;
    const to = 'rejected@partner.example';
    const mail = [
      'From: postmaster@mail.example.org',
      'Subject: as it is',
      'Content-Type: multipart/report; report-type=disposition-notification; boundary=b',
      '',
      '--b',
      'Content-Type: message/disposition-notification',
      '',
      'Final-Recipient: rfc822; alice@example.org',
      'Disposition: automatic-action/MDN-sent-automatically; deleted',
      '--b--',
      '',
    ].join('\r\n');
    await submit(gateway.insidePort, { from: '', to: [to], mail });
    assert.deepEqual(verifySignatures((await gateway.arrival(to)).text), BOTH_VALID);
  });

  it('signs bounces for mail that the next hop rejects', async () => {
    const { gateway } = stage;
    await addOurDomain(gateway, 'refusing.example');
    const mail = Buffer.from('From: <bob@partner.example>\r\nSubject: as it is\r\n\r\nHello.\r\n');
    await submit(gateway.outsidePort, { from: 'late@partner.example', to: ['eve@refusing.example'], mail });
    const { text } = await gateway.arrival('late@partner.example');
    assert.deepEqual(verifySignatures(text), BOTH_VALID, text);
  });

  it('rotates keys without a gap, and never signs with revoked ones', async () => {
    const { admin } = stage.gateway;
    const before = await stage.sendOutgoing({ id: 'before', subject: 'as it is' });
    const { name } = await stage.signWithNewKeys();
    const next = await stage.sendOutgoing({ id: 'next', subject: 'as it is' });
    assert.deepEqual(selectorsIn(next), [name, `${name}-ed`]);
    assert.deepEqual(verifySignatures(before), BOTH_VALID);
    assert.deepEqual(verifySignatures(next), BOTH_VALID);
    const revoked = await admin.mutate<DkimKeysRow>('dkim.revoke', { domain, name, reason });
    assert.ok(revoked.records.every(({ text }) => text.endsWith('p=')));
    await until(
      async () =>
        selectorsIn(await stage.sendOutgoing({ id: `r${Math.random()}`, subject: 'as it is' })).length === 0,
      20_000,
      () => 'a revoked key still signs',
    );
    await assert.rejects(admin.mutate('dkim.use', { domain, name, reason }), /revoked/);
  });

  it('can also be managed from the command line', () => {
    const run = (...args: string[]): string => {
      const command = [PROGRAM, ...args, '--config', stage.gateway.settingsFile];
      const { stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' });
      return stdout + stderr;
    };
    const created = run('dkim', 'make', domain, '--reason', 'next');
    const name = /sealgate dkim activate example\.org (\S+)/.exec(created)?.[1] ?? created;
    assert.match(run('dkim', 'check', domain, name), /not published/);
    assert.match(run('dkim', 'use', domain, name, '--reason', 'next'), /are not published yet/);
    assert.match(run('dkim', 'use', domain, name, '--unchecked', '--reason', 'next'), /signs with/);
    assert.match(run('dkim', 'checks', '--listeners', 'outside', '--reason', 'test'), /done/);
    assert.match(
      run('dkim', domain),
      new RegExp(`${name} .* signing .*\\n[^]*checks on incoming mail: (?:all|outside)[^]* IN TXT "v=DKIM1`),
    );
    assert.match(run('dkim', 'revoke', domain, name, '--reason', 'stolen'), /p="/);
    assert.match(run('dkim', 'stop', domain, '--reason', 'test'), /stopped/);
  });
});

it("does not sign a bounce from one organisation's mail server for the domain of another", async () => {
  const { gateway } = stage;
  const { admin } = gateway;
  const organisation = 'town';
  await stage.signWithNewKeys();
  await admin.mutate('organisations.add', { name: organisation });
  await admin.mutate('people.addDomain', { domain: 'town.example', organisation });
  const { version } = await admin.query<{ version: number }>('policy.state', { organisation });
  const book = { version: 1, commands: {}, rules: RULES };
  await admin.mutate('policy.saveDraft', { organisation, book, version });
  await admin.mutate('policy.publish', { organisation, version: version + 1, reason });
  await gateway.stop();
  const settings = parse(readFileSync(gateway.settingsFile, 'utf8'));
  const port = await freePort();
  settings.receive.listeners.push({ name: 'town', address: '127.0.0.1', port, zone: 'inside', organisation });
  writeFileSync(gateway.settingsFile, stringify(settings));
  await gateway.start();
  async function countSignatures(via: number): Promise<number> {
    const to = `via-${via}@partner.example`;
    const mail =
      'From: alice@example.org\r\nX-Failed-Recipients: a@b.example\r\nSubject: as it is\r\n\r\nText\r\n';
    await submit(via, { from: '', to: [to], mail });
    return selectorsIn((await gateway.arrival(to)).text).length;
  }
  assert.equal(await countSignatures(gateway.insidePort), 2);
  assert.equal(await countSignatures(port), 0);
});
