/** Route passwords that operators enter. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { listIgnoredSettings } from '#node/platform/config/ignored-entries.ts';
import { parseSettingsText } from '#node/platform/config/load-settings.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { storedPasswordFile, withStoredPasswords } from '#node/platform/config/route-passwords.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';

it('uses a password as it was entered, and stops reporting it as missing without a restart', (t) => {
  const data = mkdtempSync(join(tmpdir(), 'sealgate-'));
  t.after(() => rmSync(data, { recursive: true }));
  const route = { domain: '*', host: '[2001:DB8::1]:587', tls: 'verified', user: 'gateway' } as const;
  const sharedSettings = [{ name: 'send.routes', scope: 'cluster', value: JSON.stringify([route]) }] as const;
  const text = { text: 'hostname: mail.example.org', findEncodingLoss: () => null };
  const settings = parseSettingsText(
    text,
    join(data, 'sealgate.yaml'),
    'sealgate.yaml',
    data,
    sharedSettings,
  );
  assert.match(listIgnoredSettings(settings)[0]?.problem ?? '', /no password/);

  const password = ' ]o$u<:b\\"#ß€ ';
  writeDurable(storedPasswordFile(data, { ...route, port: 25 }), password);
  assert.deepEqual(listIgnoredSettings(settings), []);
  assert.equal(readPasswordFile(withStoredPasswords(settings)[0]?.passwordFile ?? ''), password);
});
