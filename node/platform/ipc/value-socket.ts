/**
 * A socket that sends each client one short string and closes the connection, for values that change too often for a
 * file.
 *
 * The process ignores input, so no token is needed and a compromised client cannot influence it.
 */
import { connect } from 'node:net';
import { listenOnUnixSocket, type UnixListener } from './unix-listener.ts';

const TIMEOUT_MS = 3000;

export function serveValue(
  path: string,
  value: () => string | Promise<string>,
  onLoss: (error: Error) => void,
): Promise<UnixListener> {
  return listenOnUnixSocket(path, {
    onConnection(socket) {
      socket.on('error', () => {}); // `close` follows.
      Promise.resolve(value()).then(
        (text) => socket.end(text, () => socket.destroy()),
        () => socket.destroy(),
      );
    },
    onLoss,
  });
}

/** Returns null on error or timeout. */
export function readValue(path: string): Promise<string | null> {
  return new Promise((resolve) => {
    let value = '';
    const socket = connect(path).setEncoding('utf8');
    socket.setTimeout(TIMEOUT_MS, () => socket.destroy());
    socket.on('data', (chunk: string) => {
      value += chunk;
    });
    socket.on('end', () => resolve(value));
    socket.on('error', () => {}); // `close` follows.
    socket.on('close', () => resolve(null));
  });
}
