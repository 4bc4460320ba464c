/**
 * Real etcd members on free loopback ports, with mutual TLS, in a scratch folder, started with our own command line.
 *
 *   const etcd = await EtcdMembers.start({ count: 3 });
 *   const quorum = etcd.quorum();
 *   … etcd.kill(0); await etcd.restart(0); …
 *   await etcd.remove();
 *
 * The kernel kills the members when the test's process is gone, for any reason (setpriv --pdeathsig).
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildCommandLine, type MemberStartOptions, startEnvironment } from '#consensus/etcd/command-line.ts';
import type { ClientCredentials } from '#consensus/etcd/endpoint.ts';
import { EtcdAdministration } from '#consensus/etcd/etcd-administration.ts';
import { EtcdQuorum } from '#consensus/etcd/etcd-quorum.ts';
import { ROOT_USER } from '#consensus/etcd/gateway-access.ts';
import { parseEtcdVersion } from '#consensus/etcd/version-rules.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { EtcdTestCa } from './test-ca.ts';

const READY_MS = 60_000; // Allows for two busy cores; a second is enough on idle ones.
const STARTS_MAX = 3; // Another test may take a free port between choosing and using it.

/** Another version may be tried: `SEALGATE_TEST_ETCD=/path/to/etcd`. */
export const ETCD = process.env.SEALGATE_TEST_ETCD ?? '/usr/bin/etcd';
export const PREFIX = '/sealgate/test-cluster/';
export const installedVersion = parseEtcdVersion(execFileSync(ETCD, ['--version'], { encoding: 'utf8' }))!;

export interface MembersOptions {
  readonly count: number;
  readonly quotaBytes?: number;
  readonly heartbeatMs?: number;
}

interface TestMember {
  readonly start: MemberStartOptions;
  /** `localhost:port` for clients. */
  readonly address: string;
  readonly log: string;
  process: ChildProcess | null;
}

export class EtcdMembers {
  readonly folder: string;
  readonly clients: EtcdTestCa;
  readonly peers: EtcdTestCa;
  readonly administration: EtcdAdministration;
  readonly members: TestMember[];
  readonly root: ClientCredentials;
  readonly #open: { close(): void }[] = [];

  private constructor(folder: string, clients: EtcdTestCa, peers: EtcdTestCa, members: TestMember[]) {
    this.folder = folder;
    this.clients = clients;
    this.peers = peers;
    this.members = members;
    this.root = clients.credentials(ROOT_USER);
    const endpoints = this.addresses;
    this.administration = new EtcdAdministration({ endpoints, credentials: this.root });
    this.#open.push(this.administration);
  }

  static async start(options: MembersOptions): Promise<EtcdMembers> {
    for (let attempt = 1; ; attempt += 1) {
      const etcd = await EtcdMembers.#prepare(options);
      try {
        for (let i = 0; i < options.count; i += 1) etcd.run(i);
        await etcd.ready();
        return etcd;
      } catch (error) {
        const taken = etcd.members.some(({ log }) =>
          readFileSync(log, 'utf8').includes('address already in use'),
        );
        await etcd.remove();
        if (!taken || attempt === STARTS_MAX) throw error;
      }
    }
  }

  static async #prepare(options: MembersOptions): Promise<EtcdMembers> {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-etcd-'));
    const clients = new EtcdTestCa(folder, 'clients');
    const peers = new EtcdTestCa(folder, 'peers');
    const ports = await Promise.all(Array.from({ length: 2 * options.count }, freePort));
    const addresses = Array.from({ length: options.count }, (_, i) => ({
      name: `m${i}-0a1b2c3d`,
      peerUrl: `https://localhost:${ports[2 * i]}`,
    }));
    const members = addresses.map((self, i): TestMember => {
      const start = memberStart(options, { folder, clients, peers }, i, ports.slice(2 * i, 2 * i + 2), self);
      return {
        start: { ...start, members: addresses },
        address: `localhost:${ports[2 * i + 1]}`,
        log: join(folder, `${self.name}.log`),
        process: null,
      };
    });
    return new EtcdMembers(folder, clients, peers, members);
  }

  get addresses(): string[] {
    return this.members.map(({ address }) => address);
  }

  /** A quorum client. `first` is the member that it contacts first. */
  quorum(options: { credentials?: ClientCredentials; prefix?: string; first?: number } = {}): EtcdQuorum {
    const { credentials = this.root, prefix = PREFIX, first = 0 } = options;
    const endpoints = [...this.addresses.slice(first), ...this.addresses.slice(0, first)];
    const quorum = new EtcdQuorum({ endpoints, credentials, prefix });
    this.#open.push(quorum);
    return quorum;
  }

  /** Starts member `i`, which must not be running. `more`: additional arguments. */
  run(i: number, ...more: readonly string[]): void {
    const member = this.members[i]!;
    const log = openSync(member.log, 'a');
    const line = [...buildCommandLine(installedVersion, member.start), ...more];
    member.process = spawn('setpriv', ['--pdeathsig', 'KILL', ETCD, ...line], {
      env: { PATH: process.env.PATH, ...startEnvironment(installedVersion, process.arch) },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
  }

  /** Waits until every running member knows the leader. */
  async ready(): Promise<void> {
    for (const member of this.members) {
      if (!member.process) continue;
      let last: unknown;
      const knowsLeader = async (): Promise<boolean> => {
        if (member.process?.exitCode !== null) throw new Error(`etcd ended:\n${this.logOf(member)}`);
        try {
          return (await this.administration.status(member.address)).leader !== 0n;
        } catch (error) {
          last = error;
          return false;
        }
      };
      await until(knowsLeader, READY_MS, () => `${last}\n${this.logOf(member)}`);
    }
  }

  /** The index of the leader, according to a running member. */
  async leader(): Promise<number> {
    let found = -1;
    const isLeaderKnown = async (): Promise<boolean> => {
      for (const [i, member] of this.members.entries()) {
        if (!member.process) continue;
        const status = await this.administration.status(member.address).catch(() => null);
        if (status && status.leader === status.memberId) found = i;
      }
      return found >= 0;
    };
    await until(isLeaderKnown, READY_MS, () => 'no member leads');
    return found;
  }

  async kill(i: number, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const member = this.members[i]!;
    const child = member.process;
    member.process = null;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill(signal);
    await ended;
  }

  pause(i: number): void {
    this.members[i]!.process!.kill('SIGSTOP');
  }

  resume(i: number): void {
    this.members[i]!.process!.kill('SIGCONT');
  }

  async restart(i: number): Promise<void> {
    this.run(i);
    await this.ready();
  }

  /** Adds a learner and starts it, without promoting it. */
  async join(): Promise<{ index: number; id: bigint }> {
    const ports = await Promise.all([freePort(), freePort()]);
    const index = this.members.length;
    const self = { name: `m${index}-0a1b2c3d`, peerUrl: `https://localhost:${ports[0]}` };
    const first = this.members[0]!.start;
    const { id } = await this.administration.addLearner(self.peerUrl);
    const options = { count: 1, quotaBytes: first.quotaBytes, heartbeatMs: first.heartbeatMs };
    const start = memberStart(options, this, index, ports, self);
    this.members.push({
      start: {
        ...start,
        members: [...this.members.map(({ start: { self: known } }) => known), self],
        state: 'existing',
      },
      address: `localhost:${ports[1]}`,
      log: join(this.folder, `${self.name}.log`),
      process: null,
    });
    this.run(index);
    return { index, id };
  }

  logOf(member: TestMember): string {
    return readFileSync(member.log, 'utf8').slice(-4_000);
  }

  /** Stops all members and removes their data. */
  async remove(): Promise<void> {
    for (const open of this.#open) open.close();
    await Promise.all(this.members.map((_, i) => this.kill(i)));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function memberStart(
  options: MembersOptions,
  { folder, clients, peers }: { folder: string; clients: EtcdTestCa; peers: EtcdTestCa },
  index: number,
  ports: readonly number[],
  self: MemberStartOptions['self'],
): MemberStartOptions {
  const server = clients.issueServer(`server-${index}`);
  const peer = peers.issueServer(`peer-${index}`);
  return {
    self,
    members: [self],
    state: 'new',
    token: 'sealgate-test-gen1',
    dataFolder: join(folder, self.name),
    listenPeer: `https://127.0.0.1:${ports[0]}`,
    listenClient: `https://127.0.0.1:${ports[1]}`,
    clientUrl: `https://localhost:${ports[1]}`,
    files: {
      clientCa: clients.certificate,
      serverCertificate: server.certificate,
      serverKey: server.key,
      peerCa: peers.certificate,
      peerCertificate: peer.certificate,
      peerKey: peer.key,
    },
    heartbeatMs: options.heartbeatMs ?? 100,
    quotaBytes: options.quotaBytes ?? 256 * 1024 * 1024,
    corruptCheck: true,
  };
}
