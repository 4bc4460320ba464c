/**
 * `{send_keys}`: what the recipients' programs can import.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { provisionOpenPgpKey } from '#node/pki/ca/openpgp-keys.ts';
import { readByPython, type ShownMail } from '#test/support/mail-reader.ts';
import { Gnupg, mustRun } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { meta } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const ENCRYPT = { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender' } as const;
const createRuleSet = (...actions: object[]) => ({
  rules: [{ name: 'all', when: { always: true }, passes: [{ actions }] }],
});
const buildMessage = (subject: string, rest = 'Content-Type: text/plain\n\nhello bob\n'): string =>
  `From: Alice <${alice}>\nTo: ${bob}\nSubject: ${subject}\nMIME-Version: 1.0\n${rest}`;

let stage: SendingStage;
let folder: string;
before(async () => {
  stage = await sendingStage();
  folder = mkdtempSync(join(tmpdir(), 'sealgate-partner-'));
});
after(async () => {
  rmSync(folder, { recursive: true, force: true });
  await stage?.stop();
});

async function sendAndRead(message: string, to = bob): Promise<ShownMail> {
  const { mails } = await stage.send(message, [to]);
  assert.equal(mails.length, 1, 'one message is sent');
  return readByPython([mails[0]!.bytes])[0]!;
}

const listFileNames = ({ files }: ShownMail): string[] =>
  files.map(({ name }) => name).filter((n) => n !== 'smime.p7s');
const getFile = ({ files }: ShownMail, name: string): Buffer =>
  Buffer.from(files.find((file) => file.name === name)?.content ?? assert.fail(name), 'base64');

const COMPANY_KEY_FILE = 'OpenPGP_company.asc';

describe('{send_keys}', () => {
  it('attaches keys that OpenSSL, GnuPG and NSS import, and is removed from the subject', async () => {
    await stage.publish(createRuleSet({ do: 'sign' }));
    const received = await sendAndRead(buildMessage('{send_keys} our plans'));
    assert.deepEqual(received.fields.Subject, ['our plans']);
    assert.match(received.texts.join(), /hello bob/);
    assert.deepEqual(listFileNames(received), [
      `SMIME_${alice}.p7b`,
      `OpenPGP_${alice}.asc`,
      COMPANY_KEY_FILE,
    ]);
    assert.deepEqual(
      received.files.filter(({ name }) => name !== 'smime.p7s').map(({ type }) => type),
      ['application/x-pkcs7-certificates', 'application/pgp-keys', 'application/pgp-keys'],
    );

    const p7b = join(folder, 'alice.p7b');
    writeFileSync(p7b, getFile(received, `SMIME_${alice}.p7b`));
    const pem = execFileSync('openssl', ['pkcs7', '-inform', 'DER', '-in', p7b, '-print_certs']).toString();
    const blocks = pem.match(/-----BEGIN[\s\S]*?-----END CERTIFICATE-----\n/g) ?? [];
    assert.equal(blocks.length, 4, pem); // The signing certificate, the encryption certificate, the issuing CA and the root.
    writeFileSync(join(folder, 'issuing.pem'), blocks[2]!);
    writeFileSync(join(folder, 'root.pem'), blocks[3]!);
    for (const [index, purpose] of ['smimesign', 'smimeencrypt'].entries()) {
      writeFileSync(join(folder, 'leaf.pem'), blocks[index]!);
      const verified = execFileSync(
        'openssl',
        ['verify', '-purpose', purpose, '-CAfile', 'root.pem', '-untrusted', 'issuing.pem', 'leaf.pem'],
        { cwd: folder },
      );
      assert.match(verified.toString(), /OK/);
    }

    const gpg = new Gnupg('gpg');
    try {
      gpg.mustRun(['--import'], getFile(received, COMPANY_KEY_FILE));
      gpg.mustRun(['--import'], getFile(received, `OpenPGP_${alice}.asc`));
      assert.match(gpg.mustRun(['--check-sigs', alice]).toString(), /sig!.* \(certifies keys\)/);
      const encrypted = gpg.mustRun(['--encrypt', '--recipient', alice], 'secret');
      assert.ok(encrypted.length > 0);
      const home = ['--homedir', gpg.home, '--batch', '--disable-dirmngr'];
      mustRun('gpgsm', [...home, '--import', p7b]);
      assert.match(
        mustRun('gpgsm', [...home, '--list-keys']).toString(),
        /alice@example\.org[\s\S]*Example Mail CA/,
      );
    } finally {
      gpg.close();
    }

    const database = `sql:${folder}`;
    mustRun('certutil', ['-N', '-d', database, '--empty-password']);
    writeFileSync(join(folder, 'chain.pem'), blocks.join(''));
    mustRun('certutil', ['-A', '-d', database, '-n', 'root', '-t', ',C,', '-i', join(folder, 'root.pem')]);
    mustRun('certutil', [
      '-A',
      '-d',
      database,
      '-n',
      'issuing',
      '-t',
      ',,',
      '-i',
      join(folder, 'issuing.pem'),
    ]);
    mustRun('certutil', ['-E', '-d', database, '-n', 'alice', '-t', ',,', '-i', join(folder, 'leaf.pem')]);
    mustRun('certutil', ['-V', '-d', database, '-n', 'alice', '-u', 'R']);
  });

  for (const [command, names] of [
    ['send_keys_smime', [`SMIME_${alice}.p7b`]],
    ['send_keys_pgp', [`OpenPGP_${alice}.asc`, COMPANY_KEY_FILE]],
  ] as const) {
    it(`sends only one kind: ${command}`, async () => {
      assert.deepEqual(listFileNames(await sendAndRead(buildMessage(`hello {${command}}`))), names);
    });
  }

  const part = (text: string): string => `--b\nContent-Type: text/plain\n\n${text}\n`;
  const bodies: Readonly<Record<string, string>> = {
    'a message with attachments': `Content-Type: multipart/mixed; boundary=b\n\n${part('hello bob')}${part('more')}--b--\n`,
    'a message without its closing boundary': `Content-Type: multipart/mixed; boundary=b\n\n${part('hello bob')}`,
    'HTML beside text': `Content-Type: multipart/alternative; boundary=b\n\n${part('hello bob')}--b\nContent-Type: text/html\n\n<p>hello bob\n--b--\n`,
    'a script without a header': '\nhello bob\n',
  };
  for (const [name, rest] of Object.entries(bodies)) {
    it(`keeps all texts of ${name}`, async () => {
      const received = await sendAndRead(buildMessage('{send_keys}', rest));
      assert.match(received.texts.join(), /hello bob/);
      assert.equal(listFileNames(received).length, 3);
    });
  }

  it('puts the keys inside the encryption of an encrypted message', async () => {
    const gpg = new Gnupg('gpg');
    try {
      const publicKey = gpg.makeKey(bob, [
        'Key-Type: EDDSA',
        'Key-Curve: ed25519',
        'Subkey-Type: ECDH',
        'Subkey-Curve: cv25519',
      ]);
      await stage.trust(publicKey);
      await stage.publish(createRuleSet({ do: 'sign' }, ENCRYPT));
      const { mails } = await stage.send(buildMessage('{send_keys} plans'), [bob]);
      assert.equal(mails.length, 1);
      const { bytes } = mails[0]!;
      assert.doesNotMatch(bytes.toString(), /send_keys|pgp-keys/);
      const armour = /-----BEGIN PGP MESSAGE[\s\S]*END PGP MESSAGE-----/.exec(bytes.toString())?.[0] ?? '';
      const [shown] = readByPython([gpg.run(['--decrypt'], armour).stdout]);
      assert.deepEqual(listFileNames(shown!), [
        `SMIME_${alice}.p7b`,
        `OpenPGP_${alice}.asc`,
        COMPANY_KEY_FILE,
      ]);
      gpg.mustRun(['--import'], getFile(shown!, `OpenPGP_${alice}.asc`));
      assert.match(gpg.run(['--status-fd', '2', '--decrypt'], armour).stderr, /GOODSIG/);
    } finally {
      gpg.close();
    }
  });
});

describe('keys that cannot be attached to the message', () => {
  const other = 'dora@partner.example';
  const sendForKeyMessage = async (
    message: string,
  ): Promise<{ readonly copies: string[]; readonly keys: ShownMail }> => {
    const { mails } = await stage.send(message, [other]);
    const [notice, ...more] = mails.filter(({ kind }) => kind === 'notice');
    assert.ok(notice && more.length === 0);
    const copies = mails.filter(({ kind }) => kind === 'copy').map(({ bytes }) => bytes.toString());
    return { copies, keys: readByPython([notice.bytes])[0]! };
  };

  it('are sent alone if the message cannot be encrypted, and its text is not sent', async () => {
    await stage.publish(createRuleSet({ do: 'sign' }, ENCRYPT));
    const { copies, keys } = await sendForKeyMessage(buildMessage('{send_keys} secret plans'));
    assert.deepEqual(copies, []);
    assert.deepEqual(keys.fields.Subject, [`Keys for sending encrypted email to ${alice}`]);
    assert.doesNotMatch(JSON.stringify(keys), /secret|hello bob/);
    assert.deepEqual(listFileNames(keys), [`SMIME_${alice}.p7b`, `OpenPGP_${alice}.asc`, COMPANY_KEY_FILE]);
    assert.ok(
      keys.files.some(({ name }) => name === 'smime.p7s'),
      'signed',
    );
    const { mail } = await stage.send(buildMessage('{send_keys} secret plans'), [other]);
    assert.deepEqual(
      mail.bounced.map(({ failure }) => failure),
      ['only-keys-sent'],
    );
  });

  it('are sent separately from a message that its author signed, or that a rule leaves unchanged', async () => {
    await stage.publish(createRuleSet({ do: 'nothing' }));
    const plain = await sendForKeyMessage(buildMessage('{send_keys} plans'));
    assert.deepEqual(plain.copies, [buildMessage('plans').replace(/\n/g, '\r\n')]);
    await stage.publish({ ...createRuleSet({ do: 'sign' }), autocrypt: false });
    const signed = `Content-Type: multipart/signed; protocol="application/pgp-signature"; boundary=b\n\n--b\n\nhello bob\n--b\nContent-Type: application/pgp-signature\n\nx\n--b--\n`;
    const { copies } = await sendForKeyMessage(buildMessage('{send_keys} plans', signed));
    assert.deepEqual(copies, [buildMessage('plans', signed).replace(/\n/g, '\r\n')]);
  });
});

describe('the sender of {send_keys}', () => {
  it('gets no keys attached if external, and the command is still removed', async () => {
    await stage.publish(createRuleSet({ do: 'verify' }));
    const { mails } = await stage.send(
      buildMessage('{send_keys} plans').replace(alice, bob),
      [alice],
      bob,
      'outside',
    );
    const [shown] = readByPython(mails.map(({ bytes }) => bytes));
    assert.deepEqual(shown!.fields.Subject, ['plans']);
    assert.deepEqual(shown!.files, []);
  });

  it('gets no keys attached if the message is only relayed', async () => {
    await stage.publish(createRuleSet({ do: 'sign' }));
    const received = 'Received: from x by gw.example.org (from outside); Mon, 23 Nov 2026 10:00:00 +0000\n';
    const { mails } = await stage.send(`${received}${buildMessage('{send_keys} plans')}`, [bob]);
    const [shown] = readByPython(mails.map(({ bytes }) => bytes));
    assert.deepEqual(shown!.fields.Subject, ['plans']);
    assert.deepEqual(shown!.files, []);
  });

  it('must use the keyword from the rule set once the command is renamed', async () => {
    await stage.publish({ ...createRuleSet({ do: 'sign' }), commands: { send_keys: 'Schlüssel' } });
    const renamed = await sendAndRead(buildMessage('=?utf-8?q?=7Bschl=C3=BCssel=7D_plans?='));
    assert.deepEqual(renamed.fields.Subject, ['plans']);
    assert.equal(listFileNames(renamed).length, 3);
    const old = await sendAndRead(buildMessage('{send_keys} plans'));
    assert.deepEqual(old.fields.Subject, ['{send_keys} plans']);
    assert.deepEqual(listFileNames(old), []);
  });

  it('gets the domain keys attached too, once there are any', async () => {
    await stage.publish(createRuleSet({ do: 'sign' }));
    const { ports } = stage.gateway;
    const request = { address: domainKeysAddress('example.org'), name: 'example.org' };
    const provisioned = await provisionOpenPgpKey(
      ports,
      { ...request, language: 'en' },
      meta({ atMs: Date.now() }),
    );
    assert.ok(provisioned.kind === 'done');
    await stage.refresh();
    const received = await sendAndRead(buildMessage('{send_keys_pgp} plans'));
    assert.deepEqual(listFileNames(received), [
      `OpenPGP_${alice}.asc`,
      'OpenPGP_example.org.asc',
      COMPANY_KEY_FILE,
    ]);
    await stage.withdraw(request.address);
  });

  it('gets a bounce if there are no keys', async () => {
    await stage.publish(createRuleSet({ do: 'encrypt', methods: ['smime'], otherwise: 'clear' }));
    await stage.withdraw('eve@example.org');
    const message = buildMessage('{send_keys} plans').replace(alice, 'eve@example.org');
    const { mails, mail } = await stage.send(message, [bob], 'eve@example.org');
    assert.deepEqual(mails, []);
    assert.deepEqual(
      mail.bounced.map(({ failure }) => failure),
      ['own-keys-missing'],
    );
  });
});

describe('a rule with attachKeys', () => {
  it('sends keys without a command', async () => {
    await stage.publish(createRuleSet({ do: 'sign' }, { do: 'attachKeys', kinds: ['openpgp'] }));
    assert.deepEqual(listFileNames(await sendAndRead(buildMessage('plans'))), [
      `OpenPGP_${alice}.asc`,
      COMPANY_KEY_FILE,
    ]);
  });
});
