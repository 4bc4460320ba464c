/**
 * A cluster of two to four complete gateways: real processes, each with its own data folder and ports, real etcd
 * members, loopback only, and short leases.
 *
 *   const cluster = await ScratchCluster.start();       // one standalone gateway
 *   await cluster.init(); await cluster.join(); await cluster.join();
 *   … cluster.gateways[1] …
 *   await cluster.remove();
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import type { ClusterStatus } from '#node/admin/features/system/cluster/cluster-types.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { freePort } from '../free-port.ts';
import { type Gateway, runGateway } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { PROGRAM } from '../program.ts';
import { startWatchdog, stopEtcdMembers } from './process-watchdog.ts';
import type { Wires } from './wires.ts';

const LEASE_MS = 3000;
const OWN_HOST = '127.0.0.1';
const BEHIND_WIRES = '127.0.0.2'; // Where gateways listen if their links can be cut; the others connect to the same port of OWN_HOST.
const SETTLE_MS = 180_000; // Learners, elections and promotions on two busy cores.

export interface CliResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

/** Runs the CLI with a gateway's settings. */
export function cli(settingsFile: string, ...args: readonly string[]): Promise<CliResult> {
  return cliUnder([], settingsFile, ...args);
}

/** The same, under another program such as strace. */
export function cliUnder(
  wrapper: readonly string[],
  settingsFile: string,
  ...args: readonly string[]
): Promise<CliResult> {
  const [program, ...line] = [...wrapper, process.execPath, PROGRAM, ...args, '--config', settingsFile];
  const child = spawn(program!, line, {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let out = '';
  let error = '';
  child.stdout.on('data', (chunk: Buffer) => {
    out += chunk.toString('utf8');
  });
  child.stderr.on('data', (chunk: Buffer) => {
    error += chunk.toString('utf8');
  });
  return new Promise((resolve) => child.once('close', (code) => resolve({ code: code ?? 1, out, error })));
}

export interface UnjoinedGateway {
  readonly settingsFile: string;
  readonly layout: Layout;
}

export interface ScratchClusterOptions {
  /** The links over which the gateways reach each other. */
  readonly wires?: Wires;
  /** Merged over the fixture's settings of each gateway, one level deep. */
  readonly settings?: Readonly<Record<string, object | string>>;
}

/** Makes a change on this gateway. */
export async function addDomain(on: Gateway, domain: string): Promise<void> {
  await on.admin.mutate('people.addDomain', { domain, reason: 'test' });
}

export class ScratchCluster {
  readonly folder: string;
  readonly gateways: Gateway[] = [];
  readonly #options: ScratchClusterOptions;
  readonly #stopWatchdog: () => void;

  private constructor(options: ScratchClusterOptions) {
    this.#options = options;
    this.folder = mkdtempSync(join(tmpdir(), 'sealgate-cluster-'));
    this.#stopWatchdog = startWatchdog(this.folder);
  }

  /** Starts the first gateway, standalone. */
  static async start(options: ScratchClusterOptions = {}): Promise<ScratchCluster> {
    const cluster = new ScratchCluster(options);
    await cluster.#run(() => {});
    return cluster;
  }

  /** A cluster whose gateways all vote. */
  static async voters(count: number, options: ScratchClusterOptions = {}): Promise<ScratchCluster> {
    const cluster = await ScratchCluster.start(options);
    try {
      await cluster.init();
      while (cluster.gateways.length < count) await cluster.join();
      await cluster.voting(count);
      for (const gateway of cluster.gateways) await cluster.waitUntilHealthy(gateway);
      return cluster;
    } catch (error) {
      await cluster.remove();
      throw error;
    }
  }

  get first(): Gateway {
    return this.gateways[0]!;
  }

  /** Makes the first gateway a cluster of one. */
  async init(): Promise<void> {
    const external = (this.#options.settings?.cluster as { external?: object } | undefined)?.external;
    // Gateways on one machine cannot share their ports.
    const switches = ['--keep-settings', ...(external ? ['--external'] : [])];
    await succeeds(cli(this.first.settingsFile, 'cluster', 'init', ...switches, '--reason', 'test'));
    const mode = external ? 'client' : 'voter';
    await this.waitForStatus(this.first, (status) => status.mode === mode && status.writable);
  }

  /** Creates a join token on a gateway, and returns it with the address to join. */
  async token(role = 'auto', from: Gateway = this.first): Promise<[address: string, token: string]> {
    const { out } = await onceWritable(() =>
      cli(from.settingsFile, 'cluster', 'token', '--role', role, '--json'),
    );
    const { address, token } = JSON.parse(out) as { address: string; token: string };
    return [address, token];
  }

  /** Joins and starts another gateway. `given`: settings for this gateway only. `prepare` sets up its data folder. */
  async join(
    role = 'auto',
    from: Gateway = this.first,
    overrides: object = {},
    prepare: (data: string) => void = () => {},
  ): Promise<Gateway> {
    return this.joinWith(await this.token(role, from), overrides, prepare);
  }

  /** The same with the address and token that a command has printed. */
  joinWith(
    words: readonly string[],
    overrides: object = {},
    prepare: (data: string, settingsFile: string) => void | Promise<void> = () => {},
    clusterOverrides: object = {},
  ): Promise<Gateway> {
    const join = async (data: string, settingsFile: string): Promise<void> => {
      await prepare(data, settingsFile);
      await onceWritable(() => cli(settingsFile, 'cluster', 'join', ...words));
    };
    return this.#run(join, overrides, clusterOverrides);
  }

  /** Joins and starts a gateway at another site. Returns the output of `cluster join`. */
  async joinAt(site: string, words: readonly string[]): Promise<CliResult> {
    let result: CliResult | null = null;
    const join = async (_: string, settingsFile: string): Promise<void> => {
      result = await onceWritable(() => cli(settingsFile, 'cluster', 'join', ...words));
    };
    await this.#run(join, {}, { site });
    return result!;
  }

  /**
   * Creates the settings and an empty data folder for a gateway, without starting it. `given`: its `cluster` settings.
   * `node`: its name.
   */
  async createUnjoined(overrides: object = {}, node?: string): Promise<UnjoinedGateway> {
    const folder = mkdtempSync(join(this.folder, 'stranger-'));
    const { settings: own } = await this.#buildSettings(overrides);
    const settings = node === undefined ? own : { ...own, node };
    const settingsFile = join(folder, 'sealgate.yaml');
    writeFileSync(settingsFile, stringify({ hostname: 'gateway.example.org', data: 'data', ...settings }));
    return { settingsFile, layout: dataLayout(join(folder, 'data')) };
  }

  /** Joins a gateway without starting it. Rejects if the join is refused. */
  async tryJoin(words: readonly string[], overrides: object = {}): Promise<CliResult> {
    const { settingsFile } = await this.createUnjoined(overrides);
    return succeeds(cli(settingsFile, 'cluster', 'join', ...words));
  }

  /** Adds a witness: a folder with settings and no gateway. `given`: the address and token. Returns its settings file. */
  async witness(joinArgs?: readonly string[]): Promise<string> {
    const [client, members] = await Promise.all([freePort(), freePort()]);
    const folder = mkdtempSync(join(this.folder, 'sealgate-witness-'));
    const file = join(folder, 'sealgate.yaml');
    const etcd = { address: OWN_HOST, advertiseHost: 'localhost', clientPort: client, peerPort: members };
    writeFileSync(file, stringify({ node: 'witness', data: 'data', cluster: { etcd } }));
    const words = joinArgs ?? (await this.token('witness'));
    await succeeds(cli(file, 'witness', 'join', ...words)).catch((error: Error) => {
      throw new Error(`${error.message}\n${this.output()}`);
    });
    return file;
  }

  async status(gateway: Gateway): Promise<ClusterStatus> {
    return gateway.admin.query<ClusterStatus>('cluster.status');
  }

  /** Waits until the cluster status on a gateway satisfies the condition. */
  async waitForStatus(
    gateway: Gateway,
    condition: (status: ClusterStatus) => boolean,
  ): Promise<ClusterStatus> {
    let last: ClusterStatus | Error | null = null;
    await until(
      async () => {
        try {
          last = await this.status(gateway);
          return condition(last);
        } catch (error) {
          last = error as Error;
          return false;
        }
      },
      SETTLE_MS,
      () => `${last instanceof Error ? last.message : JSON.stringify(last, null, 1)}\n${this.output()}`,
    );
    return last as unknown as ClusterStatus;
  }

  /** Waits until all gateways see this many voters and can make changes. */
  async voting(count: number): Promise<void> {
    await this.waitForStatus(
      this.first,
      ({ members, writable }) =>
        writable && members.filter(({ engine }) => engine?.state === 'voter').length === count,
    );
  }

  /** Waits until this gateway can make changes and sees all members. */
  async waitUntilHealthy(gateway: Gateway): Promise<void> {
    await this.waitForStatus(gateway, ({ members, writable }) => writable && members.every((m) => m.alive));
  }

  /**
   * Waits until it is the only member left and the clean-up after the removals is done. Until then it restarts its etcd
   * twice, and briefly cannot make changes.
   */
  async waitUntilSoleMember(gateway: Gateway): Promise<ClusterStatus> {
    return this.waitForStatus(
      gateway,
      ({ writable, members, progress }) => writable && members.length === 1 && progress.length === 0,
    );
  }

  /** Waits until a gateway shows a mail domain that was added elsewhere. */
  async waitForDomain(on: Gateway, domain: string): Promise<void> {
    const isListed = async (): Promise<boolean> => {
      try {
        const rows = await on.admin.query<{ domain: string }[]>('people.domains');
        return rows.some((row) => row.domain === domain);
      } catch {
        return false; // It is still starting.
      }
    };
    await until(isListed, SETTLE_MS, () => `${domain} is not there\n${this.output()}`);
  }

  /** The output of all gateway processes. */
  output(): string {
    return this.gateways.map((gateway, i) => `── gateway ${i + 1}\n${gateway.output()}`).join('\n');
  }

  async remove(): Promise<void> {
    for (const gateway of this.gateways) await gateway.stop();
    // Including those of a gateway that did not start.
    for (const name of readdirSync(this.folder))
      await stopEtcdMembers(dataLayout(join(this.folder, name, 'data')));
    for (const gateway of this.gateways) await gateway.remove();
    this.#options.wires?.close();
    this.#stopWatchdog();
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #run(
    prepare: (data: string, settingsFile: string) => void | Promise<void>,
    overrides: object = {},
    clusterOverrides: object = {},
  ): Promise<Gateway> {
    const { wires } = this.#options;
    const { settings, address, ports } = await this.#buildSettings(clusterOverrides);
    const gateway = await runGateway(
      { ...settings, ...overrides },
      this.folder,
      async (data, settingsFile) => {
        const folder = dirname(settingsFile);
        for (const port of ports) await wires?.listen({ folder, host: address, port });
        await prepare(data, settingsFile);
      },
    );
    this.gateways.push(gateway);
    return gateway;
  }

  async #buildSettings(overrides: object = {}) {
    const ports = await Promise.all([freePort(), freePort(), freePort()]);
    const [peer, clientPort, peerPort] = ports;
    const { wires, settings } = this.#options;
    const address = wires ? BEHIND_WIRES : OWN_HOST;
    const cluster = {
      peer: { address, port: peer, advertise: `${OWN_HOST}:${peer}` },
      etcd: { address, advertiseHost: 'localhost', clientPort, peerPort },
      leaseTtlMs: LEASE_MS,
      ...(settings?.cluster as object | undefined),
      ...overrides,
    };
    return { settings: { ...settings, node: `gw-${this.gateways.length + 1}`, cluster }, address, ports };
  }
}

/** When the voters change, the ledgers reopen the log and briefly reject changes, so retry until they accept them. */
async function onceWritable(command: () => Promise<CliResult>): Promise<CliResult> {
  let result: CliResult | null = null;
  await until(
    async () => {
      result = await command();
      return !/does not answer now|is not responding|can make no changes now/.test(result.error);
    },
    SETTLE_MS,
    () => `no changes: ${result?.error}`,
  );
  return succeeds(Promise.resolve(result!));
}

/** Rejects if the command fails. */
export async function succeeds(running: Promise<CliResult>): Promise<CliResult> {
  const result = await running;
  if (result.code !== 0) throw new Error(`exit code ${result.code}: ${result.out}${result.error}`);
  return result;
}
