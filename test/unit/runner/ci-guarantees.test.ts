/** `.ci/run` takes at most 30 minutes on two cores. This test adds up recorded durations, and times nothing itself. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readDurations, totalSeconds } from '#test/support/runner/durations.ts';
import { ciFiles, findSuite } from '#test/support/runner/suites.ts';

/** The other eleven minutes go to installing packages, building, and `npm test`. */
const BUDGET_SECONDS = 19 * 60;

/** How many files of each suite run at once on two cores, as they did when their durations were recorded. */
const CONCURRENCY = { 'test/integration/': 3, 'test/system/': 3, 'test/cluster/': 2 };

describe('.ci/tests', () => {
  it('fits the time budget', () => {
    const durations = readDurations();
    let seconds = 0;
    for (const [folder, files] of Map.groupBy(ciFiles(), (file) => findSuite(file).folder))
      seconds += totalSeconds(files, durations) / CONCURRENCY[folder];
    assert.ok(seconds <= BUDGET_SECONDS, `${Math.round(seconds - BUDGET_SECONDS)} seconds too long`);
  });

  it('includes the tests of the main guarantees', () => {
    const required = [
      'test/cluster/always-protected.test.ts',
      'test/cluster/drain.test.ts',
      'test/cluster/pair-failover.test.ts',
      'test/system/fault/kill.test.ts',
      'test/system/gateway/content-protection.test.ts',
      'test/system/upgrade/opens-released.test.ts',
    ];
    const files = ciFiles();
    assert.deepEqual(
      required.filter((file) => !files.includes(file)),
      [],
    );
  });
});
