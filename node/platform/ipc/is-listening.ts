/** Checks whether a local socket or port accepts connections within a second. */
import { connect } from 'node:net';

const TIMEOUT_MS = 1000;

type Target = { readonly path: string } | { readonly host: string | undefined; readonly port: number };

/** The host defaults to loopback. */
export function isListening(target: Target): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = 'path' in target ? connect(target.path) : connect(target.port, target.host ?? '127.0.0.1');
    const end = (up: boolean): void => {
      socket.destroy();
      resolve(up);
    };
    socket.setTimeout(TIMEOUT_MS, () => end(false));
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}
