/** The state of a machine in webmail-only mode, for `sealgate status` and the container's health check. */
import { connect } from 'node:tls';
import { openPairing } from '#node/partners/webmail/link/pairing.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { requireStandaloneWebmail } from '#node/platform/config/webmail-only.ts';
import { isUp } from './process-table.ts';

const HANDSHAKE_TIMEOUT_MS = 5000;

export type WebmailState = 'paired' | 'unpaired' | 'stopped';

export const WEBMAIL_STATE_TEXTS: Readonly<Record<WebmailState, string>> = {
  paired: 'The webmail server is running, and is paired with a gateway.',
  unpaired:
    'The webmail server is running, but is not paired with a gateway. Get a token: sealgate webmail token',
  stopped: 'The webmail server is not responding. Start it, or check its log.',
};

export async function getWebmailState(settings: Settings, layout: Layout): Promise<WebmailState> {
  const { linkAddress, linkPort } = requireStandaloneWebmail(settings);
  const isRunning =
    (await isUp('webmail', settings, layout)) && (await completesHandshake(linkAddress, linkPort));
  if (!isRunning) return 'stopped';
  return openPairing(layout.webmail, Date.now).hasOwner ? 'paired' : 'unpaired';
}

/** Detects a hung process, for which the kernel still accepts connections. Nothing is sent, so any certificate will do. */
function completesHandshake(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: HANDSHAKE_TIMEOUT_MS });
    const finish = (isComplete: boolean): void => {
      socket.destroy();
      resolve(isComplete);
    };
    socket.once('secureConnect', () => finish(true));
    socket.once('timeout', () => finish(false));
    socket.on('error', () => finish(false));
  });
}
