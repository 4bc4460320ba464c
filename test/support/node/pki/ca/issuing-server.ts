/** What the test servers for external CAs share: an OpenSSL CA that answers requests, and a certificate for HTTPS. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type OpensslCa, opensslCa } from '#test/support/gateway/openssl-ca.ts';

export interface IssuingServer extends OpensslCa {
  file(name: string): Buffer;
  /**
   * Creates `issued.pem` from a request (PKCS#10, DER). `names`: whether the certificate has the requested names. The
   * CA chooses the subject.
   */
  answer(request: Buffer, names?: boolean): void;
}

/** Makes `tls.pem` and `tls.key` for 127.0.0.1. */
export function issuingServer(organization: string): IssuingServer {
  const ca = opensslCa(organization);
  const { folder, run } = ca;
  const newKey = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', 'tls.key', '-out', 'tls.pem'];
  const server = ['-subj', '/CN=ca.example', '-addext', 'subjectAltName=IP:127.0.0.1'];
  run([...newKey, '-days', '2', ...server]);
  const usage = 'keyUsage=critical,digitalSignature,keyEncipherment\nextendedKeyUsage=emailProtection\n';
  writeFileSync(join(folder, 'person'), usage);
  return {
    ...ca,
    file: (name) => readFileSync(join(folder, name)),
    answer(request, names = true) {
      writeFileSync(join(folder, 'asked.csr'), request);
      const serial = ['-set_serial', `0x1${randomBytes(8).toString('hex')}`];
      const by = ['-CA', 'issuing.pem', '-CAkey', 'issuing.key', ...serial];
      const subject = ['-subj', `/O=${organization}/CN=Somebody`];
      const copied = names ? ['-copy_extensions', 'copy'] : [];
      const form = ['-in', 'asked.csr', '-inform', 'DER', '-extfile', 'person', '-days', '60'];
      run(['x509', '-req', ...form, '-out', 'issued.pem', ...by, ...subject, ...copied]);
    },
  };
}
