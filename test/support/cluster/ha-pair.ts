/**
 * The pair of docs/guides/high-availability.md, set up with the guide's commands, and then given what the guide leaves
 * out: the portal, the key server, a test's own rules, and HAProxy beside the virtual IP address.
 */
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import { until } from '../gateway/until.ts';
import { runHaproxy } from '../haproxy.ts';
import type { GuideHooks } from './guide-commands.ts';
import {
  guidePair,
  HOSTS,
  type Member,
  PAIR_GUIDE,
  type PairOptions,
  SERVICE,
  SMART_HOST_PORT,
  toCidr,
} from './guide-pair.ts';

export const PORTAL_URL = `https://${SERVICE}:8443`;
/** Mail for `late.example` is routed here, where nothing listens unless a test does. */
export const LATE_PORT = 2600;

const SETTLE_MS = 240_000;

export type HaPair = Awaited<ReturnType<typeof haPair>>;

/** The drill is left to the test. */
export async function haPair(rules: RuleSet['rules'], options: PairOptions & GuideHooks = {}) {
  const pair = await guidePair(options);
  const { first, second, output } = pair;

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

  await pair.follow(
    PAIR_GUIDE.filter(({ text }) => !text.includes('cluster drill')),
    {
      ...options,
      async after(command) {
        if (command.text.includes('setup apply')) await addServices(first, rules);
        await options.after?.(command);
      },
    },
  );
  const haproxy = await runHaproxy(
    await first.sealgate('cluster', 'haproxy'),
    pair.network.add(toCidr('balancer.example.com')),
  );

  return {
    ...pair,
    mailServer: pair.mailServer(),
    haproxy,
    succeedsOnBoth,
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
      await haproxy.stop();
      await pair.remove();
    },
  };
}

async function addServices({ sealgate, file }: Member, rules: RuleSet['rules']): Promise<void> {
  const mailServer = HOSTS['mail.example.com'];
  const set = (name: string, value: unknown) => sealgate('config', 'set', name, JSON.stringify(value));
  const proxyProtocol = [HOSTS['balancer.example.com']];
  const address = '0.0.0.0';
  await set('webmail', { builtIn: true, address, port: 443, proxyProtocol });
  await set('portal', { address, port: 8443, proxyProtocol });
  await set('publish', { address, tls: 'own-ca', proxyProtocol });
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
  await sealgate('policy', 'publish', '--reason', 'test');
  await sealgate('pdf', 'set-policy', file('pdf.yaml', { portalUrl: PORTAL_URL, singleSignIn: false }));
}
