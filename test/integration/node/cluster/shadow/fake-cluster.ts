/**
 * Several gateways in one process. Each has a real replicated spool; etcd and the network are simulated.
 *
 * The simulated etcd tracks leases and spool owners, and a gateway that is cut off from it keeps its last view. Links
 * can be cut. A gateway can stop, keeping its folder, and start again.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { StoredEvent } from '#consensus/event-log.ts';
import type { Departure } from '#domain/cluster/departure.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { type MessageActed, messageActionsDecider, messageStream } from '#domain/mail/message-actions.ts';
import {
  PeerError,
  type PeerRequestOptions,
  type PeerResponse,
} from '#node/cluster/peer/link/peer-client.ts';
import type { PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type {
  CopyReply,
  ProgressNotification,
  Verdict,
} from '#node/cluster/shadow/protocol/local-protocol.ts';
import { type Shadow, startShadow } from '#node/cluster/shadow/start-shadow.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createIpcClient, type IpcClient } from '#node/platform/ipc/client.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { ClusterMember, ClusterView } from '#node/storage/ledger/cluster-port.ts';

const LEASE_MS = 3000;

interface Spool {
  epoch: number;
  owner: string;
}

export interface FakeGateway {
  readonly node: string;
  readonly layout: Layout;
  readonly shadow: Shadow;
  /** Like `receive` and other entry points: writes the sealed message, requests the copy, and moves it into `ready`. */
  accept(spoolId: string, bytes: Uint8Array, incoming?: string): Promise<boolean>;
  notify(...notifications: ProgressNotification[]): Promise<void>;
  verdicts(...ids: string[]): Promise<Verdict[]>;
  /** The file names in a folder of the layout, without the spare files that await reuse. */
  names(folder: string): string[];
}

export class FakeCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'sealgate-shadow-'));
  readonly gateways = new Map<string, FakeGateway>();
  readonly earlierReleases = new Set<string>();
  readonly #alive = new Set<string>();
  readonly #spools = new Map<string, Spool>();
  readonly #followers = new Map<string, (view: ClusterView) => void>();
  readonly #routes = new Map<string, readonly PeerRoute[]>();
  readonly #stops = new Map<string, () => Promise<void>>();
  readonly #cutOff = new Set<string>();
  readonly #cutLinks = new Set<string>();
  readonly #streams = new Map<string, StoredEvent[]>();
  /** For gateways that have rejoined under another name. */
  readonly #folders = new Map<string, string>();
  /** `<owner>/<epoch> <holder> <spoolId> <recipient>` of each finished recipient that a holder has acknowledged. */
  readonly #reported = new Set<string>();
  #lostResponsePath: string | null = null;
  /** In a pair without a witness, the gateway that runs etcd. */
  voter: string | null = null;
  #departure: Departure | null = null;
  #names: readonly string[];
  readonly #settings: object;

  /** Leases are renewed while etcd is reachable. */
  readonly #renewing = setInterval(() => this.publishView(), LEASE_MS / 6);

  constructor(names: readonly string[], settings: object = {}) {
    this.#names = names;
    this.#settings = settings;
    for (const node of names) {
      this.#spools.set(node, { epoch: 1, owner: node });
      this.#alive.add(node);
    }
  }

  static async of(names: readonly string[], settings: object = {}): Promise<FakeCluster> {
    const cluster = new FakeCluster(names, settings);
    for (const node of names) await cluster.start(node);
    return cluster;
  }

  spoolOf(node: string): Spool {
    return { ...this.#spools.get(node)! };
  }

  at(node: string): FakeGateway {
    const gateway = this.gateways.get(node);
    if (!gateway) throw new Error(`${node} does not run`);
    return gateway;
  }

  async start(node: string): Promise<FakeGateway> {
    const layout = dataLayout(join(this.folder, this.#folders.get(node) ?? node));
    const { spoolIncoming, spoolReady, spoolRetained, spoolQuarantine, queueReady } = layout;
    for (const folder of [spoolIncoming, spoolReady, spoolRetained, spoolQuarantine, queueReady]) {
      mkdirSync(folder, { recursive: true });
    }
    if (this.#names.includes(node) && !(this.voter !== null && this.#cutOff.has(node))) this.#alive.add(node);
    const shadow = await startShadow({
      settings: { ...settingsSchema.parse({ cluster: { leaseTtlMs: LEASE_MS }, ...this.#settings }) },
      layout,
      log: createProcessLog(node),
      cluster: {
        follow: (on) => {
          this.#followers.set(node, on);
          on(this.voter !== null && this.#cutOff.has(node) ? this.#blindView(node) : this.#view(node));
          return { done: Promise.resolve(), stop: () => void this.#followers.delete(node) };
        },
        claimSpool: async (of, epoch) => {
          if (this.#cutOff.has(node)) throw new Error('no-quorum');
          const spool = this.#spools.get(of)!;
          const claimed = !this.#alive.has(of) && spool.epoch === epoch;
          if (claimed) this.#spools.set(of, { epoch: epoch + 1, owner: node });
          this.publishView();
          return { claimed, ...this.spoolOf(of) };
        },
        renewSpool: async (epoch) => {
          if (this.#cutOff.has(node)) throw new Error('no-quorum');
          const renewed = this.spoolOf(node).epoch === epoch;
          if (renewed) this.#spools.set(node, { epoch: epoch + 1, owner: node });
          this.publishView();
          return { renewed, ...this.spoolOf(node) };
        },
      },
      ledger: { readStream: async (stream) => this.#streams.get(stream) ?? [] },
      client: { request: (to, options) => this.#request(node, to, options) },
      isUnresponsive: (other) =>
        !this.#routes.has(other) || this.#cutLinks.has([node, other].sort().join(' ')),
    });
    this.#routes.set(node, shadow.routes);
    const put = createIpcClient(layout.shadowSocket);
    const progress = createIpcClient(layout.progressSocket);
    const gateway = fakeGateway(node, layout, shadow, put, progress);
    this.gateways.set(node, gateway);
    this.#stops.set(node, async () => {
      put.close();
      progress.close();
      await shadow.stop();
    });
    this.publishView();
    return gateway;
  }

  /** Stops the gateway. Its lease expires too, unless `keepsLease` simulates a quick restart. */
  async end(node: string, { keepsLease = false } = {}): Promise<void> {
    this.gateways.delete(node);
    this.#routes.delete(node);
    await this.#stops.get(node)?.();
    this.#stops.delete(node);
    if (!keepsLease) this.#alive.delete(node);
    this.publishView();
  }

  /** The gateway is lost, and removed from the cluster. */
  async loseAndRemove(node: string): Promise<void> {
    await this.end(node);
    this.#names = this.#names.filter((name) => name !== node);
    this.publishView();
  }

  /** A new member, with the data folder of the gateway `folderOf`. */
  admit(node: string, folderOf: string): void {
    this.#folders.set(node, this.#folders.get(folderOf) ?? folderOf);
    this.#names = [...this.#names, node];
    this.#spools.set(node, { epoch: 1, owner: node });
  }

  /** Records an operator's action in the event log. */
  record(spoolId: string, act: MessageActed): void {
    const stream = messageStream(spoolId);
    this.#streams.set(stream, [
      ...(this.#streams.get(stream) ?? []),
      { ...encodeEvent(messageActionsDecider, act), node: 'a', reason: '' } as StoredEvent,
    ]);
  }

  /** Cuts it off from etcd: its lease expires there, and it receives no updates. */
  cutOff(node: string): void {
    this.#cutOff.add(node);
    this.publishView();
    this.#alive.delete(node);
    this.publishView();
  }

  /** Cuts it off, but its lease has expired only by its own clock, not yet in etcd. */
  expireLeaseLocally(node: string): void {
    this.#followers.get(node)?.({
      ...this.#view(node),
      quorum: false,
      leaseUntilNs: process.hrtime.bigint(),
    });
    this.#cutOff.add(node);
  }

  rejoin(node: string): void {
    this.#cutOff.delete(node);
    this.#alive.add(node);
    this.publishView();
  }

  cutLink(a: string, b: string): void {
    this.#cutLinks.add([a, b].sort().join(' '));
  }

  restoreLink(a: string, b: string): void {
    this.#cutLinks.delete([a, b].sort().join(' '));
  }

  /** Records in the log that this gateway is to be drained; null for none. */
  depart(node: string | null): void {
    this.#departure = node === null ? null : { node, aim: 'out', toPair: false, at: 1, givenUp: '' };
    this.publishView();
  }

  /** Requests to this path are executed, but their responses are lost. */
  dropResponses(path: string | null): void {
    this.#lostResponsePath = path;
  }

  /** A call from one gateway to another, with JSON in both directions. */
  async request(from: string, to: string, method: string, path: string, payload?: object): Promise<unknown> {
    const body = payload && Buffer.from(JSON.stringify(payload));
    const response = await this.#request(from, to, { method, path, timeoutMs: 1, ...(body ? { body } : {}) });
    return JSON.parse(response.body.toString('utf8'));
  }

  /** Pushes the view, which renews the leases of running gateways. */
  publishView(): void {
    for (const [node, on] of this.#followers) if (!this.#cutOff.has(node)) on(this.#view(node));
  }

  /** The view of a gateway that has started without etcd. */
  #blindView(self: string): ClusterView {
    const view = this.#view(self);
    const members = view.members.map((member) => ({
      ...member,
      alive: false,
      spoolEpoch: 1,
      spoolOwner: member.node,
    }));
    return { ...view, members, quorum: false, spoolEpoch: 1, leaseUntilNs: 0n };
  }

  #view(self: string): ClusterView {
    const superseded = !this.#names.includes(self);
    const everyMember = [...this.#spools.keys()].map((node): ClusterMember => {
      const spool = this.spoolOf(node);
      return {
        node,
        name: node,
        role: node === (this.voter ?? node) ? 'voter' : 'standby',
        site: '',
        peerAddress: `${node}:1`,
        alive: this.#alive.has(node),
        spoolEpoch: spool.epoch,
        spoolOwner: spool.owner,
        ackedPosition: null,
        twinHosts: [],
        version: '1',
        maxLogFormat: 1,
      };
    });
    return {
      mode: 'voter',
      clusterId: 'test',
      generation: 1,
      self,
      quorum: !superseded,
      reason: '',
      superseded,
      members: everyMember.filter(({ node }) => this.#names.includes(node)),
      formerMembers: everyMember.filter(({ node }) => !this.#names.includes(node)),
      departure: this.#departure,
      spoolEpoch: this.spoolOf(self).epoch,
      leaseUntilNs: process.hrtime.bigint() + BigInt(LEASE_MS) * 1_000_000n,
    };
  }

  async #request(from: string, to: string, options: PeerRequestOptions): Promise<PeerResponse> {
    const routes = this.#routes.get(to);
    if (!routes || !this.#names.includes(from) || this.#cutLinks.has([from, to].sort().join(' '))) {
      throw new PeerError('unreachable', `${to} is unreachable`, true);
    }
    const [pathname = '', search] = options.path.split('?');
    const [prefix, ...path] = pathname.slice(1).split('/');
    if (options.path === '/shadow/unclaimed' && this.earlierReleases.has(from))
      throw new PeerError('unreachable', 'an earlier release does not ask');
    const route = routes.find(
      (candidate) => candidate.prefix === prefix && candidate.method === options.method,
    );
    if (!route) return { status: 404, headers: {}, body: Buffer.alloc(0) };
    const { body } = options;
    const response = await route.handle({
      from,
      path,
      query: new URLSearchParams(search),
      headers: options.headers ?? {},
      body: body instanceof Readable ? body : Readable.from(body ? [Buffer.from(body)] : []),
    });
    if (pathname === '/shadow/progress' && response.status === 204) this.#recordProgress(from, to, body);
    if (this.#lostResponsePath !== null && options.path.startsWith(this.#lostResponsePath))
      throw new PeerError('timeout', 'the response was lost');
    const pieces: Uint8Array[] = [];
    if (response.body instanceof Uint8Array) pieces.push(response.body);
    else if (response.body) for await (const piece of response.body) pieces.push(piece);
    return { status: response.status, headers: response.headers ?? {}, body: Buffer.concat(pieces) };
  }

  #recordProgress(owner: string, holder: string, body: PeerRequestOptions['body']): void {
    const { epoch, progress } = JSON.parse(String(body));
    for (const { spoolId, recipients } of progress)
      for (const recipient of recipients)
        this.#reported.add(`${owner}/${epoch} ${holder} ${spoolId} ${recipient}`);
  }

  /** Whether a running holder was notified of the delivery. The notification follows a new copy by one round trip. */
  isReported(owner: string, spoolId: string, recipient: string): boolean {
    const { epoch } = this.spoolOf(owner);
    return [...this.gateways.keys()].some((holder) =>
      this.#reported.has(`${owner}/${epoch} ${holder} ${spoolId} ${recipient}`),
    );
  }

  async remove(): Promise<void> {
    clearInterval(this.#renewing);
    for (const node of [...this.gateways.keys()]) await this.end(node);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function fakeGateway(
  node: string,
  layout: Layout,
  shadow: Shadow,
  put: IpcClient,
  progress: IpcClient,
): FakeGateway {
  return {
    node,
    layout,
    shadow,
    async accept(spoolId, bytes, incoming = layout.spoolIncoming) {
      mkdirSync(incoming, { recursive: true });
      const draft = join(incoming, `${spoolId}.tmp`);
      writeFileSync(draft, bytes);
      const response = await put.call<CopyReply>('copy', {
        spoolId,
        sizeBytes: bytes.length,
        bytes: bytes.length > 1000 ? null : bytes,
      });
      writeFileSync(join(layout.spoolReady, `${spoolId}.sgf`), readFileSync(draft));
      rmSync(draft);
      return response.outcome === 'copied';
    },
    notify: (...notifications) => progress.call('notify', { notifications }),
    verdicts: async (...ids) => (await progress.call<{ verdicts: Verdict[] }>('verdicts', { ids })).verdicts,
    names: listFileNames,
  };
}

function listFileNames(folder: string): string[] {
  try {
    return readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !/^\d+\.tmp$/.test(entry.name))
      .map(({ name }) => name)
      .sort();
  } catch {
    return [];
  }
}
