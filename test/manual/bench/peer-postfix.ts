/**
 * Postfix as a peer: as Debian ships it in front of the sink, and on further ports with content filters.
 *
 * A filter is the simple one of Postfix's FILTER_README: pipe(8), 8 at a time, a temporary file, the program,
 * `sendmail` back in. It runs as `nobody`, so postdrop is a copy without set-gid and the maildrop is open to all.
 * Needs root, as Postfix does.
 */

import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '#test/support/free-port.ts';
import type { MailAuthority } from './mail-authority.ts';
import { POSTFIX_ENV, waitUntilListening } from './mail-load.ts';
import type { Peer } from './peer-haraka.ts';

const FILTERS_MAX = 8;

const SERVICES = `
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
verify unix - - n - 1 verify
flush unix n - n 1000? 0 flush
proxymap unix - - n - - proxymap
proxywrite unix - - n - 1 proxymap
smtp unix - - n - - smtp
relay unix - - n - - smtp
error unix - - n - - error
retry unix - - n - - error
discard unix - - n - - discard
local unix - n n - - local
virtual unix - n n - - virtual
lmtp unix - - n - - lmtp
anvil unix - - n - 1 anvil
scache unix - - n - 1 scache
postlog unix-dgram n - n - 1 postlogd
`;

const getId = (flag: string, user: string): number =>
  Number(execFileSync('id', [flag, user], { encoding: 'utf8' }));

export interface PostfixPeer extends Peer {
  /** By the filter's name. */
  readonly filterPorts: Readonly<Record<string, number>>;
}

/** Debian's settings for opportunistic TLS on both hops, with the certificate that `ca.server()` has made. */
export const tlsSettings = (ca: MailAuthority): string => `smtpd_tls_cert_file = ${ca.pathTo('server.pem')}
smtpd_tls_key_file = ${ca.pathTo('server.key')}
smtpd_tls_security_level = may
smtp_tls_security_level = may
smtp_tls_session_cache_database = btree:$data_directory/smtp_scache
`;

/**
 * Each of `filters` reads a message on standard input (the file `in.$$`) and writes the result to standard output. `$2` is
 * the sender, and `$4` the recipient. `settings` are further lines of main.cf.
 */
export async function postfixPeer(
  sinkPort: number,
  filters: Record<string, string> = {},
  settings = '',
): Promise<PostfixPeer> {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-bench-postfix-'));
  chmodSync(root, 0o755);
  const pathTo = (name: string): string => join(root, name);
  for (const name of ['config', 'queue', 'data', 'bin', 'filter', 'client']) mkdirSync(pathTo(name));
  chownSync(pathTo('data'), getId('-u', 'postfix'), getId('-g', 'postfix'));
  chownSync(pathTo('filter'), getId('-u', 'nobody'), getId('-g', 'nobody'));
  const port = await freePort();
  copyFileSync('/usr/sbin/postdrop', pathTo('bin/postdrop'));
  chmodSync(pathTo('bin/postdrop'), 0o755);
  const main = `compatibility_level = 3.6
queue_directory = ${pathTo('queue')}
data_directory = ${pathTo('data')}
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
myhostname = mx.postfix.example
mydestination =
mynetworks = 127.0.0.0/8
relayhost = [127.0.0.1]:${sinkPort}
alias_maps =
maillog_file = ${pathTo('mail.log')}
maillog_file_prefixes = ${root}
smtpd_forbid_bare_newline_exclusions =
message_size_limit = 0
mailbox_size_limit = 0
${settings}${Object.keys(filters)
  .map((name) => `${name}_destination_concurrency_limit = ${FILTERS_MAX}\n`)
  .join('')}`;
  writeFileSync(pathTo('config/main.cf'), main);
  writeFileSync(pathTo('client/main.cf'), `${main}command_directory = ${pathTo('bin')}\n`); // Only for sendmail.
  const filterPorts: Record<string, number> = {};
  let master = `127.0.0.1:${port} inet n - n - - smtpd\npickup unix n - n 60 1 pickup -o content_filter=${SERVICES}`;
  for (const [name, filter] of Object.entries(filters)) {
    filterPorts[name] = await freePort();
    master += `127.0.0.1:${filterPorts[name]} inet n - n - - smtpd -o content_filter=${name}:dummy
${name} unix - n n - ${FILTERS_MAX} pipe flags=Rq user=nobody argv=${pathTo(`${name}.sh`)} -f \${sender} -- \${recipient}
`;
    const script = `#!/bin/sh
cd ${pathTo('filter')} || exit 75
trap "rm -f in.$$ out.$$" 0 1 2 3 15
cat > in.$$ || exit 75
{ ${filter}; } < in.$$ > out.$$ || exit 75
MAIL_CONFIG=${pathTo('client')} /usr/sbin/sendmail -G -i "$@" < out.$$
`;
    writeFileSync(pathTo(`${name}.sh`), script);
    chmodSync(pathTo(`${name}.sh`), 0o755);
  }
  writeFileSync(pathTo('config/master.cf'), master);
  execFileSync('postfix', ['-c', pathTo('config'), 'start'], { env: POSTFIX_ENV, stdio: 'ignore' });
  const stop = (): void => {
    process.off('exit', stop);
    execFileSync('postfix', ['-c', pathTo('config'), 'stop'], { env: POSTFIX_ENV, stdio: 'ignore' });
    rmSync(root, { recursive: true, force: true });
  };
  process.once('exit', stop); // As a daemon, it would outlive an interrupted run.
  for (const [name, mode] of [
    ['queue/maildrop', 0o1777],
    ['queue/public', 0o755],
  ] as const)
    chmodSync(pathTo(name), mode);
  await waitUntilListening(port, 'Postfix');
  return {
    port,
    filterPorts,
    pid: Number(readFileSync(pathTo('queue/pid/master.pid'), 'latin1')),
    [Symbol.asyncDispose]: async () => stop(),
  };
}
