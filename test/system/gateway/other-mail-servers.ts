/**
 * The real Exim and OpenSMTPD as relays, from the packages that the test runner unpacks. Both need root.
 *
 * Their users and paths are compiled in, so each runs in a mount namespace of its own that provides them.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { selfSigned } from '#test/support/node/mail/receive/self-signed.ts';

const START_MS = 60_000;
const USERS = ['Debian-exim', 'opensmtpd', 'opensmtpq'];
const FIRST_ID = 64_900;

/** Mail for `domain` goes to this port on the loopback. */
export interface RelayRoute {
  readonly domain: string;
  readonly port: number;
  /** True: STARTTLS is required. False: it is never used. */
  readonly tls: boolean;
}

export interface Relay {
  /** Offers STARTTLS. */
  readonly port: number;
  log(): string;
  /** How many messages the next hop has confirmed, according to the log. */
  confirmed(): number;
  stop(): Promise<void>;
}

interface Setup {
  readonly folder: string;
  readonly port: number;
  readonly tlsCertificate: string;
  readonly tlsKey: string;
}

export function exim(routes: readonly RelayRoute[]): Promise<Relay> {
  const config = ({ folder, port, tlsCertificate, tlsKey }: Setup): string => `
primary_hostname = exim.example
local_interfaces = <; [127.0.0.1]:${port}
spool_directory = /var/spool/exim4
log_file_path = ${folder}/%slog
pid_file_path = /run/exim.pid
keep_environment =
deliver_drop_privilege = true
tls_certificate = ${tlsCertificate}
tls_privatekey = ${tlsKey}
acl_smtp_rcpt = accept
begin routers
${routes.map(eximRouter).join('')}
begin transports
with_tls:
  driver = smtp
  allow_localhost
  hosts_require_tls = *
without_tls:
  driver = smtp
  allow_localhost
  hosts_avoid_tls = *
`;
  const start = './program -C "$PWD/config" -bdf';
  return relay('exim4-daemon-light/usr/sbin/exim4', config, start, / => /g);
}

const eximRouter = ({ domain, port, tls }: RelayRoute, index: number): string => `
route_${index}:
  driver = manualroute
  route_list = ${domain} 127.0.0.1::${port}
  self = send
  transport = ${tls ? 'with_tls' : 'without_tls'}
`;

export function openSmtpd(routes: readonly RelayRoute[]): Promise<Relay> {
  const config = ({ port, tlsCertificate, tlsKey }: Setup): string => `
pki own cert "${tlsCertificate}"
pki own key "${tlsKey}"
listen on 127.0.0.1 port ${port} tls pki own hostname opensmtpd.example
${routes.map(openSmtpdAction).join('')}`;
  const start =
    'chmod 600 key.pem && mkdir -p /var/lib/opensmtpd/empty && "$PWD/program" -d -f "$PWD/config" 2>mainlog';
  return relay('opensmtpd/usr/sbin/smtpd', config, start, / mta delivery .* result="Ok"/g);
}

const openSmtpdAction = ({ domain, port, tls }: RelayRoute): string => `
action "${domain}" relay helo opensmtpd.example host ${tls ? `smtp+tls://127.0.0.1:${port} tls no-verify` : `smtp+notls://127.0.0.1:${port}`}
match from any for domain "${domain}" action "${domain}"
`;

async function relay(
  program: string,
  config: (setup: Setup) => string,
  start: string,
  delivery: RegExp,
): Promise<Relay> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-relay-'));
  const port = await freePort();
  const files = selfSigned(folder);
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  const withUsers = (file: string, line: (name: string, id: number) => string): string =>
    readFileSync(file, 'utf8') + USERS.map((name, i) => `${line(name, FIRST_ID + i)}\n`).join('');
  copyFileSync(join('.build', program), join(folder, 'program'));
  write('config', config({ folder, port, ...files }));
  write(
    'passwd',
    withUsers('/etc/passwd', (name, id) => `${name}:x:${id}:${id}::/var/lib/opensmtpd/empty:/bin/false`),
  );
  write(
    'group',
    withUsers('/etc/group', (name, id) => `${name}:x:${id}:`),
  );
  write('mainlog', '');
  const modes = { '.': 0o755, program: 0o755, config: 0o644, 'key.pem': 0o644, mainlog: 0o666 };
  for (const [name, mode] of Object.entries(modes)) chmodSync(join(folder, name), mode);
  const script = [
    'mount --bind passwd /etc/passwd',
    'mount --bind group /etc/group',
    'for folder in /run /var/lib /var/spool; do mount -t tmpfs -o mode=755 tmpfs $folder; done',
    'install -d -o Debian-exim /var/spool/exim4',
    start,
    'exit',
  ].join(' && ');
  // Every process of the server ends with the shell. The shell stays, because a process that changes its user escapes --kill-child.
  const namespaces = ['--mount', '--pid', '--kill-child', '--mount-proc'];
  const child = spawn('unshare', [...namespaces, 'sh', '-ec', script], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(child, 'exit');
  let errors = '';
  child.stderr.on('data', (piece: Buffer) => {
    errors += piece.toString();
  });
  const log = (): string => errors + readFileSync(join(folder, 'mainlog'), 'utf8');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true, force: true });
  };
  const hasStarted = async (): Promise<boolean> => {
    const smtp = await RawSmtpClient.connectAndGreet(port).catch(() => null);
    smtp?.close();
    return smtp !== null || child.exitCode !== null;
  };
  try {
    await until(hasStarted, START_MS, log);
    if (child.exitCode !== null) throw new Error(`${program} has ended: ${log()}`);
  } catch (error) {
    await stop();
    throw error;
  }
  return { port, log, confirmed: () => log().match(delivery)?.length ?? 0, stop };
}
