/** A certificate for a test server on loopback, from a company root and an issuing CA under it, made with OpenSSL. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Paths of PEM files. */
export interface TlsServerFiles {
  readonly root: string;
  readonly issuing: string;
  /** The server's certificate, followed by the issuing CA. */
  readonly chain: string;
  readonly key: string;
}

export function tlsServerFiles(folder: string, altName = 'IP:127.0.0.1'): TlsServerFiles {
  const pathTo = (name: string): string => join(folder, `tls-${name}`);
  const certify = (name: string, by: string | null, ...extensions: string[]): void => {
    const key = [
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-keyout',
      pathTo(`${name}.key`),
    ];
    const issuer = by === null ? [] : ['-CA', pathTo(`${by}.pem`), '-CAkey', pathTo(`${by}.key`)];
    const facts = ['-subj', `/CN=${name}`, ...extensions.flatMap((extension) => ['-addext', extension])];
    execFileSync('openssl', ['req', '-x509', ...key, ...issuer, ...facts, '-out', pathTo(`${name}.pem`)], {
      stdio: 'pipe',
    });
  };
  certify('root', null);
  certify('issuing', 'root');
  certify('server', 'issuing', `subjectAltName=${altName}`, 'basicConstraints=CA:FALSE');
  writeFileSync(
    pathTo('chain.pem'),
    ['server.pem', 'issuing.pem'].map((name) => readFileSync(pathTo(name), 'utf8')).join(''),
  );
  return {
    root: pathTo('root.pem'),
    issuing: pathTo('issuing.pem'),
    chain: pathTo('chain.pem'),
    key: pathTo('server.key'),
  };
}
