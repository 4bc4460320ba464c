/**
 * Follows docs/guides/migration.md from start to end, with its own commands, tables, rules and Postfix settings. OpenSSL,
 * GnuPG and 7-Zip create the old gateway's exports. One Postfix is the relay for incoming mail and another the mail server.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { promisify } from 'node:util';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type MailCatcher, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { extractPdf, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Postfix, postconfLines, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { PROGRAM } from '#test/support/program.ts';

const GUIDE = readFileSync('docs/guides/migration.md', 'utf8');
const alice = 'alice@example.org';
const carol = 'carol@example.org';
const bob = 'bob@partner.example';
const PDF_PASSWORD = 'Tulip-4711-garden';
const BODY = 'Content-Type: text/plain\r\n\r\nthe diagnosis\r\n';

let gateway: Gateway;
let oldGateway: MailCatcher;
let relay: Postfix;
let mailServer: Postfix;
let openssl: OpensslPartner;
let gnupg: GnupgPartner;

before(async () => {
  gateway = await runGateway();
  oldGateway = await mailCatcher();
  const ownNetwork = ['smtp_dns_support_level = disabled', 'local_header_rewrite_clients ='];
  const relayToOldGateway = `relayhost = [127.0.0.1]:${oldGateway.port}`;
  relay = await postfix([...ownNetwork, relayToOldGateway, 'relay_domains = example.org, example.net']);
  mailServer = await postfix([...ownNetwork, relayToOldGateway]);
  openssl = opensslPartner(bob);
  gnupg = gnupgPartner('gateway@lab.example');
  createExports();
});
after(async () => {
  await relay?.stop();
  await mailServer?.stop();
  await oldGateway?.close();
  openssl?.remove();
  gnupg?.remove();
  await gateway?.remove();
});

const guideSection = (title: string): string => GUIDE.split(/^## /m).find((text) => text.startsWith(title))!;
const guideCodeBlock = (title: string, language: string): string =>
  guideSection(title).split(`\`\`\`${language}\n`)[1]!.split('```')[0]!;
const runOpenssl = (args: string, input?: string | Buffer): Buffer => openssl.run(args.split(' '), input);

function createExports(): void {
  const createCertificate = (name: string, ...options: string[]): Buffer =>
    runOpenssl(
      [
        `req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`,
        ...options,
      ].join(' '),
    );
  const leaf = '-addext basicConstraints=critical,CA:FALSE -addext keyUsage=digitalSignature,keyEncipherment';
  const exportPkcs12 = (name: string, out: string, password: string): Buffer =>
    runOpenssl(`pkcs12 -export -in ${name}.pem -inkey ${name}.key -out ${out} -passout pass:${password}`);
  const run = (program: string, args: string) =>
    execFileSync(program, args.split(' '), { cwd: openssl.folder });
  mkdirSync(openssl.file('domain-keys'));
  createCertificate('roots', '-addext keyUsage=keyCertSign');
  createCertificate('alice', leaf, `-addext subjectAltName=email:${alice}`);
  createCertificate(
    'dora',
    leaf,
    '-addext subjectAltName=email:dora@signer.example -CA roots.pem -CAkey roots.key',
  );
  createCertificate('old-gateway'); // Has no address, and is marked as a CA.
  createCertificate('clinic', leaf);
  exportPkcs12('alice', 'alice.p12', 'hers');
  exportPkcs12('old-gateway', 'domain-keys/old-gateway.p12', 'ours');
  runOpenssl('x509 -in clinic.pem -outform der -out domain-keys/clinic.cer');
  gnupg.run(['--quick-generate-key', 'Old gateway', 'future-default', 'default', 'never']);
  openssl.file('domain-keys/old-gateway.asc', gnupg.run(['--armor', '--export-secret-keys', 'Old gateway']));
  openssl.file('domain-keys/lab.asc', gnupg.run(['--armor', '--export', 'gateway@lab.example']));
  run('7z', 'a -tzip -mem=AES256 -parchive users.zip alice.p12');
  run('zip', 'partners.zip cert.pem');
  openssl.file('zip.txt', 'archive\n');
  openssl.file('secret.txt', 'ours\n');
  openssl.file('passwords.csv', 'alice.p12;hers\r\n');
  openssl.file('domains.csv', guideCodeBlock('2.', 'csv'));
  openssl.file('pdf-passwords.csv', guideCodeBlock('4.', 'csv'));
  openssl.file('rules.yaml', guideCodeBlock('5.', 'yaml'));
}

/** Runs the section's commands, each of which must succeed. */
async function followGuideSection(title: string): Promise<string> {
  let output = '';
  for (const [, line = ''] of guideSection(title).matchAll(/^sealgate (.*)$/gm)) {
    const args = [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);
    const command = [PROGRAM, ...args, '--config', gateway.settingsFile];
    const { stdout } = await promisify(execFile)(process.execPath, command, { cwd: openssl.folder }).catch(
      (error: Error & { stdout: string }) => assert.fail(`${error.message}${error.stdout}`),
    );
    output += stdout;
  }
  return output;
}

function applyPostfixSettings(title: string): void {
  const [settings] = postconfLines(
    guideSection(title)
      .replaceAll('[sealgate.example.org]:2525', `[127.0.0.1]:${gateway.insidePort}`)
      .replaceAll('[sealgate.example.org]:25', `[127.0.0.1]:${gateway.outsidePort}`)
      .replaceAll('[old.example.org]:25', `[127.0.0.1]:${oldGateway.port}`),
  );
  relay.set(...settings.filter((line) => line.startsWith('transport_maps')));
  mailServer.set(...settings.filter((line) => !line.startsWith('transport_maps')));
}

let messageCount = 0;
async function send(via: Postfix, from: string, to: string, subject: string, entity: string | Buffer = BODY) {
  const id = `<${++messageCount}@migration.example>`;
  const header = `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: ${id}\r\nDate: ${new Date().toUTCString()}\r\n`;
  const mail = `${header}${entity.toString().replace(/\r?\n/g, '\r\n')}`;
  const newCount = gateway.delivered.length;
  const oldCount = oldGateway.mails.length;
  await submit(via.port, { from, to: [to], mail });
  const findArrived = () =>
    [...gateway.delivered.slice(newCount), ...oldGateway.mails.slice(oldCount)].find((m) =>
      m.recipients.includes(to),
    );
  await until(
    () => findArrived() !== undefined,
    120_000,
    () => `nothing for ${to}\n${gateway.output()}`,
  );
  return { ...findArrived()!, mail, isOld: oldGateway.mails.includes(findArrived()!) };
}

async function assertUntouched(via: Postfix, from: string, to: string): Promise<void> {
  const entity = via === relay ? runOpenssl('cms -encrypt -aes256 alice.pem', BODY) : BODY;
  const { isOld, text, mail } = await send(via, from, to, '[confidential] Results', entity);
  assert.ok(isOld, text);
  assert.ok(text.endsWith(mail), text);
}

it('imports everything without rejecting an entry', async () => {
  assert.match(await followGuideSection('1.'), /1 file: 2 imported/);
  assert.match(await followGuideSection('2.'), /4 files: 9 imported/);
  assert.match(await followGuideSection('3.'), /It will be trusted as a root CA/);
  assert.match(await followGuideSection('4.'), /1 imported/);
  assert.match(await followGuideSection('5.'), /encrypted PDF/);
  assert.match(await followGuideSection('2.'), /4 files: 0 imported, 9 already known/);
  assert.deepEqual(gateway.delivered, [], 'nobody is notified');
  applyPostfixSettings('6.');
});

it("decrypts mail to a user's old key and to the old domain keys", async () => {
  const armour = gnupg.run(['--armor', '--encrypt', '--recipient', 'Old gateway'], 'the diagnosis');
  for (const [to, entity] of [
    [alice, runOpenssl('cms -encrypt -aes256 alice.pem', BODY)],
    [carol, runOpenssl('cms -encrypt -aes256 old-gateway.pem', BODY)],
    [carol, `Content-Type: text/plain\r\n\r\n${armour}`],
  ] as const)
    assert.match((await send(relay, bob, to, 'Results', entity)).text, /the diagnosis/);
});

it("lists the old domain keys among those that open a user's mail", async () => {
  const keys = await gateway.admin.query<{ reach: string }[]>('certificates.recoverable', { address: carol });
  assert.deepEqual(
    keys.map(({ reach }) => reach),
    ['domain', 'domain'],
  );
  const command = [PROGRAM, 'domains', 'keys', '--config', gateway.settingsFile];
  const { stdout } = await promisify(execFile)(process.execPath, command);
  for (const technology of ['smime', 'openpgp'])
    assert.match(stdout, new RegExp(`^example.org +${technology}/.* decryption only$`, 'm'));
});

it('accepts signatures under an imported root and by a self-signed partner', async () => {
  for (const [from, files] of [
    ['dora@signer.example', 'dora.pem -inkey dora.key'],
    [bob, 'cert.pem -inkey key.pem'],
  ] as const) {
    const { text, isOld } = await send(
      relay,
      from,
      alice,
      'Results',
      runOpenssl(`cms -sign -signer ${files}`, BODY),
    );
    assert.ok(!isOld);
    assert.match(text, /^Subject: Results\r$/m); // A problem would add a tag.
    assert.match(text, /signature=valid/);
  }
});

it("encrypts to partners' keys and domain keys, and signs with the user's old key", async () => {
  for (const [to, files] of [
    [bob, 'cert.pem -inkey key.pem'],
    ['anyone@clinic.example', 'clinic.pem -inkey clinic.key'],
  ] as const) {
    const { raw, text } = await send(mailServer, alice, to, '[confidential] Results');
    assert.match(text, /^Subject: Results\r$/m);
    const signed = runOpenssl(`cms -decrypt -recip ${files}`, raw);
    assert.match(runOpenssl('cms -verify -CAfile alice.pem', signed).toString(), /the diagnosis/);
  }
  const { text } = await send(mailServer, alice, 'anyone@lab.example', 'Results');
  assert.match(gnupg.decrypt(text.slice(text.indexOf('-----BEGIN PGP'))).output, /the diagnosis/);
});

it('encrypts the PDFs of all senders with the old password, which it never discloses', async (t) => {
  const reader = pdfPartner();
  t.after(() => reader.remove());
  for (const from of [alice, carol]) {
    const pdf = extractPdf(await send(mailServer, from, 'pat@patient.example', 'Results #secure'));
    assert.match(reader.text(pdf, PDF_PASSWORD), /the diagnosis/);
    assert.ok(!reader.canOpen(pdf, ''));
  }
  assert.ok(![gateway.output(), ...gateway.delivered.map(({ text }) => text)].join().includes(PDF_PASSWORD));
  assert.throws(() => execFileSync('grep', ['-rqF', '-D', 'skip', PDF_PASSWORD, gateway.layout.root]), {
    status: 1,
  });
});

it('leaves the mail of other domains to the old gateway, untouched', async () => {
  await assertUntouched(relay, bob, 'nina@example.net');
  await assertUntouched(mailServer, 'nina@example.net', bob);
});

it('routes all mail through the old gateway again after the rollback steps', async () => {
  applyPostfixSettings('Roll back');
  // Postfix reloads in the background.
  for (const [via, from, to] of [
    [relay, bob, alice],
    [mailServer, alice, bob],
  ] as const) {
    await until(
      async () => (await send(via, from, to, 'probe')).isOld,
      60_000,
      () => 'the route is unchanged',
    );
    await assertUntouched(via, from, to);
  }
});
