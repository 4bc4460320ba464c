/**
 * The pair of docs/guides/high-availability.md, set up with the guide's commands, and its surroundings: Postfix as the
 * mail server, HAProxy beside the virtual IP address, a webmail server, and one SMTP server that stands for all
 * mailboxes. Call it inside `describeInOwnNetwork`.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { mailCatcher } from '../gateway/mail-catcher.ts';
import { until } from '../gateway/until.ts';
import { runHaproxy } from '../haproxy.ts';
import { postconfLines, postfix } from '../node/mail/send/real-servers.ts';
import { subnet } from '../subnet.ts';
import { tlsServerFiles } from '../tls-server-files.ts';
import type { GuideMachineName } from './guide-commands.ts';
import { type SubnetGateway, subnetGateway } from './subnet-gateway.ts';

export const SERVICE = 'secure.example.com';
export const HOSTS = {
  [SERVICE]: '192.0.2.10',
  'gateway-1.example.com': '192.0.2.11',
  'gateway-2.example.com': '192.0.2.12',
  'balancer.example.com': '192.0.2.20',
  'mail.example.com': '192.0.2.25',
  'webmail.example.com': '192.0.2.80',
} as const;
export const WEBMAIL_URL = 'http://webmail.example.com:8445';
/** Mail for `late.example` is routed here, where nothing listens unless a test does. */
export const LATE_PORT = 2600;

const SMART_HOST_PORT = 2587;
const SETTLE_MS = 240_000;
const REASON = ['--reason', 'high availability'];
const toCidr = (host: keyof typeof HOSTS): string => `${HOSTS[host]}/24`;

export type HaPair = Awaited<ReturnType<typeof haPair>>;

export interface PairOptions {
  /** Additional environment variables for each machine. */
  readonly env?: Partial<Record<GuideMachineName, Readonly<Record<string, string>>>>;
}

export async function haPair(rules: RuleSet['rules'], { env }: PairOptions = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-pair-'));
  const network = subnet();
  network.attach(toCidr('mail.example.com'));
  const mailboxes = await mailCatcher('0.0.0.0', SMART_HOST_PORT);
  const [first, second] = (['gateway-1', 'gateway-2'] as const).map((node) => {
    const hostname = `${node}.example.com` as const;
    const cluster = {
      peer: { address: HOSTS[hostname], advertise: `${hostname}:2528` },
      etcd: { address: HOSTS[hostname], advertiseHost: hostname },
    };
    const settings = { node, hostname, cluster, ...(node === 'gateway-1' && { tryOut: true }) };
    return Object.assign(
      subnetGateway(network.add(toCidr(hostname)), join(folder, node), settings, {
        hostname: node,
        env: env?.[node],
      }),
      {
        node,
        hostname,
      },
    );
  }) as [Member, Member];
  const webmail = subnetGateway(
    network.add(toCidr('webmail.example.com')),
    join(folder, 'webmail'),
    {
      hostname: 'webmail.example.com',
      webmail: { address: '0.0.0.0', linkAddress: '0.0.0.0', freeBytesMin: 0 },
    },
    { hostname: 'webmail' },
  );
  const output = (): string =>
    [first, second].map((gateway) => `── ${gateway.node}\n${gateway.output().slice(-6000)}`).join('\n');

  /** Waits until the command succeeds on both gateways. */
  async function succeedsOnBoth(...words: string[]): Promise<void> {
    for (const gateway of [first, second]) {
      let last = '';
      const succeeds = async (): Promise<boolean> => {
        const { code, out, error } = await gateway.attempt(...words);
        last = out + error;
        return code === 0;
      };
      await until(succeeds, SETTLE_MS, () => `${gateway.node}: ${last}\n${output()}`);
    }
  }

  await first.powerOn();
  await setUpFirst(first, rules);
  const [, address = '', token = ''] =
    /sealgate cluster join (\S+) (\S+)/.exec(await first.sealgate('cluster', 'token')) ?? [];
  await second.sealgate('cluster', 'join', address, token);
  await second.powerOn();
  await succeedsOnBoth('cluster');
  await first.sealgate(
    'cluster',
    'address',
    'set',
    '--name',
    SERVICE,
    '--addresses',
    toCidr(SERVICE),
    ...REASON,
  );
  const tls = tlsServerFiles(folder, `DNS:${SERVICE}`);
  setDefaultCACertificates([readFileSync(tls.root, 'utf8')]);
  for (const server of ['portal', 'web']) {
    await succeedsOnBoth('cluster', 'address');
    await first.sealgate('system', 'upload-certificate', server, tls.chain, tls.key, '--shared', ...REASON);
  }
  await webmail.startWebmail();
  await succeedsOnBoth('config', 'compare');
  await first.sealgate('webmail', 'add', 'dmz', /SGW1\.\S+/.exec(webmail.output())?.[0] ?? '');
  await first.sealgate('webmail', 'set-policy', 'url=https://webmail.example.com/', ...REASON);

  const commands = await first.sealgate('cluster', 'mail-settings', '--for', 'postfix');
  const [parameters, services] = postconfLines(commands);
  const mailServer = await postfix(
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
  const haproxy = await runHaproxy(
    await first.sealgate('cluster', 'haproxy'),
    network.add(toCidr('balancer.example.com')),
  );

  return {
    first,
    second,
    /** For `runGuide`. */
    machines: { 'gateway-1': first, 'gateway-2': second },
    mailServer,
    haproxy,
    mailboxes,
    folder,
    output,
    succeedsOnBoth,
    holders: () => [first, second].filter(({ machine }) => machine.has(toCidr(SERVICE))),
    /** Waits until both gateways have merged what they did offline, and have the same log. */
    async converged(): Promise<void> {
      let heads: string[] = [];
      const areEqual = async (): Promise<boolean> => {
        // The heads are also equal just before a merge begins.
        for (const gateway of [first, second]) if ((await gateway.offlineChanges()) > 0) return false;
        const all = await Promise.all(
          [first, second].map(({ admin }) => admin.query<{ status: GatewayStatus }>('status.overview')),
        );
        heads = all.map(
          ({ status: { log, cluster } }) => `${cluster?.condition} ${log?.writable} ${log?.headHash}`,
        );
        return heads[0] === heads[1] && heads[0]!.startsWith('well true');
      };
      await until(
        () => areEqual().catch(() => false),
        SETTLE_MS,
        () => `${heads.join('\n')}\n${output()}`,
      );
    },
    async remove(): Promise<void> {
      await Promise.all([first, second, webmail].map((gateway) => gateway.powerOff()));
      await Promise.all([haproxy.stop(), mailServer.stop()]);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export type Member = SubnetGateway & { readonly node: string; readonly hostname: string };

async function setUpFirst({ sealgate, file }: Member, rules: RuleSet['rules']): Promise<void> {
  const mailServer = HOSTS['mail.example.com'];
  const answers = {
    domains: ['example.com'],
    mailServer: { kind: 'postfix', host: mailServer, port: 25, tls: 'none', peers: [mailServer] },
    listen: { address: '0.0.0.0', insidePort: 2525, outsidePort: 25 },
    nextHop: { kind: 'relay', host: mailServer, port: SMART_HOST_PORT, tls: 'none' },
    rules: { book: 'where-possible' },
    authority: {
      kind: 'own',
      organization: 'Example Ltd',
      country: 'NL',
      crlUrl: `http://${SERVICE}/crl/internal.crl`,
    },
  };
  await sealgate('setup', 'load', file('answers.yaml', answers));
  await sealgate('setup', 'apply', '--leave-demo', ...REASON);
  const set = (name: string, value: unknown) =>
    sealgate('config', 'set', name, JSON.stringify(value), ...REASON);
  const proxyProtocol = [HOSTS['balancer.example.com']];
  const address = '0.0.0.0';
  await set('web.tls', 'own-ca');
  await set('web.address', address);
  await set('portal', { address, port: 443, proxyProtocol });
  await set('publish', { address, httpPort: 80, tls: 'own-ca', proxyProtocol });
  await set('web.proxyProtocol', proxyProtocol);
  await set('health', { address });
  await set('receive.listeners', [
    { name: 'inside', zone: 'inside', address, port: 2525, peers: [mailServer], proxyProtocol },
    { name: 'outside', zone: 'outside', address, port: 25, proxyProtocol },
  ]);
  await set('send.routes', [
    { domain: 'late.example', host: mailServer, port: LATE_PORT, tls: 'none' },
    { domain: 'example.com', host: mailServer, port: 25, tls: 'none' },
    { domain: '*', host: mailServer, port: SMART_HOST_PORT, tls: 'none' },
  ]);
  await sealgate('policy', 'draft', file('rules.yaml', { version: 1, commands: {}, rules }));
  await sealgate('policy', 'publish', ...REASON);
  await sealgate(
    'pdf',
    'set-policy',
    file('pdf.yaml', { portalUrl: `https://${SERVICE}`, singleSignIn: false }),
    ...REASON,
  );
  await sealgate('cluster', 'init', ...REASON);
}
