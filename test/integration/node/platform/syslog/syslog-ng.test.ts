/** Sending to a real syslog-ng, which by default requires a client certificate. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, it } from 'node:test';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { openSyslog } from '#node/platform/syslog/syslog-connection.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { tlsServerFiles } from '#test/support/tls-server-files.ts';

const TIMEOUT_MS = 60_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-syslog-ng-'));
const pathTo = (name: string): string => join(folder, name);
const files = tlsServerFiles(folder);
const [tcpPort, tlsPort] = await Promise.all([freePort(), freePort()]);
let stop = async (): Promise<unknown> => null;

before(async () => {
  const certificates = `key-file("${files.key}") cert-file("${files.chain}") ca-file("${files.root}")`;
  writeFileSync(
    pathTo('conf'),
    `@version: 3.38
    log {
      source { syslog(ip("127.0.0.1") port(${tcpPort})); syslog(ip("127.0.0.1") port(${tlsPort}) transport("tls") tls(${certificates})); };
      destination { file("${pathTo('received')}" template("$FACILITY.$LEVEL $PROGRAM $MSGID $MESSAGE\\n")); };
    };`,
  );
  const root = resolve('.build/syslog-ng-core/usr');
  const libraries = join(root, 'lib/syslog-ng');
  const modules = join(libraries, readdirSync(libraries).find((name) => /^\d/.test(name)) ?? '');
  const stateArgs = [
    '-f',
    pathTo('conf'),
    '-R',
    pathTo('persist'),
    '-p',
    pathTo('pid'),
    '-c',
    pathTo('control'),
  ];
  const server = spawn(
    join(root, 'sbin/syslog-ng'),
    ['-F', '--no-caps', '--module-path', modules, ...stateArgs],
    {
      env: { LD_LIBRARY_PATH: libraries },
      stdio: 'ignore',
    },
  );
  const exited = once(server, 'exit');
  stop = async () => server.kill('SIGKILL') && exited;
  for (const port of [tcpPort, tlsPort])
    await until(
      () => isListening({ host: '127.0.0.1', port }),
      TIMEOUT_MS,
      () => 'syslog-ng does not listen',
    );
});
after(async () => {
  await stop();
  rmSync(folder, { recursive: true, force: true });
});

async function send(address: string, text: string, logs: object): Promise<void> {
  const link = await openSyslog(parseSyslogAddress(address)!, settingsSchema.parse({ logs }));
  try {
    await link.send([{ severity: 2, atMs: Date.now(), kind: 'alarm', text }]);
    await link.end();
  } finally {
    link.destroy();
  }
}

const readReceived = (): string => readTextIfExists(pathTo('received')) ?? '';

it('delivers to a syslog() source over TCP, and over TLS with a client certificate', async () => {
  await send(`tcp://127.0.0.1:${tcpPort}`, 'plain', {});
  const logs = { tlsCaFile: files.root, tlsCertificate: files.chain, tlsKey: files.key };
  await send(`tls://127.0.0.1:${tlsPort}`, 'secured', logs);
  for (const text of ['plain', 'secured'])
    await until(
      () => readReceived().includes(`mail.crit sealgate alarm ${text}\n`),
      TIMEOUT_MS,
      readReceived,
    );
});

it('fails if the server rejects the connection for lack of a client certificate', async () => {
  await assert.rejects(
    send(`tls://127.0.0.1:${tlsPort}`, 'anonymous', { tlsCaFile: files.root }),
    /rejected the TLS connection \(certificate required\).*logs\.tlsCertificate/,
  );
});
