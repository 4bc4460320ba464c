/** Password attempts are counted by account and by network, across a restart and on two servers. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import type { SessionDeps } from '#node/partners/webmail/session-state.ts';
import { startSessions } from '#node/partners/webmail/sessions.ts';
import { openFailedSignIns } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';

const NOW = 1_770_000_000_000;
const folder = mkdtempSync(join(tmpdir(), 'sealgate-failed-'));
let count = 0;
const path = (): string => join(folder, `${count++}.json`);
after(() => rmSync(folder, { recursive: true, force: true }));

describe('failed sign-ins', () => {
  it('exclude an attempt that was withdrawn, and keep the earlier ones', () => {
    const failed = openFailedSignIns(path());
    failed.beginAttempt('mia', 'net', NOW);
    const { mark } = failed.listSince('');
    failed.beginAttempt('mia', 'net', NOW + 1);
    failed.withdrawAttempt('mia', 'net', NOW + 1);
    assert.deepEqual(failed.listSince('').failures, [[NOW, 'mia', 'net']]);
    assert.deepEqual(failed.listSince(mark).failures, []);
    failed.close();
  });

  it('delay an account after five, by at most five minutes, from any network', () => {
    const failed = openFailedSignIns(path());
    const waits = Array.from({ length: 6 }, (_, i) => failed.beginAttempt('mia', `net${i}`, NOW + i));
    assert.deepEqual(waits.slice(0, 5), [0, 0, 0, 0, 0]);
    assert.ok((waits[5] ?? 0) > 0);
    let atMs = NOW + 10;
    for (let i = 0; i < 20; i++) {
      const waitMs = failed.beginAttempt('mia', 'net', atMs);
      assert.ok(waitMs <= 300_000);
      atMs += waitMs;
    }
    failed.close();
  });

  it('delay a network that tries many accounts, even if it owns one of them', () => {
    const failed = openFailedSignIns(path());
    for (let i = 0; i < 20; i++) {
      assert.equal(failed.beginAttempt(`account${i}`, 'net', NOW + i), 0);
      failed.beginAttempt('own', 'other', NOW + i);
      failed.recordSuccess('own', NOW + i);
    }
    assert.ok(failed.beginAttempt('another', 'net', NOW + 30) > 0);
    assert.equal(failed.beginAttempt('another', 'elsewhere', NOW + 30), 0);
    failed.close();
  });

  it('are remembered after a restart and shared with another server, until the right password is given', () => {
    const file = path();
    const counterA = openFailedSignIns(file);
    for (let i = 0; i < 3; i++) counterA.beginAttempt('mia', 'net', NOW + i);
    counterA.close();
    const again = openFailedSignIns(file);
    const other = openFailedSignIns(path());
    for (let i = 0; i < 2; i++) other.beginAttempt('mia', 'net', NOW + 10 + i);
    const first = again.listSince('');
    other.merge(first, NOW + 20);
    other.merge(again.listSince('of another start 3'), NOW + 20);
    assert.ok(other.beginAttempt('mia', 'net', NOW + 20) > 0);
    again.recordSuccess('mia', NOW + 30);
    const { failures, right } = again.listSince(first.mark);
    assert.deepEqual({ failures, right }, { failures: [], right: { mia: NOW + 30 } }, 'only what is new');
    other.merge({ failures, right }, NOW + 31);
    assert.equal(other.beginAttempt('mia', 'net', NOW + 32), 0);
    for (const store of [again, other]) store.close();
  });

  it('are not counted if no password was checked because too many users were signing in', async () => {
    const failed = openFailedSignIns(path());
    const settings = { ...settingsSchema.parse({}), data: folder }; // No session slot is available.
    const sessions = startSessions({
      context: { settings, layout: dataLayout(folder), log: createProcessLog('test') },
      failedSignIns: failed,
      getSharedSettings: () => ({}),
    } as unknown as SessionDeps);
    const account = { mailbox: 'mia', network: 'net', item: '', previousCookieDigest: '' };
    for (const secret of ['password', 'link-code'] as const)
      for (let i = 0; i < 9; i++)
        assert.deepEqual(await sessions.beginSession({ ...account, secret }), { kind: 'busy' });
    sessions.stop();
    assert.deepEqual(failed.listSince('').failures, []);
    failed.close();
  });
});
