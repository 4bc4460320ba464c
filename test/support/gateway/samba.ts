/**
 * Samba as an Active Directory domain controller, on its own loopback address because its ports are fixed. Needs root.
 *
 * Provisioning a domain takes about ten seconds, so it is done once, in `.build/`, and copied for each start.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { until } from './until.ts';

const STARTS_MS = 60_000;
export const AD_BASE = 'DC=ad,DC=example';
export const AD_ADMIN = { dn: 'administrator@ad.example', password: 'Passw0rd-of-tests' };

/** Writes entries from standard input in one transaction while the server is stopped, which is ten times faster than LDAP. */
const ADD_LDIF = `
import sys
from samba.auth import system_session
from samba.param import LoadParm
from samba.samdb import SamDB
settings = LoadParm()
settings.load(sys.argv[1])
db = SamDB(url=sys.argv[2], session_info=system_session(), lp=settings)
db.transaction_start()
db.add_ldif(sys.stdin.read())
db.transaction_commit()
`;

export interface Samba {
  readonly url: string;
  readonly secureUrl: string;
  /** Over TLS. */
  readonly globalCatalogue: string;
  /** Its certificate, as PEM. */
  readonly certificate: string;
  stop(): Promise<void>;
}

/** `ldif`: entries in addition to those of a new domain. */
export async function startSamba(ldif: string): Promise<Samba> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-samba-'));
  cpSync(newDomain(), folder, { recursive: true });
  const address = `127.${randomInt(64, 128)}.${randomInt(256)}.${randomInt(1, 255)}`;
  const names = ['-subj', `/CN=${address}`, '-addext', `subjectAltName=IP:${address}`];
  const keyOptions = ['-newkey', 'rsa:2048', '-nodes', '-days', '2', '-keyout', 'tls.key', '-out', 'tls.pem'];
  execFileSync('openssl', ['req', '-x509', ...keyOptions, ...names], { cwd: folder, stdio: 'ignore' });
  const settings = join(folder, 'smb.conf');
  writeFileSync(settings, smbConf(folder, address));
  for (const name of ['cache', 'pid', 'ncalrpc']) mkdirSync(join(folder, name), { recursive: true });
  execFileSync('/usr/bin/python3', ['-c', ADD_LDIF, settings, join(folder, 'private/sam.ldb')], {
    input: ldif,
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  // It exits when its standard input closes, and so with the test.
  const child = spawn('/usr/sbin/samba', ['-i', '-M', 'single', '-s', settings], {
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (piece: Buffer) => {
      output += piece.toString();
    });
  await until(
    () => isListening({ host: address, port: 636 }),
    STARTS_MS,
    () => `Samba does not answer: ${output}`,
  );
  return {
    url: `ldap://${address}`,
    secureUrl: `ldaps://${address}`,
    globalCatalogue: `ldaps://${address}:3269`,
    certificate: readFileSync(join(folder, 'tls.pem'), 'utf8'),
    async stop() {
      const gone = new Promise((done) => child.once('exit', done));
      child.kill();
      await gone;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** The folder of a pristine domain. */
function newDomain(): string {
  const version = execFileSync('/usr/sbin/samba', ['--version'], { encoding: 'utf8' }).trim();
  const cached = resolve('.build', version.replace(/[^\w.]+/g, '-').toLowerCase());
  if (existsSync(cached)) return cached;
  mkdirSync('.build', { recursive: true });
  const folder = mkdtempSync(resolve('.build', 'new-domain-'));
  const named = ['--realm=AD.EXAMPLE', '--domain=ADEX', '--host-name=dc1', '--host-ip=127.0.0.1'];
  const kind = ['--server-role=dc', '--dns-backend=NONE', `--adminpass=${AD_ADMIN.password}`];
  const location = [`--targetdir=${folder}`, '--option=interfaces=lo', '--option=bind interfaces only=yes'];
  execFileSync('/usr/bin/samba-tool', ['domain', 'provision', ...named, ...kind, ...location], {
    stdio: 'pipe',
  });
  try {
    renameSync(folder, cached);
  } catch (error) {
    if (!existsSync(cached)) throw error;
    rmSync(folder, { recursive: true }); // Another test got there first.
  }
  return cached;
}

const smbConf = (folder: string, address: string): string => `[global]
realm = AD.EXAMPLE
workgroup = ADEX
netbios name = DC1
server role = active directory domain controller
server services = ldap
interfaces = ${address}/8
bind interfaces only = yes
tls keyfile = ${folder}/tls.key
tls certfile = ${folder}/tls.pem
tls cafile =
private dir = ${folder}/private
state directory = ${folder}/state
lock directory = ${folder}
cache directory = ${folder}/cache
pid directory = ${folder}/pid
ncalrpc dir = ${folder}/ncalrpc
`;
