/** The installations that the production benchmark compares: one gateway, a pair, and Postfix with OpenDKIM and a filter. */
import { join } from 'node:path';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ScratchCluster } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { type Resolver, startResolver } from '#test/support/gateway/validating-resolver.ts';
import { benchGateway, configureGateway } from './bench-gateway.ts';
import type { EarlierProgram } from './earlier-program.ts';
import type { MailAuthority } from './mail-authority.ts';
import { openDkimPeer } from './peer-opendkim.ts';
import { postfixPeer, tlsSettings } from './peer-postfix.ts';
import type { Population } from './population.ts';
import { gatewayTime, treeTime } from './processor-time.ts';
import { signWithDkim, waitForStartTls, wizardRules } from './production-settings.ts';
import type { TimedSink } from './timed-load.ts';

const DOMAIN = 'example.org';
/** The default. The test cluster's short lease could expire under full load. */
const LEASE_MS = 15_000;

/** What all sides share. */
export interface Surroundings {
  /** Ends each side. */
  readonly cleanup: AsyncDisposableStack;
  readonly sink: TimedSink;
  /** Has the certificate for Postfix's STARTTLS. */
  readonly ca: MailAuthority;
  readonly people: Population;
}

export interface Side {
  readonly name: string;
  readonly ports: readonly number[];
  /** None for Postfix. */
  readonly gateways: readonly Gateway[];
  /** Publishes its DKIM keys, and keeps a gateway's queries on this machine. */
  readonly resolver: Resolver;
  /** The number of DKIM signatures on each message. */
  readonly signatures: number;
  /** Milliseconds of CPU time so far. */
  time(): Promise<number>;
}

async function localResolver({ cleanup }: Surroundings): Promise<Resolver> {
  const zones = ['org', 'example'].map((zone) => ({ zone, signed: false, records: [] }));
  return cleanup.adopt(await startResolver(zones), (started) => started.stop());
}

const settingsFor = ({ sink }: Surroundings, resolver: Resolver): Record<string, object> => ({
  send: { routes: [{ domain: '*', host: '127.0.0.1', port: sink.port }] },
  fetch: { resolver: resolver.server },
});

/** Returns the number of DKIM keys. */
async function provision(gateway: Gateway, { people }: Surroundings, resolver: Resolver): Promise<number> {
  await people.importInto(gateway);
  const { records } = await signWithDkim(gateway, DOMAIN);
  for (const { zoneLine } of records) resolver.add(zoneLine);
  return records.length;
}

function gatewaySide(
  name: string,
  gateways: readonly Gateway[],
  resolver: Resolver,
  signatures: number,
): Side {
  return {
    name,
    ports: gateways.map(({ insidePort }) => insidePort),
    gateways,
    resolver,
    signatures,
    time: async () => (await Promise.all(gateways.map(gatewayTime))).reduce((sum, ms) => sum + ms),
  };
}

/** An earlier commit runs the rules that its own wizard writes. */
export async function singleGateway(around: Surroundings, earlier?: EarlierProgram): Promise<Side> {
  const rules: RuleSet = earlier
    ? (await import(join(earlier.folder, 'test/manual/bench/production-settings.ts'))).wizardRules()
    : wizardRules();
  const resolver = await localResolver(around);
  const gateway = around.cleanup.use(
    await benchGateway(around.sink.port, rules, settingsFor(around, resolver), earlier?.main, earlier?.node),
  );
  const signatures = await provision(gateway, around, resolver);
  // Certificates accumulate over years, so the memory that importing them all at once leaves behind does not count.
  await gateway.stop();
  await gateway.start();
  await waitForStartTls(gateway);
  return gatewaySide(earlier ? `commit ${earlier.commit}` : 'one gateway', [gateway], resolver, signatures);
}

/** Both gateways take mail, and reply 250 only once the other has a copy. */
export async function gatewayPair(around: Surroundings): Promise<Side> {
  const resolver = await localResolver(around);
  const settings = {
    ...settingsFor(around, resolver),
    spool: { shadow: 'require' },
    cluster: { leaseTtlMs: LEASE_MS },
  };
  const cluster = around.cleanup.adopt(await ScratchCluster.start({ settings }), (started) =>
    started.remove(),
  );
  await configureGateway(cluster.first, wizardRules());
  const signatures = await provision(cluster.first, around, resolver);
  await cluster.init();
  await cluster.join('gateway');
  for (const gateway of cluster.gateways) {
    await cluster.waitUntilHealthy(gateway);
    await waitForStartTls(gateway);
  }
  return gatewaySide('a pair', cluster.gateways, resolver, signatures);
}

/** The filter keeps the message's header. Postfix calls the milter when the filter hands the message back. */
export async function postfixWithFilter(around: Surroundings): Promise<Side> {
  const { cleanup, sink, ca, people } = around;
  const resolver = await localResolver(around);
  const milter = cleanup.use(await openDkimPeer(DOMAIN));
  resolver.add(milter.zoneLine);
  const sender = `${people.folder}/$2`;
  const filter =
    "sed -n '/^$/q; /^Content-\\|^MIME-Version/!p' in.$$; " +
    `openssl cms -sign -signer "${sender}.pem" -inkey "${sender}.key" -md sha256 | ` +
    `openssl cms -encrypt -aes256 -recip "${people.folder}/$4.pem"`;
  const settings = `${tlsSettings(ca)}non_smtpd_milters = unix:${milter.socketPath}\n`;
  const postfix = cleanup.use(await postfixPeer(sink.port, { smime: filter }, settings));
  return {
    name: 'Postfix',
    ports: [postfix.filterPorts.smime!],
    gateways: [],
    resolver,
    signatures: 1,
    time: async () => treeTime(postfix.pid) + treeTime(milter.pid),
  };
}
