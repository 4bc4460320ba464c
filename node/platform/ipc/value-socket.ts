/**
 * A socket that sends each client one short string and closes the connection, for values that change too often for a
 * file.
 *
 * The process ignores input, so no token is needed and a compromised client cannot influence it.
 */
import { connect } from 'node:net';
import { type OwnSocket, ownSocket } from './own-socket.ts';

const ANSWER_MS = 3000;

export function serveValue(
  path: string,
  word: () => string | Promise<string>,
  onLoss: (error: Error) => void,
): Promise<OwnSocket> {
  return ownSocket(path, {
    onConnection(socket) {
      socket.on('error', () => {}); // `close` follows.
      Promise.resolve(word()).then(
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
    let word = '';
    const socket = connect(path).setEncoding('utf8');
    socket.setTimeout(ANSWER_MS, () => socket.destroy());
    socket.on('data', (chunk: string) => {
      word += chunk;
    });
    socket.on('end', () => resolve(word));
    socket.on('error', () => {}); // `close` follows.
    socket.on('close', () => resolve(null));
  });
}
