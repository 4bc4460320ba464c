/**
 * The real admin server inside the test's process, with the processes that it calls, on a scratch data folder and free
 * ports. It has the mail domain example.org, the default rules, a CA with small keys, and the administrator `admin`.
 *
 * Seed it through `admin`. To provoke a state that cannot be reached cheaply, mock one method of `deps` or `services`.
 */

import { argon2Sync, randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { stringify } from 'yaml';
import type { Role } from '#domain/admin/operators/role.ts';
import { createAdminClient } from '#node/admin/client/admin-client.ts';
import { ensureFirstOperator } from '#node/admin/features/access/operators/first-operator.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { startAdminServer } from '#node/admin/server/start.ts';
import { start as startLedger } from '#node/cluster/ledger-process/start.ts';
import { takeLock } from '#node/host/supervisor/process-lock.ts';
import { isProcessEnabled, PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { ensureInitialState } from '#node/mail/bootstrap/initial-state.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { start as startKeys } from '#node/pki/keys/process/start.ts';
import { start as startValidate } from '#node/pki/revocation/start.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { serveHeartbeat } from '#node/platform/ipc/heartbeat.ts';
import type { ProcessContext } from '#node/platform/runtime/running-process.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { freePort } from '#test/support/free-port.ts';
import { mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { SETTINGS as SMALL_KEYS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { localNetwork, serveNetwork } from './fake-network.ts';
import { serveSupervisor } from './fake-supervisor.ts';

export const PASSWORD = 'correct horse battery';

export interface RunningWebOptions {
  /** Sections of `sealgate.yaml`, merged over the defaults one level deep. */
  readonly settings?: Readonly<Record<string, object | string | boolean>>;
  /** Also runs `receive`, `protect` and `send`. Otherwise they only appear to be up, which takes seconds less. */
  readonly withMail?: boolean;
  readonly uiRoot?: string;
}

export type RunningWeb = Awaited<ReturnType<typeof runningWeb>>;

export async function runningWeb({ settings: sections = {}, withMail, uiRoot }: RunningWebOptions = {}) {
  const shutdown = new ShutdownStack();
  const folder = await mkdtemp(join(tmpdir(), 'sealgate-web-'));
  shutdown.add(() => rm(folder, { recursive: true, force: true }));
  const replyCodes = new Map<string, number>();
  const nextHop = shutdown.add(await mailCatcher('127.0.0.1', 0, (recipient) => replyCodes.get(recipient)));
  const settings = loadSettings(await writeSettings(folder, nextHop.port, sections), undefined);
  const layout = dataLayout(settings.data);
  const lines: Record<string, unknown>[] = [];
  const log = pino({}, { write: (line) => lines.push(JSON.parse(line)) });
  const context = { settings, layout, log };
  for (const name of PROCESS_NAMES.filter((name) => isProcessEnabled(name, settings, layout)))
    takeLock(layout.root, name, false);

  const network = localNetwork();
  shutdown.add(await startLedger(context));
  shutdown.add(await serveSupervisor(context));
  if (settings.hsm) shutdown.add(await (await import('#node/pki/hsm/process/start.ts')).start(context));
  shutdown.add(await startKeys(context));
  shutdown.add(await serveNetwork(layout, network));
  shutdown.add(await startValidate(context));
  await initialise(context);
  await (withMail ? startMailFlow : simulateMailFlow)(context, shutdown);

  let stoppedAtMs: number | null = null;
  let aheadMs = 0;
  const nowMs = (): number => (stoppedAtMs ?? Date.now()) + aheadMs;
  const { url, deps, services } = shutdown.add(await startAdminServer(context, nowMs, uiRoot));
  const admin = createAdminClient(layout);
  const asActor = (actor = 'cli', reason = 'test'): Actor => ({
    actor,
    reason,
    requestId: randomUUID(),
    atMs: nowMs(),
  });
  const passwordHash = cheapHash(PASSWORD);
  await services.operators.setPassword({ id: 'admin', passwordHash, mustChange: false }, asActor());
  const passwordOnly = { secondFactor: false, confirmDangerous: false, callsPerMinute: 0 };
  await admin.mutate('signIn.setPolicy', { ...passwordOnly, reason: 'test' });
  if (!settings.tryOut) await admin.mutate('people.addDomain', { domain: 'example.org' });

  /** The events that an operator or the CLI has caused, oldest first, apart from sessions and searches. */
  async function changes(actor = 'operator/admin') {
    const { position } = await deps.ledger.head();
    return (await deps.ledger.read(1n, Number(position)))
      .filter((event) => event.actor === actor && !event.stream.startsWith('operator-session/'))
      .filter(({ kind }) => kind !== 'TracesSearched')
      .map(({ kind, reason }) => ({ kind, reason }));
  }

  return {
    url,
    layout,
    deps,
    services,
    /** The API, as the CLI calls it. */
    admin,
    network,
    /** The messages that have reached the next hop. */
    delivered: nextHop.mails,
    /** The code with which the next hop defers or rejects a recipient. */
    replyCodes,
    /** The log messages so far. */
    lines,
    asActor,
    changes,
    lastChange: async (actor?: string) => (await changes(actor)).at(-1),
    /** Stops the admin server's clock, so that the test's duration affects nothing. */
    stopClock(): void {
      stoppedAtMs = Date.now();
    },
    advance(ms: number): void {
      aheadMs += ms;
    },
    /** An operator with PASSWORD. */
    async addOperator(
      id: string,
      roles: readonly Role[],
      more: { mustChange?: boolean; organisation?: string } = {},
    ): Promise<void> {
      await services.operators.create(
        { id, name: '', roles, passwordHash, mustChange: false, ...more },
        asActor(),
      );
    },
    dispose: () => shutdown.stop(),
  };
}

/** Returns the file's path. All mail goes to the next hop on this machine. */
async function writeSettings(
  folder: string,
  nextHopPort: number,
  sections: NonNullable<RunningWebOptions['settings']>,
): Promise<string> {
  const listener = async (zone: string) => ({
    name: zone,
    zone,
    address: '127.0.0.1',
    port: await freePort(),
  });
  const settings: Record<string, unknown> = {
    node: 'gateway-1',
    hostname: 'gateway.example.org',
    data: 'data',
    mailboxPort: await freePort(),
    web: { port: 0 },
    receive: { listeners: [await listener('inside'), await listener('outside')] },
    protect: { workers: 1 },
    send: { routes: [{ domain: '*', host: '127.0.0.1', port: nextHopPort, tls: 'none' }] },
    ca: { commonName: SMALL_KEYS.commonName },
    ...(sections.tryOut === true && { webmail: { builtIn: false } }),
  };
  for (const [name, value] of Object.entries(sections))
    settings[name] = typeof value === 'object' ? { ...(settings[name] as object), ...value } : value;
  const file = join(folder, 'sealgate.yaml');
  await writeFile(file, stringify(settings));
  return file;
}

/** Records what the processes would at their first start, but with keys that are quick to generate. */
async function initialise({ settings, layout }: ProcessContext): Promise<void> {
  const ledger = createLedgerClient(layout.ledgerSocket);
  const keys = createKeysClient(layout);
  await ensureFirstOperator(ledger, { isDemo: true });
  await ensureInitialState(
    ledger,
    createCertificateAuthority({ ledger, keys }, SMALL_KEYS),
    settings,
    Date.now(),
  );
  keys.close();
  ledger.close();
}

async function startMailFlow(context: ProcessContext, shutdown: ShutdownStack): Promise<void> {
  if (context.settings.tryOut) shutdown.add(await (await import('#node/mail/demo/start.ts')).start(context));
  shutdown.add(await (await import('#node/mail/send/start.ts')).start(context));
  shutdown.add(await (await import('#node/mail/protect/start.ts')).start(context));
  shutdown.add(await (await import('#node/mail/receive/start.ts')).start(context));
}

/** Answers the health checks of the processes that `startMailFlow` starts. */
async function simulateMailFlow(
  { settings, layout }: ProcessContext,
  shutdown: ShutdownStack,
): Promise<void> {
  await mkdir(layout.trace, { recursive: true });
  for (const socket of [layout.sendHeartbeatSocket, layout.protectHeartbeatSocket])
    shutdown.add(await serveHeartbeat(socket, () => {}));
  for (const { address, port } of settings.receive.listeners) {
    const server = createServer((socket) => socket.destroy()).listen(port, address);
    await once(server, 'listening');
    shutdown.add(() => server.close());
  }
}

/** A hash whose verification takes no time. */
function cheapHash(message: string): string {
  const nonce = randomBytes(16);
  const tag = argon2Sync('argon2id', {
    message,
    nonce,
    tagLength: 32,
    memory: 64,
    passes: 2,
    parallelism: 2,
  });
  const base64 = (bytes: Buffer): string => bytes.toString('base64').replace(/=+$/, '');
  return `$argon2id$v=19$m=64,t=2,p=2$${base64(nonce)}$${base64(tag)}`;
}
