/** The setup's check that a planned port can be opened. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { checkPort } from '#node/admin/features/system/setup/check-port.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

it("counts the port of the demo's own webmail server as free", async (t) => {
  const data = mkdtempSync(join(tmpdir(), 'sealgate-check-port-'));
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => {
    server.close();
    rmSync(data, { recursive: true });
  });
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const settings = { ...settingsSchema.parse({ data, tryOut: true }), hasDemoWebmail: true } as const;
  assert.equal((await checkPort(settings, '127.0.0.1', port)).code, 'port-taken');

  const { webmailPairingOffer: path } = dataLayout(data);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(
    path,
    JSON.stringify({ fingerprint: 'a'.repeat(64), secret: 'a'.repeat(43), port, linkPort: 1 }),
  );
  assert.equal((await checkPort(settings, '127.0.0.1', port)).code, 'port-free');
});
