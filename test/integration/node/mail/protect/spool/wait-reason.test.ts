/** The reason that is shown for a message that waits in the spool. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { waitReason } from '#node/mail/workers/fault.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';

it('the reason for which a message waits names a process that is not running, without its socket or an error code', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-fault-'));
  t.after(() => rmSync(root, { recursive: true }));
  const layout = dataLayout(root);
  const readReason = (call: Promise<unknown>): Promise<string> => call.then(() => assert.fail(), waitReason);
  const keys = createKeysClient(layout, 0);
  assert.equal(await readReason(keys.hsmKeyUsage({})), 'the keys process is not responding');
  const sockets = {
    ledger: layout.ledgerSocket,
    keys: layout.keysPdfSocket,
    peer: layout.peerRequestSocket,
    web: layout.deliveriesSocket,
    supervisor: layout.syncSocket,
  };
  for (const [name, socket] of Object.entries(sockets))
    for (const tokenFile of [undefined, null]) {
      const call = createIpcClient<{ status(): void }>(socket, tokenFile).call('status', null);
      assert.equal(await readReason(call), `the ${name} process is not responding`);
    }
});
