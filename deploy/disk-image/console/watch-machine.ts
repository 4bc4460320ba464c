/**
 * Collects the status for the consoles. Once the initial password is gone, it runs no commands and writes nothing until
 * something changes.
 */
import { statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { connect } from 'node:tls';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { firstPassword } from './first-visit.ts';
import { gatewayCommand } from './gateway-command.ts';
import { type AdminPage, SITUATION_FILE, type Situation } from './situation.ts';

const SETTINGS_FILE = '/etc/sealgate/sealgate.yaml';
const SOON_MS = 3000; // While someone is waiting at the screen.
const LATER_MS = 15_000;
const ANSWER_MS = 20_000;
const ASK_AGAIN_MS = 30_000; // A starting gateway needs the CPU.

type Listener = Pick<AdminPage, 'address' | 'port'>;

/** The image's default. If the admin UI has moved, the gateway reports its address. */
const FIRST_LISTENER: Listener = { address: '0.0.0.0', port: 8080 };

const ownAddresses = (): string[] =>
  Object.values(networkInterfaces()).flatMap((all = []) =>
    all.filter(({ family, internal }) => family === 'IPv4' && !internal).map(({ address }) => address),
  );

async function listenerOfPage(): Promise<Listener> {
  const { entries } = await gatewayCommand<{ entries: { name: string; value: string }[] }>('config');
  const entry = (wanted: string): string =>
    entries
      .find(({ name }) => name === wanted)!
      .value.trim()
      .replace(/^["']|["']$/g, '');
  return { address: entry('web.address'), port: Number(entry('web.port')) };
}

/** Connects to the admin UI, so that the fingerprint is the one a browser sees. Returns null if it does not respond. */
function pageAt({ address, port }: Listener): Promise<AdminPage | null> {
  const host = ['0.0.0.0', '::'].includes(address) ? '127.0.0.1' : address;
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: ANSWER_MS });
    const end = (page: AdminPage | null): void => {
      socket.destroy();
      resolve(page);
    };
    socket.once('secureConnect', () =>
      end({ address, port, fingerprint: socket.getPeerCertificate().fingerprint256 }),
    );
    socket.once('timeout', () => end(null));
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'ERR_SSL_WRONG_VERSION_NUMBER' ? { address, port, fingerprint: null } : null),
    );
  });
}

export async function watchMachine(): Promise<never> {
  let known = { listener: FIRST_LISTENER, changedMs: 0 };
  let askedMs = performance.now();
  let [written, lastError] = ['', ''];
  function show(found: Omit<Situation, 'addresses'>): boolean {
    const situation: Situation = { addresses: ownAddresses(), ...found };
    const text = JSON.stringify(situation);
    if (text !== written) writeDurable(SITUATION_FILE, text);
    written = text;
    return situation.page !== null && situation.addresses.length > 0;
  }
  const nothing = { page: null, firstPassword: null };
  async function check(): Promise<Omit<Situation, 'addresses'>> {
    const changedMs = statSync(SETTINGS_FILE).mtimeMs;
    const answers = (await pageAt(known.listener)) !== null;
    if (known.changedMs !== changedMs && (answers || performance.now() - askedMs > ASK_AGAIN_MS)) {
      askedMs = performance.now();
      known = { listener: await listenerOfPage(), changedMs };
    }
    if (!answers) return nothing;
    return { firstPassword: await firstPassword(), page: await pageAt(known.listener) };
  }
  show(nothing);
  for (;;) {
    const found = await check().catch(({ message }: Error) => {
      if (message !== lastError) console.error(message.trim());
      lastError = message;
      return nothing;
    });
    await wait(show(found) ? LATER_MS : SOON_MS);
  }
}
