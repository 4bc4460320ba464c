/** The real OpenLDAP server, with users and their keys, on a free loopback port. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '../free-port.ts';
import { until } from './until.ts';

const STARTS_MS = 30_000;
export const LDAP_BASE = 'dc=partner,dc=example';
export const LDAP_ADMIN = { dn: `cn=admin,${LDAP_BASE}`, password: 'secret' };

/** The attributes of a directory of OpenPGP keys, as GnuPG and PGP use them. */
const PGP_SCHEMA = `
attributetype ( 1.3.6.1.4.1.3401.8.2.8 NAME 'pgpBaseKeySpaceDN' SYNTAX 1.3.6.1.4.1.1466.115.121.1.12 SINGLE-VALUE )
attributetype ( 1.3.6.1.4.1.3401.8.2.11 NAME 'pgpKey' SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )
attributetype ( 1.3.6.1.4.1.3401.8.2.12 NAME 'pgpUserID' EQUALITY caseIgnoreMatch SUBSTR caseIgnoreSubstringsMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )
attributetype ( 1.3.6.1.4.1.3401.8.2.14 NAME 'pgpCertID' EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )
objectclass ( 1.3.6.1.4.1.3401.8.2.23 NAME 'pgpServerInfo' SUP top STRUCTURAL MUST ( cn $ pgpBaseKeySpaceDN ) )
objectclass ( 1.3.6.1.4.1.3401.8.2.24 NAME 'pgpKeyInfo' SUP top STRUCTURAL MUST ( pgpCertID $ pgpKey ) MAY pgpUserID )
`;

export interface Slapd {
  readonly url: string;
  /** The same over TLS, with a certificate for 127.0.0.1. */
  readonly secureUrl: string;
  /** That certificate, as PEM. */
  readonly certificate: string;
  /** Entries as LDIF. */
  add(ldif: string): void;
  /** Changes as LDIF (RFC 2849). */
  modify(ldif: string): void;
  stop(): Promise<void>;
}

/** `more`: lines at the end of slapd.conf. */
export async function startSlapd(more: readonly string[] = []): Promise<Slapd> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-slapd-'));
  mkdirSync(join(folder, 'db'));
  writeFileSync(join(folder, 'pgp.schema'), PGP_SCHEMA);
  const schemas = ['core', 'cosine', 'inetorgperson'].map(
    (name) => `include /etc/ldap/schema/${name}.schema`,
  );
  const names = ['-subj', '/CN=127.0.0.1', '-addext', 'subjectAltName=IP:127.0.0.1'];
  const keyOptions = ['-newkey', 'rsa:2048', '-nodes', '-days', '2', '-keyout', 'tls.key', '-out', 'tls.pem'];
  execFileSync('openssl', ['req', '-x509', ...keyOptions, ...names], { cwd: folder, stdio: 'ignore' });
  const config = [
    ...schemas,
    `TLSCertificateFile ${folder}/tls.pem`,
    `TLSCertificateKeyFile ${folder}/tls.key`,
    `include ${folder}/pgp.schema`,
    `pidfile ${folder}/pid`,
    'modulepath /usr/lib/ldap',
    'moduleload back_mdb',
    'sizelimit 500',
    'database mdb',
    `suffix "${LDAP_BASE}"`,
    `rootdn "${LDAP_ADMIN.dn}"`,
    `rootpw ${LDAP_ADMIN.password}`,
    `directory ${folder}/db`,
    'maxsize 2147483648', // The file is sparse.
    'dbnosync',
    'index mail,pgpUserID eq',
    ...more,
  ];
  writeFileSync(join(folder, 'slapd.conf'), `${config.join('\n')}\n`);
  const port = await freePort();
  const securePort = await freePort();
  const url = `ldap://127.0.0.1:${port}`;
  const secureUrl = `ldaps://127.0.0.1:${securePort}`;
  const args = ['-h', `${url} ${secureUrl}`, '-f', join(folder, 'slapd.conf'), '-d', '0'];
  const child = spawn('/usr/sbin/slapd', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  child.stderr.on('data', (piece: Buffer) => {
    output += piece.toString();
  });
  await until(
    () => isListening({ host: '127.0.0.1', port }),
    STARTS_MS,
    () => `slapd does not answer: ${output}`,
  );
  const ldapCommand = (program: 'ldapadd' | 'ldapmodify') => (ldif: string) => {
    const { dn, password } = LDAP_ADMIN;
    execFileSync(program, ['-x', '-H', url, '-D', dn, '-w', password], {
      input: ldif,
      stdio: ['pipe', 'ignore', 'pipe'],
    });
  };
  const add = ldapCommand('ldapadd');
  add(`dn: ${LDAP_BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: partner\no: Partner\n`);
  return {
    url,
    secureUrl,
    certificate: readFileSync(join(folder, 'tls.pem'), 'utf8'),
    add,
    modify: ldapCommand('ldapmodify'),
    async stop() {
      const gone = new Promise((resolve) => child.once('exit', resolve));
      child.kill();
      await gone;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** A user with DER certificates. */
export function userLdif(name: string, mail: string, certificates: readonly Uint8Array[]): string {
  const values = certificates.map((der) => `userCertificate;binary:: ${Buffer.from(der).toString('base64')}`);
  const lines = [`dn: cn=${name},${LDAP_BASE}`, 'objectClass: inetOrgPerson', `cn: ${name}`, `sn: ${name}`];
  return `${[...lines, `mail: ${mail}`, ...values].join('\n')}\n\n`;
}
