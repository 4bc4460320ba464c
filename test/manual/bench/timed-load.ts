/**
 * Sends given messages, at full speed or at a fixed rate, and times each one. This process is both the client and the
 * destination, so one clock is used.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { until } from '#test/support/gateway/until.ts';
import { bareConnection, bareServer, type Envelope } from './bare-smtp.ts';

const CONNECTIONS = 20;
const ARRIVAL_MS = 180_000; // After this, a message counts as lost and the benchmark fails.
const HEAD_BYTES = 8192;

export interface Arrival extends Envelope {
  /** The first HEAD_BYTES. */
  readonly head: string;
  readonly sizeBytes: number;
  readonly atMs: number;
}

export interface TimedSink extends Disposable {
  readonly port: number;
  /** Everything since the current load began. */
  readonly arrivals: Arrival[];
  /** The content of the latest message to this address. */
  latest(recipient: string): Buffer | undefined;
}

export async function timedSink(): Promise<TimedSink> {
  const arrivals: Arrival[] = [];
  const latest = new Map<string, Buffer[]>();
  const server = await bareServer((envelope, pieces) => {
    const sizeBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const head = Buffer.concat(pieces, Math.min(sizeBytes, HEAD_BYTES)).toString('latin1');
    arrivals.push({ ...envelope, head, sizeBytes, atMs: performance.now() });
    latest.set(envelope.to[0]!, pieces);
  });
  return {
    port: server.port,
    [Symbol.dispose]: server.close,
    arrivals,
    latest: (to) => latest.get(to) && Buffer.concat(latest.get(to)!),
  };
}

export interface Load extends Envelope {
  readonly port: number;
  /** Each gets its own Message-ID when it is sent. */
  readonly messages: readonly Buffer[];
  /** By default, messages are sent as fast as they are accepted. */
  readonly perSecond?: number;
  readonly connections?: number;
  /** Must match the start of every message that arrives. */
  readonly arrivesAs?: RegExp;
}

export interface Timings {
  /** From the first byte sent to the last arrival. */
  readonly perSecond: number;
  /** For each message, from when it was due until the 250 reply. */
  readonly ackMs: readonly number[];
  /** For each message, from when it was due until its arrival. Throws if the relay has dropped a Message-ID. */
  deliveryMs(): number[];
}

export const repeated = (message: Buffer, count: number): Buffer[] => new Array(count).fill(message);

let loads = 0;

/** Resolves when every message has arrived. Fails on a bounce, a duplicate or an unexpected form. */
export async function sendLoad({ arrivals }: TimedSink, load: Load): Promise<Timings> {
  const { messages, perSecond, to, arrivesAs = /^/ } = load;
  const length = Math.min(load.connections ?? CONNECTIONS, messages.length);
  const connections = await Promise.all(Array.from({ length }, () => bareConnection(load.port)));
  const prefix = `load-${++loads}.`;
  const dueMs: number[] = [];
  const ackMs: number[] = [];
  arrivals.length = 0;
  const beganMs = performance.now();
  await Promise.all(
    connections.map(async (connection) => {
      while (dueMs.length < messages.length) {
        const n = dueMs.length;
        dueMs.push(perSecond === undefined ? performance.now() : beganMs + (n * 1000) / perSecond);
        if (dueMs[n]! > performance.now()) {
          await wait(dueMs[n]! - performance.now());
          dueMs[n] = performance.now(); // A late timer is not the relay's delay, but a wait for a connection is.
        }
        await connection.send(load, [
          Buffer.from(`Message-ID: <${prefix}${n}@bench.example>\r\n`),
          messages[n]!,
        ]);
        ackMs[n] = performance.now() - dueMs[n]!;
      }
      connection.close();
    }),
  );
  const expected = messages.length * to.length;
  const arrived = (): number => arrivals.reduce((sum, arrival) => sum + arrival.to.length, 0);
  await until(
    () => arrived() >= expected,
    ARRIVAL_MS,
    () => `${arrived()} of ${expected} messages arrived`,
  );
  const recipients = new Set(to);
  const wrong = arrivals.find((arrival) => !recipients.has(arrival.to[0]!) || !arrivesAs.test(arrival.head));
  if (wrong) throw new Error(`unexpected message to ${wrong.to[0]}:\n${wrong.head.slice(0, 3000)}`);
  if (arrived() > expected) throw new Error(`${arrived()} messages arrived instead of ${expected}`);
  const own = [...arrivals];
  return {
    perSecond: (messages.length * 1000) / (own.at(-1)!.atMs - beganMs),
    ackMs,
    deliveryMs() {
      const idOf = (head: string) => /^Message-ID: <(load-[\d.]+)@/im.exec(head)?.[1];
      const atMs = new Map(own.map((arrival) => [idOf(arrival.head), arrival.atMs]));
      return dueMs.map((due, n) => {
        if (!atMs.has(prefix + n)) throw new Error(`no arrival has the Message-ID of message ${n}`);
        return atMs.get(prefix + n)! - due;
      });
    },
  };
}
