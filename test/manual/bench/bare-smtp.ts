/**
 * Both ends of SMTP at the least possible cost, for the load generator, the destination and the floor. Content passes
 * through as it is on the wire, so no line of a benchmark's message may start with a dot.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

const END = Buffer.from('\r\n.\r\n');
const NOTHING = Buffer.alloc(0);

export interface Envelope {
  readonly from: string;
  readonly to: readonly string[];
}

export interface BareServer {
  readonly port: number;
  close(): void;
}

/** The reply to the final dot waits for the returned promise. */
type Accept = (envelope: Envelope, pieces: Buffer[]) => unknown;

/** The offset in `piece` after the final dot's line, or -1. `before` is the last four bytes that preceded the piece. */
function endOfData(before: Buffer, piece: Buffer): number {
  const across = Buffer.concat([before, piece.subarray(0, END.length - 1)]).indexOf(END);
  if (across !== -1) return across + END.length - before.length;
  const within = piece.indexOf(END);
  return within === -1 ? -1 : within + END.length;
}

function dropLast(pieces: Buffer[], bytes: number): void {
  const last = pieces.pop()!;
  if (last.length > bytes) pieces.push(last.subarray(0, -bytes));
  else if (last.length < bytes) dropLast(pieces, bytes - last.length);
}

async function serve(socket: Socket, accept: Accept): Promise<void> {
  let envelope = { from: '', to: [] as string[] };
  let pieces: Buffer[] | null = null;
  let partialLine = '';
  let before = NOTHING;
  const replyTo = (line: string): string => {
    const verb = line.slice(0, 4).toUpperCase();
    const address = /<(.*?)>/.exec(line)?.[1] ?? '';
    if (verb === 'MAIL') envelope = { from: address, to: [] };
    if (verb === 'RCPT') envelope.to.push(address);
    if (verb === 'DATA') {
      pieces = [];
      before = NOTHING;
    }
    const replies: Record<string, string> = {
      EHLO: '250-bench.example\r\n250-PIPELINING\r\n250 8BITMIME\r\n',
      DATA: '354 Go ahead\r\n',
      QUIT: '221 Bye\r\n',
    };
    return replies[verb] ?? '250 Ok\r\n';
  };
  socket.write('220 bench.example ESMTP\r\n');
  for await (let piece of socket as AsyncIterable<Buffer>) {
    let replies = '';
    const content = pieces as Buffer[] | null;
    if (content !== null) {
      const end = endOfData(before, piece);
      content.push(end === -1 ? piece : piece.subarray(0, end));
      before = Buffer.concat([before, piece.subarray(-4)]).subarray(-4);
      if (end === -1) continue;
      dropLast(content, '.\r\n'.length);
      await accept(envelope, content);
      pieces = null;
      piece = piece.subarray(end);
      replies = '250 Ok\r\n';
    }
    const lines = (partialLine + piece.toString('latin1')).split('\r\n');
    partialLine = lines.pop()!;
    socket.write(replies + lines.map(replyTo).join(''));
  }
}

export async function bareServer(accept: Accept): Promise<BareServer> {
  const server = createServer({ noDelay: true }, (socket) => {
    serve(socket, accept).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ECONNRESET' && error.code !== 'EPIPE') throw error;
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { port: (server.address() as AddressInfo).port, close: () => void server.close() };
}

export interface BareConnection {
  /** Resolves at the 250 reply to the final dot. The content must end with CRLF. */
  send(envelope: Envelope, content: Iterable<Buffer>): Promise<void>;
  close(): void;
}

export async function bareConnection(port: number): Promise<BareConnection> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1');
  const input = socket[Symbol.asyncIterator]() as AsyncIterator<string>;
  socket.on('error', () => {}); // Reported by `input`.
  let text = '';
  async function replies(count: number): Promise<void> {
    while ((text.match(/^\d{3} .*\r\n/gm)?.length ?? 0) < count) {
      const { done, value } = await input.next();
      if (done) throw new Error(`port ${port} closed the connection: ${text}`);
      text += value;
    }
    if (/^[45]/m.test(text)) throw new Error(`port ${port} replied ${text}`);
    text = '';
  }
  await replies(1);
  socket.write('EHLO client.example\r\n');
  await replies(1);
  return {
    async send({ from, to }, content) {
      socket.write(
        `MAIL FROM:<${from}>\r\n${to.map((address) => `RCPT TO:<${address}>\r\n`).join('')}DATA\r\n`,
      );
      await replies(to.length + 2);
      socket.cork();
      for (const piece of content) socket.write(piece);
      socket.write('.\r\n');
      socket.uncork();
      await replies(1);
    },
    close: () => void socket.write('QUIT\r\n', () => socket.destroySoon()),
  };
}
