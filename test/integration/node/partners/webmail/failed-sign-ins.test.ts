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
let fileCount = 0;
const newPath = (): string => join(folder, `${fileCount++}.json`);
after(() => rmSync(folder, { recursive: true, force: true }));

describe('failed sign-ins', () => {
  it('exclude an attempt that was withdrawn, and keep the earlier ones', () => {
    const failedSignIns = openFailedSignIns(newPath());
    failedSignIns.beginAttempt('mia', 'net', NOW);
    const { mark } = failedSignIns.listSince('');
    failedSignIns.beginAttempt('mia', 'net', NOW + 1);
    failedSignIns.withdrawAttempt('mia', 'net', NOW + 1);
    assert.deepEqual(failedSignIns.listSince('').failures, [[NOW, 'mia', 'net']]);
    assert.deepEqual(failedSignIns.listSince(mark).failures, []);
    failedSignIns.close();
  });

  it('delay an account after five attempts, by at most five minutes, from any network', () => {
    const failedSignIns = openFailedSignIns(newPath());
    const waits = Array.from({ length: 6 }, (_, i) => failedSignIns.beginAttempt('mia', `net${i}`, NOW + i));
    assert.deepEqual(waits.slice(0, 5), [0, 0, 0, 0, 0]);
    assert.ok((waits[5] ?? 0) > 0);
    let atMs = NOW + 10;
    for (let i = 0; i < 20; i++) {
      const waitMs = failedSignIns.beginAttempt('mia', 'net', atMs);
      assert.ok(waitMs <= 300_000);
      atMs += waitMs;
    }
    failedSignIns.close();
  });

  it('delay a network that tries many accounts, even if it owns one of them', () => {
    const failedSignIns = openFailedSignIns(newPath());
    for (let i = 0; i < 20; i++) {
      assert.equal(failedSignIns.beginAttempt('own', 'net', NOW + i), 0);
      failedSignIns.recordSuccess('own', NOW + i);
      assert.equal(failedSignIns.beginAttempt(`account${i}`, 'net', NOW + i), 0);
    }
    assert.ok(failedSignIns.beginAttempt('another', 'net', NOW + 30) > 0);
    assert.equal(failedSignIns.beginAttempt('another', 'elsewhere', NOW + 30), 0);
    failedSignIns.close();
  });

  it('are remembered after a restart and shared with another server, until the right password is given', () => {
    const file = newPath();
    const beforeRestart = openFailedSignIns(file);
    for (let i = 0; i < 3; i++) beforeRestart.beginAttempt('mia', 'net', NOW + i);
    beforeRestart.close();
    const restarted = openFailedSignIns(file);
    const otherServer = openFailedSignIns(newPath());
    for (let i = 0; i < 2; i++) otherServer.beginAttempt('mia', 'net', NOW + 10 + i);
    const first = restarted.listSince('');
    otherServer.merge(first, NOW + 20);
    otherServer.merge(restarted.listSince('of another start 3'), NOW + 20);
    assert.ok(otherServer.beginAttempt('mia', 'net', NOW + 20) > 0);
    restarted.recordSuccess('mia', NOW + 30);
    const { failures, right } = restarted.listSince(first.mark);
    assert.deepEqual({ failures, right }, { failures: [], right: { mia: NOW + 30 } }, 'only what is new');
    otherServer.merge({ failures, right }, NOW + 31);
    assert.equal(otherServer.beginAttempt('mia', 'net', NOW + 32), 0);
    for (const store of [restarted, otherServer]) store.close();
  });

  it('are not counted if no password was checked because too many users were signing in', async () => {
    const failedSignIns = openFailedSignIns(newPath());
    const settings = { ...settingsSchema.parse({}), data: folder }; // No session slot is available.
    const sessions = startSessions({
      context: { settings, layout: dataLayout(folder), log: createProcessLog('test') },
      failedSignIns,
      getSharedSettings: () => ({}),
    } as unknown as SessionDeps);
    const account = { mailbox: 'mia', network: 'net', item: '', previousCookieDigest: '' };
    for (const secret of ['password', 'link-code'] as const)
      for (let i = 0; i < 9; i++)
        assert.deepEqual(await sessions.beginSession({ ...account, secret }), { kind: 'busy' });
    sessions.stop();
    assert.deepEqual(failedSignIns.listSince('').failures, []);
    failedSignIns.close();
  });
});
