/** `cluster init` checks its options before it calls the gateway. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

it('asks for a prefix length in place of a netmask', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-init-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const { err } = await cli('--data', folder)('cluster', 'init', '--address', '192.0.2.20/255.255.255.0');
  assert.match(err, /--address takes a prefix length, such as 192\.0\.2\.20\/24/);
});
