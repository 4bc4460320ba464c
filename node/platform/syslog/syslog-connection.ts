/**
 * One connection to a syslog server. RFC 5424 messages are sent over UDP (RFC 5426), or with octet counting over TCP
 * (RFC 6587 §3.4.1) and TLS (RFC 5425). Node.js cannot send to the local datagram socket, so that goes through
 * util-linux's `logger`, in the traditional format that local sockets expect.
 *
 * Calls reject with system errors. Syslog has no acknowledgements, so "sent" means that the kernel has accepted the
 * data.
 */
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, isIP, type Socket } from 'node:net';
import type { Writable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import type { SyslogAddress } from '#node/platform/config/syslog-address.ts';
import {
  APP_NAME,
  encodeLoggerLine,
  encodeMessage,
  type SyslogMessage,
  type SyslogSettings,
} from './syslog-message.ts';

const STALL_TIMEOUT_MS = 10_000; // A server that accepts nothing for this long is considered down.
const KEEP_ALIVE_MS = 60_000;
const REJECTION_WAIT_MS = 1_000; // How long to wait for a server to object.

export interface SyslogConnection {
  send(messages: readonly SyslogMessage[]): Promise<void>;
  /** Flushes and closes. */
  end(): Promise<void>;
  destroy(): void;
}

export async function openSyslog(
  address: SyslogAddress,
  settings: SyslogSettings,
): Promise<SyslogConnection> {
  if (address.transport === 'unix') return openLogger(address.path, settings);
  const { transport, host, port } = address;
  return transport === 'udp' ? openUdp(host, port, settings) : openTcp(address, settings);
}

async function openTcp(
  { transport, host, port }: Exclude<SyslogAddress, { transport: 'unix' }>,
  settings: SyslogSettings,
): Promise<SyslogConnection> {
  const socket = transport === 'tls' ? await secureSocket(host, port, settings) : connect({ host, port });
  const link = createStreamConnection(socket, (message) => {
    const bytes = encodeMessage(settings, message);
    return [Buffer.from(`${bytes.length} `), bytes];
  });
  socket.resume(); // The server sends nothing, but only reading detects that it has closed the connection.
  try {
    await destroyIfStalled(socket, once(socket, transport === 'tls' ? 'secureConnect' : 'connect'));
    // In TLS 1.3, a server rejects the client only after the handshake. A session ticket shows that it did not.
    if (transport === 'tls' && (socket as TLSSocket).getProtocol() === 'TLSv1.3')
      await waitBriefly(socket, 'session');
  } catch (error) {
    throw explainTlsError(error as Error);
  }
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  return {
    ...link,
    send: (messages) => link.send(messages).catch((error) => Promise.reject(explainTlsError(error))),
    // A server closes its side once it has read everything, and resets the connection otherwise.
    end: () =>
      Promise.all([link.end(), waitBriefly(socket, 'close')]).then(
        () => {},
        (error) => Promise.reject(explainTlsError(error)),
      ),
  };
}

/** Waits briefly for an event that only some servers trigger. Rejects if the socket fails meanwhile. */
async function waitBriefly(socket: Socket, event: string): Promise<void> {
  await once(socket, event, { signal: AbortSignal.timeout(REJECTION_WAIT_MS) }).catch((error: Error) => {
    if (error.name !== 'AbortError') throw error;
  });
}

/** Replaces OpenSSL's description of a TLS alert. */
function explainTlsError(error: NodeJS.ErrnoException): Error {
  const alert = /^ERR_SSL_.*_ALERT_(\w+)$/
    .exec(error.code ?? '')?.[1]
    ?.toLowerCase()
    .replaceAll('_', ' ');
  if (alert === undefined) return error;
  const hint = /certificate|unknown ca|handshake failure/.test(alert)
    ? '; if it requires a client certificate, set logs.tlsCertificate and logs.tlsKey to one that it trusts'
    : '';
  return new Error(`the server rejected the TLS connection (${alert})${hint}`);
}

async function secureSocket(host: string, port: number, { logs }: SyslogSettings): Promise<Socket> {
  const { connectTls } = await import('#node/platform/fetch/connect-tls.ts');
  const { publicTlsOptions } = await import('#node/platform/fetch/public-cas.ts');
  const { readCaFile } = await import('#node/platform/config/read-text-file.ts');
  const ca = logs.tlsCaFile && readCaFile(logs.tlsCaFile);
  const files = [logs.tlsCertificate, logs.tlsKey];
  const [cert, key] = await Promise.all(files.map((file) => file && readFile(file)));
  const context = { cert, key, minVersion: 'TLSv1.2' } as const;
  return connectTls({
    host,
    port,
    ...(ca ? { ...context, ca } : publicTlsOptions([], context)()),
    ...(isIP(host) === 0 && { servername: host }),
  });
}

function destroyIfStalled<T>(stream: Writable, work: Promise<T>): Promise<T> {
  const timer = setTimeout(
    () => stream.destroy(new Error('the server is not accepting data')),
    STALL_TIMEOUT_MS,
  );
  return work.finally(() => clearTimeout(timer));
}

function createStreamConnection(
  stream: Writable,
  frame: (message: SyslogMessage) => Buffer[],
): SyslogConnection {
  let failure: Error | null = null;
  stream.on('error', (error) => {
    failure ??= error;
  });
  async function runWrite(begin: (done: (error?: Error | null) => void) => void): Promise<void> {
    const error = await destroyIfStalled(stream, new Promise<Error | null | undefined>(begin));
    if (error || stream.errored) throw failure ?? stream.errored ?? error;
  }
  return {
    send: (messages) => runWrite((done) => stream.write(Buffer.concat(messages.flatMap(frame)), done)),
    end: () => runWrite((done) => stream.end(done)),
    destroy: () => void stream.destroy(),
  };
}

async function openUdp(host: string, port: number, settings: SyslogSettings): Promise<SyslogConnection> {
  const { address, family } = await lookup(host);
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
  let failure: Error | null = null;
  // The socket is connected, so that "port unreachable" is reported.
  socket.on('error', (error) => {
    failure = error;
  });
  socket.connect(port, address);
  await once(socket, 'connect').catch((error: Error) => {
    socket.close();
    throw error;
  });
  const send = promisify<Buffer, number>(socket.send.bind(socket));
  const check = async (): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve)); // From a nearby host, the ICMP error arrives within one tick.
    if (failure) throw failure;
  };
  return {
    async send(messages) {
      for (const message of messages) await send(encodeMessage(settings, message));
      await check();
    },
    end: check,
    destroy: () => void socket.close(),
  };
}

async function openLogger(path: string, settings: SyslogSettings): Promise<SyslogConnection> {
  const options = ['--socket-errors=on', '--prio-prefix', '--size', '8000'];
  const child = spawn('logger', [...options, '--tag', APP_NAME, '--socket', path], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  const link = createStreamConnection(child.stdin, (message) => [encodeLoggerLine(settings, message)]);
  // `logger` keeps running after an error, so stop it at its first message.
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk.toString('utf8');
    if (stderr.includes('\n')) child.kill();
  });
  await once(child, 'spawn');
  const ended = new Promise((resolve) => child.once('close', resolve));
  const explain = async (error: Error): Promise<never> => {
    child.kill('SIGKILL');
    await ended; // The message may arrive after the pipe has broken.
    throw stderr === '' ? error : new Error(stderr.split('\n')[0]);
  };
  return {
    ...link,
    send: (messages) => link.send(messages).catch(explain),
    destroy: () => void child.kill(),
  };
}
