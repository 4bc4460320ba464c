/**
 * A heartbeat for processes that take no calls: each client receives one byte per second while the event loop is
 * running. A successful connection alone proves little, because the kernel also accepts it for a hung process.
 *
 * The process ignores input on this socket, so no token is needed.
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { listenOnUnixSocket, type UnixListener } from './unix-listener.ts';

const BEAT_MS = 1000;
const DEAD_AFTER_MS = 10_000; // Ten missed beats, more than a long garbage collection or a busy disk can cause.
const CATCH_UP_MS = 20;

export function serveHeartbeat(path: string, onLoss: (error: Error) => void): Promise<UnixListener> {
  return listenOnUnixSocket(path, { onConnection: sendBeats, onLoss });
}

function sendBeats(socket: Socket): void {
  const timer = setInterval(() => {
    if (socket.writableLength === 0) socket.write('.');
  }, BEAT_MS);
  socket.on('error', () => {}); // `close` follows.
  socket.on('close', () => clearInterval(timer));
  socket.resume();
}

interface Heartbeat {
  readonly connected: Promise<boolean>;
  lastBeatMs: number;
}

/** By path. A connection stays open after the first check, and does not keep the process alive. */
const monitored = new Map<string, Heartbeat>();

/** False if nobody is listening, or there has been no beat for `deadAfterMs` since the first check. */
export async function isAlive(path: string, deadAfterMs: number = DEAD_AFTER_MS): Promise<boolean> {
  const heartbeat = monitored.get(path) ?? monitor(path);
  const hasRecentBeat = (): boolean => performance.now() - heartbeat.lastBeatMs < deadAfterMs;
  if (!(await heartbeat.connected)) return false;
  // This process may have stalled itself, leaving beats unread.
  if (!hasRecentBeat()) await sleep(CATCH_UP_MS);
  return hasRecentBeat();
}

/** Whether a process is listening, but has not sent a beat for `deadAfterMs`. */
export async function isSilent(path: string, deadAfterMs: number): Promise<boolean> {
  return !(await isAlive(path, deadAfterMs)) && monitored.has(path);
}

function monitor(path: string): Heartbeat {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const heartbeat: Heartbeat = { connected: promise, lastBeatMs: performance.now() };
  const end = (): void => {
    if (monitored.get(path) === heartbeat) monitored.delete(path);
    resolve(false);
  };
  const socket = connect(path, () => {
    socket.unref();
    resolve(true);
  });
  socket.on('data', () => {
    heartbeat.lastBeatMs = performance.now();
  });
  socket.on('error', end).on('end', end);
  monitored.set(path, heartbeat);
  return heartbeat;
}
