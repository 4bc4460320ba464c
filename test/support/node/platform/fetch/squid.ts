/**
 * A real Squid on loopback, with Basic authentication and its default rule that allows CONNECT only to TLS ports. Its
 * resolver is scripted, and listening on port 53 needs root.
 */
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decode, encode } from 'dns-packet';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';

const PROXY_PASSWORD = 'canary: pass word';
const NXDOMAIN = 3;

export interface Squid {
  readonly proxy: { readonly url: string; readonly user: string; readonly passwordFile: string };
  /** Waits for a line of the access log: `METHOD URL STATUS USER`. */
  waitForLogLine(line: string): Promise<void>;
  log(): string;
  stop(): Promise<void>;
}

/** For this Squid, `www.*` is 127.0.0.1, and no other name exists. */
export async function squid(tlsPorts: readonly number[]): Promise<Squid> {
  const resolverAddress = `127.53.${randomInt(256)}.${randomInt(1, 255)}`;
  const resolver = createSocket('udp4', (packet, from) => {
    const { id, questions = [] } = decode(packet);
    const { name = '', type } = questions[0] ?? {};
    const flags = name.startsWith('www.') ? 0 : NXDOMAIN;
    const found = flags === 0 && type === 'A' ? [{ name, type, ttl: 60, data: '127.0.0.1' }] : [];
    resolver.send(
      encode({ type: 'response', id, flags, questions, answers: found }),
      from.port,
      from.address,
    );
  });
  await once(resolver.bind(53, resolverAddress), 'listening');

  const folder = mkdtempSync(join(tmpdir(), 'sealgate-squid-'));
  chmodSync(folder, 0o777); // Squid runs as its own user.
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    chmodSync(join(folder, name), 0o666);
    return join(folder, name);
  };
  const port = await freePort();
  const hash = execFileSync('openssl', ['passwd', '-apr1', PROXY_PASSWORD], { encoding: 'utf8' });
  const accessLog = file('access.log', '');
  const cacheLog = file('cache.log', '');
  const configuration = `
    http_port 127.0.0.1:${port}
    visible_hostname proxy.test
    dns_nameservers ${resolverAddress}
    pid_filename none
    pinger_enable off
    netdb_filename none
    max_filedescriptors 1024
    cache_log ${cacheLog}
    logformat short %rm %ru %>Hs %un
    access_log stdio:${accessLog} short
    auth_param basic program /usr/lib/squid/basic_ncsa_auth ${file('users', `sealgate:${hash}`)}
    acl users proxy_auth REQUIRED
    acl SSL_ports port 443 ${tlsPorts.join(' ')}
    acl denied dstdomain -n .denied.test
    http_access deny CONNECT !SSL_ports
    http_access deny denied
    http_access allow users
    http_access deny all
  `;
  const child = spawn(
    '/usr/sbin/squid',
    ['-N', '-n', `test${port}`, '-f', file('squid.conf', configuration)],
    {
      stdio: 'ignore',
    },
  );
  const ended = once(child, 'exit');
  await until(
    () => isListening({ host: '127.0.0.1', port }),
    60_000,
    () => readFileSync(cacheLog, 'utf8'),
  );
  const log = (): string => readFileSync(accessLog, 'utf8');
  return {
    proxy: {
      url: `http://127.0.0.1:${port}`,
      user: 'sealgate',
      passwordFile: file('password', `${PROXY_PASSWORD}\n`),
    },
    log,
    waitForLogLine: (line) => until(() => log().includes(line), 60_000, log),
    async stop() {
      child.kill('SIGINT'); // Without the 30-second grace period.
      await ended;
      resolver.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
