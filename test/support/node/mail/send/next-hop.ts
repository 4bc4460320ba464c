/** A scripted mail server for tests, which stores what it receives. */
import { createServer, type Server, type Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';

export interface ReceivedMail {
  readonly from: string;
  readonly to: readonly string[];
  /** As on the wire, dot-stuffing removed, without the final dot. */
  readonly raw: Buffer;
  readonly session: number;
  /** It arrived with BDAT. */
  readonly chunked?: true;
}

/** Bytes to write, or what to do instead of replying. */
export type Reply = string | 'drop' | 'silent';

type MaybePromise<T> = T | Promise<T>;

export interface HopScript {
  readonly ehlo?: readonly string[];
  readonly greeting?: (session: number) => MaybePromise<Reply>;
  /** The reply to a command line; undefined for the default. `body` stands for the final dot. */
  readonly on?: (line: string, session: number) => MaybePromise<Reply | undefined>;
  readonly body?: (mail: ReceivedMail) => MaybePromise<Reply | undefined>;
  /** A second reply to each message, which is delayed until the next MAIL command has arrived. */
  readonly surplus?: string;
  /** Sent once in the middle of a message, after this many bytes of it have arrived. */
  readonly midway?: { readonly afterBytes: number; readonly reply: Reply };
  /** How out-of-order commands are rejected; as Postfix does by default. */
  readonly disorder?: OutOfOrderReplies;
  readonly tls?: SecureContext;
  /** TLS begins before the greeting, as on port 465. */
  readonly tlsAtOnce?: SecureContext;
  /** What happens instead of the handshake, after the reply to STARTTLS. */
  readonly handshake?: 'garbage' | 'drop' | 'silent';
  /** Written unencrypted, directly after the reply to STARTTLS. */
  readonly injected?: string;
  /** Reads and writes one byte at a time, with this pause. */
  readonly trickleMs?: number;
}

export interface OutOfOrderReplies {
  readonly rcptWithoutMail: string;
  readonly dataWithoutRcpt: string;
  readonly dataWithAllRefused: string;
}

/** The wording of the real servers. */
export const POSTFIX: OutOfOrderReplies = {
  rcptWithoutMail: '503 5.5.1 Error: need MAIL command',
  dataWithoutRcpt: '503 5.5.1 Error: need RCPT command',
  dataWithAllRefused: '554 5.5.1 Error: no valid recipients',
};
export const EXCHANGE: OutOfOrderReplies = {
  rcptWithoutMail: '503 5.5.2 Need mail command',
  dataWithoutRcpt: '503 5.5.2 Need rcpt command',
  dataWithAllRefused: '503 5.5.2 Need rcpt command',
};
export const EXIM: OutOfOrderReplies = {
  rcptWithoutMail: '503 sender not yet given',
  dataWithoutRcpt: '503 valid RCPT command must precede DATA',
  dataWithAllRefused:
    '503-All RCPT commands were rejected with this error:\r\n503 Valid RCPT command must precede DATA',
};

export interface NextHop {
  readonly port: number;
  readonly mails: ReceivedMail[];
  /** Every command line, of all sessions. */
  readonly lines: string[];
  /** The client's address in each session. */
  readonly clients: string[];
  sessions: number;
  /** The peak number of concurrent sessions. */
  openMax: number;
  script: HopScript;
  close(): Promise<void>;
}

const DEFAULT_EHLO = ['PIPELINING', 'SIZE 104857600', '8BITMIME', 'DSN', 'ENHANCEDSTATUSCODES'];

export async function nextHop(script: HopScript = {}, port = 0, address = '127.0.0.1'): Promise<NextHop> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    socket.setNoDelay(true);
    sockets.add(socket);
    hop.sessions += 1;
    hop.clients.push(socket.remoteAddress ?? '');
    hop.openMax = Math.max(hop.openMax, sockets.size);
    socket.on('close', () => sockets.delete(socket));
    socket.on('error', () => {});
    const { tlsAtOnce } = hop.script;
    const connection = tlsAtOnce
      ? new TLSSocket(socket, { isServer: true, secureContext: tlsAtOnce }).on('error', () => {})
      : socket;
    serve(hop, connection, hop.sessions, true);
  });
  await new Promise<void>((resolve) => server.listen(port, address, resolve));
  const hop: NextHop = {
    port: (server.address() as { port: number }).port,
    mails: [],
    lines: [],
    clients: [],
    sessions: 0,
    openMax: 0,
    script,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
  return hop;
}

interface Transaction {
  from: string;
  to: string[];
  refused: number;
}

function serve(hop: NextHop, socket: Socket, session: number, greets: boolean): void {
  let pending = Buffer.alloc(0);
  let inBody = false;
  /** The remaining bytes of a chunk. Here a BDAT message is a single chunk. */
  let chunkBytes = -1;
  let upgraded = false;
  let isMidway = false;
  /** Null until a MAIL command is accepted. */
  let mail: Transaction | null = null;

  function sendReply(reply: Reply): void {
    if (reply === 'drop') socket.destroy();
    else if (reply !== 'silent') write(`${reply}\r\n`);
  }

  function write(text: string): void {
    const pause = hop.script.trickleMs;
    if (pause === undefined) {
      socket.write(text);
      return;
    }
    let at = 0;
    const timer = setInterval(() => {
      if (socket.destroyed || at >= text.length) clearInterval(timer);
      else socket.write(text.charAt(at++));
    }, pause);
  }

  function defaultReply(line: string): Reply {
    const verb = line.slice(0, 4).toUpperCase();
    const disorder = hop.script.disorder ?? POSTFIX;
    if (verb === 'EHLO') {
      const extensions = hop.script.ehlo ?? DEFAULT_EHLO;
      const offersTls = hop.script.tls !== undefined || hop.script.handshake !== undefined;
      const offered = offersTls && !(socket instanceof TLSSocket) ? [...extensions, 'STARTTLS'] : extensions;
      const lines = ['hop.example', ...offered];
      return lines.map((text, i) => `250${i === lines.length - 1 ? ' ' : '-'}${text}`).join('\r\n');
    }
    if (verb === 'MAIL') return '250 2.1.0 Ok';
    if (verb === 'RCPT') return mail === null ? disorder.rcptWithoutMail : '250 2.1.5 Ok';
    if (verb === 'DATA') {
      if (mail !== null && mail.to.length > 0) return '354 go on';
      return mail !== null && mail.refused > 0 ? disorder.dataWithAllRefused : disorder.dataWithoutRcpt;
    }
    if (verb === 'STAR') return '220 2.0.0 ready';
    if (verb === 'QUIT') return '221 2.0.0 bye';
    return '250 2.0.0 Ok';
  }

  async function handleCommand(line: string): Promise<void> {
    hop.lines.push(line);
    const { surplus } = hop.script;
    if (surplus && line.startsWith('MAIL') && hop.mails.some((received) => received.session === session))
      sendReply(surplus);
    const reply = (await hop.script.on?.(line, session)) ?? defaultReply(line);
    const verb = line.slice(0, 4).toUpperCase();
    const address = /<(.*)>/.exec(line)?.[1] ?? '';
    if (verb === 'MAIL' && reply.startsWith('2')) mail = { from: address, to: [], refused: 0 };
    if (verb === 'RSET') mail = null;
    if (verb === 'RCPT' && reply.startsWith('2')) mail?.to.push(address);
    else if (verb === 'RCPT' && mail !== null) mail.refused += 1;
    if (verb === 'DATA' && reply.startsWith('3')) inBody = true;
    if (verb === 'BDAT') {
      chunkBytes = Number(/^BDAT (\d+) LAST$/.exec(line)?.[1]);
      return;
    }
    if (verb === 'STAR' && reply.startsWith('2')) {
      upgraded = true;
      socket.write(`${reply}\r\n${hop.script.injected ?? ''}`, () => upgrade());
      return;
    }
    sendReply(reply);
    if (verb === 'QUIT') socket.end();
  }

  function upgrade(): void {
    socket.removeAllListeners('data');
    const { handshake, tls } = hop.script;
    if (handshake === 'silent') return void socket.resume();
    if (handshake === 'drop') return void socket.destroy();
    if (handshake === 'garbage') {
      socket.once('data', () => socket.write('500 5.5.1 Command unrecognized\r\n'.repeat(20)));
      return;
    }
    const secure = new TLSSocket(socket, { isServer: true, ...(tls ? { secureContext: tls } : {}) });
    secure.on('error', () => {});
    serve(hop, secure, session, false);
  }

  /** False if the message has not arrived completely. */
  async function readBody(): Promise<boolean> {
    const { midway } = hop.script;
    if (midway && !isMidway && pending.length >= midway.afterBytes) {
      isMidway = true;
      sendReply(midway.reply);
    }
    const isEmpty = pending.subarray(0, 3).equals(Buffer.from('.\r\n'));
    const end = isEmpty ? -2 : pending.indexOf('\r\n.\r\n');
    if (end === -1) return false;
    const raw = pending
      .subarray(0, end + 2)
      .toString('latin1')
      .replace(/(^|\r\n)\.\./g, '$1.');
    pending = pending.subarray(end + 5);
    inBody = false;
    const { from = '', to = [] } = mail ?? {};
    const received: ReceivedMail = { from, to, raw: Buffer.from(raw, 'latin1'), session };
    mail = null;
    const reply = (await hop.script.body?.(received)) ?? '250 2.0.0 Ok';
    if (reply.startsWith('2')) hop.mails.push(received);
    sendReply(reply);
    return true;
  }

  async function readChunk(): Promise<boolean> {
    if (pending.length < chunkBytes) return false;
    const raw = Buffer.from(pending.subarray(0, chunkBytes));
    pending = pending.subarray(chunkBytes);
    chunkBytes = -1;
    const { from = '', to = [] } = mail ?? {};
    const received: ReceivedMail = { from, to, raw, session, chunked: true };
    mail = null;
    const reply =
      to.length === 0 ? '503 5.5.1 no recipients' : ((await hop.script.body?.(received)) ?? '250 2.0.0 Ok');
    if (reply.startsWith('2')) hop.mails.push(received);
    sendReply(reply);
    return true;
  }

  let isBusy = false;
  /** Handles commands in order, even if a reply is delayed. */
  async function work(): Promise<void> {
    if (isBusy) return;
    isBusy = true;
    while (!upgraded && !socket.destroyed) {
      if (chunkBytes >= 0) {
        if (!(await readChunk())) break;
        continue;
      }
      if (inBody) {
        if (!(await readBody())) break;
        continue;
      }
      const end = pending.indexOf('\r\n');
      if (end < 0) break;
      const line = pending.toString('latin1', 0, end);
      pending = pending.subarray(end + 2);
      await handleCommand(line);
    }
    isBusy = false;
  }

  socket.on('data', (chunk) => {
    pending = Buffer.concat([pending, chunk]);
    void work();
  });
  if (greets) {
    void Promise.resolve(hop.script.greeting?.(session) ?? '220 hop.example ESMTP').then(sendReply);
  }
}
