/** What a power cut, a restart or a full disk leaves behind keeps no mail from going on. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, it } from 'node:test';
import pino from 'pino';
import { CopyStore } from '#node/cluster/shadow/copy-store.ts';
import { promisesIn } from '#node/cluster/shadow/promises.ts';
import { secondCopy } from '#node/cluster/shadow/second-copy.ts';
import { PROMISE_MS_MAX } from '#node/cluster/shadow/timing.ts';
import { layoutOf } from '#node/platform/config/layout.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-disk-'));
after(() => rmSync(folder, { recursive: true }));

describe('a promise that a power cut has emptied', () => {
  it('is over when the longest one would be, as one of another boot', () => {
    let nowNs = 0n;
    writeFileSync(join(folder, 'promise.json'), '');
    const promises = promisesIn({ folderOf: () => folder, bootId: 'this', nowNs: () => nowNs });
    assert.equal(promises.mayClaim('a'), false);
    nowNs = BigInt(PROMISE_MS_MAX) * 1_000_000n;
    assert.equal(promises.mayClaim('a'), true);
  });
});

describe('a policy that a power cut has emptied', () => {
  it('lets no mail in on one copy before it is told anew', () => {
    const layout = layoutOf(join(folder, 'gateway'));
    mkdirSync(dirname(layout.spoolPolicy), { recursive: true });
    writeFileSync(layout.spoolPolicy, '');
    const copies = secondCopy(layout, 'a', pino({ level: 'silent' }));
    assert.equal(copies.accepting(), false);
    assert.notEqual(copies.whileSpooling(newSpoolId('a', 1, 0)), null);
    copies.close();
  });
});

describe('the folder of copies', () => {
  it('is opened while this gateway gives its mails away: the mark of that lies there, too', async () => {
    const root = join(folder, 'shadow');
    mkdirSync(root);
    writeFileSync(join(root, 'draining'), '');
    const store = new CopyStore(root, 0);
    assert.deepEqual(store.owners(), []);
    await store.close();
  });
});
