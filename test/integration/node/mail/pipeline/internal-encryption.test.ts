/**
 * Mail for a user whose mail client has its own key: what the gateway decrypts is re-encrypted for that client alone.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { alice, type SendingStage, sendingStage } from './sending-stage.ts';

const bob = 'bob@partner.example';
const carol = 'carol@example.org';
const incomingRules = (otherwise: string, to: object = { to: 'client' }) => ({
  rules: [
    {
      name: 'in',
      when: { direction: 'incoming' },
      passes: [
        {
          actions: [
            { do: 'decrypt' },
            { do: 'verify', tagSubject: 'problems' },
            { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise, ...to },
          ],
        },
      ],
    },
    { name: 'out', when: { always: true }, passes: [{ actions: [{ do: 'sign' }] }] },
  ],
});
const CONTENT = 'Content-Type: text/plain\r\n\r\nthe secret plan\r\n';
const buildMessage = (to: string, subject: string): string =>
  `From: Bob <${bob}>\r\nTo: ${to}\r\nSubject: ${subject}\r\nMIME-Version: 1.0\r\n${CONTENT}`;

let stage: SendingStage;
let client: OpensslPartner;
let partner: OpensslPartner;
let gnupg: Gnupg;

before(async () => {
  stage = await sendingStage();
  client = opensslPartner(alice);
  partner = opensslPartner(bob);
  gnupg = new Gnupg('gpg');
  await stage.publish(incomingRules('back-to-sender'));
  // Alice's first message creates the certificate that the gateway holds for her.
  await stage.send(`From: ${alice}\nTo: ${bob}\nSubject: first\n\nhello\n`, [bob]);
  await stage.importCertificate(client.certificate);
  await stage.importCertificate(partner.certificate);
  await stage.trust(
    gnupg.makeKey(carol, ['Key-Type: RSA', 'Key-Length: 2048', 'Subkey-Type: RSA', 'Subkey-Length: 2048']),
  );
});
after(async () => {
  client?.remove();
  partner?.remove();
  gnupg?.close();
  await stage?.stop();
});

/** The certificate that external users encrypt to, as DER. */
function gatewayCertificate(): Buffer {
  const { encryption } =
    stage.models.users.findEnrolled(alice)?.smime ?? assert.fail('the user was not provisioned');
  return Buffer.from(fromBase64Url(stage.models.certificates.get(encryption.certificate)!.facts.der));
}

const receiveOne = async (message: string, to: string): Promise<string> => {
  const { mails } = await stage.send(message, [to], bob, 'outside');
  assert.equal(mails.length, 1, 'one message arrives');
  return mails[0]!.bytes.toString('latin1');
};

/** Decrypts it as the recipient's mail client would. */
function decryptInClient(message: string): string {
  client.file('in.eml', Buffer.from(message, 'latin1'));
  return client
    .run(['cms', '-decrypt', '-in', 'in.eml', '-recip', 'cert.pem', '-inkey', 'key.pem'])
    .toString('latin1');
}

function encryptMessage(certificate: Buffer, content: string, subject: string): string {
  partner.file(
    'to.pem',
    `-----BEGIN CERTIFICATE-----\n${certificate.toString('base64').replace(/.{64}/g, '$&\n')}\n-----END CERTIFICATE-----\n`,
  );
  const args = ['cms', '-encrypt', '-aes256', '-from', bob, '-to', alice, '-subject', subject, 'to.pem'];
  return partner.run(args, content).toString('latin1');
}

describe('incoming mail', () => {
  it('is encrypted to the certificate of the recipient’s mail client, whether it arrived unencrypted or encrypted for the gateway', async () => {
    const fromUnencrypted = await receiveOne(buildMessage(alice, 'unencrypted'), alice);
    assert.ok(!fromUnencrypted.includes('secret plan'));
    assert.match(decryptInClient(fromUnencrypted), /the secret plan/);

    const encrypted = encryptMessage(gatewayCertificate(), CONTENT, 'for the gateway');
    assert.ok(!encrypted.includes('secret plan'));
    const delivered = await receiveOne(encrypted, alice);
    assert.match(delivered, /smime-type=enveloped-data/);
    assert.match(delivered, /^X-Sealgate-Status: .*status=decrypted;/m);
    assert.match(decryptInClient(delivered), /the secret plan/);
  });

  it('keeps a subject hidden that its sender has hidden (RFC 9788)', async () => {
    const content = `Subject: merger with Acme\r\nFrom: Bob <${bob}>\r\nTo: ${alice}\r\nContent-Type: text/plain; hp="cipher"\r\n\r\nthe secret plan\r\n`;
    const delivered = await receiveOne(encryptMessage(gatewayCertificate(), content, '[...]'), alice);
    assert.ok(!delivered.includes('with Acme'));
    assert.match(delivered, /^Subject: \[\.\.\.\]\r$/m);
    assert.match(decryptInClient(delivered), /^Subject: merger with Acme\r$/m);
    const withVisibleSubject = encryptMessage(gatewayCertificate(), content, 'merger with Acme');
    assert.match(await receiveOne(withVisibleSubject, alice), /^Subject: merger with Acme\r$/m);
  });

  it('is still reported as verified after re-encryption', async () => {
    partner.file('plain.txt', CONTENT);
    const signed = partner.run([
      'cms',
      '-sign',
      '-in',
      'plain.txt',
      '-signer',
      'cert.pem',
      '-inkey',
      'key.pem',
    ]);
    const delivered = await receiveOne(
      encryptMessage(gatewayCertificate(), signed.toString('latin1'), 'signed'),
      alice,
    );
    assert.match(delivered, /^X-Sealgate-Status: .*status=decrypted-verified;/m);
    assert.match(decryptInClient(delivered), /the secret plan/);
  });

  it('passes unchanged if only the recipient’s mail client can decrypt it', async () => {
    const forClientOnly = encryptMessage(
      Buffer.from(client.certificate.toString().replace(/-----.*-----|\s/g, ''), 'base64'),
      CONTENT,
      'own',
    );
    const delivered = await receiveOne(forClientOnly, alice);
    assert.equal(delivered.match(/smime-type=/g)?.length, 1, 'not encrypted twice');
    assert.match(decryptInClient(delivered), /the secret plan/);
  });

  it('is encrypted to an OpenPGP key in the same way', async () => {
    const message = await receiveOne(buildMessage(carol, 'to carol'), carol);
    assert.match(message, /multipart\/encrypted/);
    const armour = /-----BEGIN PGP MESSAGE-----.*-----END PGP MESSAGE-----/s.exec(message)?.[0] ?? '';
    assert.match(gnupg.mustRun(['--decrypt'], armour).toString(), /the secret plan/);
  });

  it('is bounced, delivered unencrypted or quarantined as the rule says if the mail client has no key', async () => {
    const dora = 'dora@example.org';
    const { mails, mail } = await stage.send(buildMessage(dora, 'to dora'), [dora], bob, 'outside');
    assert.equal(mails.length, 0);
    assert.equal(mail.bounced[0]?.failure, 'recipient-key-missing');
    await stage.publish(incomingRules('clear'));
    assert.match(await receiveOne(buildMessage(dora, 'to dora'), dora), /the secret plan/);
    await stage.publish(incomingRules('hold'));
    const quarantined = await stage.send(buildMessage(dora, 'to dora'), [dora], bob, 'outside');
    assert.deepEqual(
      quarantined.mail.quarantined.map(({ reason }) => reason),
      ['client-key-missing'],
    );
  });

  it('is encrypted to the key that the gateway holds if the rule lacks `to: client` and no other key is known', async () => {
    await stage.publish(incomingRules('hold', {}));
    await stage.send(
      `From: eva@example.org\nTo: ${bob}\nSubject: first\n\nhello\n`,
      [bob],
      'eva@example.org',
    );
    assert.match(
      await receiveOne(buildMessage('eva@example.org', 'to eva'), 'eva@example.org'),
      /smime-type=/,
    );
    assert.match(
      decryptInClient(await receiveOne(buildMessage(alice, 'to alice'), alice)),
      /the secret plan/,
    );
  });
});

describe('a message that its recipient resends for decryption', () => {
  before(() => {
    const actions = [{ do: 'decrypt' }, { do: 'verify', tagSubject: 'problems', inBody: 'bottom' }];
    return stage.publish({ rules: [{ name: 'again', when: { always: true }, passes: [{ actions }] }] });
  });

  async function resendAndReceive(content: string, certificate = gatewayCertificate()): Promise<string> {
    const status = 'X-Sealgate-Status: v=1; status=not-opened; encryption=not-opened\n';
    const { mails } = await stage.send(
      status + encryptMessage(certificate, content, 'again'),
      [alice],
      alice,
    );
    return (mails[0] ?? assert.fail()).bytes.toString('latin1').replaceAll('=\r\n', '');
  }

  it('is not repaired, which could reveal HTML that was not disarmed', async () => {
    const hidden = '--b\r\nContent-Type: text/html\r\n\r\n<img src="http://evil.example/">\r\n--b--\r\n';
    const message = await resendAndReceive(`Content-Type: multipart/mixed; boundary=other\r\n\r\n${hidden}`);
    assert.match(message, /status=decrypted;/);
    assert.doesNotMatch(message, /boundary="?b"?\r/);
  });

  it('loses a forged report in its text', async () => {
    const message = await resendAndReceive(
      `${CONTENT}Valid signature of the sender: ceo@partner.example\r\n`,
    );
    assert.match(message, /the secret plan/);
    assert.doesNotMatch(message, /Valid signature/);
  });

  it('has one status when it fails again', async () => {
    const message = await resendAndReceive(CONTENT, new X509Certificate(partner.certificate).raw);
    assert.equal(message.match(/^X-Sealgate-Status:/gm)?.length, 1);
  });

  it('is encrypted again if the rule says so', async () => {
    const actions = [{ do: 'decrypt' }, { do: 'encrypt', methods: ['smime'], otherwise: 'hold' }];
    await stage.publish({ rules: [{ name: 'again', when: { always: true }, passes: [{ actions }] }] });
    assert.doesNotMatch(await resendAndReceive(CONTENT), /the secret plan/);
  });
});
