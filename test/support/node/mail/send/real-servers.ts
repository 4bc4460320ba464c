/** Postfix's smtp-sink and Postfix itself as next hops, on free ports and in their own folders. */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '#test/support/free-port.ts';
import { waitUntil } from './running-send.ts';

const ENV = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
const GREETING_MS = 5_000;

async function waitForGreeting(port: number, name: string): Promise<void> {
  await waitUntil(
    () =>
      new Promise((resolve) => {
        const socket = connect({ port, host: '127.0.0.1', timeout: GREETING_MS });
        socket.once('data', () => resolve(true));
        socket.once('close', () => resolve(false));
        for (const event of ['data', 'timeout', 'error']) socket.once(event, () => socket.destroy());
      }),
    name,
  );
}

export interface RealServer {
  readonly port: number;
  stop(): Promise<void>;
}

/** Accepts everything and keeps nothing. */
export async function smtpSink(): Promise<RealServer> {
  const port = await freePort();
  const user = process.getuid?.() === 0 ? ['-u', 'nobody'] : [];
  const child: ChildProcess = spawn('smtp-sink', [...user, `127.0.0.1:${port}`, '100'], {
    env: ENV,
    stdio: 'ignore',
  });
  const ended = new Promise((resolve) => child.once('exit', resolve));
  await waitForGreeting(port, 'smtp-sink');
  return {
    port,
    async stop() {
      child.kill();
      await ended;
    },
  };
}

export interface Postfix extends RealServer {
  /** Submits a message with the sendmail command. */
  sendmail(from: string, to: string, message: string): void;
  /** Replaces settings while it runs. */
  set(...settings: string[]): void;
  /** Stops it for a while; its queue stays. */
  halt(): void;
  resume(): void;
  /** What was delivered, as files. */
  delivered(): string[];
  /** The number of deferred messages. */
  deferred(): number;
  /** Retries them now. */
  flush(): void;
}

/**
 * The last value of each parameter. Every daemon warns about a repeated one, and postlogd sends that warning to its own
 * socket before it reads from it: if the others have filled the socket by then, Postfix hangs.
 */
function mainCf(lines: readonly string[]): string {
  const parameters = lines.join('\n').split(/\n(?=\S)/);
  return `${[...new Map(parameters.map((text) => [/^\w+/.exec(text)?.[0] ?? text, text])).values()].join('\n')}\n`;
}

/** The lines that these `postconf` commands put into main.cf and master.cf. */
export const postconfLines = (commands: string): [settings: string[], services: string[]] => [
  [...commands.matchAll(/^postconf -e '(.*)'$/gm)].map(([, line]) => line!),
  [...commands.matchAll(/^postconf -M '\S+ = (.*)'$/gm)].map(([, line]) => line!),
];

/**
 * A complete Postfix that delivers `*@postfix.example` into a maildir. Needs root, as Postfix does. `services`: lines
 * for master.cf.
 */
export async function postfix(
  settings: readonly string[] = [],
  services: readonly string[] = [],
): Promise<Postfix> {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-postfix-'));
  execFileSync('chmod', ['755', root]);
  const [config, queue, data, mail] = ['config', 'queue', 'data', 'mail'].map((name) => join(root, name)) as [
    string,
    string,
    string,
    string,
  ];
  for (const folder of [config, queue, data, mail]) mkdirSync(folder);
  const lookUpId = (flag: string, user: string): number =>
    Number(execFileSync('id', [flag, user], { encoding: 'utf8' }));
  const uid = lookUpId('-u', 'postfix');
  const gid = lookUpId('-g', 'postfix');
  chownSync(data, uid, gid);
  chownSync(mail, uid, gid);
  const port = await freePort();
  writeFileSync(
    join(config, 'main.cf'),
    mainCf([
      'compatibility_level = 3.6',
      `queue_directory = ${queue}`,
      `data_directory = ${data}`,
      'inet_interfaces = 127.0.0.1',
      'inet_protocols = ipv4',
      'myhostname = mx.postfix.example',
      'mydestination =',
      'mynetworks = 127.0.0.0/8',
      'virtual_mailbox_domains = postfix.example',
      `virtual_mailbox_base = ${mail}`,
      'virtual_mailbox_maps = static:box/',
      'virtual_minimum_uid = 1',
      `virtual_uid_maps = static:${uid}`,
      `virtual_gid_maps = static:${gid}`,
      'alias_maps =',
      'maillog_file = /dev/null',
      'maillog_file_prefixes = /dev',
      'smtpd_forbid_bare_newline = yes',
      'smtpd_forbid_bare_newline_exclusions =',
      ...settings,
    ]),
  );
  writeFileSync(
    join(config, 'master.cf'),
    [
      `127.0.0.1:${port} inet n - n - - smtpd`,
      'tlsmgr unix - - n 1000 1 tlsmgr',
      'pickup unix n - n 60 1 pickup',
      'cleanup unix n - n - 0 cleanup',
      'qmgr unix n - n 300 1 qmgr',
      'rewrite unix - - n - - trivial-rewrite',
      'bounce unix - - n - 0 bounce',
      'defer unix - - n - 0 bounce',
      'trace unix - - n - 0 bounce',
      'verify unix - - n - 1 verify',
      'proxymap unix - - n - - proxymap',
      'error unix - - n - - error',
      'retry unix - - n - - error',
      'discard unix - - n - - discard',
      'virtual unix - n n - - virtual',
      'smtp unix - - n - - smtp',
      'anvil unix - - n - 1 anvil',
      'postlog unix-dgram n - n - 1 postlogd',
      ...services,
      '',
    ].join('\n'),
  );
  execFileSync('postfix', ['-c', config, 'start'], { env: ENV, stdio: 'ignore' });
  await waitForGreeting(port, 'postfix');
  const box = join(mail, 'box', 'new');
  return {
    port,
    delivered() {
      try {
        return readdirSync(box).map((name) => readFileSync(join(box, name), 'latin1'));
      } catch {
        return [];
      }
    },
    deferred: () =>
      readdirSync(join(queue, 'deferred'), { recursive: true }).filter((name) =>
        /[0-9A-F]{6,}$/i.test(String(name)),
      ).length,
    sendmail(from, to, message) {
      execFileSync('sendmail', ['-C', config, '-f', from, to], { env: ENV, input: message });
    },
    flush() {
      execFileSync('postqueue', ['-c', config, '-f'], { env: ENV, stdio: 'ignore' });
    },
    set(...settings) {
      execFileSync('postconf', ['-c', config, '-e', ...settings], { env: ENV });
      execFileSync('postfix', ['-c', config, 'reload'], { env: ENV, stdio: 'ignore' });
    },
    halt: () => void execFileSync('postfix', ['-c', config, 'stop'], { env: ENV, stdio: 'ignore' }),
    resume: () => void execFileSync('postfix', ['-c', config, 'start'], { env: ENV, stdio: 'ignore' }),
    async stop() {
      execFileSync('postfix', ['-c', config, 'stop'], { env: ENV, stdio: 'ignore' });
      rmSync(root, { recursive: true, force: true });
    },
  };
}
