/** The mail servers around the containers: curl sends, Postfix's smtp-sink receives. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '#test/support/gateway/until.ts';
import type { ContainerNetwork, NetworkHost } from './container-network.ts';
import type { Ended } from './container-services.ts';

export const WAIT_MS = 180_000;

export function curl(from: NetworkHost, ...words: string[]): Ended {
  const program = ['curl', '-sS', '--noproxy', '*', '--max-time', '60'];
  return spawnSync('nsenter', [`--net=${from.path}`, ...program, ...words], { encoding: 'utf8' });
}

/**
 * Port 25 of `mailServer` is the internal mail server, and port 26 is the outbound relay. `describeFailure` is reported if a
 * message does not arrive.
 */
export function containerMail(
  network: ContainerNetwork,
  mailServer: NetworkHost,
  folder: string,
  describeFailure: () => string,
) {
  function startSinks(): ChildProcess[] {
    chmodSync(folder, 0o777);
    return [25, 26].map((port) => {
      const sink = ['smtp-sink', '-u', 'nobody', '-d', join(folder, `at-${port}-`)];
      const words = [`--net=${mailServer.path}`, ...sink, `${mailServer.address}:${port}`, '10'];
      return spawn('nsenter', words, { stdio: 'inherit' });
    });
  }

  function send(
    from: NetworkHost,
    gateway: string,
    direction: 'out' | 'in',
    subject: string,
    port = direction === 'out' ? 2525 : 25,
    text?: string,
  ): Ended {
    const users = ['alice@firm.example', 'carol@partner.example'];
    const [sender, recipient] = (direction === 'out' ? users : users.reverse()) as [string, string];
    const file = join(folder, 'mail.eml');
    writeFileSync(
      file,
      text ?? `From: ${sender}\r\nTo: ${recipient}\r\nSubject: ${subject}\r\n\r\nHello\r\n`,
    );
    const server = `smtp://${network.host(gateway).address}:${port}/mail.firm.example`;
    return curl(from, server, '--mail-from', sender, '--mail-rcpt', recipient, '-T', file);
  }

  async function arrived(port: number, subject: string): Promise<string> {
    const find = (): string | undefined =>
      readdirSync(folder)
        .filter((name) => name.startsWith(`at-${port}-`))
        .map((name) => readFileSync(join(folder, name), 'utf8'))
        .find((mail) => mail.includes(`Subject: ${subject}\n`) && mail.includes('Hello'));
    await until(() => find() !== undefined, WAIT_MS, describeFailure);
    return find()!;
  }

  return { startSinks, send, arrived };
}
