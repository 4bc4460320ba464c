/**
 * A running gateway with queued mail is backed up, lost, and restored with one command.
 *
 * The backup goes to a real S3 server if one is available, otherwise to a folder. Debian's `age` generates the key and
 * decrypts the file.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { SMTPServer } from 'smtp-server';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { formatBackupName, parseBackupName } from '#node/admin/backup/format/backup-name.ts';
import { createFolderStore } from '#node/admin/backup/stores/folder-store.ts';
import { createS3Store } from '#node/admin/backup/stores/s3-store.ts';
import type { BackupState } from '#node/admin/features/system/backup/backup-types.ts';
import { freePort } from '#test/support/free-port.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { NO_S3_SERVER, type S3Server, s3Server } from '#test/support/node/admin/backup/s3-server.ts';
import { PROGRAM } from '#test/support/program.ts';
import { alice, bob, pkcs7, type ThreatStage, threatStage } from './threat-stage.ts';

const WAIT_MS = 120_000;
const DAY_MS = 86_400_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-backup-'));
const [keyFile, secretFile, statusKeyFile] = ['backup.key', 's3.secret', 'status.key'].map((name) =>
  join(folder, name),
) as [string, string, string];
const statusKey = randomBytes(32).toString('hex');

let stage: ThreatStage;
let gateway: Gateway;
let s3: S3Server | null = null;
let unreachablePort: number;
/** The destination as command arguments, and the folder that holds its files. */
let destination: string[];
let backupFolder: string;
let newestBackup: string;

function cli(...args: string[]): Promise<{ code: number; text: string }> {
  const env = { ...process.env, SEALGATE_CONFIG: gateway.settingsFile };
  return new Promise((resolve) => {
    execFile(process.execPath, [PROGRAM, ...args], { env }, (error, out, err) =>
      resolve({ code: error ? Number(error.code) : 0, text: out + err }),
    );
  });
}

const readBackupState = (): Promise<BackupState> => gateway.admin.query('backups.state');
const listAlerts = async (): Promise<string[]> =>
  (await gateway.admin.query<{ alarms: { code: string }[] }>('status.overview')).alarms.map(
    ({ code }) => code,
  );
const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<void> =>
  until(condition, WAIT_MS, () => gateway.output());
const send = (to: string): Promise<string> =>
  submit(gateway.insidePort, {
    from: alice,
    to: [to],
    mail: `From: ${alice}\r\nSubject: canary-subject\r\n\r\nhi\r\n`,
  });

async function publishRules(): Promise<void> {
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  const ruleSet = DEFAULT_RULE_SET;
  const plain = {
    name: 'plain',
    when: { recipient: '*@down.example' },
    passes: [{ actions: [{ do: 'nothing' }] }],
  };
  const rule = { name: 'board', when: { recipient: 'board@*' }, passes: [{ actions: [{ do: 'hold' }] }] };
  await gateway.admin.mutate('policy.saveDraft', {
    book: { ...ruleSet, rules: [rule, plain, ...ruleSet.rules] },
    version,
  });
  await gateway.admin.mutate('policy.publish', { version: version + 1, reason: 'canary-reason' });
}

before(async () => {
  execFileSync('age-keygen', ['-o', keyFile], { stdio: 'ignore' });
  writeFileSync(statusKeyFile, statusKey, { mode: 0o600 });
  unreachablePort = await freePort();
  const routes = [{ domain: 'down.example', host: '127.0.0.1', port: unreachablePort, tls: 'none' }];
  const settings = { send: { routes, retryAfterMs: [1000] }, receive: { postmaster: 'canary@example.org' } };
  stage = await threatStage({
    ...settings,
    fetch: { allowPrivate: ['127.0.0.1/32'] },
    statusKeyFile: statusKeyFile as never,
  });
  ({ gateway } = stage);
  s3 = NO_S3_SERVER ? null : await s3Server();
  backupFolder = s3?.folder ?? join(folder, 'backups');
  if (!s3) mkdirSync(backupFolder);
  writeFileSync(secretFile, s3?.access.secretKey ?? '');
  destination = s3
    ? [
        s3.access.url,
        '--access-key-id',
        s3.access.accessKeyId,
        '--secret-file',
        secretFile,
        '--trust',
        s3.tls.root,
      ]
    : [backupFolder];
  await publishRules();
  await send(bob);
  await gateway.arrival(bob);
  await send('frida@down.example');
  await send('board@partner.example');
  await waitUntil(() => readdirSync(gateway.layout.spoolReady).length === 0);
  await waitUntil(() => readdirSync(gateway.layout.queueReady).length === 1);
});
after(async () => {
  await s3?.stop();
  rmSync(folder, { recursive: true, force: true });
  await stage?.remove();
});

describe('a running gateway', () => {
  it('makes and verifies its first backup as soon as there is a plan', async () => {
    const key = execFileSync('age-keygen', ['-y', keyFile], { encoding: 'utf8' }).trim();
    const firstPlan = await cli(
      'backup',
      'set',
      '--keys',
      key,
      '--to',
      ...destination,
      '--reason',
      'first plan',
    );
    assert.equal(firstPlan.code, 0, firstPlan.text);
    const changed = await cli('backup', 'set', '--keep-days', '31', '--reason', 'all else stays');
    assert.equal(changed.code, 0, changed.text);
    await waitUntil(async () => Boolean((await readBackupState()).runs[0]?.end));
    const { runs, nextAtMs } = await readBackupState();
    const { sizeBytes: _, position: __, ...end } = { ...runs[0]?.end } as Record<string, unknown>;
    assert.deepEqual(end, { outcome: 'tested', mails: 2, key: 'used' });
    assert.equal(new Date(nextAtMs ?? 0).toISOString().slice(11), '02:00:00.000Z');
    assert.ok(!existsSync(gateway.layout.unpackedBackup));
    const metrics = await (await fetch(`${gateway.webUrl}/metrics`)).text();
    const seconds = Math.floor((runs[0]?.begunAt ?? 0) / 1000);
    assert.ok(metrics.includes(`\nsealgate_backup_last_success_timestamp_seconds ${seconds}\n`));
  });

  it('removes its old backups after a successful new one, but keeps the last three', async () => {
    const { node } = parseBackupName((await readBackupState()).runs[0]?.name ?? '')!;
    const old = [40, 50].map((days) => formatBackupName(node, Date.now() - days * DAY_MS));
    const other = formatBackupName('gateway-2-00000000', 0);
    const store = s3
      ? createS3Store(s3.access, new AbortController().signal)
      : createFolderStore(backupFolder);
    for (const name of [...old, other]) await store.put(name, Readable.from([Buffer.from('old')]));
    const backup = await cli('backup', 'now', '--reason', 'before the move');
    assert.equal(backup.code, 0, backup.text);
    const names = (await readBackupState()).runs.map(({ name }) => name);
    assert.deepEqual(readdirSync(backupFolder).sort(), [...names, old[0], other].sort());
    await store.remove(other);
    newestBackup = join(backupFolder, names[0] ?? '');
  });

  it('writes a file that age and tar can open', () => {
    const input = execFileSync('age', ['--decrypt', '-i', keyFile, newestBackup], { maxBuffer: 1 << 26 });
    const names = execFileSync('tar', ['-tz'], { input, encoding: 'utf8' }).trim().split('\n');
    for (const name of [
      'data/keys/node.key',
      'data/trace/send.jsonl',
      'settings/sealgate.yaml',
      'log/000000',
    ])
      assert.ok(names.includes(name), name);
    assert.deepEqual(
      names.filter((name) => /^data\/(run|owners|cache|ledger\/log|\w+\/spare)\//.test(name)),
      [],
    );
    assert.equal(names.at(-1), 'manifest.json');
  });

  it('raises an alert when a backup fails', async () => {
    const missingFolder = join(folder, 'away');
    mkdirSync(missingFolder);
    const { plan } = await readBackupState();
    const target = { kind: 'folder', path: missingFolder };
    await gateway.admin.mutate('backups.set', { ...plan, target, everyHours: 0, reason: 'another disk' });
    rmSync(missingFolder, { recursive: true });
    assert.ok(!(await listAlerts()).includes('backup-failed'));
    await gateway.admin.mutate('backups.start', { reason: 'test' });
    await waitUntil(async () => (await listAlerts()).includes('backup-failed'));
    assert.match(JSON.stringify((await readBackupState()).failed?.end), /Create the folder, or mount it/);
  });

  it('creates a support bundle without secrets or personal data', async () => {
    const out = join(folder, 'support.zip');
    assert.equal((await cli('support-bundle', '--out', out)).code, 0);
    const unzip =
      'import sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); [print(z.read(n).decode()) for n in z.namelist()]';
    const text = execFileSync('python3', ['-c', unzip, out], { encoding: 'utf8' });
    for (const wanted of [
      '"test-gateway"',
      '"BackupEnded"',
      '"mails-held"',
      '"backup-failed"',
      `"port": ${unreachablePort}`,
    ])
      assert.ok(text.includes(wanted), wanted);
    for (const canary of [
      '@',
      'canary',
      'alice',
      'frida',
      'partner.example',
      statusKey,
      folder,
      'age1',
      'AKIA',
    ])
      assert.ok(!text.includes(canary), canary);
  });
});

describe('a restore', () => {
  it('is refused while the gateway runs, or if the folder is not empty', async () => {
    assert.match(
      (await cli('restore', newestBackup, '--key', keyFile)).text,
      /Sealgate is running on the data folder/,
    );
    const { code, text } = await cli('restore', newestBackup, '--key', keyFile, '--data', folder);
    assert.equal(code, 1);
    assert.match(text, /is not empty/);
  });

  it('restores settings, keys, traces and queued mail, but no mail that was already delivered', async (t) => {
    const { signer } = await readBackupState();
    await gateway.stop();
    for (const lost of [gateway.layout.root, gateway.settingsFile, statusKeyFile])
      rmSync(lost, { recursive: true });
    const { code, text } = await cli(
      'restore',
      ...destination,
      '--key',
      keyFile,
      '--signer',
      signer ?? '',
      '--data',
      gateway.layout.root,
    );
    assert.equal(code, 0, text);
    assert.match(text, /as expected[\s\S]*2 undelivered messages[\s\S]*statusKeyFile is now restored-files-/);
    const restoredKey = /statusKeyFile: (.*)/.exec(readFileSync(gateway.settingsFile, 'utf8'))?.[1] ?? '';
    assert.equal(readFileSync(join(gateway.folder, restoredKey), 'utf8'), statusKey);

    const arrived: string[] = [];
    const recoveredServer = new SMTPServer({
      disabledCommands: ['STARTTLS', 'AUTH'],
      onData(stream, { envelope }, done) {
        stream.resume().on('end', () => {
          arrived.push(...envelope.rcptTo.map(({ address }) => address));
          done();
        });
      },
      closeTimeout: 1,
    });
    recoveredServer.on('error', () => {}).listen(unreachablePort, '127.0.0.1');
    t.after(() => recoveredServer.close());
    await gateway.start();
    await waitUntil(() => arrived.length > 0);
    const entity = pkcs7(
      stage.encrypt('Content-Type: text/plain\r\n\r\nfor the old key\r\n'),
      'enveloped-data',
    );
    assert.match((await stage.incoming({ id: 'after-the-restore', entity })).text, /for the old key/);
    assert.deepEqual(arrived, ['frida@down.example']);
    assert.equal((await gateway.admin.query<unknown[]>('queue.held')).length, 1);
    assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(bob)).length, 1);
    assert.match((await cli('trace', '--search', bob)).text, /bob@partner\.example/);
  });

  it('is recorded in the event log, and the backup plan continues', async () => {
    await waitUntil(async () =>
      (await readBackupState()).runs.some(({ end }) => end?.outcome === 'restored'),
    );
    assert.deepEqual(
      (await listAlerts()).filter((code) => code.startsWith('backup')),
      [],
    );
    assert.notEqual((await readBackupState()).nextAtMs, null);
  });
});
