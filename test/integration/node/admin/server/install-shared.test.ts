/** Two gateways that install a shared certificate never restart a server at the same time. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { createSharedInstaller } from '#node/admin/features/system/server-certificates/install-shared.ts';
import { takeLock } from '#node/host/supervisor/process-lock.ts';
import {
  type SharedCertificateServer,
  sharedCertificatePath,
} from '#node/pki/tls/shared-certificate-file.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });

async function pair(t: TestContext, server: SharedCertificateServer) {
  const state = { sha256: 'first' as string | null, nowMs: 0, responds: true, restarts: [] as string[] };
  const of = () => ({ certificate: state.sha256 && { sha256: state.sha256, chain: `${state.sha256}\n` } });

  async function gateway(node: string) {
    const layout = dataLayout(mkdtempSync(join(tmpdir(), 'sealgate-install-')));
    takeLock(layout.root, 'start', false);
    const restart = () => {
      state.restarts.push(node);
      return { kind: 'done', failed: [] };
    };
    const supervisor = await startIpcServer(layout.supervisorSocket, { calls: { restart }, onError() {} });
    t.after(async () => {
      await supervisor.close();
      rmSync(layout.root, { recursive: true });
    });
    const deps = {
      settings: { node, [server]: {} },
      layout,
      log: pino({ level: 'silent' }),
      nowMs: () => state.nowMs,
      models: { sharedCertificates: { get: of } },
      ledger: { status: async () => ({ damagedAt: null }) },
    };
    const start = () =>
      createSharedInstaller(deps as never, { open: async () => privateKey } as never, reports);
    return { node, start, installer: start(), path: sharedCertificatePath(layout, server) };
  }

  async function reports(): ReturnType<Parameters<typeof createSharedInstaller>[2]> {
    return [first, second].map(({ node, installer }) => ({
      name: node,
      report: state.responds ? { [server]: installer.getState(server) } : null,
    }));
  }

  const first = await gateway('gw-1');
  const second = await gateway('gw-2');
  return { state, first, second };
}

it('turns TLS on and off in turn, and renews without a restart or a wait', async (t) => {
  const { state, first, second } = await pair(t, 'portal');
  async function assertInTurn(): Promise<void> {
    await Promise.all([second.installer.poll(), first.installer.poll()]);
    assert.deepEqual(state.restarts.splice(0), ['gw-1']);
    await second.installer.poll();
    assert.deepEqual(state.restarts.splice(0), ['gw-2']);
  }
  await assertInTurn();

  state.sha256 = 'renewed';
  for (const { installer, path } of [second, first]) {
    await installer.poll();
    assert.match(readFileSync(path, 'utf8'), /^renewed\n/);
  }
  assert.deepEqual(state.restarts, []);

  state.sha256 = null;
  await assertInTurn();
});

it('waits for the admin server of the other gateway to be back, although its restart is confirmed earlier', async (t) => {
  const { state, first, second } = await pair(t, 'web');
  for (const { installer } of [first, first, second]) await installer.poll();
  assert.deepEqual(state.restarts, ['gw-1']);
  first.installer = first.start();
  for (const { installer } of [first, second]) await installer.poll();
  assert.deepEqual(state.restarts, ['gw-1', 'gw-2']);
});

it('does not wait for long for a gateway that is down', async (t) => {
  const { state, second } = await pair(t, 'portal');
  state.responds = false;
  await second.installer.poll();
  assert.deepEqual([state.restarts, second.installer.getState('portal').sha256], [[], null]);
  state.nowMs += 31_000;
  await second.installer.poll();
  assert.deepEqual([state.restarts, second.installer.getState('portal').sha256], [['gw-2'], 'first']);
});
