/**
 * Weak ciphers are not decrypted unless the rule set allows them, and are named to the reader either way. The messages
 * come from OpenSSL, gpgsm and NSS.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { exportOwnCas } from '#test/support/gateway/own-cas.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const LEGACY_PROVIDER_ARGS = ['-provider', 'legacy', '-provider', 'default'];
let gateway: Gateway;
let partner: OpensslPartner;

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  await gateway.admin.mutate('certificates.createKeys', {
    address: alice,
    technology: 'smime',
    reason: 'test',
  });
  const own = await gateway.admin.query<{ rows: { id: string; usage: string[] }[] }>('certificates.list', {
    search: alice,
    kind: 'own',
  });
  const id = own.rows.find((row) => row.usage.includes('encrypt'))?.id;
  const pem = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
  partner.file('alice.pem', Buffer.from(pem.base64, 'base64'));
  const { root, below } = await exportOwnCas(gateway);
  partner.file('root.pem', root);
  partner.file('below.pem', below);
  partner.file('content', 'Content-Type: text/plain\r\n\r\nfrom long ago\r\n');
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

async function publish(
  weakCiphers?: RuleSet['weakCiphers'],
  leadingRules: RuleSet['rules'] = [],
): Promise<void> {
  const readPolicyState = async () =>
    gateway.admin.query<{ version: number; published: { book: RuleSet } }>('policy.state');
  const { published, version } = await readPolicyState();
  const ruleSet = {
    ...published.book,
    rules: [...leadingRules, ...published.book.rules],
    ...(weakCiphers && { weakCiphers }),
  };
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version });
  await gateway.admin.mutate('policy.publish', {
    version: (await readPolicyState()).version,
    reason: 'an old partner',
  });
}

let sentCount = 0;
/** What alice receives when bob sends her this CMS. */
async function sendAndReceive(cms: Buffer): Promise<CapturedMail> {
  const subject = `old-${++sentCount}`;
  const base64 = (cms.toString('base64').match(/.{1,76}/g) ?? []).join('\r\n');
  const mail = [
    `From: ${bob}\r\nTo: ${alice}\r\nSubject: ${subject}\r\nMIME-Version: 1.0\r\n`,
    'Content-Type: application/pkcs7-mime; smime-type=enveloped-data; name=smime.p7m\r\n',
    `Content-Transfer-Encoding: base64\r\n\r\n${base64}\r\n`,
  ].join('');
  await submit(gateway.outsidePort, { from: bob, to: [alice], mail });
  return gateway.arrival(alice, (m) => m.text.includes(` ${subject}\r\n`));
}

const encryptWithOpenssl = (cipher: string): Buffer =>
  partner.run([
    'cms',
    '-encrypt',
    '-binary',
    '-in',
    'content',
    '-outform',
    'DER',
    cipher,
    ...LEGACY_PROVIDER_ARGS,
    'alice.pem',
  ]);

function encryptWithGpgsm(): Buffer {
  const home = join(partner.folder, 'gpg');
  mkdirSync(home, { mode: 0o700 });
  const options = { cwd: partner.folder, env: { ...process.env, GNUPGHOME: home }, stdio: 'pipe' as const };
  const common = ['--batch', '--yes', '--disable-crl-checks', '--no-common-certs-import'];
  const run = (...args: string[]): Buffer => execFileSync('gpgsm', [...common, ...args], options);
  try {
    const fingerprint = partner
      .run(['x509', '-in', 'root.pem', '-noout', '-fingerprint', '-sha1'])
      .toString();
    partner.file('gpg/trustlist.txt', `${fingerprint.replace(/.*=/, '').trim()} S relax\n`);
    run('--import', 'root.pem');
    run('--import', 'below.pem');
    run('--import', 'alice.pem');
    run('--cipher-algo', '3DES', '--recipient', alice, '--output', 'gpgsm.der', '--encrypt', 'content');
    return readFileSync(join(partner.folder, 'gpgsm.der'));
  } finally {
    execFileSync('gpgconf', ['--homedir', home, '--kill', 'all'], { stdio: 'pipe' });
  }
}

/** NSS uses 3DES for a recipient of whom it knows only the certificate. */
function encryptWithNss(): Buffer {
  mkdirSync(join(partner.folder, 'nss'));
  const run = (program: string, ...args: string[]): Buffer =>
    execFileSync(program, args, { cwd: partner.folder, stdio: 'pipe' });
  run('certutil', '-N', '-d', 'sql:nss', '--empty-password');
  run('certutil', '-A', '-d', 'sql:nss', '-n', 'root', '-t', 'C,C,C', '-i', 'root.pem');
  run('certutil', '-A', '-d', 'sql:nss', '-n', 'alice', '-t', ',P,', '-i', 'alice.pem');
  run('cmsutil', '-d', 'sql:nss', '-E', '-r', alice, '-i', 'content', '-o', 'nss.der');
  return readFileSync(join(partner.folder, 'nss.der'));
}

const WEAK_CIPHERS = [
  ['-des3', '3DES'],
  ['-rc2-128', 'RC2-128'],
  ['-rc2-40', 'RC2-40'],
  ['-rc4', 'RC4'],
  ['-des', 'DES'],
] as const;

describe('an S/MIME message with a weak cipher', () => {
  const undecrypted: CapturedMail[] = [];

  it('is delivered encrypted by default, and the reader is told why', async () => {
    for (const [cipher, name] of WEAK_CIPHERS) {
      const mail = await sendAndReceive(encryptWithOpenssl(cipher));
      undecrypted.push(mail);
      assert.doesNotMatch(mail.text, /from long ago/);
      assert.match(mail.text, /^Content-Type: application\/pkcs7-mime/m);
      assert.match(mail.text, new RegExp(`status=not-opened;[\\s\\S]*weak=${name};`));
      assert.match(mail.text.replace(/\r\n\s/g, ' '), new RegExp(`too weak.*: ${name}\\.`));
    }
  });

  it('is decrypted only if the rule set allows that cipher, which is named to the reader', async () => {
    await publish(['3des', 'rc2']);
    for (const [cipher, name] of WEAK_CIPHERS) {
      const mail = await sendAndReceive(encryptWithOpenssl(cipher));
      const isDecrypted = name === '3DES' || name.startsWith('RC2');
      assert.equal(mail.text.includes('from long ago'), isDecrypted, name);
      assert.match(
        mail.text,
        new RegExp(`status=${isDecrypted ? 'decrypted' : 'not-opened'};[\\s\\S]*weak=${name};`),
      );
    }
  });

  it('is decrypted later when its recipient resends it or forwards it as an attachment', async () => {
    const passes = [
      { actions: [{ do: 'decrypt' as const }, { do: 'verify' as const, tagSubject: 'problems' as const }] },
    ];
    await publish(
      ['3des', 'rc2'],
      [{ name: 'Decrypt resent messages', when: { direction: 'internal' }, passes }],
    );
    const delivered = undecrypted[0]?.text ?? assert.fail();
    const resubmit = async (id: string, from: string, mail: string): Promise<string> => {
      await submit(gateway.insidePort, { from, to: [alice], mail: `X-Case: ${id}\r\n${mail}` });
      return (await gateway.arrival(alice, (m) => m.text.includes(`X-Case: ${id}`))).text;
    };
    const carrier = [
      `From: ${alice}\r\nTo: ${alice}\r\nSubject: FW\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n`,
      '--b\r\nContent-Type: text/html\r\n\r\n<p>Alice</p>',
      `--b\r\nContent-Type: message/rfc822\r\n\r\n${delivered}\r\n--b--\r\n`,
    ].join('\r\n');
    const resent = await resubmit('resent', alice, delivered);
    const forwarded = await resubmit('forwarded', alice, carrier);
    assert.match(resent, /from long ago/);
    // It is unsigned and has other content beside it, so it becomes a file.
    const [{ files }] = readByPython([Buffer.from(forwarded, 'latin1')]);
    const file = files.find(({ name }) => name === 'decrypted-message.eml') ?? assert.fail(forwarded);
    const attached = Buffer.from(file.content, 'base64').toString('latin1');
    assert.match(attached, /from long ago/);
    for (const text of [resent, forwarded + attached]) {
      assert.deepEqual(text.match(/ status=[a-z-]+/g), [' status=decrypted']);
      assert.doesNotMatch(text, /could not be decrypted/);
    }
    assert.doesNotMatch(await resubmit('colleague', 'carol@example.org', delivered), /from long ago/);
  });

  it('from gpgsm is decrypted once 3DES is allowed', async () => {
    const mail = await sendAndReceive(encryptWithGpgsm());
    assert.match(mail.text, /from long ago/);
    assert.match(mail.text, /status=decrypted;[\s\S]*weak=3DES;/);
  });

  it('from NSS is decrypted once 3DES is allowed', async () => {
    const mail = await sendAndReceive(encryptWithNss());
    assert.match(mail.text, /from long ago/);
    assert.match(mail.text, /status=decrypted;/);
  });

  it('is reported in the language of the mail domain', async () => {
    const readReportIn = async (language: string): Promise<string> => {
      await gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language });
      return (await sendAndReceive(encryptWithOpenssl('-des3'))).text.replace(/\r\n\s/g, ' ');
    };
    assert.match(
      await readReportIn('nl'),
      /^X-Sealgate-Report: Het bericht was versleuteld\..*Zwakke algoritmen: 3DES\./m,
    );
    assert.match(
      await readReportIn('en'),
      /^X-Sealgate-Report: The message was encrypted\..*Weak algorithms: 3DES\./m,
    );
  });

  it('cannot be allowed by a rule set that names an unknown cipher', async () => {
    await assert.rejects(publish(['rot13' as never]), /weakCiphers|malformed|invalid/i);
  });
});
