/**
 * What an auditor gets from a real pair: edits of the settings file, exports that say what they lack, and the keys of former
 * gateways.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { parseDocument } from 'yaml';
import type { GatewaySigningKey } from '#node/admin/audit/signing-keys.ts';
import { type AuditReport, verifyExport } from '#node/admin/audit/verify-export.ts';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import { openPendingEdits, readFileEdits } from '#node/admin/features/system/settings/file-edits-state.ts';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { cli, ScratchCluster, succeeds } from '#test/support/cluster/run-cluster.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { cliReason } from '#test/support/node/admin/cli/cli-reason.ts';

const WITHIN_MS = 120_000;

let cluster: ScratchCluster;
let voter: Gateway;
let standby: Gateway;

before(async () => {
  cluster = await ScratchCluster.start();
  voter = cluster.first;
});
after(() => cluster?.remove());

const run = async (gateway: Gateway, ...args: string[]): Promise<string> =>
  (await succeeds(cli(gateway.settingsFile, ...args))).out;

const listChanges = async (): Promise<AuditRow[]> =>
  (await voter.admin.query<{ rows: AuditRow[] }>('audit.events', { kind: 'SettingsChanged' })).rows;

const waitForChanges = (count: number): Promise<unknown> =>
  until(
    async () => (await listChanges().catch(() => [])).length >= count,
    WITHIN_MS,
    () => `fewer than ${count} changes`,
  );

function addRoute({ settingsFile }: Gateway, domain: string): void {
  const document = parseDocument(readFileSync(settingsFile, 'utf8'));
  document.addIn(['send', 'routes'], { domain, host: '127.0.0.1', port: 21_409, tls: 'none' });
  writeFileSync(settingsFile, document.toString());
}

/** `send` rereads the file when the supervisor starts it again. */
function addRouteAndCrashSend(gateway: Gateway, domain: string): void {
  addRoute(gateway, domain);
  process.kill(readLockHolder(gateway.layout.root, 'send')!.pid, 'SIGKILL');
}

it('records an edit that a restarted process loads, and does not record a change by command twice', async () => {
  await until(
    async () => readFileEdits(voter.layout) !== null,
    WITHIN_MS,
    () => 'the file was not read',
  );
  addRouteAndCrashSend(voter, 'moved.example');
  await waitForChanges(1);
  await run(voter, 'config', 'set', 'cluster.offlineLimitMs', '1h', '--reason', 'ticket 7');
  await until(
    async () => readFileEdits(voter.layout)?.ownEdit === null,
    WITHIN_MS,
    () => 'not settled',
  );
  assert.deepEqual(openPendingEdits(voter.layout).list(), []);
  const changes = await listChanges();
  assert.deepEqual(
    changes.map(({ actor, reason }) => ({ actor, reason })),
    [
      { actor: 'cli', reason: cliReason('ticket 7') },
      { actor: 'host/gw-1', reason: 'edited, and first loaded by send: send.routes' },
    ],
  );
  assert.match(changes[1]!.payload, /moved\.example/);
});

it('records an edit once when the whole gateway restarts', async () => {
  await voter.stop();
  addRoute(voter, 'restarted.example');
  await voter.start();
  await waitForChanges(3);
  const [edit, ...earlier] = await listChanges();
  assert.equal(edit?.actor, 'host/gw-1');
  assert.equal(earlier.length, 2);
  assert.match(edit!.payload, /restarted\.example/);
});

it('marks an export as incomplete without a majority, and records an edit made meanwhile once the majority is back', async () => {
  await cluster.init();
  standby = await cluster.join('standby', voter);
  await cluster.waitUntilHealthy(standby);
  const stoppedAtMs = Date.now();
  await voter.stop();
  await run(voter, 'cluster', 'stop-etcd');
  await cluster.waitForStatus(standby, ({ writable }) => !writable);
  addRouteAndCrashSend(standby, 'offline.example');
  await until(
    async () => openPendingEdits(standby.layout).size === 1,
    WITHIN_MS,
    () => 'the offline edit is not pending',
  );
  const file = join(cluster.folder, 'offline.jsonl');
  assert.match(await run(standby, 'audit', 'export', file), /INCOMPLETE/);
  const verdict = await run(standby, 'audit', 'verify', file);
  assert.match(
    verdict,
    /^INCOMPLETE, but unchanged[\s\S]*without a majority[\s\S]*2 actions waiting to be recorded/,
  );
  const { path } = await standby.admin.mutate<{ path: string }>('logExport.begin', {});
  writeFileSync(file, await (await fetch(new URL(path, standby.webUrl))).text());
  const {
    ok,
    missing: [first],
  } = await verifyExport(file);
  assert.ok(
    ok && first?.kind === 'no-majority' && first.sinceMs > stoppedAtMs - 600_000,
    JSON.stringify(first),
  );

  const restartedAtMs = Date.now();
  await voter.start();
  await waitForChanges(4);
  const [late, ...earlier] = await listChanges();
  assert.equal(late?.actor, 'host/gw-2');
  assert.equal(earlier.length, 3);
  assert.ok(late!.atMs < restartedAtMs);
  assert.ok(late!.payload.includes('offline.example'));
  // The export is complete only once the standby has responded.
  await until(
    async () => !(await run(voter, 'audit', 'export', file)).includes('INCOMPLETE'),
    WITHIN_MS,
    () => 'the export of a healthy pair is incomplete',
  );
});

it('reports a gateway that is down as missing from the export, and still lists its signing key after its removal', async () => {
  const { node } = JSON.parse(await run(standby, 'audit', 'key', '--json')) as GatewaySigningKey;
  await standby.stop();
  const isNamed = async () => JSON.stringify(await voter.admin.query('logExport.missing')).includes(node);
  await until(isNamed, WITHIN_MS, () => 'the standby is not named');
  await run(voter, 'cluster', 'remove', 'gw-2', '--without-drain', '--reason', 'lost');
  const file = join(cluster.folder, 'later.jsonl');
  await cluster.waitUntilSoleMember(voter);
  await run(voter, 'audit', 'export', file);
  const report: AuditReport = await verifyExport(file);
  const { keys } = JSON.parse(await run(voter, 'audit', 'key', '--json')) as { keys: GatewaySigningKey[] };
  assert.deepEqual(
    keys.map(({ node, fingerprint }) => ({ node, fingerprint })),
    report.keys,
  );
  assert.deepEqual(
    keys.map(({ isOwn, untilMs }) => ({ isOwn, hasExpiry: untilMs !== null })),
    [
      { isOwn: true, hasExpiry: false },
      { isOwn: false, hasExpiry: true },
    ],
  );
  assert.ok(report.missing.every(({ kind }) => kind !== 'absent-gateway'));
  assert.deepEqual(await voter.admin.query('logExport.signingKeys'), keys);
});
