/** A real rsyslog in a scratch folder, on free loopback ports and its own socket. It records how it parsed each message. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { freePort } from '../free-port.ts';
import { until } from './until.ts';

const WAIT_MS = 120_000;

export interface SyslogMessage {
  /** Such as `mail.warning`. */
  readonly priority: string;
  /** 1 means RFC 5424. */
  readonly version: string;
  readonly app: string;
  readonly id: string;
  readonly text: string;
}

export type Rsyslog = Awaited<ReturnType<typeof rsyslog>>;

/** Not started yet. */
export async function rsyslog() {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-rsyslog-'));
  const pathTo = (name: string): string => join(folder, name);
  const [udp, tcp, tls] = await Promise.all([freePort(), freePort(), freePort()]);
  const key = [
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:P-256',
    '-nodes',
    '-keyout',
    pathTo('key.pem'),
  ];
  const names = ['-subj', '/CN=logs', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', ['req', '-x509', ...key, ...names, '-out', pathTo('cert.pem')], {
    stdio: 'ignore',
  });
  const lines = [
    `global(workDirectory="${folder}" DefaultNetstreamDriverCAFile="${pathTo('cert.pem')}"`,
    `  DefaultNetstreamDriverCertFile="${pathTo('cert.pem')}" DefaultNetstreamDriverKeyFile="${pathTo('key.pem')}")`,
    'module(load="imudp") module(load="imptcp") module(load="imuxsock" SysSock.Use="off")',
    'module(load="imtcp" StreamDriver.Name="gtls" StreamDriver.Mode="1" StreamDriver.AuthMode="anon")',
    `input(type="imudp" address="127.0.0.1" port="${udp}")`,
    `input(type="imptcp" address="127.0.0.1" port="${tcp}")`,
    `input(type="imtcp" address="127.0.0.1" port="${tls}")`,
    `input(type="imuxsock" socket="${pathTo('log')}")`,
    'template(name="read" type="string" string="%pri-text% %protocol-version% %app-name% %msgid% %msg%\\n")',
    `action(type="omfile" file="${pathTo('heard')}" template="read")`,
  ];
  writeFileSync(pathTo('conf'), lines.join('\n'));
  let stop = async (): Promise<void> => {};
  const listReceived = (): SyslogMessage[] =>
    [...(readTextIfExists(pathTo('heard')) ?? '').matchAll(/^(\S+) (\S+) (\S+) (\S+) +(.*)\n/gm)].map(
      ([, priority = '', version = '', app = '', id = '', text = '']) => ({
        priority,
        version,
        app,
        id,
        text,
      }),
    );
  const addresses = {
    udp: `udp://127.0.0.1:${udp}`,
    tcp: `tcp://127.0.0.1:${tcp}`,
    tls: `tls://127.0.0.1:${tls}`,
  };
  return {
    addresses: { ...addresses, unix: `unix:${pathTo('log')}` },
    caFile: pathTo('cert.pem'),
    heard: listReceived,
    async start(): Promise<void> {
      const child = spawn('/usr/sbin/rsyslogd', ['-n', '-f', pathTo('conf'), '-i', pathTo('pid')], {
        stdio: 'ignore',
      });
      const gone = once(child, 'exit');
      stop = async () => void (child.kill('SIGKILL') && (await gone));
      const isReady = async (): Promise<boolean> =>
        existsSync(pathTo('log')) &&
        (await isListening({ host: '127.0.0.1', port: tcp })) &&
        isListening({ host: '127.0.0.1', port: tls });
      await until(isReady, WAIT_MS, () => 'rsyslog does not listen');
    },
    /** Waits for a message from the gateway whose text contains all of these. */
    async message(...words: string[]): Promise<SyslogMessage> {
      const find = () =>
        listReceived().find(
          ({ app, text }) => app === 'sealgate' && words.every((word) => text.includes(word)),
        );
      await until(
        () => find() !== undefined,
        WAIT_MS,
        () => `no ${words} in ${JSON.stringify(listReceived())}`,
      );
      return find() as SyslogMessage;
    },
    async remove(): Promise<void> {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
