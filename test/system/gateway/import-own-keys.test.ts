/**
 * Importing private keys into a running gateway. After each import, outgoing mail must be signed with the right key and
 * incoming mail must be decrypted. OpenSSL and GnuPG play the other side.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { ImportReport } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { type GnupgPartner, gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { joinedPkcs12 } from './joined-pkcs12.ts';

const bob = 'bob@partner.example';
const pia = 'pia@pgp.example';
const SIGN_AND_ENCRYPT = 'digitalSignature,keyEncipherment';
const PASSWORD = 'Grüße 2026!';
let gateway: Gateway;
let partner: OpensslPartner;
let gnupg: GnupgPartner;

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  gnupg = gnupgPartner(pia);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await importFile('bob.pem', partner.certificate);
  await importFile('pia.asc', gnupg.run(['--armor', '--export', pia]));
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
  gnupg?.remove();
});

function importFile(fileName: string, content: Buffer, password = ''): Promise<ImportReport> {
  const base64 = content.toString('base64');
  return gateway.admin.mutate('certificates.import', { fileName, base64, password, reason: 'test' });
}

const listOutcomes = ({ entries }: ImportReport, what: string): string[] =>
  entries.filter((e) => e.what === what).map((e) => `${e.name} ${e.outcome}`);

interface CertificateOptions {
  readonly addresses: readonly string[];
  readonly usage?: string;
  /** Negative if the certificate has expired. */
  readonly daysLeft?: number;
}

const CA_CONFIG = `[ca]
default_ca=own
[own]
database=index.txt
new_certs_dir=.
rand_serial=yes
default_md=sha256
unique_subject=no
policy=any
[any]
commonName=supplied
`;

/** Creates `NAME.pem` and `NAME.key` in the partner's folder, with dates like those in files exported from other gateways. */
function createCertificate(
  name: string,
  { addresses, usage = SIGN_AND_ENCRYPT, daysLeft = 60 }: CertificateOptions,
): void {
  const names = addresses.map((address) => `email:${address}`).join(',');
  const fields = `keyUsage=critical,${usage}\nextendedKeyUsage=emailProtection\nsubjectAltName=${names}`;
  partner.file(`${name}.ext`, `[mail]\nbasicConstraints=critical,CA:FALSE\n${fields}\n`);
  partner.file('ca.conf', CA_CONFIG);
  partner.file('index.txt', '');
  const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', `${name}.key`];
  partner.run(['req', '-new', ...key, '-subj', `/CN=${name}`, '-out', `${name}.csr`]);
  const formatDaysFromNow = (days: number): string =>
    `${new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\..*/g, '')}Z`;
  const dates = [
    '-startdate',
    formatDaysFromNow(Math.min(daysLeft, 0) - 9),
    '-enddate',
    formatDaysFromNow(daysLeft),
  ];
  const files = ['-in', `${name}.csr`, '-keyfile', `${name}.key`, '-out', `${name}.pem`, '-notext'];
  const extensions = ['-extfile', `${name}.ext`, '-extensions', 'mail'];
  partner.run(['ca', '-config', 'ca.conf', '-batch', '-selfsign', ...files, ...dates, ...extensions]);
}

function exportPkcs12(name: string, ...options: string[]): Buffer {
  const files = ['-in', `${name}.pem`, '-inkey', `${name}.key`];
  return partner.run(['pkcs12', '-export', ...files, '-passout', `pass:${PASSWORD}`, ...options]);
}

const readFingerprint = (file: string): string =>
  partner.run(['x509', '-in', file, '-noout', '-fingerprint', '-sha256']).toString();

let messageCount = 0;
const buildMessage = (id: string, from: string, to: string, entity: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${id}\r\nMessage-ID: <${id}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\nMIME-Version: 1.0\r\n${entity}`;

/** Sends a message to Bob, and returns its signer and the certificates that came with it. */
async function readSigner(from: string): Promise<{ signer: string; others: string }> {
  const id = `out-${++messageCount}`;
  const mail = buildMessage(id, from, bob, 'Content-Type: text/plain\r\n\r\nhello\r\n');
  await submit(gateway.insidePort, { from, to: [bob], mail });
  const outgoing = await gateway.arrival(bob, (m) => m.text.includes(`<${id}@`));
  partner.file('left.eml', outgoing.raw);
  partner.file(
    'signed.eml',
    partner.run(['cms', '-decrypt', '-in', 'left.eml', '-recip', 'cert.pem', '-inkey', 'key.pem']),
  );
  const args = ['-noverify', '-signer', 'signer.pem', '-certsout', 'others.pem', '-out', 'content'];
  partner.run(['cms', '-verify', '-in', 'signed.eml', ...args]);
  const all = partner.run(['storeutl', '-certs', '-text', 'others.pem']).toString();
  return { signer: readFingerprint('signer.pem'), others: all };
}

/** Asserts that a message encrypted to `NAME.pem` arrives decrypted. */
async function assertDecrypts(address: string, name: string): Promise<void> {
  const id = `in-${++messageCount}`;
  const content = `Content-Type: text/plain\r\n\r\nfor ${address} only\r\n`;
  const encrypted = partner.run(['cms', '-encrypt', '-aes256', `${name}.pem`], content).toString();
  const entity = encrypted.replace(/^MIME-Version.*\r?\n/m, '').replace(/\r?\n/g, '\r\n');
  await submit(gateway.outsidePort, {
    from: bob,
    to: [address],
    mail: buildMessage(id, bob, address, entity),
  });
  const arrived = await gateway.arrival(address, (m) => m.text.includes(`<${id}@`));
  assert.match(arrived.text, new RegExp(`for ${address} only`));
}

describe('a PKCS#12 file', () => {
  it('with the keys of two users provisions both', async () => {
    for (const name of ['iris', 'jonas']) createCertificate(name, { addresses: [`${name}@example.org`] });
    const file = joinedPkcs12([exportPkcs12('iris', '-nomac'), exportPkcs12('jonas', '-nomac')]);
    const report = await importFile('keystore.p12', file, PASSWORD);
    const expected = ['iris@example.org imported', 'jonas@example.org imported'];
    assert.deepEqual(listOutcomes(report, 'private-key'), expected);
    for (const name of ['iris', 'jonas']) {
      assert.equal((await readSigner(`${name}@example.org`)).signer, readFingerprint(`${name}.pem`));
      await assertDecrypts(`${name}@example.org`, name);
    }
  });

  it('with one certificate for three addresses signs and decrypts for each of them', async () => {
    const addresses = ['lara@example.org', 'l.schmidt@example.org', 'office@example.org'];
    createCertificate('lara', { addresses: [...addresses, 'lara@elsewhere.example'] });
    const report = await importFile('lara.p12', exportPkcs12('lara'), PASSWORD);
    assert.deepEqual(listOutcomes(report, 'private-key'), [`${addresses.join(', ')} imported`]);
    assert.match(report.entries[0]?.note ?? '', /lara@elsewhere\.example.*not in any of your mail domains/);
    for (const address of addresses) {
      assert.equal((await readSigner(address)).signer, readFingerprint('lara.pem'), address);
      await assertDecrypts(address, 'lara');
    }
  });

  it('for signing is paired with one for encryption, whichever is imported first', async () => {
    for (const [name, first, second] of [
      ['mona', 'sign', 'encrypt'],
      ['nora', 'encrypt', 'sign'],
    ] as const) {
      const addresses = [`${name}@example.org`];
      createCertificate(`${name}-sign`, { addresses, usage: 'digitalSignature,nonRepudiation' });
      createCertificate(`${name}-encrypt`, { addresses, usage: 'keyEncipherment' });
      await importFile('first.p12', exportPkcs12(`${name}-${first}`), PASSWORD);
      await importFile('second.p12', exportPkcs12(`${name}-${second}`), PASSWORD);
      const { signer, others } = await readSigner(`${name}@example.org`);
      assert.equal(signer, readFingerprint(`${name}-sign.pem`));
      assert.match(
        others,
        new RegExp(`CN ?= ?${name}-encrypt`),
        'partners receive the encryption certificate',
      );
      await assertDecrypts(`${name}@example.org`, `${name}-encrypt`);
    }
  });

  it('for signing only is supplemented by the internal CA, so that replies can be encrypted', async () => {
    createCertificate('olga', { addresses: ['olga@example.org'], usage: 'digitalSignature' });
    const report = await importFile('olga.p12', exportPkcs12('olga'), PASSWORD);
    assert.match(report.entries[0]?.note ?? '', /only for signing/);
    const { signer, others } = await readSigner('olga@example.org');
    assert.equal(signer, readFingerprint('olga.pem'));
    assert.match(others, /Key Encipherment|Key Agreement/);
  });

  it('that has expired, or expires sooner, still decrypts, while the longest-lived key signs', async () => {
    const addresses = ['paul@example.org'];
    createCertificate('paul-good', { addresses, daysLeft: 400 });
    createCertificate('paul-old', { addresses, daysLeft: -3 });
    createCertificate('paul-short', { addresses, daysLeft: 9 });
    await importFile('short.p12', exportPkcs12('paul-short'), PASSWORD);
    assert.equal(
      (await readSigner('paul@example.org')).signer,
      readFingerprint('paul-short.pem'),
      'the imported key signs until it expires',
    );
    await importFile('good.p12', exportPkcs12('paul-good'), PASSWORD);
    const { entries } = await importFile('old.p12', exportPkcs12('paul-old'), PASSWORD);
    assert.match(entries[0]?.note ?? '', /expired on .*only to decrypt old messages/);
    assert.equal((await readSigner('paul@example.org')).signer, readFingerprint('paul-good.pem'));
    for (const name of ['paul-good', 'paul-old', 'paul-short'])
      await assertDecrypts('paul@example.org', name);
  });
});

describe('a PEM file', () => {
  it('with a certificate and a private key, encrypted or not, is imported as a pair', async () => {
    for (const [name, encryptionArgs] of [
      ['rita', ['-passout', `pass:${PASSWORD}`, '-aes256']],
      ['stan', []],
    ] as const) {
      createCertificate(name, { addresses: [`${name}@example.org`] });
      const key = partner.run(['pkey', '-in', `${name}.key`, ...encryptionArgs]);
      const file = Buffer.concat([key, partner.run(['x509', '-in', `${name}.pem`])]);
      if (encryptionArgs.length > 0) await assert.rejects(importFile('wrong.pem', file, 'wrong'), /password/);
      const report = await importFile(`${name}.pem`, file, PASSWORD);
      assert.deepEqual(listOutcomes(report, 'private-key'), [`${name}@example.org imported`]);
      assert.equal((await readSigner(`${name}@example.org`)).signer, readFingerprint(`${name}.pem`));
      await assertDecrypts(`${name}@example.org`, name);
    }
  });

  it('with only a private key needs the certificate, and is accepted once that is known', async () => {
    createCertificate('tina', { addresses: ['tina@example.org'] });
    const key = partner.run(['rsa', '-in', 'tina.key', '-traditional']);
    const { entries } = await importFile('tina.key', key);
    assert.equal(entries[0]?.outcome, 'refused');
    assert.equal(entries.length, 1);
    assert.match(entries[0]?.note ?? '', /certificate is unknown. Import the certificate first/);
    await importFile('tina.pem', partner.run(['x509', '-in', 'tina.pem']));
    assert.deepEqual(listOutcomes(await importFile('tina.key', key), 'private-key'), [
      'tina@example.org imported',
    ]);
    assert.equal((await readSigner('tina@example.org')).signer, readFingerprint('tina.pem'));
    await assertDecrypts('tina@example.org', 'tina');
  });
});

/** The signer of a message to Pia, according to GnuPG. */
async function readOpenPgpSigner(address: string): Promise<string> {
  const id = `pgp-${++messageCount}`;
  const mail = buildMessage(id, address, pia, 'Content-Type: text/plain\r\n\r\nhello\r\n');
  await submit(gateway.insidePort, { from: address, to: [pia], mail });
  const outgoing = await gateway.arrival(pia, (m) => m.text.includes(`<${id}@`));
  const armour = /-----BEGIN PGP MESSAGE-----[\s\S]*-----END PGP MESSAGE-----/.exec(outgoing.text)?.[0] ?? '';
  return gnupg.decrypt(armour).status;
}

/** Asserts that a message that Pia encrypted to the key of `owner` arrives decrypted. */
async function assertDecryptsOpenPgp(address: string, owner: string): Promise<void> {
  const id = `pgp-in-${++messageCount}`;
  const text = gnupg.run(['--armor', '--encrypt', '--recipient', owner], `only for ${address}\n`).toString();
  const entity = `Content-Type: text/plain\r\n\r\n${text.replace(/\n/g, '\r\n')}`;
  await submit(gateway.outsidePort, {
    from: pia,
    to: [address],
    mail: buildMessage(id, pia, address, entity),
  });
  const arrived = await gateway.arrival(address, (m) => m.text.includes(`<${id}@`));
  assert.match(arrived.text, new RegExp(`only for ${address}`));
}

describe('an OpenPGP file', () => {
  it("with several users' private keys and a public key provisions all of them", async () => {
    const addresses = ['dora@example.org', 'emil@example.org'];
    for (const address of addresses)
      gnupg.run(['--quick-generate-key', `<${address}>`, 'default', 'default', '1y']);
    const secrets = gnupg.run(['--armor', '--export-secret-keys', ...addresses]);
    const file = Buffer.concat([gnupg.run(['--armor', '--export', 'dora@example.org']), secrets]);
    const report = await importFile('staff.asc', file);
    assert.deepEqual(
      listOutcomes(report, 'private-key').sort(),
      addresses.map((address) => `<${address}> imported`),
    );
    assert.deepEqual(listOutcomes(report, 'openpgp-key'), ['<dora@example.org> already-known']);
    for (const address of addresses) {
      assert.match(await readOpenPgpSigner(address), new RegExp(`GOODSIG \\S+ <?${address}`));
      await assertDecryptsOpenPgp(address, address);
    }
  });

  it('whose signing key is kept offline decrypts mail, and the gateway generates a signing key', async () => {
    const address = 'gerd@example.org';
    gnupg.run(['--quick-generate-key', `<${address}>`, 'default', 'default', '1y']);
    const { entries } = await importFile('gerd.gpg', gnupg.run(['--export-secret-subkeys', address]));
    assert.equal(entries[0]?.outcome, 'imported');
    assert.match(entries[0]?.note ?? '', /can decrypt but not sign.*smartcard or kept offline/);
    assert.match(await readOpenPgpSigner(address), /ERRSIG|NO_PUBKEY/, 'by a key that Pia does not know yet');
    await assertDecryptsOpenPgp(address, address);
  });

  it('with a signing subkey signs with it, even without the primary key', async () => {
    const address = 'hugo@example.org';
    gnupg.run(['--quick-generate-key', `<${address}>`, 'default', 'cert', '1y']);
    const fingerprints = gnupg.run(['--with-colons', '--list-keys', address]).toString();
    const primary = /^fpr:+([0-9A-F]+)/m.exec(fingerprints)?.[1] ?? '';
    for (const usage of ['sign', 'encr']) gnupg.run(['--quick-add-key', primary, 'default', usage, '1y']);
    const { entries } = await importFile('hugo.gpg', gnupg.run(['--export-secret-subkeys', address]));
    assert.equal(entries[0]?.outcome, 'imported');
    assert.equal(entries[0]?.note, '');
    assert.match(await readOpenPgpSigner(address), new RegExp(`GOODSIG \\S+ <?${address}`));
    await assertDecryptsOpenPgp(address, address);
  });

  it('for two addresses of one user is listed once, and is revoked for both', async () => {
    const addresses = ['frida@example.org', 'f.maier@example.org'];
    gnupg.run(['--quick-generate-key', `<${addresses[0]}>`, 'default', 'default', '1y']);
    gnupg.run(['--quick-add-uid', addresses[0]!, `<${addresses[1]}>`]);
    const secret = gnupg.run(['--armor', '--export-secret-keys', addresses[0]!]);
    const id = (await importFile('frida.asc', secret)).entries[0]?.id;
    const listKeys = () =>
      gateway.admin.query<{ rows: { id: string; revoked: boolean }[] }>('certificates.list', {
        search: 'f.maier@',
      });
    assert.deepEqual(
      (await listKeys()).rows.map((row) => row.id),
      [id],
    );
    await gateway.admin.mutate('certificates.revoke', { id, why: 'unspecified', reason: 'test' });
    assert.deepEqual(
      (await listKeys()).rows.map((row) => row.revoked),
      [true],
    );
    const again = await importFile('frida.asc', secret);
    assert.match(
      again.entries[0]?.note ?? '',
      /^(\S+@example\.org: It has been revoked, which cannot be undone\. ?){2}$/,
    );
  });
});

describe('a user with a new name', () => {
  it('can still read mail encrypted to the old certificate, once it is assigned', async () => {
    createCertificate('anna', { addresses: ['anna.smit@example.org'] });
    const { entries } = await importFile('anna.p12', exportPkcs12('anna'), PASSWORD);
    gnupg.run(['--quick-generate-key', '<anna.smit@example.org>', 'default', 'default', '1y']);
    const key = gnupg.run(['--export-secret-keys', 'anna.smit@example.org']);
    const openPgp = (await importFile('anna.gpg', key)).entries[0]?.id;
    const smime = entries.find((entry) => entry.what === 'certificate')?.id;
    await addOurDomain(gateway, 'new.example');
    const assign = (id: string | null | undefined, to: string) =>
      gateway.admin.mutate('certificates.assign', { id, to, reason: 'she married' });
    for (const address of ['anna.weber@example.org', 'anna.smit@new.example']) {
      for (const id of [smime, openPgp]) await assign(id, address);
      await assertDecrypts(address, 'anna');
      await assertDecryptsOpenPgp(address, 'anna.smit@example.org');
    }
    await assert.rejects(assign(smime, 'anna@elsewhere.example'), /not in any of your mail domains/);
  });
});

describe('a user whose key was revoked', () => {
  it('signs the next message with a new key', async () => {
    const address = 'kai@example.org';
    const revokeAll = async (): Promise<string[]> => {
      const { rows } = await gateway.admin.query<{ rows: { id: string; revoked: boolean }[] }>(
        'certificates.list',
        { search: address },
      );
      const ids = rows.filter((row) => !row.revoked).map(({ id }) => id);
      for (const id of ids)
        await gateway.admin.mutate('certificates.revoke', { id, why: 'keyCompromise', reason: 'test' });
      return ids;
    };
    const readSigners = async () => ({
      smime: (await readSigner(address)).signer,
      openPgp: (await readOpenPgpSigner(address)).match(/ERRSIG (\w+)/)?.[1],
    });
    const previous = await readSigners();
    assert.equal((await revokeAll()).length, 3, 'two certificates and an OpenPGP key');
    const next = await readSigners();
    for (const technology of ['smime', 'openPgp'] as const) {
      assert.ok(next[technology], technology);
      assert.notEqual(next[technology], previous[technology]);
    }
  });
});
