/** An external mail CA, made with OpenSSL: a root, an issuing CA, and users with its certificates. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

type Use = 'both' | 'sign' | 'encrypt';

export interface OpensslCa {
  readonly folder: string;
  /** The root certificate, as PEM. */
  readonly root: Buffer;
  run(args: readonly string[], input?: Buffer | string): Buffer;
  /** Creates `<name>.pem` and `<name>.key`, issued by the CA in `issuing.pem`. `address` is null for a certificate without one. */
  issue(name: string, address: string | null, use?: Use, moreExtensions?: readonly string[]): void;
  /** A message signed by `<name>`; `along` names the certificates to include. */
  signedMail(mail: SignedMail): string;
  /** Decrypts a message with the keys of `<name>`. */
  decrypt(name: string, mail: Buffer): string;
  remove(): void;
}

export interface SignedMail {
  readonly by: string;
  readonly along?: readonly string[];
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly text?: string;
}

const KEY_USAGE: Readonly<Record<Use, string>> = {
  both: 'digitalSignature,keyEncipherment',
  sign: 'digitalSignature',
  encrypt: 'keyEncipherment',
};

export function opensslCa(name: string, days = 30): OpensslCa {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-authority-'));
  const run = (args: readonly string[], input?: Buffer | string): Buffer =>
    execFileSync('openssl', [...args], { cwd: folder, input, stdio: ['pipe', 'pipe', 'pipe'] });
  const certify = (
    fileName: string,
    subject: string,
    extensions: readonly string[],
    issuer: string | null,
  ): void => {
    run([
      'req',
      '-new',
      '-newkey',
      'rsa:2048',
      '-nodes',
      '-keyout',
      `${fileName}.key`,
      '-out',
      'csr',
      '-subj',
      subject,
    ]);
    writeFileSync(join(folder, 'extensions'), `${extensions.join('\n')}\n`);
    const by = issuer ? ['-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`] : ['-signkey', `${fileName}.key`];
    const rest = ['-extfile', 'extensions', '-days', `${days}`, '-set_serial', `0x${serial()}`];
    run(['x509', '-req', '-in', 'csr', '-out', `${fileName}.pem`, ...by, ...rest]);
  };
  const serial = (): string => run(['rand', '-hex', '8']).toString().trim().replace(/^./, '1');
  const isCa = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];
  certify('root', `/O=${name}/CN=Root`, isCa, null);
  certify('issuing', `/O=${name}/CN=Issuing`, isCa, 'root');
  return {
    folder,
    root: readFileSync(join(folder, 'root.pem')),
    run,
    issue(fileName, address, use = 'both', moreExtensions = []) {
      const extensions = [
        'basicConstraints=critical,CA:FALSE',
        `keyUsage=critical,${KEY_USAGE[use]}`,
        'extendedKeyUsage=emailProtection',
        ...(address === null ? [] : [`subjectAltName=email:${address}`]),
        ...moreExtensions,
      ];
      certify(fileName, `/O=${name}/CN=${address?.split('@')[0] ?? fileName}`, extensions, 'issuing');
    },
    signedMail({ by, along = [], from, to, subject, text = 'signed' }) {
      const sent = ['issuing', ...along].map((file) => readFileSync(join(folder, `${file}.pem`)));
      writeFileSync(join(folder, 'along.pem'), Buffer.concat(sent));
      const names = ['-from', from, '-to', to, '-subject', subject];
      const args = [
        '-sign',
        '-signer',
        `${by}.pem`,
        '-inkey',
        `${by}.key`,
        '-certfile',
        'along.pem',
        ...names,
      ];
      const mail = run(['cms', ...args], `Content-Type: text/plain\r\n\r\n${text}\r\n`).toString('latin1');
      return `Message-ID: <${subject}@authority.example>\r\n${mail.replace(/\r?\n/g, '\r\n')}`;
    },
    decrypt(fileName, mail) {
      const signed = run(['cms', '-decrypt', '-recip', `${fileName}.pem`, '-inkey', `${fileName}.key`], mail);
      return run(['cms', '-verify', '-noverify'], signed).toString('latin1');
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
