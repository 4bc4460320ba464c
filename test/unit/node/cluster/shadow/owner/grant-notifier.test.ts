/** A holder must be notified of the messages granted to it before its copies are voided. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { GrantNotifier } from '#node/cluster/shadow/owner/grant-notifier.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-grants-'));
after(() => rmSync(folder, { recursive: true }));

const first = newSpoolId('a', 1, Date.now());
const second = newSpoolId('a', 1, Date.now());

describe('grant notifications', () => {
  it('are resent until acknowledged, including after a restart and those added during a call', async () => {
    const path = join(folder, 'grants.json');
    const notified: string[][] = [];
    const notifier = new GrantNotifier(path);
    notifier.record([{ node: 'b', ids: [first] }]);
    assert.equal(await notifier.notify('b', async () => false), false);
    const restarted = new GrantNotifier(path);
    const isAcknowledged = await restarted.notify('b', async (ids) => {
      if (notified.push([...ids]) === 1) restarted.record([{ node: 'b', ids: [second] }]);
      return true;
    });
    assert.equal(isAcknowledged, true);
    assert.deepEqual(notified, [[first], [first, second]]);
    assert.equal(await new GrantNotifier(path).notify('b', async () => assert.fail('notified twice')), true);
  });
});
