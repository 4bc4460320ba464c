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

interface Connection {
  readonly socket: Socket;
  readonly waiting: Map<number, PendingQuery>;
}

/** Rejects on timeout. */
export type QueryResolver = (query: Query, timeoutMs: number) => Promise<Packet>;

export function createResolverPool(resolver: ResolverAddress): QueryResolver {
  const connections = new Set<Connection>();

  function open(): Connection {
    const socket = connect({ ...resolver, noDelay: true });
    const connection: Connection = { socket, waiting: new Map() };
    let buffered = Buffer.alloc(0);
    const end = (error: Error): void => {
      connections.delete(connection);
      socket.destroy();
      for (const query of connection.waiting.values()) query.reject(error);
      connection.waiting.clear();
    };
    socket.on('data', (chunk) => {
      buffered = Buffer.concat([buffered, chunk]);
      while (buffered.length >= LENGTH_BYTES) {
        const size = LENGTH_BYTES + buffered.readUInt16BE(0);
        if (buffered.length < size) return;
        const packet = tryDecode(buffered.subarray(0, size));
        buffered = buffered.subarray(size);
        if (packet === null) return end(new Error('its answer cannot be read'));
        const id = packet.id ?? 0;
        connection.waiting.get(id)?.resolve(packet);
        connection.waiting.delete(id);
      }
    });
    socket.on('error', end);
    socket.on('close', () => end(new Error('it closed the connection')));
    socket.setTimeout(IDLE_MS, () => {
      if (connection.waiting.size === 0) end(new Error('idle'));
    });
    connections.add(connection);
    return connection;
  }

  /** The least busy connection, or a new one if all are busy. */
  function pickConnection(): Connection {
    const [best] = [...connections].sort((a, b) => a.waiting.size - b.waiting.size);
    return best && (best.waiting.size < QUERIES_PER_CONNECTION || connections.size >= CONNECTIONS_MAX)
      ? best
      : open();
  }

  function send({ name, type, flags }: Query, timeoutMs: number): Promise<Packet> {
    return new Promise((resolve, reject) => {
      const { socket, waiting } = pickConnection();
      let id = Math.floor(Math.random() * ID_COUNT);
      while (waiting.has(id)) id = (id + 1) % ID_COUNT;
      const timer = setTimeout(() => {
        waiting.delete(id);
        reject(new QueryTimeoutError(`no answer within ${timeoutMs} ms`));
      }, timeoutMs);
      waiting.set(id, {
        resolve(packet) {
          clearTimeout(timer);
          const [question] = packet.questions ?? [];
          if (question?.name.toLowerCase() === name.toLowerCase()) resolve(packet);
          else reject(new Error('its answer is not to this question'));
        },
        reject(error) {
          clearTimeout(timer);
          reject(error);
        },
      });
      const query = { name, type: type as 'TXT', class: 'IN' } as const;
      socket.write(streamEncode({ type: 'query', id, flags: RECURSION_DESIRED | flags, questions: [query] }));
    });
  }

  return (query, timeoutMs) =>
    send(query, timeoutMs).catch((error: Error) => {
      if (error instanceof QueryTimeoutError) throw error;
      return send(query, timeoutMs);
    });
}

class QueryTimeoutError extends Error {}

function tryDecode(bytes: Buffer): Packet | null {
  try {
    return streamDecode(bytes);
  } catch {
    return null;
  }
}
