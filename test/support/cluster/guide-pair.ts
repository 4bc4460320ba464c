/**
 * Two machines as the Debian package leaves them, and their surroundings in docs/guides/high-availability.md: Postfix as
 * the mail server, and one SMTP server that stands for the smart host and all mailboxes. Call it inside
 * `describeInOwnNetwork`, with `HOSTS`.
 */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import { parse } from 'yaml';
import { mailCatcher } from '../gateway/mail-catcher.ts';
import { type Postfix, postconfLines, postfix } from '../node/mail/send/real-servers.ts';
import { subnet } from '../subnet.ts';
import { tlsServerFiles } from '../tls-server-files.ts';
import {
  type FinishedCommand,
  type GuideCommand,
  type GuideHooks,
  type GuideMachineName,
  readGuide,
  runGuide,
} from './guide-commands.ts';
import { type SubnetGateway, subnetGateway } from './subnet-gateway.ts';

export const PAIR_GUIDE = readGuide('docs/guides/high-availability.md');
export const SERVICE = 'secure.example.com';
export const HOSTS = {
  [SERVICE]: '192.0.2.10',
  'gateway-1.example.com': '192.0.2.11',
  'gateway-2.example.com': '192.0.2.12',
  'gateway-1': '192.0.2.11',
  'gateway-2': '192.0.2.12',
  'balancer.example.com': '192.0.2.20',
  'mail.example.com': '192.0.2.25',
  'smtp.provider.example': '192.0.2.25',
} as const;
export const SMART_HOST_PORT = 587;

export const toCidr = (host: keyof typeof HOSTS): string => `${HOSTS[host]}/24`;

export type Member = SubnetGateway & { readonly node: string; readonly hostname: string };
export type GuidePair = Awaited<ReturnType<typeof guidePair>>;

export interface PairOptions {
  /** Additional environment variables for each machine. */
  readonly env?: Partial<Record<GuideMachineName, Readonly<Record<string, string>>>>;
}

/** Replaces `TOKEN`. The guide must show the command that `cluster init` prints. */
export function fillInToken({ text }: GuideCommand, earlier: readonly FinishedCommand[]): string {
  if (!text.includes('TOKEN')) return text;
  const printed = earlier.flatMap(({ out }) => out.match(/^sealgate cluster join .*/m) ?? []).at(-1);
  assert.equal(printed?.replace(/SG1\.\S+/, 'TOKEN'), text);
  return printed;
}

/** `commands` are those that `cluster mail-settings` has printed. */
function startMailServer(commands: string): Promise<Postfix> {
  const [parameters, services] = postconfLines(commands);
  return postfix(
    [
      'inet_interfaces = all',
      'smtp_host_lookup = native', // There is no DNS.
      'relay_domains = example.com',
      `transport_maps = inline:{example.com=smtp:[127.0.0.1]:${SMART_HOST_PORT}}`,
      ...parameters,
    ],
    [
      `${HOSTS['mail.example.com']}:25 inet n - n - - smtpd`,
      'scache unix - - n - 1 scache',
      'showq unix n - n - - showq',
      ...services,
    ],
  );
}

export async function guidePair({ env }: PairOptions = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pair-'));
  const network = subnet();
  network.attach(toCidr('mail.example.com'));
  const mailboxes = await mailCatcher('0.0.0.0', SMART_HOST_PORT);
  const packaged = parse(readFileSync('deploy/debian/sealgate.yaml', 'utf8'));
  const [first, second] = (['gateway-1', 'gateway-2'] as const).map((node) => {
    const options = { hostname: node, env: env?.[node] };
    const gateway = subnetGateway(network.add(toCidr(node)), join(folder, node), packaged, options);
    return Object.assign(gateway, { node, hostname: `${node}.example.com` });
  }) as [Member, Member];
  const machines = { 'gateway-1': first, 'gateway-2': second };
  const tls = tlsServerFiles(folder, `DNS:${SERVICE}`);
  setDefaultCACertificates([readFileSync(tls.root, 'utf8')]);
  copyFileSync(tls.chain, join(first.folder, 'chain.pem'));
  copyFileSync(tls.key, join(first.folder, 'key.pem'));
  await Promise.all([first.powerOn(), second.powerOn()]);
  let mailServer: Postfix | undefined;

  return {
    first,
    second,
    /** For `runGuide`. */
    machines,
    network,
    mailboxes,
    folder,
    /** It runs once the guide has printed its settings. */
    mailServer: (): Postfix => mailServer ?? assert.fail('the mail server is not connected yet'),
    output: (): string =>
      [first, second].map((gateway) => `── ${gateway.node}\n${gateway.output().slice(-6000)}`).join('\n'),
    holders: () => [first, second].filter(({ machine }) => machine.has(toCidr(SERVICE))),
    /** Runs commands of the guide, and does what its text asks for. `hooks.before` gets the command with its token. */
    follow: (commands: readonly GuideCommand[], hooks: GuideHooks = {}): Promise<FinishedCommand[]> =>
      runGuide(commands, machines, {
        async before(command, earlier) {
          const text = fillInToken(command, earlier);
          return (await hooks.before?.({ ...command, text }, earlier)) ?? text;
        },
        async after(command) {
          if (command.text.includes('mail-settings --for postfix'))
            mailServer = await startMailServer(command.out);
          await hooks.after?.(command);
        },
      }),
    async remove(): Promise<void> {
      await Promise.all([first.powerOff(), second.powerOff(), mailServer?.stop()]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
