/** A self-signed certificate for a test's listeners. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export function selfSigned(folder: string): { tlsCertificate: string; tlsKey: string } {
  const tlsCertificate = join(folder, 'cert.pem');
  const tlsKey = join(folder, 'key.pem');
  const subject = ['-subj', '/CN=gateway.test.example', '-days', '2', '-nodes'];
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-keyout', tlsKey];
  execFileSync('openssl', ['req', '-x509', ...key, '-out', tlsCertificate, ...subject], { stdio: 'ignore' });
  return { tlsCertificate, tlsKey };
}
