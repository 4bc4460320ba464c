/** What a TLS client certificate proves. An invalid certificate does not end the session. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { ConnectionOptions } from 'node:tls';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import type { ClientCertificate } from '#domain/formats/smtp/envelope.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type RunningReceive, runningReceive } from '#test/support/node/mail/receive/running-receive.ts';
import { type TlsCa, type TlsIdentity, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { publishTlsRoots, toTlsRoot } from '#test/support/node/pki/tls-roots.ts';

describe('a client certificate', () => {
  let publicCa: TlsCa;
  let unknownCa: TlsCa;
  let receive: RunningReceive;
  before(async () => {
    publicCa = tlsCa('World');
    unknownCa = tlsCa('Stranger');
    setDefaultCACertificates([...getCACertificates('default'), publicCa.root]); // Treated as publicly trusted.
    const serverIdentity = publicCa.issue(['gateway.test.example'], { use: 'serverAuth' });
    receive = await runningReceive({
      tlsCertificate: serverIdentity.certFile,
      tlsKey: serverIdentity.keyFile,
      asksCertificate: true,
    });
  });
  after(() => {
    receive?.remove();
    publicCa?.remove();
    unknownCa?.remove();
  });

  async function connectWithCertificate(
    identity: TlsIdentity | null,
    tls: ConnectionOptions = {},
  ): Promise<ClientCertificate | undefined> {
    const smtp = await RawSmtpClient.connectAndGreet(receive.outside);
    await smtp.expectReply('STARTTLS', 220);
    await smtp.startTls({ ...identity, ...tls, ciphers: 'DEFAULT:@SECLEVEL=0' }); // Even with a key that is too short.
    await smtp.expectReply('EHLO client.example', 250);
    await smtp.envelope();
    await smtp.expectReply('Subject: x\r\n\r\ny\r\n.', 250);
    smtp.close();
    return (await receive.mails()).at(-1)!.header.session.clientCertificate;
  }

  it('is recorded with its names and its issuer', async () => {
    const names = ['mail.protection.outlook.example', 'second.example'];
    for (const use of ['clientAuth', 'serverAuth']) {
      const certificate = await connectWithCertificate(publicCa.issue(names, { use }));
      assert.deepEqual(certificate?.names, names);
      assert.equal(certificate.authority, 'public');
      assert.match(certificate.issuer, /CN=Issuing/);
    }
  });

  it('counts as public only while its root is listed and trusted', async (t) => {
    const ca = tlsCa('Listed');
    t.after(() => ca.remove());
    const identity = ca.issue(['client.example']);
    for (const roots of [
      [toTlsRoot(ca, { isDistrusted: true })],
      [toTlsRoot(ca, { distrustAfter: 0 })],
      [],
    ]) {
      publishTlsRoots(receive.root, [toTlsRoot(ca)]);
      assert.equal((await connectWithCertificate(identity))?.authority, 'public');
      publishTlsRoots(receive.root, roots);
      assert.equal((await connectWithCertificate(identity))?.authority, null);
    }
  });

  it('proves nothing if it is invalid, but the message is still accepted', async () => {
    const names = ['mail.protection.outlook.example'];
    const identities = {
      'from another CA': unknownCa.issue(names),
      'self-signed': publicCa.issue(names, { selfSigned: true }),
      expired: publicCa.issue(names, { days: -1 }),
      'for mail only': publicCa.issue(names, { use: 'emailProtection' }),
      'with a short key': publicCa.issue(names, { newKey: ['rsa:1024'], selfSigned: true }),
      'issued for a short key': publicCa.issue(names, { newKey: ['rsa:1024'] }),
      'signed with SHA-1': publicCa.issue(names, { digest: 'sha1' }),
    };
    for (const [description, identity] of Object.entries(identities)) {
      const certificate = await connectWithCertificate(identity);
      assert.deepEqual(certificate?.names, names, description);
      assert.equal(certificate.authority, null, description);
    }
    assert.equal(await connectWithCertificate(null), undefined);
    assert.equal(
      await connectWithCertificate(publicCa.issue(names), { minVersion: 'TLSv1', maxVersion: 'TLSv1.1' }),
      undefined,
    );
  });

  it('must be presented on every connection, because TLS sessions are not resumed', async () => {
    const { certFile, keyFile } = publicCa.issue(['client.example']);
    const session = join(publicCa.folder, 'session');
    const connect = async (...extraArgs: string[]): Promise<string> => {
      const certificateArgs = ['-cert', certFile, '-cert_chain', certFile, '-key', keyFile];
      const clientArgs = ['s_client', '-connect', `127.0.0.1:${receive.outside}`, '-starttls', 'smtp'];
      const running = promisify(execFile)('openssl', [...clientArgs, ...certificateArgs, ...extraArgs], {
        timeout: 10_000,
      });
      running.child.stdin!.end('QUIT\r\n');
      return (await running).stdout;
    };
    for (const tls of ['-tls1_2', '-tls1_3']) {
      await connect(tls, '-sess_out', session);
      assert.match(await connect(tls, '-sess_in', session), /^New, TLSv1/m);
    }
  });
});
