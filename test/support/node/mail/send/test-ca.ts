/** A CA and server certificates for tests, made by openssl. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';

export interface TestCa {
  readonly caFile: string;
  readonly pem: string;
  /** `names` as openssl writes them: `IP:127.0.0.1`, `DNS:mx.example`. */
  server(names: string, options?: SecureContextOptions): SecureContext;
  /** PEM. */
  issue(names: string): { readonly key: string; readonly cert: string };
  remove(): void;
}

export function testCa(): TestCa {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-ca-'));
  const pathTo = (name: string): string => join(folder, name);
  const openssl = (...args: string[]): void => {
    execFileSync('openssl', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  };
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
  openssl(
    'req',
    '-x509',
    ...curve,
    '-subj',
    '/CN=Test CA',
    '-keyout',
    pathTo('ca.key'),
    '-out',
    pathTo('ca.pem'),
  );
  let serial = 0;
  return {
    caFile: pathTo('ca.pem'),
    pem: readFileSync(pathTo('ca.pem'), 'utf8'),
    server(names, options = {}) {
      return createSecureContext({ ...this.issue(names), ...options });
    },
    issue(names) {
      const name = `server${++serial}`;
      openssl(
        'req',
        ...curve.slice(0, -2),
        '-subj',
        '/CN=server',
        '-keyout',
        pathTo(`${name}.key`),
        '-out',
        pathTo('csr'),
      );
      writeFileSync(pathTo('ext'), `subjectAltName=${names}`);
      const issue = [
        '-CA',
        pathTo('ca.pem'),
        '-CAkey',
        pathTo('ca.key'),
        '-set_serial',
        String(serial),
        '-days',
        '2',
      ];
      openssl(
        'x509',
        '-req',
        '-in',
        pathTo('csr'),
        ...issue,
        '-extfile',
        pathTo('ext'),
        '-out',
        pathTo(`${name}.pem`),
      );
      return {
        key: readFileSync(pathTo(`${name}.key`), 'utf8'),
        cert: readFileSync(pathTo(`${name}.pem`), 'utf8'),
      };
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
