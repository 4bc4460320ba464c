/**
 * Collects the status for the consoles. Once the initial password is gone, it runs no commands and writes nothing until
 * something changes.
 */
import { statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { dataLayout } from '#node/platform/config/layout.ts';
import { isWebmailOnly } from '#node/platform/config/webmail-only.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { PACKAGE_DATA } from '#node/platform/runtime/unit.ts';
import { ensureFirstPassword } from './first-sign-in.ts';
import { runGatewayCommand } from './gateway-command.ts';
import { type AdminUiEndpoint, type ConsoleStatus, STATUS_FILE } from './status.ts';

const SETTINGS_FILE = '/etc/sealgate/sealgate.yaml';
const FAST_POLL_MS = 3000; // While someone is waiting at the screen.
const SLOW_POLL_MS = 15_000;
const TIMEOUT_MS = 20_000;
const CONFIG_RETRY_MS = 30_000; // A starting gateway needs the CPU.

type Listener = Pick<AdminUiEndpoint, 'address' | 'port'>;

/** The image's default. If the admin UI has moved, the gateway reports its address. */
const DEFAULT_LISTENER: Listener = { address: '0.0.0.0', port: 8080 };

const localAddresses = (): string[] =>
  Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.filter(({ family, internal }) => family === 'IPv4' && !internal).map(({ address }) => address),
  );

async function readConfiguredListener(): Promise<Listener> {
  const { entries } = await runGatewayCommand<{ entries: { name: string; value: string }[] }>('config');
  const entry = (key: string): string =>
    entries
      .find(({ name }) => name === key)!
      .value.trim()
      .replace(/^["']|["']$/g, '');
  return { address: entry('web.address'), port: Number(entry('web.port')) };
}

/** Connects to the admin UI, so that the fingerprint is the one a browser sees. Returns null if it does not respond. */
function probeAdminUi({ address, port }: Listener): Promise<AdminUiEndpoint | null> {
  const host = ['0.0.0.0', '::'].includes(address) ? '127.0.0.1' : address;
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: TIMEOUT_MS });
    const finish = (endpoint: AdminUiEndpoint | null): void => {
      socket.destroy();
      resolve(endpoint);
    };
    socket.once('secureConnect', () =>
      finish({ address, port, fingerprint: socket.getPeerCertificate().fingerprint256 }),
    );
    socket.once('timeout', () => finish(null));
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      finish(code === 'ERR_SSL_WRONG_VERSION_NUMBER' ? { address, port, fingerprint: null } : null),
    );
  });
}

export async function watchMachine(): Promise<never> {
  let cached = { listener: DEFAULT_LISTENER, changedMs: 0 };
  let queriedMs = performance.now();
  let written = '';
  let lastError = '';
  /** Writes the status if it has changed. Returns whether the admin UI is reachable. */
  function publish(result: Omit<ConsoleStatus, 'addresses'>): boolean {
    const status: ConsoleStatus = { addresses: localAddresses(), ...result };
    const text = JSON.stringify(status);
    if (text !== written) writeDurable(STATUS_FILE, text);
    written = text;
    return status.page !== null && status.addresses.length > 0;
  }
  const notReady = { page: null, firstPassword: null };
  async function check(): Promise<Omit<ConsoleStatus, 'addresses'>> {
    if (isWebmailOnly(dataLayout(PACKAGE_DATA))) return { ...notReady, isWebmailOnly: true };
    const changedMs = statSync(SETTINGS_FILE).mtimeMs;
    const isResponding = (await probeAdminUi(cached.listener)) !== null;
    if (cached.changedMs !== changedMs && (isResponding || performance.now() - queriedMs > CONFIG_RETRY_MS)) {
      queriedMs = performance.now();
      cached = { listener: await readConfiguredListener(), changedMs };
    }
    if (!isResponding) return notReady;
    return { firstPassword: await ensureFirstPassword(), page: await probeAdminUi(cached.listener) };
  }
  publish(notReady);
  for (;;) {
    const result = await check().catch(({ message }: Error) => {
      if (message !== lastError) console.error(message.trim());
      lastError = message;
      return notReady;
    });
    await sleep(publish(result) ? SLOW_POLL_MS : FAST_POLL_MS);
  }
}
