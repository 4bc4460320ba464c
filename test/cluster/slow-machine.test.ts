/**
 * A first installation on a tenth of a core, from demo mode to a cluster, and a change that really hangs.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { readLockHolder, takeLock } from '#node/host/supervisor/process-lock.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { runTryOut, type TryOut } from '#test/support/e2e/demo-gateway.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { freePort } from '#test/support/free-port.ts';
import { limitCpu } from '#test/support/gateway/cpu-quota.ts';
import { type ServerFiles, serverFiles } from '#test/support/node/admin/server/server-files.ts';
import { PROGRAM } from '#test/support/program.ts';

let gateway: TryOut;
let files: ServerFiles;
let liftLimit: (() => void) | undefined;

const sealgate = (...args: string[]) => cli(join(gateway.folder, 'sealgate.yaml'), ...args);
const change = (...args: string[]) => sealgate(...args, '--reason', 'test');
const readJson = async (...args: string[]) => JSON.parse((await sealgate(...args, '--json')).out);

before(async () => {
  files = serverFiles();
  const cluster = {
    peer: { address: '127.0.0.1', port: await freePort() },
    etcd: { clientPort: await freePort(), peerPort: await freePort() },
  };
  gateway = await runTryOut([process.execPath, PROGRAM], {}, { cluster });
  const supervisor = readLockHolder(join(gateway.folder, 'data'), 'start')!.pid;
  liftLimit = limitCpu([supervisor, ...listChildren(supervisor).map(({ pid }) => pid)], 0.1);
});
after(async () => {
  liftLimit?.();
  await gateway?.remove();
  files?.remove();
});

it('applies the setup, and shows which processes it is waiting for', async () => {
  const buildServer = async () => ({ host: '127.0.0.1', port: await freePort(), tls: 'none' });
  const answers = {
    hostname: 'gateway.example.org',
    domains: ['clinic.example'],
    listen: { address: '127.0.0.1', insidePort: gateway.insidePort, outsidePort: gateway.outsidePort },
    mailServer: { kind: 'postfix', ...(await buildServer()), peers: ['127.0.0.1'] },
    nextHop: { kind: 'relay', ...(await buildServer()) },
    authority: { kind: 'own', organization: 'Clinic', country: 'NL', crlUrl: `${gateway.webUrl}/clinic.crl` },
    rules: { book: 'where-possible' },
  };
  writeFileSync(join(gateway.folder, 'answers.yaml'), JSON.stringify(answers));
  await succeeds(sealgate('setup', 'load', join(gateway.folder, 'answers.yaml')));
  const { error } = await succeeds(change('setup', 'apply', '--leave-demo'));
  assert.match(error, /^Starting .*protect/m);
  assert.equal((await readJson('setup', 'show')).tryOut, false);
});

it('installs a certificate', async () => {
  writeFileSync(files.path('password'), 'geheim\n');
  const upload = [files.path('server.p12'), '--password-file', files.path('password')];
  await succeeds(change('system', 'upload-certificate', 'receive', ...upload));
  assert.match((await succeeds(sealgate('system', 'certificates'))).out, /receive.*uploaded/);
});

it('creates a cluster with its failover settings', async () => {
  await succeeds(change('cluster', 'init'));
  const { mode, writable } = await readJson('cluster');
  assert.deepEqual({ mode, writable }, { mode: 'voter', writable: true });
  assert.doesNotMatch((await succeeds(sealgate('config', 'show', 'cluster.takeoverAfterMs'))).out, /off/);
  assert.doesNotMatch(gateway.output(), /process ended|failed to start|restoring/);
});

it('rolls back a change with which a process hangs, and names the cause', async () => {
  liftLimit!();
  liftLimit = undefined;
  const file = join(gateway.folder, 'sealgate.yaml');
  const originalSettings = readFileSync(file, 'utf8');
  takeLock(join(gateway.folder, 'data'), 'portal', true); // Like a previous run that never exits.
  const { code, out } = await change('config', 'set', 'portal', `{port: ${await freePort()}}`, '--local');
  assert.equal(code, 1, out);
  assert.match(
    out,
    /rolled back.\nportal: It has done nothing for 2 minutes \(waiting for its previous run to exit\)/,
  );
  assert.equal(readFileSync(file, 'utf8'), originalSettings);
});
