/** An administrator moves the cluster key into the HSM. Mail flows before and during the move, and after a restore. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { MasterKeyStatus } from '#node/admin/features/pki/master-key/master-key-service.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import type { NamedRun } from '#projections/backups.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type SoftHsm, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const WAIT_MS = 120_000;
let soft: SoftHsm;
let gateway: Gateway;

before(async () => {
  soft = softHsm();
  gateway = await runGateway({ hsm: soft.makeToken('gateway-1').settings });
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'ours' });
});
after(async () => {
  await gateway?.remove();
  soft?.remove();
});

const readKeyStoreStatus = () => gateway.admin.query<MasterKeyStatus>('keyHome.status');

/** Whether these bytes occur in any file of the log or its vault. */
function isOnDisk(bytes: Buffer): boolean {
  const files = readdirSync(gateway.layout.ledger, { recursive: true, withFileTypes: true });
  return files.some(
    (file) => file.isFile() && readFileOrEmpty(join(file.parentPath, file.name)).includes(bytes),
  );
}

/** A file may be deleted during the scan. */
function readFileOrEmpty(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch {
    return Buffer.alloc(0);
  }
}

/** Simulates an unplugged device. */
function unplugTokens(): () => void {
  const here = join(soft.folder, 'tokens');
  const away = join(soft.folder, 'away');
  renameSync(here, away);
  mkdirSync(here);
  return () => {
    for (const token of readdirSync(away)) renameSync(join(away, token), join(here, token));
  };
}

/** Leaves the gateway stopped, with a data folder restored entirely from its backup. */
async function loseAndRestore(): Promise<void> {
  const sealgate = async (...args: string[]) => (await succeeds(cli(gateway.settingsFile, ...args))).out;
  const key = join(gateway.folder, 'backup.key');
  const backupFolder = join(gateway.folder, 'backups');
  mkdirSync(backupFolder);
  const [publicKey = ''] = /age1\w+/.exec(await sealgate('backup', 'new-key', '--out', key)) ?? [];
  await sealgate(
    'backup',
    'set',
    '--keys',
    publicKey,
    '--to',
    backupFolder,
    '--every-hours',
    '0',
    '--reason',
    'plan',
  );
  const { end } = JSON.parse(await sealgate('backup', 'now', '--reason', 'drill', '--json')) as NamedRun;
  assert.equal(end?.outcome === 'tested' && end.key, 'in-hsm');
  await gateway.stop();
  rmSync(gateway.layout.root, { recursive: true });
  assert.match(
    await sealgate('restore', backupFolder, '--key', key),
    /restore it separately: .*\(hsm\.pin\.file\)/,
  );
}

describe('a gateway with an HSM', () => {
  it('moves its cluster key into the HSM and out again, and defers mail while the HSM is missing after a restore', async () => {
    await until(async () => (await readKeyStoreStatus()).missing.length === 0, WAIT_MS, gateway.output);
    const ledger = createLedgerClient(gateway.layout.ledgerSocket);
    const [name = ''] = await ledger.vault.names('cluster-key/');
    const box = Buffer.from((await ledger.vault.get(name)) ?? []).subarray(48);
    ledger.close();
    assert.ok(isOnDisk(box));
    const moveIn = await cli(gateway.settingsFile, 'hsm', 'move-in', '--reason', 'not on disk');
    assert.equal(moveIn.code, 0, moveIn.error);
    await until(async () => (await readKeyStoreStatus()).home === 'token', WAIT_MS, gateway.output);
    // This copy can be decrypted with the node key stored next to it.
    await until(
      () => !isOnDisk(box),
      WAIT_MS,
      () => 'the database still has the old key',
    );
    await loseAndRestore();
    const restoreTokens = unplugTokens();
    await gateway.start();
    const alice = 'alice@example.org';
    const bob = 'bob@partner.example';
    const mail = `From: ${bob}\r\nTo: ${alice}\r\nSubject: waits\r\nMessage-ID: <w@partner.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\nhello\r\n`;
    assert.match(await submit(gateway.outsidePort, { from: bob, to: [alice], mail }), /^250/);
    const listPipelineWaits = async () =>
      (await gateway.admin.query<{ status: GatewayStatus }>('status.overview')).status.line.waits;
    await until(async () => (await listPipelineWaits()).length > 0, WAIT_MS, gateway.output);
    assert.equal(gateway.delivered.length, 0);
    restoreTokens();
    assert.match((await gateway.arrival(alice)).text, /Subject: waits/);
    const again = await cli(gateway.settingsFile, 'hsm', 'move-in', '--dry-run');
    assert.match(again.out, /stored in the HSMs/);
    const moveOut = await cli(gateway.settingsFile, 'hsm', 'move-out', '--reason', 'the device goes back');
    assert.equal(moveOut.code, 0, moveOut.error);
    await until(async () => (await readKeyStoreStatus()).home === 'software', WAIT_MS, gateway.output);
  });
});
