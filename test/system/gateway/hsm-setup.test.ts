/**
 * `sealgate hsm setup` on a gateway without systemd. The Debian package's part is in test/manual/appliance/hsm-pair.ts.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { cliWithPin } from '#test/support/node/pki/hsm/cli-with-pin.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const FINGERPRINT = /^SHA-256 of its wrapping key: ((?:[0-9a-f]{4} ?){16})$/m;

describe('hsm setup', () => {
  let soft: SoftHsm;
  let token: SoftToken;
  let gateway: Gateway;
  const setUp = (pin: string, ...args: string[]) =>
    cliWithPin(pin, soft.env, gateway.settingsFile, 'hsm', 'setup', '--module', soft.module, ...args);
  const hsm = (...args: string[]) => succeeds(cli(gateway.settingsFile, 'hsm', ...args));
  const fingerprintIn = ({ out }: { out: string }): string => FINGERPRINT.exec(out)?.[1] ?? assert.fail(out);
  const pinFile = (): string => join(gateway.folder, 'hsm-pin');

  before(async () => {
    soft = softHsm();
    gateway = await runGateway();
  });
  after(async () => {
    await gateway?.remove();
    soft?.remove();
  });

  it('changes nothing without a library, a token or the right PIN', async () => {
    const settings = readFileSync(gateway.settingsFile, 'utf8');
    const assertFails = async (attempt: ReturnType<typeof setUp>, problem: RegExp): Promise<void> => {
      const { code, error } = await attempt;
      assert.match(error, problem);
      assert.equal(code, 1);
    };
    const setUpWithModule = (module: string) => cli(gateway.settingsFile, 'hsm', 'setup', '--module', module);
    await assertFails(setUpWithModule(join(soft.folder, 'missing.so')), /missing\.so does not exist/);
    await assertFails(setUpWithModule(gateway.settingsFile), /cannot be loaded as a PKCS#11 library/);
    await assertFails(setUp('246810'), /no initialised token/);
    token = soft.makeToken('first');
    await assertFails(setUp('135790'), /rejected this PIN/);
    await assertFails(setUp(token.pin, '--token', 'second'), /no token with the label .*; it has "first"/);
    assert.equal(readFileSync(gateway.settingsFile, 'utf8'), settings);
    assert.ok(!existsSync(pinFile()));
  });

  it('selects the only token, and waits until the running gateway can use it', async () => {
    const result = await succeeds(setUp(token.pin));
    assert.match(result.out, /^first \(serial number \w+\): ready$/m);
    assert.ok(!(result.out + result.error).includes(token.pin));
    assert.equal(statSync(pinFile()).mode & 0o777, 0o600);
    assert.equal(fingerprintIn(await hsm('status')), fingerprintIn(result));
    await hsm('move-in', '--dry-run');
    assert.match((await hsm('trust')).out, /no trust is needed/);
  });

  it('asks which of several tokens to use, and prepares a stopped gateway', async () => {
    await gateway.stop();
    soft.makeToken('second');
    assert.match((await setUp(token.pin)).error, /several tokens; choose one with --token/);
    const result = await succeeds(setUp(token.pin, '--token', 'second'));
    assert.match(result.error, /uses the token first\. It loses access to the keys in that token/);
    assert.equal(parse(readFileSync(gateway.settingsFile, 'utf8')).hsm.token, 'second');
    await gateway.start();
    assert.equal(fingerprintIn(await hsm('status')), fingerprintIn(result));
  });

  it('can be repeated, and keeps the wrapping key', async () => {
    const originalFingerprint = fingerprintIn(await hsm('status'));
    assert.equal(fingerprintIn(await succeeds(setUp(token.pin, '--token', 'second'))), originalFingerprint);
    assert.match((await hsm('move-in', '--reason', 'test')).out, /^the cluster key is stored in the HSMs$/m);
  });

  it('warns of a token that lacks the cluster key, and so does the status until the key is back', async () => {
    const readStatus = async () => (await cli(gateway.settingsFile, 'status')).out;
    const isAlerted = async () => /The HSM does not have the cluster key/.test(await readStatus());
    assert.equal(await isAlerted(), false);
    assert.match(
      (await setUp(token.pin, '--token', 'first')).out,
      /not the token that the gateway used before/,
    );
    await until(isAlerted, 30_000, gateway.output);
    await succeeds(setUp(token.pin, '--token', 'second'));
    await until(async () => !(await isAlerted()), 30_000, gateway.output);
  });
});
