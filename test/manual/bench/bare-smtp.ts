/**
 * Both ends of SMTP at the least possible cost, for the load generator, the destination and the floor. Content passes
 * through as it is on the wire, so no line of a benchmark's message may start with a dot.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { connect as connectTls, createSecureContext, type SecureContext, TLSSocket } from 'node:tls';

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
type Accept = (envelope: Envelope, pieces: Buffer[], isTls: boolean) => unknown;

/** The offset in `piece` after the final dot's line, or -1. `before` is the last four bytes that preceded the piece. */
function endOfData(before: Buffer, piece: Buffer): number {
  const across = Buffer.concat([before, piece.subarray(0, END.length - 1)]).indexOf(END);
  if (across !== -1) return across + END.length - before.length;
  const within = piece.indexOf(END);
  return within === -1 ? -1 : within + END.length;
}

/** The socket stays open when the iteration ends, so that TLS can take it over. */
const piecesFrom = (socket: Socket): AsyncIterableIterator<Buffer> =>
  socket.iterator({ destroyOnReturn: false });

function dropLast(pieces: Buffer[], bytes: number): void {
  const last = pieces.pop()!;
  if (last.length > bytes) pieces.push(last.subarray(0, -bytes));
  else if (last.length < bytes) dropLast(pieces, bytes - last.length);
}

/** Resolves with true if the client has sent STARTTLS, which the caller answers. */
async function converse(socket: Socket, accept: Accept, offersTls: boolean): Promise<boolean> {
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
      EHLO: `250-bench.example\r\n250-PIPELINING\r\n${offersTls ? '250-STARTTLS\r\n' : ''}250 8BITMIME\r\n`,
      DATA: '354 Go ahead\r\n',
      QUIT: '221 Bye\r\n',
    };
    return replies[verb] ?? '250 Ok\r\n';
  };
  for await (let piece of piecesFrom(socket)) {
    let replies = '';
    const content = pieces as Buffer[] | null;
    if (content !== null) {
      const end = endOfData(before, piece);
      content.push(end === -1 ? piece : piece.subarray(0, end));
      before = Buffer.concat([before, piece.subarray(-4)]).subarray(-4);
      if (end === -1) continue;
      dropLast(content, '.\r\n'.length);
      await accept(envelope, content, socket instanceof TLSSocket);
      pieces = null;
      piece = piece.subarray(end);
      replies = '250 Ok\r\n';
    }
    const lines = (partialLine + piece.toString('latin1')).split('\r\n');
    partialLine = lines.pop()!;
    if (offersTls && lines[0] === 'STARTTLS') return true;
    socket.write(replies + lines.map(replyTo).join(''));
  }
  return false;
}

async function serve(socket: Socket, accept: Accept, secureContext?: SecureContext): Promise<void> {
  socket.on('error', () => {}); // Reported by the iteration.
  socket.write('220 bench.example ESMTP\r\n');
  if (!(await converse(socket, accept, secureContext !== undefined))) return;
  socket.write('220 Ready\r\n');
  const secured = new TLSSocket(socket, { isServer: true, secureContext });
  secured.on('error', () => {});
  await converse(secured, accept, false);
}

/** With `secureContext`, the server offers STARTTLS and issues session tickets. */
export async function bareServer(accept: Accept, secureContext?: SecureContext): Promise<BareServer> {
  const server = createServer({ noDelay: true }, (socket) => {
    serve(socket, accept, secureContext).catch((error: NodeJS.ErrnoException) => {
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

/** A client's side of STARTTLS. Like Debian's Postfix, it accepts any certificate and offers each server its latest session. */
export class TlsClient {
  readonly #secureContext = createSecureContext({ ca: [] });
  readonly #sessions = new Map<number, Buffer>();
  #handshakes = 0;
  #resumed = 0;
  #agreed = '';

  async secure(socket: Socket, port: number): Promise<TLSSocket> {
    const secured = connectTls({
      socket,
      secureContext: this.#secureContext,
      session: this.#sessions.get(port),
      rejectUnauthorized: false,
    });
    secured.on('session', (session) => this.#sessions.set(port, session));
    await once(secured, 'secureConnect');
    this.#handshakes += 1;
    if (secured.isSessionReused()) this.#resumed += 1;
    else {
      const { nistCurve, bits } = secured.getPeerCertificate();
      this.#agreed = `${secured.getCipher().name}, ${nistCurve ?? `RSA-${bits}`} certificate`;
    }
    return secured;
  }

  summary(): string {
    return `${this.#agreed}, ${this.#resumed} of ${this.#handshakes} sessions resumed`;
  }
}

/** With `tls`, the connection fails unless the server accepts STARTTLS. */
export async function bareConnection(port: number, tls?: TlsClient): Promise<BareConnection> {
  let socket = connect({ port, host: '127.0.0.1', noDelay: true });
  let input = piecesFrom(socket);
  socket.on('error', () => {}); // Reported by `input`.
  let text = '';
  async function replies(count: number): Promise<void> {
    while ((text.match(/^\d{3} .*\r\n/gm)?.length ?? 0) < count) {
      const { done, value } = await input.next();
      if (done) throw new Error(`port ${port} closed the connection: ${text}`);
      text += value.toString('latin1');
    }
    if (/^[45]/m.test(text)) throw new Error(`port ${port} replied ${text}`);
    text = '';
  }
  function command(line: string): Promise<void> {
    socket.write(`${line}\r\n`);
    return replies(1);
  }
  await replies(1);
  await command('EHLO client.example');
  if (tls) {
    await command('STARTTLS');
    await input.return?.();
    socket = await tls.secure(socket, port);
    input = piecesFrom(socket);
    socket.on('error', () => {});
    await command('EHLO client.example');
  }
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
    close() {
      // Waits for the reply, since closing earlier would reset the connection.
      command('QUIT')
        .catch(() => {})
        .finally(() => socket.end().resume().unref());
    },
  };
}
