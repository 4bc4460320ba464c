/**
 * The sign of life of a process that takes no calls: whoever is connected to its socket gets an octet each second, as long as its event
 * loop turns. That a connection comes about says less, for the kernel accepts it for a process that hangs, too.
 *
 * The process reads nothing from this socket, so it needs no token.
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as wait } from 'node:timers/promises';
import { type OwnSocket, ownSocket } from './own-socket.ts';

const BEAT_MS = 1000;
const DEAD_AFTER_MS = 10_000; // Ten missed beats: not a long garbage collection or a busy disk.
const CATCH_UP_MS = 20;

export function serveHeartbeat(path: string, onLoss: (error: Error) => void): Promise<OwnSocket> {
  return ownSocket(path, { onConnection: beatOn, onLoss });
}

function beatOn(socket: Socket): void {
  const timer = setInterval(() => socket.writableLength === 0 && socket.write('.'), BEAT_MS);
  socket.on('error', () => {}); // The close follows.
  socket.on('close', () => clearInterval(timer));
  socket.resume();
}

interface Pulse {
  readonly connected: Promise<boolean>;
  heardMs: number;
}

/** By path. A connection stays from the first question on, and keeps no process from ending. */
const followed = new Map<string, Pulse>();

/** False: nobody serves there, or he has been silent for `deadAfterMs`, counted from the first question at the earliest. */
export async function isAlive(path: string, deadAfterMs: number = DEAD_AFTER_MS): Promise<boolean> {
  const pulse = followed.get(path) ?? follow(path);
  const isHeard = (): boolean => performance.now() - pulse.heardMs < deadAfterMs;
  if (!(await pulse.connected)) return false;
  // It may be this process that has stood still, with the beats unread.
  if (!isHeard()) await wait(CATCH_UP_MS);
  return isHeard();
}

function follow(path: string): Pulse {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const pulse: Pulse = { connected: promise, heardMs: performance.now() };
  const end = (): void => {
    if (followed.get(path) === pulse) followed.delete(path);
    resolve(false);
  };
  const socket = connect(path, () => {
    socket.unref();
    resolve(true);
  });
  socket.on('data', () => {
    pulse.heardMs = performance.now();
  });
  socket.on('error', end).on('end', end);
  followed.set(path, pulse);
  return pulse;
}
