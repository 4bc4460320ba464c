/**
 * Built-in webmail on one gateway: the switch, the isolation from the keys, a move to the DMZ and back, and a restore.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import type { ApprovalRow } from '#node/admin/features/access/approvals/approvals-service.ts';
import type { BackupState } from '#node/admin/features/system/backup/backup-types.ts';
import { isListening } from '#node/platform/ipc/is-listening.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { listChildren } from '#test/support/fault/process-tree.ts';
import { freePort } from '#test/support/free-port.ts';
import {
  mia,
  openMailbox,
  publishWebmailRules,
  readInbox,
  serversInSync,
} from '#test/support/gateway/built-in-webmail.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { allowPasswordOnly, signedInAdministrator } from '#test/support/gateway/password-only.ts';
import { pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailServer, webmailServer } from '#test/support/gateway/webmail-server.ts';
import { PROGRAM } from '#test/support/program.ts';

const BUILT_IN = 'built-in-test-gateway';
const WAIT_MS = 120_000;
const REASON = ['--reason', 'test'];

describe('built-in webmail', () => {
  let gateway: Gateway;
  let dmz: WebmailServer;
  let port: number;
  let url: string;
  const attempt = (...args: string[]) => cli(gateway.settingsFile, ...args);
  const sealgate = async (...args: string[]): Promise<string> => (await succeeds(attempt(...args))).out;

  before(async () => {
    port = await freePort();
    url = `http://127.0.0.1:${port}`;
    dmz = await webmailServer();
    gateway = await runGateway({ webmail: { builtIn: false, linkPort: await freePort(), freeBytesMin: 0 } });
    await addOurDomain(gateway, 'example.org');
    await publishWebmailRules(gateway);
  });
  after(async () => {
    await dmz?.remove();
    await gateway?.remove();
  });

  it('is turned on with one command, without a token', async () => {
    assert.deepEqual(await gateway.admin.query('webmail.servers'), []);
    const listener = ['--address', '127.0.0.1', '--port', String(port)];
    const out = await sealgate('webmail', 'enable', ...listener, '--url', 'https://mail.example.org/');
    assert.match(out, /listens on 127\.0\.0\.1:\d+\nnext: give it a TLS certificate/);
    const [server] = await serversInSync(gateway, [BUILT_IN]);
    assert.equal(server?.isBuiltIn, true);
    assert.equal(server?.host, '127.0.0.1');
    await openMailbox(gateway, url, 'The contract');
    await readInbox(url, 'The contract');
    assert.doesNotMatch(gateway.output(), /SGW1/);
  });

  it("confines its front end and sessions, so that they cannot read the gateway's keys", async () => {
    await readInbox(url, 'The contract');
    const commandLines = listChildren(gateway.process().pid as number)
      .flatMap(({ pid }) => listChildren(pid))
      .map(({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0'));
    const { root } = gateway.layout;
    const secrets = readdirSync(root, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .filter((path) => /^(keys|ledger|send)\/|\.token$|link-key|wm-offer/.test(path.slice(root.length + 1)));
    for (const kind of [/\/keys\//, /\/ledger\//, /\.token$/, /link-key/, /wm-offer/])
      assert.ok(
        secrets.some((path) => kind.test(path)),
        `no file of ${kind}`,
      );
    const script = `
      const outcomes = process.argv.slice(1).map((path) => {
        try { require('node:fs').readFileSync(path); return path; } catch (error) { return error.code; }
      });
      console.log(JSON.stringify({ outcomes: [...new Set(outcomes)], maySpawn: process.permission.has('child') }));`;
    for (const program of ['front-end-process', 'session-process']) {
      const args =
        commandLines.find((line) => line.some((arg) => arg.includes(program))) ?? assert.fail(program);
      const options = args.filter((arg) => /^--(permission|allow-)/.test(arg));
      const result = spawnSync(process.execPath, [...options, '--eval', script, ...secrets], {
        encoding: 'utf8',
      });
      assert.equal(result.status, 0, result.stderr);
      assert.deepEqual(
        JSON.parse(result.stdout),
        { outcomes: ['ERR_ACCESS_DENIED'], maySpawn: false },
        program,
      );
    }
  });

  it('is not turned off or removed while it holds the only copy of a message', async () => {
    for (const [args, refusal] of [
      [['webmail', 'disable'], /holds the only copy of its mailboxes \(messages: 1\)/],
      [['config', 'unset', 'webmail'], /holds the only copy/],
      [['webmail', 'remove', BUILT_IN], /Turn built-in webmail off instead/],
    ] as const) {
      const { code, error } = await attempt(...args, ...REASON);
      assert.notEqual(code, 0);
      assert.match(error, refusal);
    }
  });

  it('moves its mailboxes to a server in the DMZ', async () => {
    await dmz.start();
    await dmz.pairWith(gateway);
    await serversInSync(gateway, [BUILT_IN, 'dmz']);
    assert.match(await sealgate('webmail', 'servers'), /^dmz .* ok, (in sync|copying mailboxes)/m);
    await sealgate('webmail', 'disable', ...REASON);
    await serversInSync(gateway, ['dmz']);
    assert.equal(await isListening({ host: '127.0.0.1', port }), false);
    await pdfStage(gateway).send({ to: [mia], subject: 'The invoice' });
    await readInbox(dmz.url, 'The contract', 'The invoice');
  });

  it('is turned on under content protection only with an approval', async () => {
    await allowPasswordOnly(gateway.admin);
    const anna = await signedInAdministrator(gateway, 'anna');
    const otto = await signedInAdministrator(gateway, 'otto');
    await sealgate('approvals', 'protect', 'on', ...REASON);
    const { error } = await anna.mutate('webmail.enable', { reason: 'test' });
    assert.equal(error?.data.refusal, 'needs-consent');
    assert.partialDeepStrictEqual(await gateway.admin.query('webmail.builtIn'), { state: 'off' });

    const [request] = (await otto.query('approvals.list')).data as ApprovalRow[];
    assert.partialDeepStrictEqual(request, {
      act: 'change-mail-flow',
      about: { procedure: 'webmail.enable' },
    });
    const decision = { id: request?.id, decision: 'approve', reason: 'test' };
    assert.equal((await otto.mutate('approvals.decide', decision)).error, null);
    assert.equal((await anna.mutate('approvals.carryOut', { id: request?.id })).error, null);
    await serversInSync(gateway, [BUILT_IN, 'dmz']);
    await sealgate('approvals', 'protect', 'off', ...REASON);
  });

  it('takes the mailboxes back when the server in the DMZ is removed', async () => {
    await sealgate('webmail', 'enable');
    await serversInSync(gateway, [BUILT_IN, 'dmz']);
    await sealgate('webmail', 'remove', 'dmz', ...REASON);
    await dmz.stop('SIGTERM');
    await readInbox(url, 'The contract', 'The invoice');
  });

  it("comes back with a restore of the gateway's backup", async () => {
    const keyFile = join(gateway.folder, 'backup.key');
    const backups = join(gateway.folder, 'backups');
    mkdirSync(backups);
    await sealgate('backup', 'create-key', '--out', keyFile);
    const publicKey = /age1\w+/.exec(readFileSync(keyFile, 'utf8'))?.[0] ?? '';
    await sealgate('backup', 'set', '--keys', publicKey, '--to', backups, ...REASON);
    const readBackupState = () => gateway.admin.query<BackupState>('backups.state');
    await until(async () => Boolean((await readBackupState()).runs[0]?.end), WAIT_MS, gateway.output);
    const { signer } = await readBackupState();
    await gateway.stop();
    for (const lost of [gateway.layout.root, gateway.settingsFile]) rmSync(lost, { recursive: true });
    const restore = [
      'restore',
      backups,
      '--key',
      keyFile,
      '--signer',
      signer ?? '',
      '--data',
      gateway.layout.root,
    ];
    const env = { ...process.env, SEALGATE_CONFIG: gateway.settingsFile };
    await promisify(execFile)(process.execPath, [PROGRAM, ...restore], { env });
    await gateway.start();
    await pdfStage(gateway).send({ to: [mia], subject: 'The reminder' });
    await readInbox(url, 'The contract', 'The invoice', 'The reminder');
  });
});
