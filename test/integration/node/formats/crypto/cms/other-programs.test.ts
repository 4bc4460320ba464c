/** Interoperability with gpgsm and NSS's cmsutil in both directions: RSA v1.5, AES-CBC and SHA-2. They lack OAEP, ECDH and GCM. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { after, describe, it } from 'node:test';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import type { ContentAlgorithm } from '#node/formats/crypto/cms/content-cipher.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { signDetached, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { chunkedContent, MAIL, open, read, request } from '#test/support/node/formats/crypto/cms/messages.ts';
import { CmsUsers } from '#test/support/node/formats/crypto/cms/users.ts';

const users = new CmsUsers();
const alice = users.person('rsa-2048');
const RSA: SignatureScheme = { scheme: 'rsa-pkcs1', hash: 'sha256' };
const signRequest = { ...request(alice, RSA), otherCertificates: [users.caDer] };
const CIPHERS: ContentAlgorithm[] = ['aes-256-cbc', 'aes-192-cbc', 'aes-128-cbc'];

writeFileSync(users.path('mail'), MAIL);
// gpgsm 2.2 reads the old PKCS#12 encryption only.
const pkcs12 =
  'pkcs12 -export -inkey rsa-2048.key -in rsa-2048.pem -certfile ca.pem -name alice -out alice.p12';
const makePkcs12 = () =>
  users.openssl(`${pkcs12} -passout pass:secret -certpbe PBE-SHA1-3DES -keypbe PBE-SHA1-3DES -macalg sha1`);

function run(
  program: string,
  args: readonly string[],
  options: { input?: string; env?: object } = {},
): Buffer {
  return execFileSync(program, args, {
    cwd: users.folder,
    stdio: ['pipe', 'pipe', 'pipe'],
    env: { ...process.env, ...options.env },
    ...(options.input !== undefined && { input: options.input }),
  });
}

function buildEnveloped(algorithm: ContentAlgorithm): Buffer {
  const recipients = [
    { certificate: alice.certificate, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' },
  ] as const;
  return toBuffer(createEnvelope(chunkedContent(MAIL), { recipients, algorithm }));
}

describe('gpgsm', () => {
  const home = users.path('gpg');
  const env = { GNUPGHOME: home };
  const options = ['--batch', '--yes', '--disable-crl-checks', '--no-common-certs-import'];
  const gpgsm = (...args: string[]) => run('gpgsm', [...options, ...args], { env });

  mkdirSync(home, { mode: 0o700 });
  writeFileSync(`${home}/gpg-agent.conf`, 'allow-loopback-pinentry\n');
  const fingerprint = users
    .openssl('x509 -in ca.pem -noout -fingerprint -sha1')
    .toString()
    .replace(/.*=/, '')
    .trim();
  writeFileSync(`${home}/trustlist.txt`, `${fingerprint} S relax\n`);
  run('gpgsm', [...options, '--import', 'ca.pem'], { env });
  const loopback = ['--pinentry-mode', 'loopback', '--passphrase-fd', '0'];
  // With some salts, gpgsm 2.2 cannot read a file that OpenSSL and NSS can, so retry with another.
  for (let tries = 1; ; tries += 1) {
    makePkcs12();
    try {
      run('gpgsm', [...options, ...loopback, '--import', 'alice.p12'], { env, input: 'secret\n' });
      break;
    } catch (error) {
      if (tries === 5) throw error;
    }
  }
  const gpgsmWithPassphrase = (...args: string[]) =>
    run('gpgsm', [...options, ...loopback, ...args], { env, input: 'secret\n' });
  after(() => run('gpgconf', ['--homedir', home, '--kill', 'all']));

  it('verifies what was signed here, detached and opaque', async () => {
    writeFileSync(users.path('p7s'), await signDetached(chunkedContent(MAIL).chunks(), signRequest));
    gpgsm('--verify', 'p7s', 'mail');
    writeFileSync(users.path('p7m'), toBuffer(await signOpaque(chunkedContent(MAIL), signRequest)));
    gpgsm('--output', 'out', '--verify', 'p7m');
    assert.deepEqual(readFileSync(users.path('out')), MAIL);
  });

  it('makes detached and opaque signatures that are verified here', () => {
    gpgsmWithPassphrase('--output', 'p7s', '--detach-sign', 'mail');
    assert.equal(read(readFileSync(users.path('p7s')), MAIL).problem, null);
    gpgsmWithPassphrase('--output', 'p7m', '--sign', 'mail');
    const opaque = read(readFileSync(users.path('p7m')));
    assert.equal(opaque.problem, null);
    assert.deepEqual(opaque.content, MAIL);
  });

  for (const algorithm of CIPHERS) {
    it(`decrypts what was encrypted here, and vice versa: ${algorithm}`, async () => {
      writeFileSync(users.path('p7m'), buildEnveloped(algorithm));
      gpgsmWithPassphrase('--output', 'out', '--decrypt', 'p7m');
      assert.deepEqual(readFileSync(users.path('out')), MAIL);
      const cipher = algorithm.slice(0, 7).replaceAll('-', '').toUpperCase();
      gpgsm(
        '--cipher-algo',
        cipher,
        '--recipient',
        'rsa-2048@example.org',
        '--output',
        'enc',
        '--encrypt',
        'mail',
      );
      const decrypted = await open(users, alice, readFileSync(users.path('enc')));
      assert.deepEqual(decrypted.content, MAIL);
      assert.equal(decrypted.outcome, 'opened');
      assert.deepEqual(decrypted.algorithms, [algorithm.toUpperCase(), 'RSA']);
    });
  }
});

describe('NSS cmsutil', () => {
  const database = `sql:${users.path('nss')}`;
  mkdirSync(users.path('nss'));
  run('certutil', ['-N', '-d', database, '--empty-password']);
  run('certutil', ['-A', '-d', database, '-n', 'ca', '-t', 'C,C,C', '-i', 'ca.pem']);
  run('pk12util', ['-i', 'alice.p12', '-d', database, '-W', 'secret', '-K', '']);
  const cmsutil = (...args: string[]) => run('cmsutil', ['-d', database, ...args]);

  it('verifies what was signed here, detached and opaque', async () => {
    writeFileSync(users.path('p7s'), await signDetached(chunkedContent(MAIL).chunks(), signRequest));
    cmsutil('-D', '-i', 'p7s', '-c', 'mail', '-u', '4', '-o', 'out');
    writeFileSync(users.path('p7m'), toBuffer(await signOpaque(chunkedContent(MAIL), signRequest)));
    cmsutil('-D', '-i', 'p7m', '-u', '4', '-o', 'out');
    assert.deepEqual(readFileSync(users.path('out')), MAIL);
  });

  it('makes detached and opaque signatures that are verified here, and announces its capabilities', () => {
    for (const hash of ['SHA256', 'SHA512']) {
      cmsutil('-S', '-N', 'alice', '-H', hash, '-G', '-P', '-Y', 'alice', '-i', 'mail', '-o', 'p7m');
      const opaque = read(readFileSync(users.path('p7m')));
      assert.equal(opaque.problem, null);
      assert.deepEqual(opaque.content, MAIL);
      assert.ok((opaque.signers[0]?.capabilities?.length ?? 0) > 0);
      assert.equal(opaque.signers[0]?.encryptionCertificate?.sha256, alice.certificate.sha256);
      cmsutil('-S', '-T', '-N', 'alice', '-H', hash, '-i', 'mail', '-o', 'p7s');
      assert.equal(read(readFileSync(users.path('p7s')), MAIL).problem, null);
    }
  });

  for (const algorithm of CIPHERS) {
    it(`decrypts what was encrypted here: ${algorithm}`, () => {
      writeFileSync(users.path('p7m'), buildEnveloped(algorithm));
      cmsutil('-D', '-i', 'p7m', '-o', 'out');
      assert.deepEqual(readFileSync(users.path('out')), MAIL);
    });
  }

  it('sends certs-only messages that are read here', () => {
    run('cmsutil', ['-d', database, '-O', '-r', 'rsa-2048@example.org', '-o', 'p7c']);
    const report = read(readFileSync(users.path('p7c')));
    assert.equal(report.complete, true);
    assert.equal(report.problem, 'no-signer');
    assert.equal(report.embedded, false);
    assert.ok(report.certificates.some((der) => Buffer.compare(der, alice.certificate.der) === 0));
  });

  it('encrypts messages that we can decrypt', async () => {
    cmsutil('-E', '-r', 'rsa-2048@example.org', '-i', 'mail', '-o', 'enc');
    const decrypted = await open(users, alice, readFileSync(users.path('enc')));
    assert.equal(decrypted.outcome, 'opened');
    assert.deepEqual(decrypted.content, MAIL);
  });
});
