/** The reasons of merged events as released versions have recorded them. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatMergedReason, formatOfflineReason, parseMergeOrigin } from '#domain/cluster/merged-reason.ts';

it('writes the origin before the reason', () => {
  assert.equal(formatOfflineReason('gw-2', ''), 'made offline on gw-2');
  assert.equal(formatOfflineReason('gw-2', 'phone call'), 'made offline on gw-2: phone call');
  assert.equal(formatMergedReason('gw-2-gen1', 'restored'), 'merged from gw-2-gen1: restored');
});

it('reads the origin, with or without a reason', () => {
  assert.deepEqual(parseMergeOrigin('made offline on gw-2'), { kind: 'offline', source: 'gw-2' });
  assert.deepEqual(parseMergeOrigin('made offline on gw-2: ticket: 7'), { kind: 'offline', source: 'gw-2' });
  assert.deepEqual(parseMergeOrigin('merged from gw-2-gen10'), { kind: 'divergence', source: 'gw-2-gen10' });
});

it('reads the later origin of an event that was merged twice', () => {
  const origin = parseMergeOrigin('merged from gw-2-gen1: made offline on gw-2');
  assert.deepEqual(origin, { kind: 'divergence', source: 'gw-2-gen1' });
});

it('finds no origin in any other reason', () => {
  assert.equal(parseMergeOrigin(''), null);
  assert.equal(parseMergeOrigin('undoes what was made offline on gw-2'), null);
});
