/** A CA for TLS certificates, using the real OpenSSL in its own folder. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface TlsIdentity {
  readonly certFile: string;
  readonly keyFile: string;
  /** PEM, followed by the issuing CA. */
  readonly cert: string;
  readonly key: string;
}

export interface IdentityOptions {
  /** `openssl req -newkey` */
  readonly newKey?: readonly string[];
  /** Extended key usage. */
  readonly use?: string;
  readonly days?: number;
  readonly digest?: string;
  readonly selfSigned?: boolean;
}

export interface TlsCa {
  readonly folder: string;
  /** The root certificate, as PEM. */
  readonly root: string;
  /** `names`: DNS names. */
  issue(names: readonly string[], options?: IdentityOptions): TlsIdentity;
  remove(): void;
}

const P256 = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
const CA = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];

export function tlsCa(name: string): TlsCa {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-tls-'));
  const pathTo = (file: string): string => join(folder, file);
  const openssl = (...args: string[]): Buffer =>
    execFileSync('openssl', args, { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
  let count = 0;

  function certify(
    subject: string,
    extensions: readonly string[],
    issuer: string | null,
    { newKey = P256, days = 30, digest = 'sha256' }: IdentityOptions = {},
  ): string {
    const fileName = `c${++count}`;
    openssl(
      'req',
      '-new',
      '-newkey',
      ...newKey,
      '-nodes',
      '-keyout',
      `${fileName}.key`,
      '-out',
      'csr',
      '-subj',
      subject,
    );
    writeFileSync(pathTo('extensions'), `${extensions.join('\n')}\n`);
    const by = issuer ? ['-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`] : ['-signkey', `${fileName}.key`];
    const rest = ['-extfile', 'extensions', '-days', String(days), '-set_serial', String(1000 + count)];
    openssl('x509', '-req', '-in', 'csr', '-out', `${fileName}.pem`, `-${digest}`, ...by, ...rest);
    return fileName;
  }

  const root = certify(`/O=${name}/CN=Root`, CA, null);
  const issuing = certify(`/O=${name}/CN=Issuing`, CA, root);
  return {
    folder,
    root: readFileSync(pathTo(`${root}.pem`), 'utf8'),
    issue(names, options = {}) {
      const extensions = [
        'basicConstraints=critical,CA:FALSE',
        `extendedKeyUsage=${options.use ?? 'clientAuth'}`,
        `subjectAltName=${names.map((dnsName) => `DNS:${dnsName}`).join(',')}`,
      ];
      const fileName = certify(`/CN=${names[0]}`, extensions, options.selfSigned ? null : issuing, options);
      const chain = options.selfSigned ? '' : readFileSync(pathTo(`${issuing}.pem`), 'utf8');
      const cert = readFileSync(pathTo(`${fileName}.pem`), 'utf8') + chain;
      writeFileSync(pathTo(`${fileName}.chain.pem`), cert);
      const key = readFileSync(pathTo(`${fileName}.key`), 'utf8');
      return { certFile: pathTo(`${fileName}.chain.pem`), keyFile: pathTo(`${fileName}.key`), cert, key };
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
