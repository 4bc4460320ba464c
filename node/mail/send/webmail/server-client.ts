/**
 * Questions to one webmail server, on connections that are kept: a quiet gateway has one.
 *
 * Errors: `LineFault`, whose kind says what an operator can do. Nothing that the server says is believed beyond its form.
 */

import { Agent, request, type IncomingMessage } from 'node:http';
import { AnotherServer, securedSocket } from './webmail-tls.ts';
import { TIME_HEADER } from '#node/partners/webmail/protocol/gateway-time.ts';
import { pipeline } from 'node:stream/promises';
import { type Readable } from 'node:stream';
import { type Socket } from 'node:net';
import { type TLSSocket } from 'node:tls';
import { type WebmailProblem, type WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { type ZodType } from 'zod';

const CONNECT_MS = 10_000;
const ANSWER_MS = 40_000; // Without an octet; a question for news waits 25 s.
/** A kept connection that its server has ended. */
const STALE = new Set(['ECONNRESET', 'EPIPE']);
const JSON_BYTES_MAX = 32 * 1024 * 1024;
const FAULT_CHARS_MAX = 200;

/** A connection to one of the host's servers that are not in `avoid`; rejects when there is none. */
export type DialServer = (
  host: string,
  port: number,
  options: { readonly connectTimeoutMs: number; readonly avoid: readonly string[] },
) => Promise<{ readonly socket: Socket; readonly server: string }>;

export class LineFault extends Error {
  readonly kind: WebmailProblem;
  readonly status: number;
  constructor(kind: WebmailProblem, text: string, status = 0) {
    super(text);
    this.kind = kind;
    this.status = status;
  }
}

const KINDS: Readonly<Record<number, WebmailProblem>> = { 403: 'unknown', 409: 'unknown', 507: 'full' };

type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

export interface Octets {
  readonly octets: Readable;
  readonly sizeBytes: number;
}

export interface ServerLine {
  readonly way: WebmailRoute;
  /** `told`: JSON. */
  tell(method: Method, path: string, told?: object): Promise<void>;
  ask<T>(method: Method, path: string, form: ZodType<T>, told?: object): Promise<T>;
  /** To be read to its end, or destroyed. */
  fetch(path: string): Promise<Octets>;
  give(path: string, content: Octets): Promise<void>;
  close(): void;
}

export function serverLine(way: WebmailRoute, dial: DialServer): ServerLine {
  // Without a limit of its own: what waits in its queue would wait for ever when a connection fails.
  const agent = new Agent({ keepAlive: true });
  let isClosed = false;
  agent.createConnection = (_options, callback) => {
    connected(way, dial).then(
      (socket) => callback?.(null, socket),
      (error: Error) => callback?.(error, undefined as never),
    );
    return undefined;
  };

  function put(method: Method, path: string, content: Buffer | Octets | null): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const headers = { [TIME_HEADER]: Date.now() };
      const asked = request({ agent, method, path, headers, timeout: ANSWER_MS });
      asked.once('response', resolve);
      asked.on('error', (error: Error) => {
        const isOld = !isClosed && asked.reusedSocket && (content === null || Buffer.isBuffer(content));
        // The server has ended the kept connection just now.
        if (isOld && STALE.has((error as NodeJS.ErrnoException).code ?? ''))
          put(method, path, content).then(resolve, reject);
        else reject(error instanceof LineFault ? error : new LineFault('away', error.message));
      });
      asked.once('timeout', () => asked.destroy(new Error('no answer in time')));
      if (content === null) asked.end();
      else if (Buffer.isBuffer(content)) {
        asked.setHeader('content-type', 'application/json');
        asked.end(content);
      } else {
        asked.setHeader('content-type', 'application/octet-stream');
        asked.setHeader('content-length', content.sizeBytes);
        pipeline(content.octets, asked).catch((error: Error) => asked.destroy(error));
      }
    });
  }

  async function answered(asked: Promise<IncomingMessage>): Promise<IncomingMessage> {
    const answer = await asked;
    const { statusCode = 0 } = answer;
    if (statusCode === 200 || statusCode === 204) return answer;
    const text = (await textOf(answer, JSON_BYTES_MAX)).trim().slice(0, FAULT_CHARS_MAX);
    throw new LineFault(KINDS[statusCode] ?? 'other', text || `it says ${statusCode}`, statusCode);
  }

  const jsonOf = (told?: object): Buffer | null =>
    told === undefined ? null : Buffer.from(JSON.stringify(told));

  return {
    way,
    async tell(method, path, told) {
      (await answered(put(method, path, jsonOf(told)))).resume();
    },
    async ask(method, path, form, told) {
      const text = await textOf(await answered(put(method, path, jsonOf(told))), JSON_BYTES_MAX);
      try {
        return form.parse(JSON.parse(text));
      } catch {
        throw new LineFault('other', 'its answer cannot be understood');
      }
    },
    async fetch(path) {
      const octets = await answered(put('GET', path, null));
      return { octets, sizeBytes: Number(octets.headers['content-length'] ?? 0) };
    },
    async give(path, content) {
      (await answered(put('PUT', path, content))).resume();
    },
    close() {
      isClosed = true;
      agent.destroy();
    },
  };
}

/** At the first of its addresses where the right server answers. */
async function connected(way: WebmailRoute, dial: DialServer): Promise<TLSSocket> {
  const avoid: string[] = [];
  let fault: LineFault | null = null;
  for (;;) {
    const { socket, server } = await dial(way.host, way.port, {
      connectTimeoutMs: CONNECT_MS,
      avoid,
    }).catch((error: Error) => {
      throw fault ?? new LineFault('away', error.message);
    });
    try {
      return await securedSocket(socket, way, CONNECT_MS);
    } catch (error) {
      fault = new LineFault(error instanceof AnotherServer ? 'another' : 'away', (error as Error).message);
      avoid.push(server);
    }
  }
}

async function textOf(answer: IncomingMessage, bytesMax: number): Promise<string> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const piece of answer as AsyncIterable<Buffer>) {
      bytes += piece.length;
      if (bytes > bytesMax) throw new LineFault('other', 'its answer is too long');
      pieces.push(piece);
    }
  } catch (error) {
    throw error instanceof LineFault ? error : new LineFault('away', (error as Error).message);
  }
  return Buffer.concat(pieces).toString('utf8');
}
