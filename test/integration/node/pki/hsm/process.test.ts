/**
 * The `hsm` process as `keys` and an administrator use it: started from its settings, and called over its sockets and
 * by commands.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { createHsmClient, createHsmConsoleClient } from '#node/pki/hsm/client.ts';
import { keyFingerprint } from '#node/pki/hsm/key-fingerprint.ts';
import { distrustKey, trustKey } from '#node/pki/hsm/thread/trust-key.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { SUPERVISOR_VARIABLE } from '#node/platform/runtime/started-by.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const MAIN = join(import.meta.dirname, '../../../../../node/main.ts');

/** The number of operations that `sealgate hsm check` tries. */
const CHECKED_OPERATIONS = 11;
const SEALING_KEY_SCRIPT = join(import.meta.dirname, 'child-sealing-key.ts');

interface Gateway {
  readonly softToken: SoftToken;
  readonly layout: Layout;
  readonly config: string;
  /** Runs `sealgate hsm …` with `input` on its standard input. */
  command(args: readonly string[], input?: string): Promise<string>;
}

let soft: SoftHsm;
/** One function per started process, which stops it. */
const stops: (() => Promise<void>)[] = [];

async function startGateway(name: string, settings: (softToken: SoftToken) => object): Promise<Gateway> {
  const softToken = soft.makeToken(name);
  const config = join(soft.folder, `${name}.yaml`);
  const data = join(soft.folder, name);
  writeFileSync(config, JSON.stringify({ node: name, data, hsm: settings(softToken) }));
  const stopped = new AbortController();
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  /** Restarts the process if it exits, as the supervisor does, because SoftHSM can crash its process. */
  const start = (): void => {
    const child = spawn(process.execPath, [MAIN, 'hsm', '--config', config], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { ...process.env, [SUPERVISOR_VARIABLE]: String(process.pid) },
    });
    const stop = (): boolean => child.kill('SIGTERM');
    stopped.signal.addEventListener('abort', stop);
    child.once('exit', () => {
      stopped.signal.removeEventListener('abort', stop);
      if (stopped.signal.aborted) end();
      else start();
    });
  };
  start();
  stops.push(() => {
    stopped.abort();
    return ended;
  });
  return {
    softToken,
    layout: dataLayout(data),
    config,
    command: (args, input = '') =>
      new Promise((resolve) => {
        const argv = [MAIN, 'hsm', ...args, '--config', config];
        const child = execFile(process.execPath, argv, (_, stdout, stderr) => resolve(stdout + stderr));
        child.stdin?.end(input);
      }),
  };
}

before(() => {
  soft = softHsm();
});
after(async () => {
  for (const stop of stops) await stop();
  soft.remove();
});

describe('the hsm process', () => {
  it('is reported as not responding by a command while no gateway runs', async () => {
    const config = join(soft.folder, 'stopped.yaml');
    const hsm = { module: soft.module, token: 'any' };
    writeFileSync(config, JSON.stringify({ data: join(soft.folder, 'stopped'), hsm }));
    const { code, err } = await cli('--config', config)('hsm', 'status');
    assert.equal(code, 1);
    assert.match(err, /start the gateway/);
  });

  it("syncs SoftHSM's files to disk before it reports that a key was generated", async () => {
    const trace = join(soft.folder, 'trace');
    const calls = 'trace=fsync,write,writev';
    const strace = ['-f', '--seccomp-bpf', '-y', '-e', calls, '-o', trace, process.execPath];
    const scriptArgs = [JSON.stringify(soft.makeToken('synced').settings), join(soft.folder, 'refused')];
    await promisify(execFile)('strace', [...strace, SEALING_KEY_SCRIPT, ...scriptArgs]);
    const lines = readFileSync(trace, 'utf8').split('\n');
    const linesBeforeReport = lines.slice(
      0,
      lines.findIndex((line) => line.includes('"made"')),
    );
    const findLastCall = (call: string, path: string): number =>
      linesBeforeReport.findLastIndex((line) => line.includes(` ${call}(`) && line.includes(`<${path}>`));
    const written = new Set(
      linesBeforeReport.flatMap((line) => / write\(\d+<(.*\.object)>/.exec(line)?.[1] ?? []),
    );
    assert.equal(written.size, 2); // The token's own file, and the key.
    for (const file of written) {
      assert.ok(findLastCall('fsync', file) > findLastCall('write', file), file);
      assert.ok(
        findLastCall('fsync', dirname(file)) > findLastCall('write', file),
        `the folder of ${file} is synced after the write`,
      );
    }
  });

  it('shares a sealing key with another token only while the security officer trusts that token', async () => {
    const library = join(soft.folder, 'installed-later.so');
    const [gatewayA, gatewayB] = await Promise.all([
      startGateway('one', ({ settings }) => settings),
      startGateway('two', ({ settings: { token } }) => ({ module: library, token })),
    ]);
    const hsmA = createHsmClient(gatewayA.layout, 60_000);
    const hsmB = createHsmClient(gatewayB.layout, 60_000);
    const consoleB = createHsmConsoleClient(gatewayB.layout);
    try {
      await hsmA.generateSealingKey({ id: 'cluster' });
      const sealed = await hsmA.seal({ id: 'cluster', name: 'a', secret: Buffer.from('a secret') });

      await assert.rejects(hsmB.wrappingKey({}), {
        code: 'unavailable',
        message: /install the vendor's library/,
      });
      const withoutLibrary = await cli('--config', gatewayB.config)('hsm', 'status');
      assert.equal(withoutLibrary.code, 1);
      assert.match(withoutLibrary.out, /installed-later\.so does not exist/);
      symlinkSync(soft.module, library);
      const readState = () => consoleB.status({}).then((status) => status.state, String);
      await until(
        async () => (await readState()) === 'no-pin',
        60_000,
        () => 'it has not found the library',
      );
      await assert.rejects(hsmB.wrappingKey({}), { code: 'unavailable' });
      assert.equal((await consoleB.unlock({ pin: '111111' })).state, 'wrong-pin');
      const [unlocked, check] = await Promise.all([
        gatewayB.command(['unlock'], `${gatewayB.softToken.pin}\n`),
        expectSuccess(cli('--config', gatewayA.config)('hsm', 'check')),
      ]);
      assert.equal(check.match(/ works /g)?.length, CHECKED_OPERATIONS, check);
      assert.match(unlocked, /two \(serial number [0-9a-f]+\): ready/);

      const recipientKey = await hsmB.wrappingKey({});
      await assert.rejects(hsmA.wrapSealingKey({ id: 'cluster', recipientKey }), { code: 'not-trusted' });
      const userPin = gatewayA.softToken.pin; // Not the security officer's PIN.
      assert.throws(
        () => trustKey(gatewayA.softToken.settings, userPin, recipientKey),
        /rejected the security officer PIN/,
      );
      const key = Buffer.from(recipientKey).toString('base64');
      const trusted = await gatewayA.command(['trust', key], `${gatewayA.softToken.soPin}\n`);
      assert.match(trusted, /^The token trusts this key\.\nSHA-256 of the key: ([0-9a-f]{4} ?){16}\n$/);

      const wrapped = await hsmA.wrapSealingKey({ id: 'cluster', recipientKey });
      await assert.rejects(hsmA.importSealingKey({ id: 'mine', wrapped }), { code: 'malformed' });
      await hsmB.importSealingKey({ id: 'cluster', wrapped });
      const unsealed = await hsmB.open({ id: 'cluster', name: 'a', sealed });
      assert.equal(Buffer.from(unsealed).toString(), 'a secret');

      const listed = await expectSuccess(cli('--config', gatewayA.config)('hsm', 'trusted'));
      const sha256 = /^([0-9a-f]{4} ){16}/m.exec(listed)?.[0].trim() ?? assert.fail(listed);
      assert.ok(trusted.includes(sha256));
      assert.throws(
        () => distrustKey(gatewayA.softToken.settings, userPin, sha256),
        /rejected the security officer PIN/,
      );
      assert.equal(
        distrustKey(gatewayA.softToken.settings, gatewayA.softToken.soPin, keyFingerprint(sealed)),
        false,
      );
      assert.equal(await hsmA.isTrusted({ publicKey: recipientKey }), true);
      assert.match(
        await gatewayA.command(['distrust', sha256], `${gatewayA.softToken.soPin}\n`),
        /no longer trusts/,
      );
      await assert.rejects(hsmA.wrapSealingKey({ id: 'cluster', recipientKey }), { code: 'not-trusted' });
      assert.match(await expectSuccess(cli('--config', gatewayA.config)('hsm', 'trusted')), /trusts no key/);
    } finally {
      consoleB.close();
      hsmA.close();
      hsmB.close();
    }
  });
});
