/**
 * Mail servers that authenticate as internal, played by the real Postfix: by certificate, by password and by address.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { SessionInfo } from '#domain/formats/smtp/envelope.ts';
import { createVerifier } from '#node/platform/auth/scram.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { type TlsCa, type TlsIdentity, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';
import { testDevice } from './test-device.ts';

const PASSWORD = 'kq7m-2xhd-aaaa-bbbb-cccc';
const BRANCH = 'mail.branch.ours.example';
const computeFingerprint = (pem: string): string =>
  new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();

describe('a relay', () => {
  let companyCa: TlsCa;
  let unknownCa: TlsCa;
  let pinned: TlsIdentity;
  let receive: RunningReceive;
  let relay: Postfix;
  before(async () => {
    companyCa = tlsCa('Company');
    unknownCa = tlsCa('Stranger');
    const serverIdentity = companyCa.issue(['gateway.test.example'], { use: 'serverAuth' });
    pinned = unknownCa.issue(['pinned.example'], { selfSigned: true });
    const verifier = await createVerifier(PASSWORD, null);
    const devices = [
      testDevice('branch', {
        senders: ['*'],
        certificates: [{ by: 'name', name: BRANCH, authority: computeFingerprint(companyCa.root) }],
      }),
      testDevice('pinned', {
        certificates: [{ by: 'fingerprint', sha256: computeFingerprint(pinned.cert) }],
      }),
      testDevice('signs-in', { senders: ['*'], passwords: [{ verifier, untilMs: null }] }),
      testDevice('cellar', { byAddress: true, peers: ['127.0.0.1'] }),
    ];
    receive = await runningReceive({
      tlsCertificate: serverIdentity.certFile,
      tlsKey: serverIdentity.keyFile,
      devices: { v: 1, devices, authorities: [companyCa.root] },
    });
    relay = await postfix(['smtp_tls_security_level = encrypt']);
  });
  after(async () => {
    await relay?.stop();
    receive?.remove();
    companyCa?.remove();
    unknownCa?.remove();
  });

  /** What `receive` records about a message that Postfix delivers to it. */
  async function relayMessage(port: number, to: string, ...settings: string[]): Promise<SessionInfo> {
    relay.set(`relayhost = [127.0.0.1]:${port}`, ...settings);
    const countBefore = (await receive.mails()).length;
    const smtp = await RawSmtpClient.connectAndGreet(relay.port);
    await smtp.envelope('anna@ours.example', to);
    await smtp.expectReply('From: anna@ours.example\r\nSubject: x\r\n\r\ny\r\n.', 250);
    smtp.close();
    const hasArrived = async (): Promise<boolean> => (await receive.mails()).length > countBefore;
    await until(hasArrived, 15_000, () => 'Postfix has not delivered the message');
    return (await receive.mails()).at(-1)!.header.session;
  }
  const clientCertificateSettings = ({ certFile, keyFile }: TlsIdentity): string[] => [
    `smtp_tls_cert_file = ${certFile}`,
    `smtp_tls_key_file = ${keyFile}`,
  ];
  const getAuthentication = ({ zone, authenticatedAs, provenBy }: SessionInfo) => ({
    zone,
    authenticatedAs,
    provenBy,
  });

  it('is inside if the configured CA certifies its name, also after the certificate is renewed', async () => {
    for (const use of ['clientAuth', 'serverAuth']) {
      const session = await relayMessage(
        receive.outside,
        'x@partner.example',
        ...clientCertificateSettings(companyCa.issue([BRANCH], { use })),
      );
      assert.deepEqual(getAuthentication(session), {
        zone: 'inside',
        authenticatedAs: 'branch',
        provenBy: 'certificate',
      });
    }
  });

  it('stays outside if another CA certifies the same name, and its mail is accepted as external', async () => {
    const session = await relayMessage(
      receive.outside,
      'b@ours.example',
      ...clientCertificateSettings(unknownCa.issue([BRANCH])),
    );
    assert.deepEqual(getAuthentication(session), {
      zone: 'outside',
      authenticatedAs: null,
      provenBy: undefined,
    });
    assert.deepEqual(session.clientCertificate?.names, [BRANCH]);
  });

  it('authenticates without sending its password (SCRAM-SHA-256)', async () => {
    const file = join(companyCa.folder, 'passwords');
    writeFileSync(file, `[127.0.0.1]:${receive.submission} signs-in:${PASSWORD}\n`);
    const session = await relayMessage(
      receive.submission,
      'x@partner.example',
      'smtp_sasl_auth_enable = yes',
      'smtp_sasl_mechanism_filter = scram-sha-256',
      'smtp_sasl_security_options = noanonymous',
      `smtp_sasl_password_maps = texthash:${file}`,
    );
    assert.deepEqual(getAuthentication(session), {
      zone: 'inside',
      authenticatedAs: 'signs-in',
      provenBy: 'password',
    });
  });

  it('is restricted to its senders when identified by a pinned certificate, or by its address on an inside listener', async () => {
    const smtp = await RawSmtpClient.connectAndGreet(receive.outside);
    await smtp.expectReply('STARTTLS', 220);
    await smtp.startTls({ cert: pinned.cert, key: pinned.key });
    await smtp.expectReply('EHLO pinned.example', 250);
    await smtp.expectReply('MAIL FROM:<boss@ours.example>', '550 5.7.1');
    await smtp.expectReply('MAIL FROM:<pinned@ours.example>', 250);
    await smtp.expectReply('RCPT TO:<x@partner.example>', 250);
    smtp.close();
    const cellar = await RawSmtpClient.connectAndGreet(receive.inside);
    await cellar.expectReply('MAIL FROM:<boss@ours.example>', '550 5.7.1');
    await cellar.expectReply('MAIL FROM:<cellar@ours.example>', 250);
    cellar.close();
    const outside = await RawSmtpClient.connectAndGreet(receive.outside);
    await outside.expectReply('MAIL FROM:<cellar@ours.example>', 250);
    await outside.expectReply('RCPT TO:<x@partner.example>', '550 5.7.1');
    outside.close();
  });
});
