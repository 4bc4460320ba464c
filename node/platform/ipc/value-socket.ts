/**
 * A socket that tells each who connects one short text, and ends the connection: for what changes too often to be a file.
 *
 * The process reads nothing from it, so it needs no token, and a caller that was taken over cannot say anything to it.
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
      socket.on('error', () => {}); // The close follows.
      Promise.resolve(word()).then(
        (text) => socket.end(text, () => socket.destroy()),
        () => socket.destroy(),
      );
    },
    onLoss,
  });
}

/** Null: nobody has told it in time. */
export function readValue(path: string): Promise<string | null> {
  return new Promise((resolve) => {
    let word = '';
    const socket = connect(path).setEncoding('utf8');
    socket.setTimeout(ANSWER_MS, () => socket.destroy());
    socket.on('data', (chunk: string) => {
      word += chunk;
    });
    socket.on('end', () => resolve(word));
    socket.on('error', () => {}); // The close follows.
    socket.on('close', () => resolve(null));
  });
}
