/** Ordering and sharding test files by their recorded durations. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { longestFirst, splitByDuration } from '#test/support/runner/durations.ts';

const durations = new Map(Object.entries({ a: 10, b: 100, c: 40, d: 50 }));

describe('test files with recorded durations', () => {
  it('are ordered longest first, with a new file before the short ones', () => {
    assert.deepEqual(longestFirst(['a', 'b', 'c', 'new'], durations), ['b', 'c', 'new', 'a']);
  });

  it('are split into shards by time, not by the number of files', () => {
    assert.deepEqual(splitByDuration(['a', 'b', 'c', 'd'], 2, durations), [['b'], ['d', 'c', 'a']]);
  });
});
