/** A company CA made with OpenSSL, and a certificate from it for 127.0.0.1 and `www.partner.test`. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface PrivateCa {
  readonly caFile: string;
  readonly ca: string;
  /** For `createServer`. */
  readonly server: { readonly cert: string; readonly key: string };
}

export function privateCa(folder: string): PrivateCa {
  const make = (name: string, more: string): void => {
    const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem ${more}`;
    execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' });
  };
  make('tls-ca', '-addext keyUsage=keyCertSign');
  make(
    'tls-server',
    '-CA tls-ca.pem -CAkey tls-ca.key -addext subjectAltName=IP:127.0.0.1,DNS:www.partner.test',
  );
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  return {
    caFile: join(folder, 'tls-ca.pem'),
    ca: read('tls-ca.pem'),
    server: { cert: read('tls-server.pem'), key: read('tls-server.key') },
  };
}
