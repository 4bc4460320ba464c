/** The list in `.ci/tests` keeps the tests that guard against a lost message, a leak or a failed upgrade. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ciFiles } from '#test/support/runner/suites.ts';

const REQUIRED = [
  'test/cluster/always-protected.test.ts',
  'test/cluster/drain.test.ts',
  'test/cluster/pair-failover.test.ts',
  'test/system/fault/kill.test.ts',
  'test/system/gateway/content-protection.test.ts',
  'test/system/upgrade/opens-released.test.ts',
];

it('CI runs the tests of the main guarantees', () => {
  const files = ciFiles();
  const missing = REQUIRED.filter((file) => !files.includes(file));
  assert.deepEqual(missing, []);
});
