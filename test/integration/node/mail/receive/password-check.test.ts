/** SMTP authentication before `protect` has published the devices. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { openDeviceRegistry } from '#node/mail/receive/devices/device-registry.ts';
import { PasswordCheck } from '#node/mail/receive/devices/password-check.ts';
import { createVerifier } from '#node/platform/auth/scram.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { until } from '#test/support/gateway/until.ts';
import { testDevice } from './test-device.ts';

const PASSWORD = 'kq7m-2xhd-aaaa-bbbb-cccc';
const PEER = '127.0.0.1';

it('authentication fails temporarily until the devices are loaded, and those attempts cause no lockout', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-devices-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'devices.json');
  const registry = openDeviceRegistry(path, createProcessLog('test'));
  const check = new PasswordCheck(registry, () => null);
  for (let attempt = 0; attempt < 10; attempt++) {
    assert.equal(await check.verifyPassword('scanner', PASSWORD, PEER), 'throttled');
    assert.equal(
      check.verifyProof('scanner', PEER, () => true),
      'throttled',
    );
  }
  const passwords = [{ verifier: await createVerifier(PASSWORD, null), untilMs: null }];
  writeFileSync(
    path,
    JSON.stringify({ v: 1, devices: [testDevice('scanner', { passwords })], authorities: [] }),
  );
  await until(registry.isLoaded, 10_000, () => 'the devices were not loaded');
  assert.equal(await check.verifyPassword('scanner', PASSWORD, PEER), registry.findByName('scanner', PEER));
});
