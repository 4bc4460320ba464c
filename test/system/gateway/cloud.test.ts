/**
 * Cloud mail servers with a running gateway: only a proven tenant is internal, mail returns to the right tenant, and a
 * message that comes back is not processed again. Both clouds are simulated (test/system/gateway/cloud/).
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { BounceTestResult } from '#node/admin/features/mail/cloud/cloud-tests.ts';
import type { QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import {
  CLOUD_NAME,
  deliver,
  type ReturnedMail,
  type Tenant,
} from '#test/support/gateway/exchange-online.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type CloudStage, CONTOSO, cloudStage, DECRYPT, FABRIKAM, STRANGER } from './cloud/cloud-stage.ts';

const WAIT_MS = 30_000;
const REASON = { reason: 'a test' };
let stage: CloudStage;
before(async () => {
  stage = await cloudStage();
});
after(() => stage?.remove());

let messageCount = 0;
const buildMessage = (from: string, to: string, subject: string, more = ''): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: <${++messageCount}@test.example>\r\n${more}\r\nhello\r\n`;

const ALICE = 'alice@contoso.example';
const BOB = 'bob@partner.example';

const sendFromTenant = (tenant: Tenant, subject: string, more: object = {}): Promise<string> => {
  const from = `alice@${tenant.domains[0]}`;
  const sent = { from, to: [BOB], mail: buildMessage(from, BOB, subject), ...more };
  return stage.exchange.send(stage.gateway.outsidePort, tenant, sent);
};

async function waitForMessage(subject: string): Promise<CapturedMail> {
  const findMessage = (): CapturedMail | undefined =>
    stage.gateway.delivered.find(
      ({ recipients, text }) => recipients.includes(BOB) && text.includes(`Subject: ${subject}`),
    );
  await until(
    () => findMessage() !== undefined,
    WAIT_MS,
    () => `${subject} did not leave: ${stage.gateway.output()}`,
  );
  return findMessage() as CapturedMail;
}

async function waitForReturned(subject: string): Promise<ReturnedMail> {
  const findMessage = (): ReturnedMail | undefined =>
    stage.exchange.returned.find(({ text }) => text.includes(`Subject: ${subject}`));
  await until(
    () => findMessage() !== undefined,
    WAIT_MS,
    () => `${subject} was not returned to Exchange: ${stage.gateway.output()}`,
  );
  return findMessage() as ReturnedMail;
}

/** `send` learns within a second that returning is enabled; until then it delivers mail directly. */
async function waitUntilReturnEnabled(tenant: Tenant): Promise<void> {
  const isMailReturned = async (): Promise<boolean> => {
    const subject = `try ${++messageCount}.`;
    const hasSubject = ({ text }: { text: string }): boolean => text.includes(`Subject: ${subject}`);
    await sendFromTenant(tenant, subject);
    await until(
      () => stage.exchange.returned.some(hasSubject) || stage.gateway.delivered.some(hasSubject),
      WAIT_MS,
      () => `${subject} was neither returned to Exchange nor delivered`,
    );
    return stage.exchange.returned.some(hasSubject);
  };
  await until(isMailReturned, WAIT_MS, () => 'messages are not yet returned to Exchange');
}

const readSecretTokens = (name: string): Promise<Record<'proof' | 'outgoing' | 'incoming', string>> =>
  stage.gateway.admin.mutate('cloud.words', { name });

describe('Exchange Online', () => {
  it('is trusted as an internal mail server if the message is from a configured tenant', async () => {
    await sendFromTenant(CONTOSO, 'first');
    const mail = await waitForMessage('first');
    assert.doesNotMatch(mail.text, /from outside/);
    await until(
      async () => (await stage.row('contoso')).passed.arrival !== undefined,
      WAIT_MS,
      () => 'the arrival is not recorded',
    );
  });

  it('may not relay for another tenant, even with a forged tenant ID', async () => {
    const forged = `X-MS-Exchange-CrossTenant-Id: ${CONTOSO.id}\r\n`;
    await assert.rejects(sendFromTenant(STRANGER, 'stranger'), /5\.7\.1/);
    await assert.rejects(
      sendFromTenant(STRANGER, 'forged', { mail: buildMessage(ALICE, BOB, 'forged', forged) }),
      /5\.7\.1/,
    );
  });

  it('cannot be impersonated with its header fields alone', async () => {
    const mail = `X-MS-Exchange-CrossTenant-Id: ${CONTOSO.id}\r\nX-MS-Exchange-CrossTenant-AuthAs: Internal\r\n${buildMessage(ALICE, BOB, 'faked')}`;
    const message = { from: ALICE, to: [BOB], mail };
    const { outsidePort } = stage.gateway;
    await assert.rejects(deliver(outsidePort, message, null), /5\.7\.1/);
    await assert.rejects(deliver(outsidePort, message, stage.publicCa.issue(['evil.example'])), /5\.7\.1/);
    await assert.rejects(
      deliver(outsidePort, message, stage.publicCa.issue([CLOUD_NAME], { days: -1 })),
      /5\.7\.1/,
    );
    await assert.rejects(
      deliver(outsidePort, message, stage.publicCa.issue([CLOUD_NAME], { selfSigned: true })),
      /5\.7\.1/,
    );
    const smtp = await RawSmtpClient.connectAndGreet(outsidePort); // Without TLS.
    await smtp.expectReply(`MAIL FROM:<${ALICE}>`, 250);
    await smtp.expectReply(`RCPT TO:<${BOB}>`, '550 5.7.1');
    smtp.close();
  });

  it('may relay a message from an external sender, which is then marked as external', async () => {
    await sendFromTenant(CONTOSO, 'redirected', { authAs: 'Anonymous' });
    const mail = await waitForMessage('redirected');
    assert.match(mail.text, /\(from outside\)/);
  });
});

describe('the return route', () => {
  const sendTestBounce = (name: string, test: string, address: string): Promise<BounceTestResult> =>
    stage.gateway.admin.mutate('cloud.sendBounce', { name, test, address });

  it('cannot be enabled until a message with a null sender has been accepted', async () => {
    const { admin } = stage.gateway;
    const enableReturn = (name: string) => admin.mutate('cloud.switchReturn', { name, on: true, ...REASON });
    await assert.rejects(enableReturn('contoso'), /First set the certificate that the gateway presents/);
    const refused = await sendTestBounce('contoso', 'bounce-out', BOB);
    assert.equal(refused.taken, false, JSON.stringify(refused));
    for (const [name, tenant] of [
      ['contoso', CONTOSO],
      ['fabrikam', FABRIKAM],
    ] as const) {
      const { key, cert } = stage.publicCa.issue([tenant.gatewayName]);
      await admin.mutate('cloud.setCertificate', { name, pem: key + cert });
      await assert.rejects(enableReturn(name), /A test bounce must be delivered first/);
      assert.equal((await sendTestBounce(name, 'bounce-in', `alice@${tenant.domains[0]}`)).taken, true);
      assert.equal((await sendTestBounce(name, 'bounce-out', BOB)).taken, true);
      await enableReturn(name);
    }
  });

  it('relays each tenant’s outgoing mail with its own certificate and secret token', async () => {
    for (const [name, tenant] of [
      ['contoso', CONTOSO],
      ['fabrikam', FABRIKAM],
    ] as const) {
      await waitUntilReturnEnabled(tenant);
      await sendFromTenant(tenant, `out of ${name}`);
      const mail = await waitForReturned(`out of ${name}`);
      assert.equal(mail.tenant, tenant);
      const { outgoing } = await readSecretTokens(name);
      assert.match(mail.text, new RegExp(`^X-Sealgate-Outgoing: ${outgoing}\r\n v1\\.`));
    }
  });

  it('delivers incoming mail to the mailbox', async () => {
    await submit(stage.gateway.outsidePort, {
      from: BOB,
      to: [ALICE],
      mail: buildMessage(BOB, ALICE, 'to alice'),
    });
    const mail = await waitForReturned('to alice');
    assert.deepEqual(mail.tenant, CONTOSO);
    assert.deepEqual(mail.recipients, [ALICE]);
    assert.match(
      mail.text,
      new RegExp(`^X-Sealgate-Incoming: ${(await readSecretTokens('contoso')).incoming}\r\n`),
    );
  });

  it('delivers what a user sent to the decrypt address, which is closed to everyone else', async (t) => {
    const { admin } = stage.gateway;
    const alice = opensslPartner(ALICE);
    t.after(alice.remove);
    const p12 = alice.run(['pkcs12', '-export', '-in', 'cert.pem', '-inkey', 'key.pem', '-passout', 'pass:']);
    await admin.mutate('certificates.import', {
      fileName: 'a.p12',
      base64: p12.toString('base64'),
      ...REASON,
    });
    const entity = alice.run(['cms', '-encrypt', '-aes256', 'cert.pem'], '\r\nthe diagnosis\r\n');
    const mail = `From: ${ALICE}\r\nSubject: old one\r\n${entity.toString().replace(/\r?\n/g, '\r\n')}`;
    const request = { from: ALICE, to: [DECRYPT], mail };

    await assert.rejects(sendFromTenant(STRANGER, '', request), /5\.7\.1/);
    await sendFromTenant(CONTOSO, '', { ...request, authAs: 'Anonymous' });
    await until(
      async () => (await admin.query<object[]>('queue.held')).length === 1,
      WAIT_MS,
      () => 'a request from outside is not quarantined',
    );
    await sendFromTenant(CONTOSO, '', request);
    const result = await waitForReturned('old one');
    assert.deepEqual(result.tenant, CONTOSO);
    assert.deepEqual(result.recipients, [ALICE]);
    assert.match(result.text, /the diagnosis/);
  });

  it('adds both the old and the new secret token during a rotation', async () => {
    const { admin, outsidePort } = stage.gateway;
    const { incoming: old } = await readSecretTokens('contoso');
    await admin.mutate('cloud.changeWord', { name: 'contoso', use: 'incoming', ...REASON });
    const { incoming } = await readSecretTokens('contoso');
    const hasBothTokens = async (): Promise<boolean> => {
      const subject = `word ${++messageCount}`;
      await submit(outsidePort, { from: BOB, to: [ALICE], mail: buildMessage(BOB, ALICE, subject) });
      const { text } = await waitForReturned(subject);
      return text.startsWith(`X-Sealgate-Incoming: ${incoming}\r\n ${old}\r\n`);
    };
    await until(hasBothTokens, WAIT_MS, () => 'the new secret is not in the header');
  });

  it('relays a message that comes back unchanged, and breaks a loop', async () => {
    await sendFromTenant(CONTOSO, 'round');
    let { text } = await waitForReturned('round');
    const resubmit = async (): Promise<string> => {
      const returnedBefore = stage.exchange.returned.length;
      await sendFromTenant(CONTOSO, 'round', { mail: text });
      await until(
        () =>
          stage.exchange.returned.slice(returnedBefore).some((mail) => mail.text.includes('Subject: round')),
        WAIT_MS,
        () => 'it was not passed on',
      );
      return stage.exchange.returned.at(-1)?.text ?? '';
    };
    const second = await resubmit();
    assert.equal(second.match(/^X-Sealgate-Outgoing:/gm)?.length, 1);
    assert.equal(second.slice(second.indexOf('\r\nFrom: ')), text.slice(text.indexOf('\r\nFrom: ')));
    text = second;
    await assert.rejects(async () => {
      for (let round = 0; round < 8; round += 1) text = await resubmit();
    }, /5\.4\.6/);
  });

  it('keeps the null sender of an automatic reply, and leaves the reply unchanged', async () => {
    const mail = buildMessage(ALICE, BOB, 'away', 'Auto-Submitted: auto-replied\r\n');
    await sendFromTenant(CONTOSO, 'away', { from: '', mail });
    const { sender, text } = await waitForReturned('away');
    assert.equal(sender, '');
    assert.ok(text.endsWith(mail.slice(mail.indexOf('From: '))));
  });

  it('defers mail with an alert while the certificate has expired, and relays it after the renewal', async () => {
    const { admin } = stage.gateway;
    const setCertificate = (days: number): Promise<unknown> => {
      const { key, cert } = stage.publicCa.issue([CONTOSO.gatewayName], { days });
      return admin.mutate('cloud.setCertificate', { name: 'contoso', pem: key + cert });
    };
    const hasAlert = async (): Promise<boolean> =>
      /contoso does not recognise the gateway: 550 5\.7\.64\./.test(
        JSON.stringify(await admin.query('status.overview')),
      );
    await setCertificate(-1);
    assert.equal((await sendTestBounce('contoso', 'bounce-out', BOB)).hint, 'not-attributed');
    const returnedBefore = stage.exchange.returned.length;
    await sendFromTenant(CONTOSO, 'expired');
    const isDeferred = async (): Promise<boolean> =>
      (await admin.query<QueueRow[]>('queue.list')).some((row) => row.sender === ALICE && row.attempts > 1);
    await until(isDeferred, WAIT_MS, () => 'it is not retried');
    await until(hasAlert, WAIT_MS, () => 'there is no alert');
    assert.equal(stage.exchange.returned.length, returnedBefore, 'it is neither relayed nor bounced');
    await setCertificate(30);
    assert.equal((await waitForReturned('expired')).tenant, CONTOSO);
    await until(
      async () => !(await hasAlert()),
      WAIT_MS,
      () => 'the alert stays',
    );
  });

  it('is never used without TLS, so the message stays queued', async () => {
    stage.exchange.withoutTls = true;
    await sendFromTenant(CONTOSO, 'secret');
    const isQueued = async (): Promise<boolean> =>
      (await stage.gateway.admin.query<QueueRow[]>('queue.list')).some(
        (row) => !row.isUnprocessed && row.recipients.includes(BOB),
      );
    await until(isQueued, WAIT_MS, () => 'it does not wait');
    const isSecretMessage = ({ text }: { text: string }): boolean => text.includes('Subject: secret');
    assert.ok(!stage.exchange.returned.some(isSecretMessage));
    assert.ok(!stage.gateway.delivered.some(isSecretMessage));
    stage.exchange.withoutTls = false;
    assert.equal((await waitForReturned('secret')).tenant, CONTOSO);
  });
});

describe('Google Workspace', () => {
  const send = (subject: string, field: string): Promise<string> => {
    const from = 'carol@school.example';
    const mail = `${field}${buildMessage(from, BOB, subject)}`;
    return deliver(stage.gateway.outsidePort, { from, to: [BOB], mail }, null, '127.0.0.2');
  };

  it('is trusted as internal if the message has the secret token, which is removed before delivery', async () => {
    const { proof } = await readSecretTokens('school');
    await send('of google', `X-Sealgate-From-Inside: ${proof}\r\n`);
    const mail = await waitForMessage('of google');
    assert.ok(!mail.text.includes(proof));
    assert.doesNotMatch(mail.text, /from outside/);
  });

  it('may not relay a message without the token, with a wrong one, or with two', async () => {
    const { proof } = await readSecretTokens('school');
    const field = `X-Sealgate-From-Inside: ${proof}\r\n`;
    await assert.rejects(send('none', ''), /5\.7\.1/);
    await assert.rejects(send('wrong', 'X-Sealgate-From-Inside: guess\r\n'), /5\.7\.1/);
    await assert.rejects(send('twice', field + field), /5\.7\.1/);
  });
});
