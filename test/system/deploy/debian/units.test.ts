/** The package's systemd units, as systemd reads them. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, test } from 'node:test';
import { RECOMMENDS } from '../../../../deploy/debian/control.ts';
import { systemFiles } from '../../../../deploy/debian/units/system-files.ts';

const units = new Map(
  systemFiles()
    .filter(({ path }) => /\.(service|socket)$/.test(path))
    .map(({ path, text }) => [basename(path), text]),
);
const getValues = (unit: string, key: string): string[] =>
  [...units.get(unit)!.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].flatMap(([, value]) => value.split(' '));

const folder = mkdtempSync(join(tmpdir(), 'units-'));
after(() => rmSync(folder, { recursive: true }));

test('systemd-analyze reports no problem, except for programs that are not installed here', () => {
  for (const [name, text] of units) writeFileSync(join(folder, name), text);
  const files = [...units.keys()].map((name) => join(folder, name));
  const { stderr, error } = spawnSync('systemd-analyze', ['verify', '--man=no', ...files], {
    encoding: 'utf8',
  });
  assert.ifError(error);
  assert.deepEqual(
    stderr.split('\n').filter((line) => /sealgate/.test(line) && !/is not executable/.test(line)),
    [],
  );
});

test('only web can start the helper for keepalived, which can do no more than manage addresses', () => {
  const [path] = getValues('sealgate-address.socket', 'ListenStream');
  assert.ok(RECOMMENDS.includes('keepalived'));
  assert.ok(getValues('sealgate.service', 'Wants').includes('sealgate-address.socket'));
  assert.ok(getValues('sealgate-web.service', 'Environment').includes(`SEALGATE_ADDRESS_SOCKET=${path}`));
  assert.match(units.get('sealgate-address.socket')!, /^SocketUser=sealgate-web\nSocketMode=0600$/m);
  assert.deepEqual(getValues('sealgate-address.service', 'CapabilityBoundingSet'), [
    'CAP_NET_ADMIN',
    'CAP_NET_RAW',
  ]);
  assert.deepEqual(getValues('sealgate-address.service', 'User'), ['sealgate-address']);
  assert.deepEqual(getValues('sealgate-address.service', 'ReadWritePaths'), ['/run/sealgate-address']);
});

test('the services that run Tesseract may confine it with Landlock', () => {
  for (const unit of ['sealgate-protect.service', 'sealgate-web.service']) {
    const allowed = [...units.get(unit)!.matchAll(/^SystemCallFilter=([^~].*)$/gm)].flatMap(([, calls]) =>
      calls.split(' '),
    );
    for (const call of ['landlock_create_ruleset', 'landlock_add_rule', 'landlock_restrict_self'])
      assert.ok(allowed.includes(call), `${unit}: ${call}`);
  }
});
