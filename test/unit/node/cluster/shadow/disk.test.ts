/** The state left by a power failure, a restart or a full disk does not block any message. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, it } from 'node:test';
import pino from 'pino';
import { createSpoolReplicator } from '#node/cluster/shadow/clients/spool-replicator.ts';
import { CopyStore } from '#node/cluster/shadow/holder/copy-store.ts';
import { createTakeoverPromises } from '#node/cluster/shadow/holder/takeover-promises.ts';
import { PROMISE_MS_MAX } from '#node/cluster/shadow/protocol/timing.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-disk-'));
after(() => rmSync(folder, { recursive: true }));

describe('a promise file emptied by a power failure', () => {
  it('expires after the maximum duration, like one from another boot', () => {
    let nowNs = 0n;
    writeFileSync(join(folder, 'promise.json'), '');
    const promises = createTakeoverPromises({
      ownerFolder: () => folder,
      bootId: 'this',
      nowNs: () => nowNs,
    });
    assert.equal(promises.canClaim('a'), false);
    nowNs = BigInt(PROMISE_MS_MAX) * 1_000_000n;
    assert.equal(promises.canClaim('a'), true);
  });
});

describe('a policy file emptied by a power failure', () => {
  it('accepts no message with a single copy until the policy is published again', () => {
    const layout = dataLayout(join(folder, 'gateway'));
    mkdirSync(dirname(layout.spoolPolicy), { recursive: true });
    writeFileSync(layout.spoolPolicy, '');
    const copies = createSpoolReplicator(layout, 'a', pino({ level: 'silent' }));
    assert.equal(copies.isAccepting(), false);
    assert.notEqual(copies.spoolingHook(newSpoolId('a', 1, 0)), null);
    copies.close();
  });
});

describe('the folder of copies', () => {
  it('can be opened during a drain, whose marker file is also stored there', async () => {
    const root = join(folder, 'shadow');
    mkdirSync(root);
    writeFileSync(join(root, 'draining'), '');
    const store = new CopyStore(root, 0);
    assert.deepEqual(store.owners(), []);
    await store.close();
  });
});
