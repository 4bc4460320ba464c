/**
 * Proofs of delivery under the wizard's rules, with Postfix as the recipient's server, webmail and `openssl ts`.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Rule } from '#domain/policy/rules/rule.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { extractProofs, isProofEmail, type ReceivedProof } from '#test/support/gateway/proofs.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import {
  extractMessageLink,
  messagePath,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { readByPython } from '#test/support/mail-reader.ts';
import { type Cli, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { opensslTsa, serveTsa } from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';
import { dnsRecord, tlsaFor } from '#test/support/node/mail/send/dns-records.ts';
import { type NextHop, nextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { type TestCa, testCa } from '#test/support/node/mail/send/test-ca.ts';

const ALICE = 'alice@example.org';
const PARTNER = 'partner.signed.example';
const CONTRACT = randomBytes(400_000);
const TEXT = 'Please sign.';

let ca: TestCa;
let resolver: Resolver;
let server: Postfix;
let relay: NextHop;
let stage: WebmailStage;
let gateway: Gateway;
let run: Cli;

const proofRule = (name: string, action: object, timeStamp?: string): object => ({
  name,
  when: { recipient: `${name}@relayed.example` },
  passes: [{ actions: [action, { do: 'proof', timeStamp }] }],
});

before(async () => {
  ca = testCa();
  const serverIdentity = ca.issue('DNS:mx.signed.example');
  writeFileSync(`${ca.caFile}.chain`, serverIdentity.key + serverIdentity.cert);
  server = await postfix([
    'smtpd_tls_security_level = may',
    `smtpd_tls_chain_files = ${ca.caFile}.chain`,
    `virtual_mailbox_domains = ${PARTNER}`,
  ]);
  relay = await nextHop();
  const records = [
    dnsRecord('partner', 'MX', { preference: 1, exchange: 'mx.signed.example' }),
    dnsRecord('mx', 'A', '127.0.0.1'),
    tlsaFor('mx', '3 1 1', serverIdentity.cert),
  ];
  resolver = await startResolver([{ zone: 'signed.example', signed: true, records }]);
  const routes = [
    // Only servers named in the routes may be on this machine.
    { domain: PARTNER, host: `mx:${PARTNER}`, port: server.port },
    {
      domain: 'fallback@relayed.example',
      host: '127.0.0.1',
      port: relay.port,
      tlsMethod: true,
    },
    { domain: 'relayed.example', host: '127.0.0.1', port: relay.port, tls: 'none' },
  ];
  stage = await webmailStage({
    send: { resolver: resolver.server, routes, tlsFallbackIgnoresPolicy: true },
    fetch: { allowPrivate: ['127.0.0.1'] },
  });
  gateway = stage.gateway;
  run = cli('--config', gateway.settingsFile);
  const wizard = ruleSetFromChoices(ruleChoicesSchema.parse({ withoutKey: 'webmail-password' }));
  const ownRules = [
    proofRule('stamped', { do: 'nothing' }, 'required'),
    proofRule('held', { do: 'hold' }),
    proofRule('fallback', { do: 'encrypt', methods: ['tls', 'webmail'], otherwise: 'hold' }),
    proofRule('linked', { do: 'linkFiles', above: 0.1 }),
  ] as Rule[];
  const getVersion = async () => (await gateway.admin.query<{ version: number }>('policy.state')).version;
  const book = { ...wizard, rules: [...ownRules, ...wizard.rules] };
  await gateway.admin.mutate('policy.saveDraft', { book, version: await getVersion() });
  await gateway.admin.mutate('policy.publish', { version: await getVersion(), reason: 'test' });
});
after(async () => {
  await gateway?.remove();
  await Promise.all([resolver?.stop(), server?.stop(), relay?.close()]);
  ca.remove();
});

const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, 60_000, () => gateway.output());

const sha256sum = (input: string | Buffer): string =>
  execFileSync('sha256sum', { input, encoding: 'utf8' }).slice(0, 64);

const readPages = (pdf: Buffer): string =>
  execFileSync('pdftotext', ['-layout', '-', '-'], { input: pdf, encoding: 'utf8' }).replace(/\s+/g, ' ');

let messageCount = 0;

/** All recipients but the first are Bcc recipients. */
async function send(subject: string, to: string[]): Promise<{ id: string; mail: string; spoolId: string }> {
  const id = `<contract-${++messageCount}@example.org>`;
  const mail = [
    `From: Alice <${ALICE}>\nTo: ${to[0]}\nSubject: ${subject}\nMessage-ID: ${id}`,
    'Date: Mon, 23 Nov 2026 10:00:00 +0000\nMIME-Version: 1.0\nContent-Type: multipart/mixed; boundary=b\n',
    `--b\nContent-Type: text/plain\n\n${TEXT}`,
    '--b\nContent-Type: application/octet-stream; name=merger.bin\nContent-Transfer-Encoding: base64\n',
    `${CONTRACT.toString('base64').replace(/.{76}/g, '$&\n')}\n--b--\n`,
  ]
    .join('\n')
    .replaceAll('\n', '\r\n');
  const reply = await submit(gateway.insidePort, { from: ALICE, to, mail });
  return { id, mail, spoolId: reply.slice(reply.lastIndexOf(' ') + 1) };
}

const listProofEmails = (id: string): string[] =>
  stage.listNotices(id).flatMap(({ text }) => (isProofEmail(text) ? [text] : []));

/** The proofs in the message's email with this number. */
async function waitForProofs(id: string, number = 1): Promise<ReceivedProof[]> {
  await waitUntil(() => listProofEmails(id).length >= number);
  return extractProofs(listProofEmails(id)[number - 1]!);
}

const waitForTrace = (spoolId: string, line: RegExp): Promise<void> =>
  waitUntil(async () => line.test((await run('trace', spoolId)).out));

describe('a proof of delivery', () => {
  it('states what the recipient’s server accepted, and names no Bcc recipient', async () => {
    const { id, mail, spoolId } = await send('{proof} Merger', [`bob@${PARTNER}`, `secret@${PARTNER}`]);
    const [bob, secret, ...others] = await waitForProofs(id);
    assert.equal(secret?.statement.recipient, `secret@${PARTNER}`);
    assert.deepEqual(others, []);
    assert.partialDeepStrictEqual(bob!.statement, {
      recipient: `bob@${PARTNER}`,
      message: {
        sender: ALICE,
        from: `Alice <${ALICE}>`,
        subject: 'Merger',
        messageId: id,
        received: { sha256: sha256sum(mail) },
        texts: [{ type: 'text/plain', sha256: sha256sum(TEXT) }],
        attachments: [{ name: 'merger.bin', sha256: sha256sum(CONTRACT), sizeBytes: CONTRACT.length }],
      },
      protection: { method: 'none' },
      delivery: {
        name: 'mx.signed.example',
        address: '127.0.0.1',
        role: 'mx',
        tls: { version: 'TLSv1.3', verification: 'dane' },
      },
      isDemo: false,
    });
    assert.match(JSON.stringify(bob!.statement), /"reply":"250 2\.0\.0 Ok: queued as \w+"/);
    const pages = readPages(bob!.pdf);
    assert.match(pages, /merger\.bin/);
    assert.doesNotMatch(pages + JSON.stringify(bob!.statement), /secret@/);

    await waitUntil(() => server.delivered().length === 2);
    const [stored = ''] = server.delivered();
    assert.match(stored, /^Subject: Merger$/m);
    const handedOver = stored.slice(stored.indexOf('Received: from client.example')).replaceAll('\n', '\r\n');
    assert.equal(bob!.statement.message.handedOver?.sha256, sha256sum(handedOver));

    const [email] = readByPython([Buffer.from(listProofEmails(id)[0]!, 'latin1')]);
    assert.deepEqual(email?.fields.Subject, ['Proof of delivery: Merger']);
    await waitForTrace(spoolId, /proof of delivery issued/);
    for (const name of readdirSync(gateway.layout.trace).filter((file) => file.endsWith('.jsonl')))
      assert.doesNotMatch(readFileSync(join(gateway.layout.trace, name), 'utf8'), /merger/i);
  });

  it('comes only after a deferred delivery has succeeded, even across a restart, and never for a bounce', async () => {
    const rejectGone = (line: string) => (line.includes('gone@') ? '550 5.1.1 unknown' : undefined);
    relay.script = { on: (line) => (line.startsWith('MAIL') ? '451 4.2.0 not now' : undefined) };
    const to = ['kim@relayed.example', 'pat@relayed.example', 'gone@relayed.example'];
    const { id, spoolId } = await send('Later {proof}', to);
    await waitForTrace(spoolId, /deferred/);
    await gateway.stop();
    assert.deepEqual(listProofEmails(id), []);
    relay.script = { on: rejectGone, body: () => '250 2.0.0 stored for <kim@relayed.example>, pat' };
    await gateway.start();
    await expectSuccess(run('queue', 'retry', '--domain', 'relayed.example', '--reason', 'test'));
    assert.partialDeepStrictEqual(
      (await waitForProofs(id)).map(({ statement }) => statement.delivery),
      [
        { role: 'relay', tls: null, reply: '250 2.0.0 stored for <kim@relayed.example>, […]' },
        { role: 'relay', tls: null, reply: '250 2.0.0 stored for <[…]>, […]' },
      ],
    );
    assert.equal((await waitForProofs(id)).length, 2);
    relay.script = {};
  });

  it('is issued for a webmail message when it is stored, and again when it is first opened', async () => {
    const mia = 'mia@client.example';
    const { id } = await send('{proof} {secure} Diagnosis', [mia]);
    const [stored] = await waitForProofs(id);
    assert.partialDeepStrictEqual(stored!.statement, {
      message: { handedOver: null },
      protection: { method: 'webmail' },
      delivery: { kind: 'webmail', firstOpenedAt: null, notification: { role: 'relay' } },
    });
    const visitor = stage.visitor();
    await visitor.signIn(mia, await stage.passwordFor(id));
    const password = 'green piano over seven hills';
    await visitor.post('/password', { token: await visitor.token('/password'), password, again: password });
    const beforeOpening = new Date().toISOString();
    const path = await messagePath(visitor, extractMessageLink(await gateway.arrival(mia)));
    assert.match(await (await visitor.get(path)).text(), /Diagnosis/);
    const [{ statement: opened, pdf }] = (await waitForProofs(id, 2)) as [ReceivedProof];
    assert.equal(opened.recipient, mia);
    assert.deepEqual(opened.message, stored!.statement.message);
    assert.ok(opened.delivery.kind === 'webmail');
    assert.ok(opened.delivery.firstOpenedAt! >= beforeOpening);
    assert.deepEqual(opened.delivery.signInMethods, ['password']);
    assert.match(readPages(pdf), /Signed in with Password.*may have known the password/);
  });

  it('waits for a webmail message’s own notification, and never comes if that bounces', async () => {
    await stage.setWebmailPolicy({ announceEveryMinutes: 60 });
    const noah = `noah@${PARTNER}`;
    await send('{secure} Starts the interval', [noah]);
    await waitUntil(() => server.delivered().some((mail) => mail.includes(noah)));
    const [announced] = await waitForProofs((await send('{proof} {secure} Within it', [noah])).id);
    assert.partialDeepStrictEqual(announced!.statement.delivery, {
      notification: { name: 'mx.signed.example', role: 'mx', tls: { verification: 'dane' } },
    });
    assert.match(readPages(announced!.pdf), /Notification to the recipient Server mx\.signed\.example/);

    relay.script = { on: (line) => (line.startsWith('RCPT') ? '451 4.2.0 not now' : undefined) };
    const to = ['lea@relayed.example', 'typo@relayed.example'];
    const { id, spoolId } = await send('{proof} {secure} Results', to);
    await waitForTrace(spoolId, /(?:notification by email \(deferred\).*){2}/s);
    const retriedAt = new Date().toISOString();
    relay.script = { on: (line) => (line.includes('typo@') ? '550 5.1.1 unknown' : undefined) };
    await expectSuccess(run('queue', 'retry', '--domain', 'relayed.example', '--reason', 'test'));
    const [{ statement }, ...others] = (await waitForProofs(id)) as [ReceivedProof, ...ReceivedProof[]];
    assert.equal(statement.recipient, to[0]);
    assert.deepEqual(others, []);
    assert.ok(statement.delivery.kind === 'webmail');
    assert.ok(statement.delivery.storedAt! < retriedAt);
    assert.ok(statement.delivery.notification!.acceptedAt >= retriedAt);
    relay.script = {};
  });

  it('says that the attachments were replaced with a link', async () => {
    const [proof, ...others] = await waitForProofs((await send('Plans', ['linked@relayed.example'])).id);
    assert.deepEqual(others, []);
    assert.partialDeepStrictEqual(proof!.statement, {
      message: { attachments: [{ sha256: sha256sum(CONTRACT) }] },
      protection: { hasLinkedFiles: true },
      delivery: { kind: 'server' },
    });
  });

  it('names the fallback method if verified TLS failed', async () => {
    const { id, spoolId } = await send('Results', ['fallback@relayed.example']);
    assert.equal((await waitForProofs(id))[0]?.statement.protection.method, 'webmail');
    await waitForTrace(spoolId, /verified TLS failed/);
  });

  it('is issued after a quarantined message is released with --skip-rule', async () => {
    const { id } = await send('Review', ['held@relayed.example']);
    const listQuarantined = () => gateway.admin.query<QuarantineRow[]>('queue.held');
    await waitUntil(async () => (await listQuarantined()).length === 1);
    const { holdId } = (await listQuarantined())[0]!;
    await expectSuccess(run('quarantine', 'release', holdId, '--skip-rule', '--reason', 'test'));
    assert.equal((await waitForProofs(id))[0]?.statement.recipient, 'held@relayed.example');
  });

  it('waits for a required timestamp, across a crash, while the message does not', async (t) => {
    const { id, spoolId } = await send('Notice', ['stamped@relayed.example']);
    await waitForTrace(spoolId, /proof of delivery deferred: no timestamp: no time stamp server is set/);
    assert.deepEqual(listProofEmails(id), []);
    const tsa = opensslTsa();
    const tsaServer = await serveTsa(tsa);
    t.after(() => tsaServer.close().then(tsa.remove));
    const trusted = { base64: tsa.root.toString('base64') };
    await gateway.admin.mutate('timeStamps.set', { url: tsaServer.url, trusted, reason: 'test' });
    await gateway.stop('SIGKILL');
    await gateway.start();
    assert.equal((await waitForProofs(id))[0]?.hasTimeStamp, true);
    assert.equal(relay.mails.filter(({ raw }) => raw.includes(id)).length, 1);
  });

  it('is not issued for a message that forwards a proof', async () => {
    const { text } = gateway.delivered.find(({ text }) => isProofEmail(text))!;
    const [proofId] = /<sealgate-proof\.[^>]+>/.exec(text)!;
    const to = 'linked@relayed.example';
    const mail = `From: ${ALICE}\r\nTo: ${to}\r\nReferences: ${proofId}\r\n\r\ntext\r\n`;
    const reply = await submit(gateway.insidePort, { from: ALICE, to: [to], mail });
    await waitForTrace(reply.slice(reply.lastIndexOf(' ') + 1), /no proof of delivery: the message forwards/);
  });

  it('has been sent once for each event, and leaves no request behind', async () => {
    await waitUntil(() => readdirSync(gateway.layout.queueReports).length === 0);
    const proofEmailCount = 10; // The sum of those that the tests above have waited for.
    const emails = gateway.delivered.filter(({ text }) => isProofEmail(text));
    assert.deepEqual(
      emails.map(({ recipients }) => recipients.join()),
      Array(proofEmailCount).fill(ALICE),
    );
  });
});
