/** When a webmail server may be taken out of service. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { builtInServerName } from '#domain/partners/webmail/built-in-server.ts';
import { findOnlyCopyProblem } from '#node/admin/features/partners/webmail/only-copy.ts';
import type { WebmailServerState } from '#node/storage/queue/webmail-state.ts';

const counts = { mailboxes: 1, items: 2, itemsBytes: 9, posts: 0, freeBytes: 9, freeBytesMin: 0 };
const unreachable = { kind: 'away', text: '', sinceMs: 0 } as const;

const server = (name: string, change: Partial<WebmailServerState> = {}): WebmailServerState => ({
  name,
  problem: null,
  seenAtMs: 0,
  counts,
  behindSinceMs: null,
  ...change,
});

it('a server may leave if it is empty, or a remaining one has all its mailboxes', () => {
  assert.equal(
    findOnlyCopyProblem('old', [], [server('old', { counts: { ...counts, mailboxes: 0, items: 0 } })]),
    null,
  );
  assert.equal(
    findOnlyCopyProblem('old', ['new'], [server('old'), server('new', { hasAllOf: ['old'] })]),
    null,
  );
});

it('a copy does not count if it is incomplete, unreachable or leaving too', () => {
  const copy = server('new', { hasAllOf: ['old'] });
  assert.match(
    findOnlyCopyProblem('old', ['new'], [server('old'), server('new')])?.message ?? '',
    /No other webmail server/,
  );
  assert.match(
    findOnlyCopyProblem('old', ['new'], [server('old'), { ...copy, problem: unreachable }])?.message ?? '',
    /No other/,
  );
  assert.match(findOnlyCopyProblem('old', [], [server('old'), copy])?.message ?? '', /the only copy/);
});

it('a server may not leave if it is not responding or has uncollected replies', () => {
  const copy = server('new', { hasAllOf: ['old'] });
  assert.match(findOnlyCopyProblem('old', ['new'], [copy])?.message ?? '', /not responding/);
  assert.match(
    findOnlyCopyProblem('old', ['new'], [server('old', { problem: unreachable }), copy])?.message ?? '',
    /not responding/,
  );
  const withReply = server('old', { counts: { ...counts, posts: 1 } });
  assert.match(findOnlyCopyProblem('old', ['new'], [withReply, copy])?.message ?? '', /replies/);
});

it('gateways with long, similar names get distinct and valid server names', () => {
  const names = ['1', '2'].map((last) => builtInServerName(`${'gateway-'.repeat(7)}${last}`));
  assert.notEqual(names[0], names[1]);
  for (const name of names) assert.match(name, /^built-in-[a-z0-9-]{1,31}$/);
});
