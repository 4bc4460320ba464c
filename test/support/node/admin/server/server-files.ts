/** TLS server files as a CA supplies them, created by OpenSSL in a scratch folder. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface ServerFiles {
  path(name: string): string;
  read(name: string): Buffer;
  remove(): void;
}

/**
 * root.pem ▶ middle.pem ▶ server.pem, ending.pem (its last five days) and mail.pem (for S/MIME), all for gateway.example.org and
 * server.key; root.pem ▶ local.pem for this machine. root.pem ▶ service.pem for mail.example.org and the RSA key
 * service.key. server.p12 and locked.key have the password "geheim".
 */
export function serverFiles(): ServerFiles {
  const cwd = mkdtempSync(join(tmpdir(), 'sealgate-server-files-'));
  const openssl = (words: string): unknown =>
    execFileSync('openssl', words.split(' '), { cwd, stdio: 'pipe' });
  for (const name of ['root', 'middle', 'server'])
    openssl(`genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ${name}.key`);
  openssl('req -x509 -key root.key -subj /CN=Root -days 400 -out root.pem');
  openssl(
    'req -x509 -key middle.key -subj /CN=Middle -days 400 -CA root.pem -CAkey root.key -out middle.pem',
  );
  const issue = (name: string, by: string, days: number, use: string, names: string): unknown =>
    openssl(
      `req -x509 -key server.key -subj /CN=${name} -days ${days} -CA ${by}.pem -CAkey ${by}.key -out ${name}.pem ` +
        `-addext basicConstraints=CA:false -addext extendedKeyUsage=${use} -addext subjectAltName=${names}`,
    );
  issue('server', 'middle', 90, 'serverAuth', 'DNS:gateway.example.org');
  // Only `openssl ca` can backdate a certificate.
  const config = [
    '[ca]',
    'database=index',
    'serial=serial',
    'new_certs_dir=.',
    'policy=any',
    'copy_extensions=copy',
    '[any]',
  ];
  writeFileSync(join(cwd, 'ca.cnf'), [...config, 'commonName=supplied'].join('\n'));
  writeFileSync(join(cwd, 'index'), '');
  openssl(
    'req -new -key server.key -subj /CN=ending -out ending.csr -addext extendedKeyUsage=serverAuth ' +
      '-addext subjectAltName=DNS:gateway.example.org',
  );
  openssl(
    'ca -batch -notext -config ca.cnf -name ca -rand_serial -md sha256 -cert middle.pem -keyfile middle.key ' +
      '-startdate 20240101000000Z -days 5 -in ending.csr -out ending.pem',
  );
  issue('mail', 'middle', 90, 'emailProtection', 'DNS:gateway.example.org');
  issue('local', 'root', 90, 'serverAuth', 'DNS:localhost,IP:127.0.0.1');
  openssl(
    'pkcs12 -export -in server.pem -inkey server.key -certfile middle.pem -passout pass:geheim -out server.p12',
  );
  openssl(
    'req -x509 -newkey rsa:2048 -nodes -keyout service.key -subj /CN=service -days 90 -CA root.pem -CAkey root.key ' +
      '-out service.pem -addext basicConstraints=CA:false -addext subjectAltName=DNS:mail.example.org',
  );
  openssl('pkey -in server.key -aes256 -passout pass:geheim -out locked.key');
  openssl('x509 -in server.pem -outform DER -out server.cer');
  openssl('crl2pkcs7 -nocrl -certfile root.pem -certfile middle.pem -out chain.p7b');
  return {
    path: (name) => join(cwd, name),
    read: (name) => readFileSync(join(cwd, name)),
    remove: () => rmSync(cwd, { recursive: true, force: true }),
  };
}
