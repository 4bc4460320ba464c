/** Webmail alerts: a short outage raises none, one of two servers is enough, and other mail does not depend on webmail. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { readWebmailHealth } from '#node/admin/features/monitoring/status/webmail-health.ts';
import { OUTDATED_SERVER } from '#node/storage/queue/queue-answer.ts';
import type { WebmailServerState } from '#node/storage/queue/webmail-state.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';

const GB = 1024 ** 3;
const NOW = Date.UTC(2026, 11, 20);
const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;

const counts = { mailboxes: 1, items: 2, itemsBytes: 3, posts: 0, freeBytes: 50 * GB, freeBytesMin: GB / 4 };
const healthyServer: WebmailServerState = {
  name: 'one',
  problem: null,
  seenAtMs: NOW,
  counts,
  behindSinceMs: null,
};
const stateWithProblem = (kind: NonNullable<WebmailServerState['problem']>['kind'], minutes: number) => ({
  ...healthyServer,
  problem: { kind, text: 'no answer', sinceMs: NOW - minutes * MINUTE_MS },
});

const alertsWith = (servers: WebmailServerState[], refusedPosts = 0): string[] => {
  const status = { ...healthy, webmail: { servers, mails: 4, refusedPosts } };
  assert.equal(isReady(status), true);
  return statusAlerts(status, NOW).map(({ severity, code }) => `${severity} ${code}`);
};

for (const [situation, servers, expected] of [
  ['a server that responds', [healthyServer], []],
  ['a server that is silent for two minutes', [stateWithProblem('away', 2)], []],
  ['a server that is silent for three minutes', [stateWithProblem('away', 3)], ['red webmail-away']],
  [
    'one silent server out of two',
    [stateWithProblem('away', 3), { ...healthyServer, name: 'two' }],
    ['amber webmail-away'],
  ],
  ['a server that was reinstalled', [stateWithProblem('unknown', 0)], ['red webmail-strange']],
  ['another server in its place', [stateWithProblem('another', 0)], ['red webmail-strange']],
  [
    'an older release that ignores a setting',
    [{ ...healthyServer, isOutdated: true }],
    ['amber webmail-outdated'],
  ],
  ['damaged data', [stateWithProblem('damaged', 0)], ['red webmail-damaged']],
  ['a full disk', [stateWithProblem('full', 0)], ['red webmail-full']],
  [
    'low disk space',
    [{ ...healthyServer, counts: { ...counts, freeBytes: GB / 2 } }],
    ['amber webmail-full'],
  ],
  [
    'a certificate that expires in a week',
    [{ ...healthyServer, counts: { ...counts, pageEndsAtMs: NOW + 7 * DAY_MS } }],
    ['amber webmail-certificate'],
  ],
  [
    'a certificate that has expired',
    [{ ...healthyServer, counts: { ...counts, pageEndsAtMs: NOW - MINUTE_MS } }],
    ['red webmail-certificate'],
  ],
  [
    'a certificate that is valid for another month',
    [{ ...healthyServer, counts: { ...counts, pageEndsAtMs: NOW + 30 * DAY_MS } }],
    [],
  ],
  [
    'a server that lacks messages',
    [{ ...healthyServer, behindSinceMs: NOW - 5 * MINUTE_MS }],
    ['amber webmail-behind'],
  ],
  [
    'a server that has lacked messages only briefly',
    [{ ...healthyServer, behindSinceMs: NOW - MINUTE_MS }],
    [],
  ],
] as const) {
  it(`${situation} raises ${expected.length > 0 ? `the alert ${expected}` : 'no alert'}`, () => {
    assert.deepEqual(alertsWith([...servers]), expected);
  });
}

it('replies that could not be accepted raise their own alert', () => {
  assert.deepEqual(alertsWith([healthyServer], 1), ['amber webmail-answers']);
});

it('a message that an older server does not understand raises an alert', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-state-'));
  const webmailState = join(folder, 'webmail.json');
  writeFileSync(webmailState, JSON.stringify({ v: 1, servers: [healthyServer], refusedPosts: 0 }));
  const deferred = [{ unreachable: null, lastAnswer: `451 4.3.3 ${OUTDATED_SERVER}` }] as never;
  const alerts = statusAlerts(
    { ...healthy, webmail: readWebmailHealth({ webmailState }, { deferred }) },
    NOW,
  );
  assert.deepEqual(
    alerts.map(({ code }) => code),
    ['webmail-outdated'],
  );
  rmSync(folder, { recursive: true });
});

it('a state file from another version is ignored', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-state-'));
  const webmailState = join(folder, 'webmail.json');
  writeFileSync(webmailState, JSON.stringify({ v: 2, servers: [{ name: 'dmz' }] }));
  assert.equal(readWebmailHealth({ webmailState }, { deferred: [] }), null);
  rmSync(folder, { recursive: true });
});
