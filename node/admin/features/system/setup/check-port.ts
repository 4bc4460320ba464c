/** Tests whether the gateway can listen on a port. */

import { createServer } from 'node:net';
import { Lock } from '#domain/kernel/lock.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { WEBMAIL_PORT } from './default-answers.ts';
import { createFinding, type Finding } from './findings.ts';
import { formatServerName } from './probe-server.ts';

const portCheckLock = new Lock();

/** Checks run one at a time, because two checks of the same port would each find it taken. */
export function checkPort(settings: Settings, host: string, port: number): Promise<Finding> {
  return portCheckLock.run(() => probePort(settings, host, port));
}

/** Opens the port briefly. A port that the gateway itself holds counts as free, since it is released when the settings change. */
function probePort(settings: Settings, host: string, port: number): Promise<Finding> {
  const name = formatServerName({ host, port });
  const demoWebmail = settings.hasDemoWebmail ? readPairingOffer(dataLayout(settings.data)) : null;
  const isOwnPort =
    [...settings.receive.listeners, settings.web.crl, settings.webmail, demoWebmail].some(
      (listener) => listener?.port === port,
    ) ||
    (settings.tryOut && port === WEBMAIL_PORT);
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', ({ code = '' }: NodeJS.ErrnoException) => {
      if (code === 'EADDRINUSE') resolve(createFinding(isOwnPort ? 'port-free' : 'port-taken', name));
      else if (code === 'EACCES') resolve(createFinding('port-denied', name));
      else resolve(createFinding('address-foreign', host, code));
    });
    server.listen(port, host, () => server.close(() => resolve(createFinding('port-free', name))));
  });
}
