/**
 * Pipelines DNS queries over a few TCP connections (RFC 7766 §6.2.1). One connection per query would exhaust file
 * descriptors here and TCP slots on the resolver.
 *
 * A resolver may close an idle connection just as a query is sent, so a failed query is retried once.
 */
import { connect, type Socket } from 'node:net';
import { type Packet, RECURSION_DESIRED, streamDecode, streamEncode } from 'dns-packet';
import type { ResolverAddress } from './dns-query.ts';

const CONNECTIONS_MAX = 4;
const QUERIES_PER_CONNECTION = 30; // Unbound handles 32 concurrent queries per connection.
const IDLE_MS = 5_000;
const LENGTH_BYTES = 2;
const ID_COUNT = 65_536;

interface Query {
  readonly name: string;
  readonly type: string;
  /** In addition to RD. */
  readonly flags: number;
}

interface PendingQuery {
  resolve(packet: Packet): void;
  reject(error: Error): void;
}

/** Rejects on timeout. */
export type QueryResolver = (query: Query, timeoutMs: number) => Promise<Packet>;

export function createResolverPool(resolver: ResolverAddress): QueryResolver {
  const connections = new Set<Connection>();

  function open(): Connection {
    const connection: Connection = new Connection(resolver, () => connections.delete(connection));
    connections.add(connection);
    return connection;
  }

  /** The least busy connection, or a new one if all are busy. */
  function pickConnection(): Connection {
    const [best] = [...connections].sort((a, b) => a.queryCount - b.queryCount);
    return best && (best.queryCount < QUERIES_PER_CONNECTION || connections.size >= CONNECTIONS_MAX)
      ? best
      : open();
  }

  const send: QueryResolver = async (query, timeoutMs) => pickConnection().send(query, timeoutMs);

  return (query, timeoutMs) =>
    send(query, timeoutMs).catch((error: Error) => {
      if (error instanceof QueryTimeoutError) throw error;
      return send(query, timeoutMs);
    });
}

class QueryTimeoutError extends Error {}

/** Matches answers to queries by their ID. */
class Connection {
  readonly #socket: Socket;
  readonly #onEnd: () => void;
  readonly #waiting = new Map<number, PendingQuery>();
  #buffered = Buffer.alloc(0);

  constructor(resolver: ResolverAddress, onEnd: () => void) {
    this.#onEnd = onEnd;
    this.#socket = connect({ ...resolver, noDelay: true });
    this.#socket.on('data', (chunk) => this.#receive(chunk));
    this.#socket.on('error', (error) => this.#end(error));
    this.#socket.on('close', () => this.#end(new Error('it closed the connection')));
    this.#socket.setTimeout(IDLE_MS, () => {
      if (this.queryCount === 0) this.#end(new Error('idle'));
    });
  }

  /** The queries that await an answer. */
  get queryCount(): number {
    return this.#waiting.size;
  }

  send({ name, type, flags }: Query, timeoutMs: number): Promise<Packet> {
    return new Promise((resolve, reject) => {
      const id = this.#pickUnusedId();
      const timer = setTimeout(() => {
        this.#waiting.delete(id);
        reject(new QueryTimeoutError(`no answer within ${timeoutMs} ms`));
      }, timeoutMs);
      this.#waiting.set(id, {
        resolve(packet) {
          clearTimeout(timer);
          const [question] = packet.questions ?? [];
          if (question?.name.toLowerCase() === name.toLowerCase()) resolve(packet);
          else reject(new Error('its response does not match the query'));
        },
        reject(error) {
          clearTimeout(timer);
          reject(error);
        },
      });
      const query = { name, type: type as 'TXT', class: 'IN' } as const;
      this.#socket.write(
        streamEncode({ type: 'query', id, flags: RECURSION_DESIRED | flags, questions: [query] }),
      );
    });
  }

  #pickUnusedId(): number {
    let id = Math.floor(Math.random() * ID_COUNT);
    while (this.#waiting.has(id)) id = (id + 1) % ID_COUNT;
    return id;
  }

  #receive(chunk: Buffer): void {
    this.#buffered = Buffer.concat([this.#buffered, chunk]);
    while (this.#buffered.length >= LENGTH_BYTES) {
      const size = LENGTH_BYTES + this.#buffered.readUInt16BE(0);
      if (this.#buffered.length < size) return;
      const packet = tryDecode(this.#buffered.subarray(0, size));
      this.#buffered = this.#buffered.subarray(size);
      if (packet === null) {
        this.#end(new Error('its response cannot be parsed'));
        return;
      }
      const id = packet.id ?? 0;
      this.#waiting.get(id)?.resolve(packet);
      this.#waiting.delete(id);
    }
  }

  #end(error: Error): void {
    this.#onEnd();
    this.#socket.destroy();
    for (const query of this.#waiting.values()) query.reject(error);
    this.#waiting.clear();
  }
}

function tryDecode(bytes: Buffer): Packet | null {
  try {
    return streamDecode(bytes);
  } catch {
    return null;
  }
}
