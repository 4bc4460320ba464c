/**
 * Links between test gateways that can be cut. Every port that other gateways connect to is a proxy of ours, which
 * forwards to the gateway's real port while the link is up. Needs neither root nor namespaces.
 *
 *   const wires = new Wires();
 *   const port = await wires.listen({ folder, host: '127.0.0.2', port: 2379 });   // the port to advertise
 *   wires.cut(a, b);        // blocks traffic from a to b, but not the reverse
 *   wires.heal();
 *
 * A link's length delays all data between two gateways by that long in each direction. Traffic within one gateway is
 * not delayed.
 *
 * A cut behaves like a pulled cable: connections stay open and silent, data is buffered by the system and arrives after
 * healing unless one side has given up, and new connections wait. The connecting side is identified through /proc: a
 * process whose command line contains a gateway's folder belongs to that gateway, and any other process is never cut
 * off.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface WireEnd {
  /** Identifies the target gateway: a folder in the command line of all its processes. */
  readonly folder: string;
  /** Where it listens. */
  readonly host: string;
  readonly port: number;
}

/** One proxied connection. `dialer` is a gateway's folder, or empty. */
interface Connection {
  readonly dialer: string;
  readonly end: WireEnd;
  readonly near: Socket;
  far: Socket | null;
}

const DIALED_AT = '127.0.0.1';

export class Wires {
  readonly #lengthMs: number;
  readonly #servers: Server[] = [];
  readonly #folders = new Set<string>();
  readonly #connections = new Set<Connection>();
  readonly #cut = new Set<string>();
  /** The gateway that each process belongs to, as last determined. */
  #processes = new Map<string, string>();

  constructor(options: { readonly lengthMs?: number } = {}) {
    this.#lengthMs = options.lengthMs ?? 0;
  }

  /** Accepts connections for it on `port` of 127.0.0.1. */
  async listen(end: WireEnd): Promise<void> {
    this.#folders.add(end.folder);
    const server = createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (near) =>
      this.#dialed(near, end),
    );
    this.#servers.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen(end.port, DIALED_AT, resolve);
    });
  }

  /** Gateways are identified by their folders. */
  cut(from: string, to: string): void {
    this.#cut.add(wire(from, to));
    this.#settle();
  }

  /** Cuts all links between a gateway and the others, in both directions. */
  isolate(folder: string): void {
    for (const other of this.#folders) {
      if (other === folder) continue;
      this.#cut.add(wire(folder, other)).add(wire(other, folder));
    }
    this.#settle();
  }

  heal(): void {
    this.#cut.clear();
    this.#settle();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const connection of this.#connections) this.#end(connection);
  }

  #dialed(near: Socket, end: WireEnd): void {
    const dialer = this.#findDialer(near);
    const connection: Connection = { dialer, end, near, far: null };
    this.#connections.add(connection);
    near.on('error', () => this.#end(connection));
    near.on('close', () => this.#end(connection));
    this.#updateFlow(connection);
  }

  #settle(): void {
    for (const connection of this.#connections) this.#updateFlow(connection);
  }

  /** A connection is established only when both directions are up; after that, each direction is independent. */
  #updateFlow(connection: Connection): void {
    const { dialer, end, near } = connection;
    const isForwardUp = !this.#cut.has(wire(dialer, end.folder));
    const isReverseUp = !this.#cut.has(wire(end.folder, dialer));
    if (!connection.far) {
      if (!isForwardUp || !isReverseUp) return;
      const far = connect({ host: end.host, port: end.port, noDelay: true, allowHalfOpen: true });
      connection.far = far;
      far.on('error', () => this.#end(connection));
      far.on('close', () => this.#end(connection));
      const lengthMs = dialer === '' || dialer === end.folder ? 0 : this.#lengthMs;
      forwardTraffic(near, far, lengthMs);
      forwardTraffic(far, near, lengthMs);
    }
    flow(near, connection.far, isForwardUp);
    flow(connection.far, near, isReverseUp);
  }

  #end(connection: Connection): void {
    if (!this.#connections.delete(connection)) return;
    connection.near.destroy();
    connection.far?.destroy();
  }

  #findDialer({ remotePort, localPort }: Socket): string {
    const socket = findSocket(remotePort ?? 0, localPort ?? 0);
    if (!socket) return '';
    for (const [pid, folder] of this.#processes) if (ownsSocket(pid, socket)) return folder;
    this.#processes = findProcesses(this.#folders);
    for (const [pid, folder] of this.#processes) if (ownsSocket(pid, socket)) return folder;
    return '';
  }
}

const wire = (from: string, to: string): string => `${from} > ${to}`;

/** Forwards data and the end of the stream, delayed by the link's length. */
function forwardTraffic(from: Socket, to: Socket, lengthMs: number): void {
  const forwardAfterDelay = (forward: () => void): void => {
    if (lengthMs === 0) forward();
    else setTimeout(forward, lengthMs);
  };
  from.on('data', (chunk: Buffer) =>
    forwardAfterDelay(() => {
      if (!to.destroyed && !to.write(chunk)) from.pause();
    }),
  );
  to.on('drain', () => {
    if (!stopped.has(from)) from.resume();
  });
  from.on('end', () => forwardAfterDelay(() => to.end()));
}

/** Sockets whose data waits for the link to heal. */
const stopped = new WeakSet<Socket>();

function flow(from: Socket, to: Socket, isUp: boolean): void {
  if (!isUp) {
    stopped.add(from);
    from.pause();
  } else {
    stopped.delete(from);
    if (!to.writableNeedDrain) from.resume();
  }
}

/** The `socket:[inode]` of the other end of a loopback connection, see proc(5); null if it has already closed. */
function findSocket(remotePort: number, localPort: number): string | null {
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
  const remoteSuffix = `:${hex(remotePort)}`;
  const localSuffix = `:${hex(localPort)}`;
  for (const line of readFileSync('/proc/net/tcp', 'latin1').split('\n')) {
    const [, local, remote, , , , , , , inode] = line.trim().split(/\s+/);
    if (local?.endsWith(remoteSuffix) && remote?.endsWith(localSuffix) && inode !== '0')
      return `socket:[${inode}]`;
  }
  return null;
}

function findProcesses(folders: ReadonlySet<string>): Map<string, string> {
  const found = new Map<string, string>();
  for (const pid of readdirSync('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    const line = tryRead(() => readFileSync(`/proc/${pid}/cmdline`, 'latin1'));
    for (const folder of folders) if (line?.includes(folder)) found.set(pid, folder);
  }
  return found;
}

function ownsSocket(pid: string, socket: string): boolean {
  const folder = `/proc/${pid}/fd`;
  const entries = tryRead(() => readdirSync(folder)) ?? [];
  return entries.some((entry) => tryRead(() => readlinkSync(`${folder}/${entry}`)) === socket);
}

/** Null if the process has exited meanwhile, or belongs to another user. */
function tryRead<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
