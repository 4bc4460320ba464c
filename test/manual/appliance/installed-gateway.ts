/** A Debian machine with a Sealgate package, and helpers for the tests that run on it. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '#test/support/gateway/until.ts';
import { type DebianMachine, debianMachine } from './debian-machine.ts';

const WAIT_MS = 180_000;
const SINK = 2600;
/** Production settings instead of demo mode: incoming mail for firm.example goes to the mail server on the same machine. */
export const REAL_MAIL = `hostname: gateway.example.org
data: /var/lib/sealgate
send:
  retryAfterMs: [1000]
  routes:
    - {domain: firm.example, host: 127.0.0.1, port: ${SINK}, tls: none}
`;

/** The output of mail-beside.mjs. */
export interface MailCounts {
  readonly accepted: number;
  readonly arrived: number;
  readonly twice: number;
  readonly refusedForGood: number;
  readonly triedAgain: number;
}

export interface InstalledGateway extends DebianMachine {
  install(file: string): string;
  write(path: string, text: string): void;
  /** The journal of all its services. */
  journal(): string;
  /** Waits until the command prints this. */
  waitForMatch(command: string, pattern: RegExp): Promise<void>;
  /** Waits until all processes respond. */
  ready(): Promise<void>;
  restart(settings?: string): Promise<void>;
  pidOf(service: string): string;
  /** Sends mail to this port until `end` is called. */
  mailFlows(port: number): Promise<{ end(): Promise<MailCounts> }>;
}

export async function installedGateway(
  options: Parameters<typeof debianMachine>[0] = {},
): Promise<InstalledGateway> {
  const machine = await debianMachine(options);
  const { run, folder } = machine;
  const journal = (): string => run(`journalctl -u 'sealgate*' -o cat || true`);
  const write = (path: string, text: string): void => writeFileSync(join(folder, path), text);
  async function waitForOutput(command: string, condition: (output: string) => boolean): Promise<void> {
    let output = '';
    const isConditionMet = (): boolean => {
      output = run(`{ ${command}; } 2>&1 || true`);
      return condition(output);
    };
    await until(isConditionMet, WAIT_MS, () => `${command}\n${output}\n${journal().slice(-4000)}`);
  }
  const waitForMatch: InstalledGateway['waitForMatch'] = (command, pattern) =>
    waitForOutput(command, (output) => pattern.test(output));
  const isReady = (status: string): boolean => {
    const [, rows = ''] = /^process +state\n(.*?)^log /ms.exec(status) ?? [];
    return /accepts changes/.test(status) && rows !== '' && /^(\w+ +ready\n)+$/.test(rows);
  };
  const ready = (): Promise<void> => waitForOutput('sealgate status', isReady);
  return {
    ...machine,
    journal,
    write,
    waitForMatch: waitForMatch,
    ready,
    install(file) {
      copyFileSync(file, join(folder, 'root/sealgate.deb'));
      return run('DEBIAN_FRONTEND=noninteractive dpkg -i --force-confold /root/sealgate.deb 2>&1');
    },
    async restart(settings) {
      if (settings !== undefined) write('etc/sealgate/sealgate.yaml', settings);
      run('systemctl restart sealgate');
      await ready();
    },
    pidOf: (service) => run(`systemctl show -P MainPID ${service}`).trim(),
    async mailFlows(port) {
      copyFileSync('test/manual/appliance/mail-beside.mjs', join(folder, 'root/mail-beside.mjs'));
      // Use a copy, because an upgrade replaces the package's own.
      run(
        'rm -f /root/stop /root/stop.begun; cp /usr/lib/sealgate/node_modules/node-linux-*/bin/node /root/node',
      );
      const mails = machine.start(`/root/node /root/mail-beside.mjs ${port} ${SINK} /root/stop`);
      await waitForMatch('ls /root', /stop\.begun/);
      return {
        async end() {
          run('touch /root/stop');
          return JSON.parse(await mails.output());
        },
      };
    },
  };
}
