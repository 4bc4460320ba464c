/**
 * Sends given messages, at full speed or at a fixed rate, and times each one. This process is both the client and the
 * destination, so one clock is used.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { SecureContext } from 'node:tls';
import { until } from '#test/support/gateway/until.ts';
import { bareConnection, bareServer, type Envelope, type TlsClient } from './bare-smtp.ts';

const CONNECTIONS = 20;
const ARRIVAL_MS = 180_000; // After this, a message counts as lost and the benchmark fails.
const HEAD_BYTES = 8192;
/** Each new installation sends this once to each sender. It is not an arrival. */
const FIRST_USE_NOTICE = /^Subject: Your encrypted message: /m;

export interface Arrival extends Envelope {
  /** The first HEAD_BYTES. */
  readonly head: string;
  readonly sizeBytes: number;
  readonly atMs: number;
  readonly isTls: boolean;
}

export interface TimedSink extends Disposable {
  readonly port: number;
  /** Everything since the current load began. */
  readonly arrivals: Arrival[];
  /** The content of the latest message to this address. */
  latest(recipient: string): Buffer | undefined;
  /** Frees the contents that `latest` returns. */
  forget(): void;
}

/** With `secureContext`, the sink offers STARTTLS. */
export async function timedSink(secureContext?: SecureContext): Promise<TimedSink> {
  const arrivals: Arrival[] = [];
  const latest = new Map<string, Buffer[]>();
  const server = await bareServer((envelope, pieces, isTls) => {
    const sizeBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const head = Buffer.concat(pieces, Math.min(sizeBytes, HEAD_BYTES)).toString('latin1');
    if (FIRST_USE_NOTICE.test(head)) return;
    arrivals.push({ ...envelope, head, sizeBytes, isTls, atMs: performance.now() });
    latest.set(envelope.to[0]!, pieces);
  }, secureContext);
  return {
    port: server.port,
    [Symbol.dispose]: server.close,
    arrivals,
    forget: () => latest.clear(),
    latest: (to) => latest.get(to) && Buffer.concat(latest.get(to)!),
  };
}

interface LoadOptions {
  /** The connections are divided among several ports. */
  readonly port: number | readonly number[];
  /** False opens a connection per message. */
  readonly keepConnections?: boolean;
  /** Uses STARTTLS. */
  readonly tls?: TlsClient | undefined;
  /** By default, messages are sent as fast as they are accepted. */
  readonly perSecond?: number;
  readonly connections?: number;
  /** Must match the start of every message that arrives. */
  readonly arrivesAs?: RegExp;
}

/** Messages with the same envelope. */
export interface Load extends LoadOptions, Envelope {
  readonly messages: readonly Buffer[];
}

export interface AddressedMessage extends Envelope {
  /** Gets its own Message-ID when it is sent. */
  readonly content: readonly Buffer[];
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

export function sendLoad(sink: TimedSink, { from, to, messages, ...options }: Load): Promise<Timings> {
  const addressed = messages.map((message) => ({ from, to, content: [message] }));
  return sendMessages(sink, addressed, options);
}

/** Resolves when every message has arrived. Fails on a bounce, a duplicate or an unexpected form. */
export async function sendMessages(
  { arrivals }: TimedSink,
  messages: readonly AddressedMessage[],
  options: LoadOptions,
): Promise<Timings> {
  const { perSecond, tls, keepConnections = true, arrivesAs = /^/ } = options;
  const ports = [options.port].flat();
  const length = Math.min(options.connections ?? CONNECTIONS, messages.length);
  const open = (client: number) => bareConnection(ports[client % ports.length]!, tls);
  const kept = await Promise.all(
    Array.from({ length }, (_, client) => (keepConnections ? open(client) : null)),
  );
  const prefix = `load-${++loads}.`;
  const dueMs: number[] = [];
  const ackMs: number[] = [];
  arrivals.length = 0;
  const beganMs = performance.now();
  await Promise.all(
    kept.map(async (keptConnection, client) => {
      while (dueMs.length < messages.length) {
        const n = dueMs.length;
        dueMs.push(perSecond === undefined ? performance.now() : beganMs + (n * 1000) / perSecond);
        if (dueMs[n]! > performance.now()) {
          await wait(dueMs[n]! - performance.now());
          dueMs[n] = performance.now(); // A late timer is not the relay's delay, but a wait for a connection is.
        }
        const connection = keptConnection ?? (await open(client));
        await connection.send(messages[n]!, [
          Buffer.from(`Message-ID: <${prefix}${n}@bench.example>\r\n`),
          ...messages[n]!.content,
        ]);
        ackMs[n] = performance.now() - dueMs[n]!;
        if (!keptConnection) connection.close();
      }
      keptConnection?.close();
    }),
  );
  const to = messages.flatMap((message) => message.to);
  const expected = to.length;
  const countArrived = (): number => arrivals.reduce((sum, arrival) => sum + arrival.to.length, 0);
  await until(
    () => countArrived() >= expected,
    ARRIVAL_MS,
    () => `${countArrived()} of ${expected} messages arrived`,
  );
  const recipients = new Set(to);
  const wrong = arrivals.find((arrival) => !recipients.has(arrival.to[0]!) || !arrivesAs.test(arrival.head));
  if (wrong) throw new Error(`unexpected message to ${wrong.to[0]}:\n${wrong.head.slice(0, 3000)}`);
  if (countArrived() > expected) throw new Error(`${countArrived()} messages arrived instead of ${expected}`);
  const own = [...arrivals];
  return {
    perSecond: (messages.length * 1000) / (own.at(-1)!.atMs - beganMs),
    ackMs,
    deliveryMs() {
      const getId = (head: string) => /^Message-ID: <(load-[\d.]+)@/im.exec(head)?.[1];
      const atMs = new Map(own.map((arrival) => [getId(arrival.head), arrival.atMs]));
      return dueMs.map((due, n) => {
        if (!atMs.has(prefix + n)) throw new Error(`no arrival has the Message-ID of message ${n}`);
        return atMs.get(prefix + n)! - due;
      });
    },
  };
}
