/**
 * Messages that the sender's mail client has signed or encrypted, as OpenSSL and GnuPG produce them: the gateway adds
 * only what is missing.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const gil = 'gil@partner.example';
const CONTENT = 'Content-Type: text/plain\r\n\r\nthe secret plan\r\n';

let stage: SendingStage;
let partner: OpensslPartner;
let client: OpensslPartner;
let gnupg: Gnupg;

before(async () => {
  stage = await sendingStage();
  partner = opensslPartner(bob);
  client = opensslPartner(alice);
  client.file('bob.pem', partner.certificate);
  client.file('content', CONTENT);
  gnupg = new Gnupg('gpg');
  gnupg.makeKey(bob, ['Key-Type: RSA', 'Key-Length: 2048', 'Subkey-Type: RSA', 'Subkey-Length: 2048']);
  const curves = ['Key-Type: EDDSA', 'Key-Curve: ed25519', 'Subkey-Type: ECDH', 'Subkey-Curve: cv25519'];
  await stage.trust(gnupg.makeKey(gil, curves));
  await stage.importCertificate(partner.certificate);
  await stage.importCertificate(client.certificate);
});
after(async () => {
  partner?.remove();
  client?.remove();
  gnupg?.close();
  await stage?.stop();
});

const headerArgs = ['-from', alice, '-to', bob, '-subject', 'own'];
const HEADER = `From: ${alice}\r\nTo: ${bob}\r\nSubject: own\r\nMIME-Version: 1.0\r\n`;
const removeSmimeType = (message: string): string => message.replace(/;\s*smime-type=[\w-]+/, '');
const runGnupgArmoured = (...args: string[]): string =>
  gnupg
    .mustRun(['--armor', ...args], 'the secret plan\r\n')
    .toString()
    .replace(/\r?\n/g, '\r\n');
const encryptInClient = (): string =>
  client.run(['cms', '-encrypt', '-aes256', ...headerArgs, 'bob.pem'], CONTENT).toString();
const signInClient = (...options: string[]): string =>
  client
    .run([
      'cms',
      '-sign',
      ...options,
      '-in',
      'content',
      '-signer',
      'cert.pem',
      '-inkey',
      'key.pem',
      ...headerArgs,
    ])
    .toString();
const pgpMime = (): string =>
  `${HEADER}Content-Type: multipart/encrypted; protocol="application/pgp-encrypted"; boundary=b\r\n\r\n--b\r\nContent-Type: application/pgp-encrypted\r\n\r\nVersion: 1\r\n\r\n--b\r\nContent-Type: application/octet-stream\r\n\r\n${runGnupgArmoured('--encrypt', '-r', bob)}\r\n--b--\r\n`;

async function sendAndReceive(message: string): Promise<string> {
  const { mails } = await stage.send(message, [bob]);
  assert.equal(mails.length, 1);
  return mails[0]!.bytes.toString('latin1');
}

/** From another user, because Alice's messages would carry an Autocrypt field once she had an OpenPGP key. */
async function sendToGil(message: string): Promise<Buffer> {
  const carol = 'carol@example.org';
  const { mails } = await stage.send(message.replace(`From: ${alice}`, `From: ${carol}`), [gil], carol);
  assert.equal(mails.length, 1);
  return mails[0]!.bytes;
}

function decryptAs(reader: OpensslPartner, message: string): string {
  reader.file('in.eml', Buffer.from(message, 'latin1'));
  return reader
    .run(['cms', '-decrypt', '-in', 'in.eml', '-recip', 'cert.pem', '-inkey', 'key.pem'])
    .toString('latin1');
}

describe('an outgoing message', () => {
  it('is signed, and not encrypted again, when its sender has encrypted it with S/MIME', async () => {
    const forms = {
      'S/MIME': encryptInClient(),
      'S/MIME without its type': removeSmimeType(encryptInClient()),
    };
    for (const [name, message] of Object.entries(forms)) {
      const text = await sendAndReceive(message);
      assert.match(text, /^Content-Type: multipart\/signed/m, name);
      assert.ok(!text.includes('smime-type=enveloped-data') || name === 'S/MIME', name);
    }
  });

  it('gets no signature around it when its sender has encrypted it with OpenPGP', async () => {
    const inline = `${HEADER}Content-Type: text/plain\r\n\r\n${runGnupgArmoured('--encrypt', '-r', bob)}`;
    for (const message of [pgpMime(), inline]) assert.equal(await sendAndReceive(message), message);
  });

  it('is encrypted, and not signed again, when its sender has signed it', async () => {
    const forms = {
      clear: signInClient(),
      opaque: signInClient('-nodetach'),
      'opaque without its type': removeSmimeType(signInClient('-nodetach')),
      'inline PGP': `${HEADER}Content-Type: text/plain\r\n\r\n${runGnupgArmoured('--clearsign')}`,
    };
    for (const [name, message] of Object.entries(forms)) {
      const decrypted = decryptAs(partner, await sendAndReceive(message));
      if (name === 'inline PGP') assert.match(decrypted, /BEGIN PGP SIGNED MESSAGE/);
      else {
        partner.file('signed.eml', Buffer.from(decrypted, 'latin1'));
        partner.file('alice.pem', client.certificate);
        const args = ['cms', '-verify', '-in', 'signed.eml', '-CAfile', 'alice.pem', '-purpose', 'any'];
        assert.match(partner.run(args).toString(), /the secret plan/, name);
      }
      assert.equal(
        decrypted.match(/multipart\/signed|signed-data|SIGNED MESSAGE/g)?.length ?? 1,
        1,
        `${name}: at most one signature`,
      );
    }
  });

  it('is not bounced if its sender signed it and has no seat for a second signature', async () => {
    const dave = 'dave@example.org';
    await stage.withdraw(dave);
    const { mails, mail } = await stage.send(
      signInClient().replace(`From: ${alice}`, `From: ${dave}`),
      [gil],
      dave,
    );
    assert.deepEqual(mail.bounced, []);
    assert.match(gnupg.mustRun(['--decrypt'], mails[0]!.bytes).toString(), /multipart\/signed/);
  });

  it('is signed again where its sender’s signature would not show inside OpenPGP', async () => {
    const forms = {
      clear: signInClient(),
      opaque: signInClient('-nodetach'),
      'inline PGP': `${HEADER}Content-Type: text/plain\r\n\r\n${runGnupgArmoured('--clearsign')}`,
    };
    for (const [name, message] of Object.entries(forms)) {
      const { stdout, stderr } = gnupg.run(['--status-fd', '2', '--decrypt'], await sendToGil(message));
      assert.match(stderr.toString(), /^\[GNUPG:\] NEWSIG/m, name);
      assert.match(stdout.toString(), /the secret plan/, name);
      assert.equal(stdout.includes('pkcs7-signature'), name === 'clear', name);
    }
  });

  it('keeps only the content of an opaque signature for OpenPGP, not its copies of the header', async () => {
    const entity = `Subject: {pdf-password=hunter2}\r\nBcc: eve@example.net\r\n${CONTENT}`;
    const sign = ['cms', '-sign', '-nodetach', '-signer', 'cert.pem', '-inkey', 'key.pem', ...headerArgs];
    const sent = await sendToGil(client.run(sign, entity).toString());
    const decrypted = gnupg.run(['--decrypt'], sent).stdout.toString();
    assert.match(decrypted, /^Subject: own\r$.*the secret plan/ms);
    assert.doesNotMatch(decrypted, /hunter2|eve@/);
  });

  it('is signed again when its sender has signed it with PGP/MIME and it is encrypted with S/MIME', async () => {
    const signature = `Content-Type: application/pgp-signature\r\n\r\n${gnupg.mustRun(['--armor', '--detach-sign'], CONTENT)}`;
    const message = `${HEADER}Content-Type: multipart/signed; protocol="application/pgp-signature"; boundary=b\r\n\r\n--b\r\n${CONTENT}\r\n--b\r\n${signature}\r\n--b--\r\n`;
    const content = partner.run(
      ['cms', '-verify', '-noverify'],
      decryptAs(partner, await sendAndReceive(message)),
    );
    assert.match(content.toString(), /the secret plan.*BEGIN PGP SIGNATURE/s);
  });

  it('is still encrypted when only a part of its text is', async () => {
    const message = `${HEADER}Content-Type: text/plain\r\n\r\nmy comment\r\n${runGnupgArmoured('--encrypt', '-r', bob)}`;
    assert.ok(!(await sendAndReceive(message)).includes('my comment'));
  });
});

describe('an incoming message for the key of the recipient’s mail client', () => {
  const receiveEncrypted = async (recipient: string, certificate: Buffer): Promise<string> => {
    partner.file('to.pem', certificate);
    const args = ['cms', '-encrypt', '-aes256', '-from', bob, '-to', recipient, '-subject', 'plan', 'to.pem'];
    const { mails } = await stage.send(partner.run(args, CONTENT).toString(), [recipient], bob, 'outside');
    return mails[0]!.bytes.toString('latin1');
  };

  it('stays encrypted and keeps its subject, which is tagged only if the recipient has no such key', async () => {
    const text = await receiveEncrypted(alice, client.certificate);
    assert.match(text, /^Subject: plan\r$/m);
    assert.match(text, /^X-Sealgate-Status: .*status=not-opened;/m);
    assert.match(decryptAs(client, text), /the secret plan/);
    assert.match(
      await receiveEncrypted('dora@example.org', partner.certificate),
      /^Subject: \[.*\] plan\r$/m,
    );
  });
});
