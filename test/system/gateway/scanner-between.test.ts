/**
 * A content scanner between two independent gateways. It reads what the outer one has decrypted, and the inner one
 * encrypts the message again for the reader's mail client.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, stringify } from 'yaml';
import type { Action } from '#domain/policy/actions.ts';
import type { QueueRow } from '#node/admin/features/mail/queue/queue-types.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { type ContentScanner, contentScanner, EICAR } from './content-scanner.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const SECRET = 'a secret that both gateways know, 0123456789';

let outer: Gateway;
let inner: Gateway;
let inboundScanner: ContentScanner;
let outboundScanner: ContentScanner;
let client: OpensslPartner;
let partner: OpensslPartner;

/** Both gateways share the secret. Mail from the scanner arrives at the inner one's `outside` listener. */
function shareStatusKey(afterGateway: boolean): (data: string, settingsFile: string) => void {
  return (_, file) => {
    writeFileSync(join(file, '..', 'status.key'), SECRET);
    const settings = parse(readFileSync(file, 'utf8')) as {
      receive: { listeners: { name: string; afterGateway?: boolean }[] };
    };
    for (const listener of settings.receive.listeners)
      if (afterGateway && listener.name === 'outside') listener.afterGateway = true;
    writeFileSync(file, stringify({ ...settings, statusKeyFile: 'status.key' }));
  };
}

async function importCertificate(gateway: Gateway, { certificate }: OpensslPartner): Promise<void> {
  const file = { fileName: 'one.pem', base64: certificate.toString('base64'), password: '' };
  await gateway.admin.mutate('certificates.import', { ...file, reason: 'test' });
}

before(async () => {
  inboundScanner = await contentScanner(() => inner.outsidePort);
  outboundScanner = await contentScanner(() => outer.insidePort);
  const routeVia = (domain: string, { port }: ContentScanner) => ({
    send: { routes: [{ domain, host: '127.0.0.1', port, tls: 'none' }] },
  });
  outer = await runGateway(routeVia('example.org', inboundScanner), undefined, shareStatusKey(false));
  inner = await runGateway(routeVia('partner.example', outboundScanner), undefined, shareStatusKey(true));
  client = opensslPartner(alice);
  partner = opensslPartner(bob);
  for (const gateway of [outer, inner])
    await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await importCertificate(outer, partner);
  await importCertificate(inner, client);
  const actions: Action[] = [
    { do: 'verify', tagSubject: 'problems' },
    { do: 'encrypt', to: 'client', methods: ['smime'], otherwise: 'hold', headers: 'copied' },
  ];
  const rules = [
    { name: 'to clients', when: { direction: 'incoming' }, passes: [{ actions }] },
    { name: 'to the scanner', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ];
  const readPolicyVersion = async (): Promise<number> =>
    (await inner.admin.query<{ version: number }>('policy.state')).version;
  const ruleSet = { version: 1, commands: {}, rules };
  await inner.admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
  await inner.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
});
after(async () => {
  await Promise.all([outer?.remove(), inner?.remove()]);
  await Promise.all([inboundScanner?.close(), outboundScanner?.close()]);
  client?.remove();
  partner?.remove();
});

/**
 * A message as the external user's client writes it: signed, and encrypted to the certificate that the outer gateway
 * holds for Alice.
 */
async function encryptForAlice(subject: string, content: string): Promise<string> {
  const { rows } = await outer.admin.query<{ rows: { id: string; usage: string[] }[] }>('certificates.list', {
    search: alice,
    kind: 'own',
  });
  const id = rows.find(({ usage }) => usage.includes('encrypt'))?.id;
  const pem = await outer.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
  partner.file('alice.pem', Buffer.from(pem.base64, 'base64'));
  partner.file('content', content);
  const signed = partner.run(['cms', '-sign', '-in', 'content', '-signer', 'cert.pem', '-inkey', 'key.pem']);
  const names = ['-from', bob, '-to', alice, '-subject', subject];
  const mail = partner.run(['cms', '-encrypt', '-aes256', ...names, 'alice.pem'], signed);
  return mail.toString('latin1').replace(/\r?\n/g, '\r\n');
}

const textPart = (text: string): string => `Content-Type: text/plain\r\n\r\n${text}\r\n`;

describe('a content scanner between two gateways', () => {
  it('reads outgoing mail before the outer gateway signs and encrypts it', async () => {
    const mail = `From: ${alice}\r\nTo: ${bob}\r\nSubject: offer\r\nMIME-Version: 1.0\r\n${textPart('our best price')}`;
    await submit(inner.insidePort, { from: alice, to: [bob], mail });
    const { raw, text } = await outer.arrival(bob);
    assert.ok(outboundScanner.scanned.some((scannedText) => scannedText.includes('our best price')));
    assert.ok(!text.includes('our best price'));
    partner.file('offer.eml', raw);
    const decrypted = partner.run([
      'cms',
      '-decrypt',
      '-in',
      'offer.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    assert.match(decrypted.toString(), /multipart\/signed.+our best price/s);
  });

  it("reads encrypted incoming mail, which the reader gets re-encrypted with the first gateway's status", async () => {
    await submit(outer.outsidePort, {
      from: bob,
      to: [alice],
      mail: await encryptForAlice('answer', textPart('agreed')),
    });
    const { raw, text } = await inner.arrival(alice);
    assert.deepEqual(
      inboundScanner.scanned.map((scannedText) => scannedText.includes('agreed')),
      [true],
    );
    assert.ok(!text.includes('agreed'));
    assert.match(text, /^X-Sealgate-Status: .*?status=decrypted-verified;/ms);
    assert.match(text, /^X-Sealgate-Report: .*?Valid signature of the sender/ms);
    assert.equal(text.match(/^X-Sealgate-Status:/gm)?.length, 1);
    client.file('answer.eml', raw);
    const decrypted = client.run([
      'cms',
      '-decrypt',
      '-in',
      'answer.eml',
      '-recip',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    assert.match(decrypted.toString(), /agreed/);
  });

  it('quarantines a virus that arrived encrypted, and a manual bounce quotes nothing of it', async () => {
    const file = `Content-Type: application/octet-stream; name="eicar.com"\r\nContent-Disposition: attachment; filename="eicar.com"\r\nContent-Transfer-Encoding: base64\r\n\r\n${Buffer.from(EICAR).toString('base64')}\r\n`;
    await submit(outer.outsidePort, { from: bob, to: [alice], mail: await encryptForAlice('invoice', file) });
    const findQuarantined = async () =>
      (await outer.admin.query<QueueRow[]>('queue.list')).find((row) => /^quarantined/.test(row.lastAnswer));
    await until(async () => (await findQuarantined()) !== undefined, 20_000, outer.output);
    const { out } = await cli('--config', outer.settingsFile)('queue', 'held');
    assert.match(out, /alice@example\.org +quarantined, not bounced/);
    const { status } = await outer.admin.query<{ status: GatewayStatus }>('status.overview');
    assert.equal(status.spool.undecided, 1, 'it counts for the alert mails-held');
    const id = (await findQuarantined())?.queueId ?? '';
    const returned = await cli('--config', outer.settingsFile)('queue', 'return', id, '--reason', 'test');
    assert.equal(returned.code, 0, JSON.stringify(returned));
    const report = await outer.arrival(bob, ({ text }) => text.includes('multipart/report'));
    assert.equal(inboundScanner.refused.length, 1);
    assert.match(report.text, /alice@example\.org/);
    assert.ok(!report.text.includes(Buffer.from(EICAR).toString('base64').slice(0, 20)));
    assert.ok(!report.text.includes('scanner'));
    assert.ok(!report.text.includes('EICAR'));
    assert.ok(!inner.delivered.some(({ text }) => text.includes('invoice')));
  });

  it('cannot pass on a status that was copied from another message', async () => {
    const replyText = inner.delivered.find(({ text }) => text.includes('Subject: answer'))!.text;
    const fields =
      /^X-Sealgate-Status: .*?\r\n(?=\S)/ms.exec(replyText)![0] +
      /^X-Sealgate-Report: .*?\r\n(?=\S)/ms.exec(replyText)![0];
    const forgeMessage = (subject: string): string =>
      `From: ${bob}\r\nTo: ${alice}\r\nSubject: ${subject}\r\nMessage-ID: <${subject}@partner.example>\r\n${fields}MIME-Version: 1.0\r\n${textPart('pay now')}`;
    // A status copied onto another message, sent once past the scanner and once from the Internet.
    await submit(inner.outsidePort, { from: bob, to: [alice], mail: forgeMessage('copied') });
    await submit(outer.outsidePort, { from: bob, to: [alice], mail: forgeMessage('fromfar') });
    for (const subject of ['copied', 'fromfar']) {
      const { text } = await inner.arrival(alice, (mail) => mail.text.includes(`Subject: ${subject}`));
      assert.ok(!text.includes('X-Sealgate-'), subject);
    }
  });

  it('loses nothing while the scanner is down', async () => {
    const { port } = inboundScanner;
    await inboundScanner.close();
    await submit(outer.outsidePort, {
      from: bob,
      to: [alice],
      mail: await encryptForAlice('later', textPart('still here')),
    });
    const listQueued = () => outer.admin.query<QueueRow[]>('queue.list');
    await until(
      async () => (await listQueued()).some(({ attempts }) => attempts > 0),
      60_000,
      () => 'not tried yet',
    );
    assert.ok(!inner.delivered.some(({ text }) => text.includes('Subject: later')));
    inboundScanner = await contentScanner(() => inner.outsidePort, port);
    for (const { queueId } of await listQueued()) await outer.admin.mutate('queue.retry', { queueId });
    await inner.arrival(alice, ({ text }) => text.includes('Subject: later'));
  });
});
