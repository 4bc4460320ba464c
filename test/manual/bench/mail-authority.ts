/** The external side, built with OpenSSL: a CA, its CRL, user certificates and PKCS#12 files. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface MailAuthority extends Disposable {
  /** The path of a file in the folder. */
  pathTo(name: string): string;
  /** `<name>.key`, `<name>.pem` and `<name>.p12` (password `bench`). */
  person(name: string, address: string, bits: number): void;
  /** `server.key` and `server.pem`: a self-signed RSA-2048 certificate for STARTTLS, as Debian gives Postfix. */
  server(): { readonly key: Buffer; readonly cert: Buffer };
  run(...args: string[]): Buffer;
  /** Empty, in DER. */
  crl(): Buffer;
}

const CONFIG = (address: string, crlUrl?: string): string => `[req]
distinguished_name=dn
prompt=no
[dn]
CN=${address}
[mail]
basicConstraints=critical,CA:FALSE
keyUsage=critical,digitalSignature,keyEncipherment
extendedKeyUsage=emailProtection
subjectAltName=email:${address}
${crlUrl ? `crlDistributionPoints=URI:${crlUrl}` : ''}
[crl]
database=index
default_md=sha256
[ca]
basicConstraints=critical,CA:TRUE
keyUsage=critical,keyCertSign,cRLSign
subjectKeyIdentifier=hash
`;

export const PKCS12_PASSWORD = 'bench';
const DAYS = '365'; // Certificates must not expire within 30 days, or the gateway notifies their owners.

/** With `crlUrl`, the certificates name it as their distribution point. */
export function mailAuthority(crlUrl?: string): MailAuthority {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-ca-'));
  chmodSync(folder, 0o755); // The filter runs as nobody.
  const at = (name: string): string => join(folder, name);
  const run = (...args: string[]): Buffer =>
    execFileSync('openssl', args, { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
  const key = (name: string, bits: number): void => {
    run('genrsa', '-out', `${name}.key`, String(bits));
    chmodSync(at(`${name}.key`), 0o644);
  };
  writeFileSync(at('ca.cnf'), CONFIG('Bench CA'));
  key('ca', 2048);
  run(...'req -x509 -new -key ca.key -out ca.pem -config ca.cnf -extensions ca -days'.split(' '), DAYS);
  return {
    pathTo: at,
    run,
    person(name, address, bits) {
      writeFileSync(at(`${name}.cnf`), CONFIG(address, crlUrl));
      key(name, bits);
      run('req', '-new', '-key', `${name}.key`, '-out', `${name}.csr`, '-config', `${name}.cnf`);
      const issue = '-req -CA ca.pem -CAkey ca.key -CAcreateserial -extensions mail -days';
      run(
        'x509',
        ...issue.split(' '),
        DAYS,
        '-extfile',
        `${name}.cnf`,
        '-in',
        `${name}.csr`,
        '-out',
        `${name}.pem`,
      );
      run(
        ...`pkcs12 -export -inkey ${name}.key -in ${name}.pem -certfile ca.pem -out ${name}.p12 -passout`.split(
          ' ',
        ),
        `pass:${PKCS12_PASSWORD}`,
      );
    },
    server() {
      key('server', 2048);
      run(...'req -x509 -new -key server.key -out server.pem -subj /CN=mx.example -days'.split(' '), DAYS);
      return { key: readFileSync(at('server.key')), cert: readFileSync(at('server.pem')) };
    },
    crl() {
      writeFileSync(at('index'), '');
      run(
        ...'ca -gencrl -config ca.cnf -name crl -keyfile ca.key -cert ca.pem -crldays 7 -out ca.crl'.split(
          ' ',
        ),
      );
      return run(...'crl -in ca.crl -outform DER'.split(' '));
    },
    [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }),
  };
}
