/**
 * Mail from OpenSSL and GnuPG that arrives before its key is imported: decrypted for its recipient on request, and in bulk for
 * e-discovery.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { messageDigest } from '#node/admin/features/mail/ediscovery/archive-limits.ts';
import { simpleTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type CapturedMail, decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { extractText } from '#test/support/gateway/pdf-partner.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Cli, cli, expectSuccess, json } from '#test/support/node/admin/cli/cli-run.ts';
import { getStatus, pkcs7, shownText } from './threat-stage.ts';

const alice = 'alice@example.org';
const carol = 'carol@example.org';
const bob = 'bob@partner.example';
const DECRYPT = 'decrypt@gateway.example.org';
const WAIT_MS = 60_000;
let gateway: Gateway;
let run: Cli;
let smime: Record<'alice' | 'domain' | 'bob', OpensslPartner>;
let gpg: Record<'alice' | 'bob', GnupgPartner>;

const importFile = (fileName: string, content: Buffer) =>
  gateway.admin.mutate('certificates.import', {
    fileName,
    base64: content.toString('base64'),
    password: 'secret',
    reason: 'test',
  });

before(async () => {
  gateway = await runGateway({ protect: { decryptAddress: DECRYPT } });
  run = cli('--config', gateway.settingsFile);
  smime = {
    alice: opensslPartner(alice),
    domain: opensslPartner('domain-confidentiality-authority@example.org'),
    bob: opensslPartner(bob),
  };
  gpg = { alice: gnupgPartner(alice), bob: gnupgPartner(bob) };
  gpg.bob.run(['--import'], gpg.alice.run(['--export']));
  await addOurDomain(gateway, 'example.org');
  await importFile('bob.pem', smime.bob.certificate);
  await importFile('bob.asc', gpg.bob.run(['--armor', '--export', bob]));
});
after(async () => {
  await gateway?.remove();
  for (const partner of [...Object.values(smime ?? {}), ...Object.values(gpg ?? {})]) partner.remove();
});

const textPart = (text: string): string => `Content-Type: text/plain\r\n\r\n${text}\r\n`;
const toCrlf = (text: Buffer): string => text.toString('latin1').replace(/\r?\n/g, '\r\n');
const toBase64Lines = (bytes: Buffer): string => bytes.toString('base64').replace(/.{76}/g, '$&\r\n');
const filePart = (name: string, bytes: Buffer, type = 'application/octet-stream'): string =>
  `Content-Type: ${type}; name=${name}\r\nContent-Transfer-Encoding: base64\r\n\r\n${toBase64Lines(bytes)}`;
const asAttachment = (mail: string): string => `Content-Type: message/rfc822\r\n\r\n${mail}`;
const multipart = (type: string, ...parts: string[]): string => {
  const boundary = randomBytes(8).toString('hex');
  return `Content-Type: ${type}; boundary=${boundary}\r\n${parts.map((part) => `\r\n--${boundary}\r\n${part}`).join('')}\r\n--${boundary}--\r\n`;
};
const multipartMixed = (...parts: string[]): string => multipart('multipart/mixed', ...parts);
const buildMessage = (from: string, id: string, entity: string): string =>
  `From: ${from}\r\nTo: ${alice}\r\nSubject: ${id}\r\nMessage-ID: <${id}@test.example>\r\nMIME-Version: 1.0\r\n${entity}`;

function signAndEncryptCms(entity: string, to: OpensslPartner, cipher = '-aes256'): Buffer {
  const signed = smime.bob.run(
    ['cms', '-sign', '-signer', 'cert.pem', '-inkey', 'key.pem', '-crlfeol'],
    entity,
  );
  return smime.bob.run(
    ['cms', '-encrypt', cipher, '-binary', '-outform', 'DER', join(to.folder, 'cert.pem')],
    signed,
  );
}
const signAndEncryptPgp = (text: string, ...args: string[]): Buffer =>
  gpg.bob.run(['--encrypt', '--sign', '--local-user', bob, '--recipient', alice, ...args], text);
const pgpMime = (armour: Buffer): string =>
  multipart(
    'multipart/encrypted; protocol="application/pgp-encrypted"',
    'Content-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n',
    `Content-Type: application/octet-stream\r\n\r\n${toCrlf(armour)}`,
  );

async function sendAndReceive(id: string, entity: string): Promise<string> {
  await submit(gateway.outsidePort, { from: bob, to: [alice], mail: buildMessage(bob, id, entity) });
  const mail = await gateway.arrival(alice, ({ text }) => text.includes(`<${id}@test.example>`));
  assert.equal(getStatus(mail), 'not-opened');
  return mail.text;
}

/** Sends a request and returns the `count` messages that it causes. */
async function sendRequest(
  from: string,
  mail: string,
  count: number,
  to = [DECRYPT],
): Promise<CapturedMail[]> {
  const deliveredBefore = gateway.delivered.length;
  await submit(gateway.insidePort, { from, to, mail });
  return waitForDeliveries(deliveredBefore, count);
}

async function waitForDeliveries(deliveredBefore: number, count: number): Promise<CapturedMail[]> {
  await until(
    () => gateway.delivered.length >= deliveredBefore + count,
    WAIT_MS,
    () => gateway.output(),
  );
  return gateway.delivered.slice(deliveredBefore);
}

const forward = (from: string, count: number, ...parts: string[]): Promise<CapturedMail[]> =>
  sendRequest(
    from,
    buildMessage(from, `fw-${randomBytes(4).toString('hex')}`, multipartMixed(...parts)),
    count,
  );

function findOnlyMailWith(mails: readonly CapturedMail[], secret: string): CapturedMail {
  const found = mails.filter((mail) => shownText(mail).includes(secret));
  assert.equal(found.length, 1, `${secret} in\n${mails.map(({ text }) => text).join('\n=====\n')}`);
  return found[0] as CapturedMail;
}

async function prependRules(first: RuleSet['rules']): Promise<void> {
  const readPolicyState = () =>
    gateway.admin.query<{ version: number; published: { book: RuleSet } }>('policy.state');
  const { published, version } = await readPolicyState();
  await gateway.admin.mutate('policy.saveDraft', {
    book: { ...published.book, rules: [...first, ...published.book.rules] },
    version,
  });
  await gateway.admin.mutate('policy.publish', {
    version: (await readPolicyState()).version,
    reason: 'test',
  });
}

const undecrypted = { smime: '', pgp: '', domain: '' };
let domainCms: Buffer;

describe('the decrypt address', () => {
  it('reports a missing key in the language of the user', async () => {
    domainCms = signAndEncryptCms(textPart('SECRET-domain'), smime.domain);
    undecrypted.smime = await sendAndReceive(
      'smime',
      pkcs7(signAndEncryptCms(textPart('SECRET-smime'), smime.alice), 'enveloped-data'),
    );
    undecrypted.pgp = await sendAndReceive(
      'pgp',
      pgpMime(signAndEncryptPgp(textPart('SECRET-pgp'), '--armor')),
    );
    undecrypted.domain = await sendAndReceive('domain', pkcs7(domainCms, 'enveloped-data'));
    await gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language: 'de' });
    const [reply] = await forward(alice, 1, asAttachment(undecrypted.smime));
    assert.match(decodeQuotedPrintable(reply?.text ?? ''), /1\. .*smime\r\nNicht entschl.*Keiner Ihrer/);
    await gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language: 'en' });
  });

  it('returns each attached message with a fresh verdict and a new Message-ID', async () => {
    for (const owner of [smime.alice, smime.domain])
      await importFile(
        'key.p12',
        owner.run(['pkcs12', '-export', '-in', 'cert.pem', '-inkey', 'key.pem', '-passout', 'pass:secret']),
      );
    await importFile('alice.asc', gpg.alice.run(['--armor', '--export-secret-keys']));
    const saved = Buffer.from(undecrypted.pgp.replaceAll('\r\n', '\n'), 'latin1');
    const html = 'Content-Type: text/html\r\n\r\n<img src="https://evil.example/';
    const mails = await forward(
      alice,
      2,
      html,
      asAttachment(`Delivered-To: ${alice}\r\n${undecrypted.smime}`),
      filePart('pgp.eml', saved),
    );
    for (const id of ['smime', 'pgp']) {
      const mail = findOnlyMailWith(mails, `SECRET-${id}`);
      assert.equal(getStatus(mail), 'decrypted-verified');
      assert.match(mail.text, new RegExp(`^Subject: ${id}\r$`, 'm'));
      assert.match(mail.text, new RegExp(`^References: <${id}@test.example>`, 'm'));
      assert.match(mail.text, /^From: bob@/m);
      assert.doesNotMatch(mail.text, /^Message-ID: .*test\.example|^Delivered-To|evil\.example/m);
    }
  });

  it('finds bare files, quoted armour and the content of winmail.dat', async () => {
    const quoted = `On Monday, Bob <${bob}> wrote:\r\n${toCrlf(signAndEncryptPgp('SECRET-quoted', '--armor')).replace(/^/gm, '> > ')}`;
    const inHtml = toCrlf(signAndEncryptPgp('SECRET-html', '--armor')).replace(
      /(.*)\r\n/g,
      '<p>$1&nbsp;</p>\r\n',
    );
    const mails = await forward(
      alice,
      5,
      textPart(quoted),
      `Content-Type: text/html\r\n\r\n${inHtml}`,
      filePart('smime.p7m', signAndEncryptCms(textPart('SECRET-p7m'), smime.alice)),
      filePart('encrypted.asc', signAndEncryptPgp(textPart('SECRET-asc'), '--armor')),
      filePart('report.csv.pgp', signAndEncryptPgp('SECRET-file')),
    );
    for (const form of ['quoted', 'html', 'p7m', 'asc', 'file']) {
      const mail = findOnlyMailWith(mails, `SECRET-${form}`);
      assert.equal(getStatus(mail), 'decrypted-verified', form);
      assert.match(mail.text, /^From: <?bob@/m);
    }
    assert.match(findOnlyMailWith(mails, 'SECRET-file').text, /filename="?report\.csv\b/);
    const winmail = simpleTnef('see attachment', [
      { title: 'smime.p7m', content: signAndEncryptCms(textPart('SECRET-tnef'), smime.alice) },
    ]);
    findOnlyMailWith(
      await forward(alice, 1, filePart('winmail.dat', winmail, 'application/ms-tnef')),
      'SECRET-tnef',
    );
  });

  it('decrypts inline PGP that is quoted or followed by a footer, and keeps its sender and subject', async () => {
    const armour = toCrlf(signAndEncryptPgp('SECRET-gmail', '--armor'));
    const html = `Content-Type: text/html\r\n\r\n${armour.replaceAll('\r\n', '<br>\r\n')}<a href="https://partner.example/">Site</a>`;
    const bodies = [
      multipart('multipart/alternative', textPart(`${armour}Site`), html),
      textPart(armour.replace(/^/gm, '> ')),
    ];
    for (const [i, body] of bodies.entries()) {
      const mail = findOnlyMailWith(
        await forward(alice, 1, asAttachment(buildMessage(bob, 'offer', body))),
        'SECRET-gmail',
      );
      assert.match(mail.text, /^From: <?bob@/m);
      assert.match(
        mail.text,
        i === 0 ? /^Subject: \[only partly encrypted, only partly signed\] offer\r$/m : /^Subject: offer\r$/m,
      );
    }
    const bare = findOnlyMailWith(await forward(alice, 1, textPart(armour)), 'SECRET-gmail');
    assert.equal(getStatus(bare), 'decrypted-verified');
    assert.match(bare.text, /^From: <?bob@/m);
  });

  it('names the claimed author of unsigned text, but does not direct replies there', async () => {
    const armour = toCrlf(gpg.bob.run(['--armor', '--encrypt', '--recipient', alice], 'SECRET-unsigned'));
    const mail = findOnlyMailWith(
      await forward(alice, 1, textPart(`From: ${bob}\r\n\r\n${armour}`)),
      'SECRET-unsigned',
    );
    assert.match(mail.text, /^From: "bob@partner\.example \(not verified\)"\s+<decrypt@/m);
  });

  it('gives a message without an author a From field', async () => {
    for (const from of ['', 'From: \r\n']) {
      const mails = await forward(alice, 1, asAttachment(undecrypted.smime.replace(/^From: .*\r\n/m, from)));
      const [header = ''] = findOnlyMailWith(mails, 'SECRET-smime').text.split('\r\n\r\n');
      assert.match(header.match(/^From:.*/gm)?.join('|') ?? '', /^From: [^|]+@[^|]+$/);
    }
  });

  it("is not needed for mail to a subaddress, which is decrypted on arrival unless it is another user's address", async () => {
    const tagged = 'alice-lab@example.org';
    const colleague = 'alice-marie@example.org';
    await gateway.admin.mutate('certificates.chooseTagMark', {
      domain: 'example.org',
      mark: '-',
      reason: 'test',
    });
    await expectSuccess(run('users', 'add', colleague, '--name', 'Alice-Marie', '--reason', 'test'));
    const mail = buildMessage(
      bob,
      'hyphen',
      pkcs7(signAndEncryptCms(textPart('for Alice only'), smime.alice), 'enveloped-data'),
    );
    await submit(gateway.outsidePort, { from: bob, to: [tagged, colleague], mail });
    assert.match(shownText(await gateway.arrival(tagged)), /for Alice only/);
    assert.equal(getStatus(await gateway.arrival(colleague)), 'not-opened');
  });

  it('accepts a redirected message, and removes a forged status', async () => {
    const forged = undecrypted.smime
      .replace(/^From: bob@/m, 'From: ceo@')
      .replace(/^Subject:/m, 'Subject: [signature valid]');
    const mail = findOnlyMailWith(
      await sendRequest(bob, `Resent-From: ${alice}\r\n${forged}`, 1),
      'SECRET-smime',
    );
    assert.equal(getStatus(mail), 'decrypted-not-verified');
    assert.doesNotMatch(mail.text, /\[signature valid\]/);
  });

  it("uses neither a colleague's key nor, without proof of delivery, the domain key", async () => {
    // Carol has received other encrypted data under the same Message-ID, and under one that is the digest.
    for (const id of ['domain@test.example', messageDigest(domainCms)]) {
      const mail = `From: ${bob}\r\nMessage-ID: <${id}>\r\n${pkcs7(signAndEncryptCms(textPart('other'), smime.bob), 'enveloped-data')}`;
      await submit(gateway.outsidePort, { from: bob, to: [carol], mail });
      await gateway.arrival(carol, ({ text }) => text.includes(id));
    }
    const [reply] = await forward(
      carol,
      1,
      asAttachment(undecrypted.smime),
      asAttachment(undecrypted.pgp),
      asAttachment(undecrypted.domain),
      asAttachment(buildMessage(bob, 'clear', textPart('hello'))),
    );
    assert.deepEqual(reply?.recipients, [carol]);
    assert.equal(extractText(reply).match(/none of your keys matches/g)?.length, 3);
    assert.match(decodeQuotedPrintable(reply.text), /4\. clear\r\nIt is not encrypted/);
    const unseen = filePart('smime.p7m', signAndEncryptCms(textPart('SECRET-unseen'), smime.domain));
    const mails = await forward(alice, 2, filePart('smime.p7m', domainCms), unseen);
    findOnlyMailWith(mails, 'SECRET-domain');
    assert.match(
      decodeQuotedPrintable(findOnlyMailWith(mails, 'Your decryption request').text),
      /2\. smime\.p7m\r\nNot decrypted: none of your keys/,
    );
  });

  it('restricts the domain key in the same way for a message that users send to themselves', async () => {
    await prependRules([
      { name: 'Resent', when: { direction: 'internal' }, passes: [{ actions: [{ do: 'decrypt' }] }] },
    ]);
    findOnlyMailWith(await sendRequest(alice, undecrypted.domain, 1, [alice]), 'SECRET-domain');
    const [mail] = await sendRequest(carol, undecrypted.domain, 1, [carol]);
    assert.match(mail?.text ?? '', /application\/pkcs7-mime/);
  });

  it('sends nothing decrypted to other recipients, Reply-To, an archive or a delegate', async () => {
    const actions = [{ do: 'decrypt' as const }];
    await prependRules([
      {
        name: 'Archive',
        when: { direction: 'incoming' },
        passes: [{ deliverTo: 'archive@example.org', actions }, { actions }],
      },
    ]);
    await expectSuccess(
      run(
        'delegates',
        'add',
        alice,
        carol,
        '--until',
        new Date(Date.now() + 30 * DAY_MS).toISOString().slice(0, 10),
        '--reason',
        'leave',
      ),
    );
    await gateway.arrival(alice, ({ text }) => text.includes('Subject: Security notice about your email'));
    const mail = `Reply-To: ${carol}\r\nCc: dave@example.org\r\n${buildMessage(alice, 'copies', multipartMixed(asAttachment(undecrypted.smime)))}`;
    const mails = await sendRequest(alice, mail, 2, [DECRYPT, 'dave@example.org']);
    assert.deepEqual(findOnlyMailWith(mails, 'SECRET-smime').recipients, [alice]);
    const [, spoolId = ''] = /\sid\s+(\S+)/.exec(findOnlyMailWith(mails, 'SECRET-smime').text) ?? [];
    const readTrace = async () => (await run('trace', spoolId)).out;
    await until(
      async () => /request to decrypt for alice@example.org/.test(await readTrace()),
      WAIT_MS,
      () => 'no trace',
    );
    assert.match(await readTrace(), /message 1: decrypted/);
  });

  it('ignores its own results and automatic messages, and rejects mail from outside', async () => {
    const result = findOnlyMailWith(gateway.delivered, 'SECRET-tnef').text;
    await sendRequest(alice, `Resent-From: ${alice}\r\n${result}`, 0);
    await sendRequest(
      alice,
      `Auto-Submitted: auto-replied\r\n${buildMessage(alice, 'away', textPart('I am away'))}`,
      0,
    );
    const [reply] = await forward(alice, 1, textPart('nothing here'));
    assert.match(decodeQuotedPrintable(reply?.text ?? ''), /No encrypted message was found/);
    await assert.rejects(
      submit(gateway.outsidePort, { from: alice, to: [DECRYPT], mail: undecrypted.smime }),
      /550/,
    );
  });

  it('sends nothing to a subaddress that the mail server would relay to another domain', async () => {
    await gateway.admin.mutate('certificates.chooseTagMark', {
      domain: 'example.org',
      mark: '+',
      reason: 'test',
    });
    const deliveredBefore = gateway.delivered.length;
    await forward('alice+x%elsewhere.example@example.org', 0, asAttachment(undecrypted.smime));
    const listQuarantined = () => gateway.admin.query<{ holdId: string }[]>('queue.held');
    await until(
      async () => gateway.delivered.length > deliveredBefore || (await listQuarantined()).length > 0,
      WAIT_MS,
      () => gateway.output(),
    );
    assert.deepEqual(
      gateway.delivered.slice(deliveredBefore).map(({ recipients }) => recipients),
      [],
    );
    for (const { holdId } of await listQuarantined())
      await expectSuccess(run('quarantine', 'delete', holdId, '--reason', 'test'));
  });

  it('quarantines the request if the rules would quarantine the message', async () => {
    await prependRules([
      { name: 'Review', when: { direction: 'incoming' }, passes: [{ actions: [{ do: 'hold' }] }] },
    ]);
    const [reply] = await forward(alice, 1, asAttachment(undecrypted.pgp));
    assert.match(decodeQuotedPrintable(reply?.text ?? ''), /is in quarantine/);
    const [quarantined, another] = await gateway.admin.query<{ holdId: string }[]>('queue.held');
    assert.ok(quarantined);
    assert.ok(!another);
    const deliveredBefore = gateway.delivered.length;
    await expectSuccess(
      run('quarantine', 'release', quarantined.holdId, '--skip-rule', '--reason', 'reviewed'),
    );
    findOnlyMailWith(await waitForDeliveries(deliveredBefore, 1), 'SECRET-pgp');
  });

  it('has sent plaintext only to the owner, and replied to no automatic message', () => {
    const results = gateway.delivered.filter((mail) => shownText(mail).includes('SECRET-'));
    for (const { recipients } of results) assert.deepEqual(recipients, [alice]);
    const marked = gateway.delivered.filter(({ text }) => /^X-Sealgate-Notice: decrypt/m.test(text));
    const replyCount = 23; // The results and reports that the tests above have asked for.
    assert.deepEqual(
      marked.map(({ sender }) => sender),
      Array(replyCount).fill(''),
    );
  });
});

describe('sealgate decrypt', () => {
  const path = (...names: string[]): string => join(gateway.folder, ...names);
  const operatorFlags = (name: string): string[] => [
    '--operator',
    name,
    '--operator-password-file',
    path(name),
  ];
  const createClient = (name: string) =>
    createAdminClient(gateway.layout, { name, password: readFileSync(path(name), 'utf8') });
  const decrypt = (input: string, out: string, ...more: string[]) =>
    run('decrypt', path(input), '--custodians', alice, '--out', path(out), '--reason', 'case 17', ...more);
  const approve = (text: string, name: string) =>
    run(
      'approvals',
      'approve',
      /request ([0-9a-f]{8})/.exec(text)?.[1] ?? assert.fail(text),
      '--reason',
      'checked',
      ...operatorFlags(name),
    );
  const large = toBase64Lines(randomBytes(10_000_000));

  before(async () => {
    await expectSuccess(
      run('roles', 'set', 'legal', '--permissions', 'change-ediscovery', '--reason', 'test'),
    );
    await expectSuccess(run('organisations', 'add', 'town', '--reason', 'test'));
    await allowPasswordOnly(gateway.admin);
    const operators = [
      ['lena', 'legal'],
      ['otto', 'legal'],
      ['carl', 'ca-operator'],
      ['tina', 'administrator', '--organisation', 'town'],
    ];
    for (const [name = '', ...roles] of operators) {
      const { password } = await json<{ password: string }>(
        run('operators', 'add', name, '--name', name, '--json', '--roles', ...roles),
      );
      const next = `${name} has a sentence of her own`;
      await createAdminClient(gateway.layout, { name, password }).mutate('session.changePassword', {
        current: password,
        next,
      });
      writeFileSync(path(name), next);
    }
    mkdirSync(path('case', 'sub'), { recursive: true });
    const weak = buildMessage(
      bob,
      'weak',
      pkcs7(signAndEncryptCms(textPart('SECRET-weak'), smime.alice, '-des3'), 'enveloped-data'),
    );
    const mbox = [
      undecrypted.smime,
      buildMessage(bob, 'clear', textPart('>From here')),
      undecrypted.domain,
      weak,
    ].map((mail) => `From bob Mon Nov 23 10:00:00 2026\r\n${mail}\r\n`);
    writeFileSync(path('case', 'inbox'), mbox.join('').replaceAll('\r\n', '\n'), 'latin1');
    writeFileSync(path('case', 'sub', 'pgp.eml'), undecrypted.pgp, 'latin1');
    writeFileSync(
      path('case', 'sub', 'large.eml'),
      buildMessage(bob, 'large', pkcs7(signAndEncryptCms(textPart(large), smime.alice), 'enveloped-data')),
    );
    writeFileSync(path('case', 'mail.pst'), '!BDN\0\0\0');
    writeFileSync(
      path('case', 'sub', 'reply.eml'),
      buildMessage(bob, 'reply', textPart(toCrlf(signAndEncryptPgp('x', '--armor')).replace(/^/gm, '> '))),
    );
    symlinkSync('gone', path('case', 'link'));
  });

  it('needs the permission, an identity, and a custodian of the same organisation', async () => {
    const refusals = [
      [[], /Identify yourself/],
      [operatorFlags('carl'), /roles do not allow/],
      [operatorFlags('tina'), /no user with this address/],
    ] as const;
    for (const [who, text] of refusals) assert.match((await decrypt('case', 'out', ...who)).err, text);
    assert.match((await decrypt('case', 'case/out', ...operatorFlags('lena'))).err, /inside the input/);
  });

  it('decrypts the approved messages once, and reports the outcome for every input', async () => {
    const { err } = await decrypt('case', 'out', ...operatorFlags('lena'));
    assert.equal(existsSync(path('out')), false);
    const { input } = JSON.parse((await run('decrypt', path('case'), '--dry-run', '--json')).out);
    assert.match(
      await expectSuccess(run('approvals', ...operatorFlags('otto'))),
      new RegExp(`decrypt-archive +keys: ${alice}; domain keys: none; messages: 8; input digest: ${input}`),
    );
    assert.match((await approve(err, 'lena')).err, /own request/);
    assert.equal((await approve(err, 'carl')).code, 1);
    await expectSuccess(approve(err, 'otto'));
    assert.match(
      (await decrypt('case', 'out', '--domain-keys', ...operatorFlags('lena'))).err,
      /has to approve/,
    );
    const done = await decrypt('case', 'out', ...operatorFlags('lena'));
    assert.equal(done.code, 1, done.err);
    const rows = readFileSync(path('out', 'report.csv'), 'utf8').trim().split('\r\n').slice(1);
    assert.deepEqual(
      rows.map((row) => row.split('","').slice(2, 4).join(' ')),
      [
        'decrypted messages/case/inbox/000001.eml',
        'not-encrypted messages/case/inbox/000002.eml',
        'no-key messages/case/inbox/000003.eml',
        'decrypted messages/case/inbox/000004.eml',
        'unreadable ',
        'unreadable messages/case/mail.pst',
        'decrypted messages/case/sub/large.eml',
        'decrypted messages/case/sub/pgp.eml',
        'failed messages/case/sub/reply.eml',
      ],
    );
    assert.match(rows[0] ?? '', /"valid","","bob@partner.example"/);
    const readCopy = (name: string): string => readFileSync(path('out', 'messages', 'case', name), 'latin1');
    assert.match(readCopy('inbox/000001.eml'), /<smime@test.example>.*SECRET-smime/s);
    assert.match(readCopy('inbox/000002.eml'), /\n\nFrom here\n$/);
    assert.match(readCopy('inbox/000004.eml'), /SECRET-weak/);
    assert.ok(readCopy('sub/large.eml').includes(large));
    assert.equal(statSync(path('out', 'messages', 'case', 'sub', 'pgp.eml')).mode & 0o77, 0);
    assert.match((await decrypt('case', 'again', ...operatorFlags('lena'))).err, /has to approve/);
    const audit = await expectSuccess(run('audit', '--search', 'DataExported', '--json'));
    assert.ok(audit.includes(`input ${input}; messages: 8; keys of ${alice}`), audit);
    assert.ok(audit.includes('decrypted: 4'), audit);
  });

  it('uses domain keys if they were approved, and exits with 0', async () => {
    mkdirSync(path('thunderbird'));
    writeFileSync(path('thunderbird', 'Inbox'), readFileSync(path('case', 'inbox')));
    writeFileSync(path('thunderbird', 'Inbox.msf'), '// <!-- <mdb:mork:z v="1.4"/> -->\n');
    writeFileSync(path('thunderbird', 'Trash'), '');
    assert.match(
      await expectSuccess(run('decrypt', path('thunderbird'), '--dry-run')),
      /Trash: skipped: empty.*4 messages/s,
    );
    const decryptAgain = () => decrypt('thunderbird', 'domain', '--domain-keys', ...operatorFlags('lena'));
    await expectSuccess(approve((await decryptAgain()).err, 'otto'));
    assert.match(await expectSuccess(decryptAgain()), /^decrypted +3$.*^skipped +2$/ms);
    assert.match(readFileSync(path('domain', 'report.csv'), 'utf8'), /Inbox.msf","","skipped"/);
  });

  it("decrypts no other message under an approval, and nothing in another operator's job", async () => {
    const [approved, other] = [undecrypted.smime, undecrypted.pgp].map((mail) =>
      Buffer.from(mail, 'latin1'),
    ) as [Buffer, Buffer];
    const digests = Buffer.from(messageDigest(approved), 'hex').toString('base64');
    const begin = () =>
      createClient('lena').mutate<{ jobId: string }>('ediscovery.begin', {
        custodians: [alice],
        source: 'one',
        digests,
        reason: 'case 18',
      });
    await expectSuccess(approve(await begin().then(String, String), 'otto'));
    const batch = { ...(await begin()), messages: [other, approved].map((mail) => mail.toString('base64')) };
    await assert.rejects(createClient('otto').mutate('ediscovery.decrypt', batch), /has ended/);
    const results = await createClient('lena').mutate<{ outcome: string }[]>('ediscovery.decrypt', batch);
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ['not-approved', 'decrypted'],
    );
  });
});
