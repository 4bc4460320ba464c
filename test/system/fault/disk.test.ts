/** The disk of a running gateway: the order of syncs, a failed sync and a full file system. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, it } from 'node:test';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { type SmallDisk, smallDisk } from '#test/support/fault/small-disk.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const WAIT_MS = 30_000;
const DISK_MB = 160; // Enough for the log, its write buffers and a few large messages.

let gateway: Gateway | null = null;
let folder = '';
let disk: SmallDisk | null = null;
let tracer: ChildProcess | null = null;

afterEach(async () => {
  tracer?.kill('SIGKILL');
  tracer = null;
  await gateway?.remove();
  gateway = null;
  disk?.remove();
  if (folder !== '') rmSync(folder, { recursive: true, force: true });
  disk = null;
});

const buildMessage = (id: string, sizeBytes = 200): string =>
  `From: someone@sender.example\r\nTo: ${alice}\r\nSubject: ${id}\r\nMessage-ID: <${id}@fault.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${`${'x'.repeat(70)}\r\n`.repeat(sizeBytes / 72)}`;

async function submitForReply(running: Gateway, id: string, sizeBytes?: number): Promise<string> {
  const mail = { from: 'someone@sender.example', to: [alice], mail: buildMessage(id, sizeBytes) };
  return submit(running.outsidePort, mail).catch(
    (error: { response?: string }) => error.response ?? 'closed',
  );
}

const waitForMessage = (running: Gateway, id: string) =>
  running.arrival(alice, (mail) => mail.text.includes(`<${id}@fault.example>`));

/** A mail domain that was just added reaches the listener a moment later. */
const waitUntilAccepted = (running: Gateway, id: string): Promise<void> =>
  until(
    async () => (await submitForReply(running, id)).startsWith('250 '),
    WAIT_MS,
    () => `${id} not accepted\n${running.output()}`,
  );

async function isReady(running: Gateway): Promise<boolean> {
  return (await fetch(`${running.webUrl}/readyz`)).status === 200;
}

describe('the system calls before the 250', () => {
  const RENAME_AND_SYNC = ['rename', 'fsync ready', '250'];

  /** The calls that make a message durable, in the order in which they succeeded. */
  function listDurabilitySteps(trace: string): string[] {
    const steps = {
      'open with O_DSYNC': /openat\(.*spool\/incoming\/.*O_DSYNC/,
      write: /pwrite64\(\d+<.*spool\/incoming\//,
      fdatasync: /fdatasync\(\d+<.*spool\/incoming\//,
      rename: /rename\w*\(.*spool\/incoming\/.*spool\/ready\//,
      'fsync ready': /fsync\(\d+<.*spool\/ready>/,
      '250': /"250 2\.0\.0 /,
    };
    return trace
      .split('\n')
      .flatMap((line) => Object.entries(steps).find(([, pattern]) => pattern.test(line))?.[0] ?? []);
  }

  it('sync the data, rename the file and sync the folder', async () => {
    const running = await runGateway();
    gateway = running;
    await running.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
    await waitUntilAccepted(running, 'before');
    const supervisor = running.process().pid!;
    const receive = listChildren(supervisor).find(({ name }) => name === 'receive')!;
    const calls = 'trace=openat,pwrite64,fdatasync,fsync,/^rename,write,writev';
    // The delay would let a reply overtake a sync that it does not wait for.
    const options = [
      '-f',
      '-y',
      '--successful-only',
      '-e',
      calls,
      '-e',
      'inject=fsync,fdatasync:delay_enter=100ms',
    ];
    tracer = spawn('strace', [...options, '-p', `${supervisor},${receive.pid}`]);
    let trace = '';
    tracer.stderr!.on('data', (chunk) => {
      trace += chunk;
    });
    await until(
      () => trace.includes(`Process ${receive.pid} attached`),
      WAIT_MS,
      () => trace,
    );

    async function traceSteps(bytes: number): Promise<string[]> {
      trace = '';
      assert.match(await submitForReply(running, `traced-${bytes}`, bytes), /^250 /);
      await until(
        () => listDurabilitySteps(trace).includes('250'),
        WAIT_MS,
        () => trace,
      );
      return listDurabilitySteps(trace);
    }
    assert.deepEqual(await traceSteps(200), ['open with O_DSYNC', 'write', ...RENAME_AND_SYNC]);
    assert.deepEqual((await traceSteps(1_000_000)).slice(-4), ['fdatasync', ...RENAME_AND_SYNC]);
  });
});

describe('a sync of the spool fails', () => {
  for (const where of ['receive', 'the supervisor'])
    it(`in ${where}: replies 4xx and reports unhealthy until a restart, and then delivers mail again`, async () => {
      const running = await runGateway();
      gateway = running;
      await running.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
      await waitUntilAccepted(running, 'before');
      await waitForMessage(running, 'before');
      await until(
        () => isReady(running),
        WAIT_MS,
        () => 'not ready at first',
      );
      const receive = listChildren(running.process().pid ?? 0).find(({ name }) => name === 'receive');
      assert.ok(receive);
      const syncs = 'fsync,fdatasync,pwrite64,pwritev,sync_file_range';
      tracer = spawn(
        'strace',
        [
          '-f',
          '-qq',
          '-o',
          '/dev/null',
          '-p',
          String(where === 'receive' ? receive.pid : running.process().pid),
          '-e',
          `trace=${syncs}`,
          '-e',
          'inject=fsync,fdatasync,pwrite64:error=EIO',
        ],
        { stdio: 'ignore' },
      );
      await until(
        async () => !(await submitForReply(running, `during-${performance.now()}`)).startsWith('250'),
        WAIT_MS,
        () => 'still accepted',
      );
      assert.match(await submitForReply(running, 'refused'), /^4\d\d /);
      await until(
        async () => !(await isReady(running)),
        WAIT_MS,
        () => 'the gateway still reports that it is ready',
      );
      tracer.kill('SIGTERM');
      assert.match(await submitForReply(running, 'still-refused'), /^4\d\d /, 'no silent retry');
      await running.stop();
      await running.start();
      await waitUntilAccepted(running, 'after');
      await waitForMessage(running, 'after');
    });
});

describe('the file system of the data folder is full', () => {
  it('greets with 421 4.3.1, leaves nothing partial, keeps running, and recovers once there is space', async () => {
    folder = mkdtempSync(join(tmpdir(), 'sealgate-disk-'));
    disk = smallDisk(folder, DISK_MB);
    const running = await runGateway({ receive: { freeBytesMin: 1024 * 1024 } }, disk.mount);
    gateway = running;
    await running.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
    await waitUntilAccepted(running, 'before');
    await waitForMessage(running, 'before');
    disk.fill();
    // Until free space is measured again, the write fails.
    assert.match(await submitForReply(running, 'large', 20_000_000), /^(421|452) 4\.3\.1 /);
    const isGreeted421 = async () => (await submitForReply(running, 'small')).startsWith('421 4.3.1 ');
    await until(isGreeted421, WAIT_MS, () => running.output());
    assert.deepEqual(readdirSync(running.layout.spoolIncoming), []);
    disk.empty();
    await waitUntilAccepted(running, 'after');
    assert.match(await submitForReply(running, 'large-after', 5_000_000), /^250 /);
    await waitForMessage(running, 'after');
    assert.doesNotMatch(running.output(), /"process":"receive".*process ended/);
  });
});
