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

type GatewayState = Omit<ConsoleStatus, 'addresses'>;

const NOT_READY: GatewayState = { page: null, firstPassword: null };

class MachineWatcher {
  #listener = DEFAULT_LISTENER;
  /** The settings file's modification time when `#listener` was read. */
  #settingsChangedMs = 0;
  #queriedMs = performance.now();
  #writtenText = '';
  #lastError = '';

  /** Logs an error only if it differs from the previous one. */
  check(): Promise<GatewayState> {
    return this.#readState().catch(({ message }: Error) => {
      if (message !== this.#lastError) console.error(message.trim());
      this.#lastError = message;
      return NOT_READY;
    });
  }

  /** Writes the status if it has changed. Returns whether the admin UI is reachable. */
  publish(state: GatewayState): boolean {
    const status: ConsoleStatus = { addresses: localAddresses(), ...state };
    const text = JSON.stringify(status);
    if (text !== this.#writtenText) writeDurable(STATUS_FILE, text);
    this.#writtenText = text;
    return status.page !== null && status.addresses.length > 0;
  }

  async #readState(): Promise<GatewayState> {
    if (isWebmailOnly(dataLayout(PACKAGE_DATA))) return { ...NOT_READY, isWebmailOnly: true };
    const changedMs = statSync(SETTINGS_FILE).mtimeMs;
    const isResponding = (await probeAdminUi(this.#listener)) !== null;
    const mayQuery = isResponding || performance.now() - this.#queriedMs > CONFIG_RETRY_MS;
    if (this.#settingsChangedMs !== changedMs && mayQuery) {
      this.#queriedMs = performance.now();
      this.#listener = await readConfiguredListener();
      this.#settingsChangedMs = changedMs;
    }
    if (!isResponding) return NOT_READY;
    return { firstPassword: await ensureFirstPassword(), page: await probeAdminUi(this.#listener) };
  }
}

export async function watchMachine(): Promise<never> {
  const watcher = new MachineWatcher();
  watcher.publish(NOT_READY);
  for (;;) {
    const isReachable = watcher.publish(await watcher.check());
    await sleep(isReachable ? SLOW_POLL_MS : FAST_POLL_MS);
  }
}
