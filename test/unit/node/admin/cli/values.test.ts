/** Values that the command line rejects before it calls the gateway. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const DELEGATE = 'delegates add a@example.org b@example.org --reason test --until';

for (const [value, command, message] of [
  [
    'a schedule on a day that does not exist',
    'policy schedule 2027-02-31T06:00 --reason test',
    /must be a date or time/,
  ],
  ['a --since day that does not exist', 'trace --since 2026-11-31', /^--since /],
  [
    '29 February of a common year',
    'policy explain --sender a@example.org --at 2027-02-29T06:00Z',
    /^--at must look like/,
  ],
  ['an --until day that does not exist', `${DELEGATE} 2027-02-30`, /^--until: there is no such time$/],
  [
    'an --until time that does not exist',
    `${DELEGATE} 2027-02-30T06:00Z`,
    /^--until: there is no such time$/,
  ],
  [
    'an unknown state',
    'trace --state lost',
    /^--state must be one of processing, quarantined, on-hold, bounced/,
  ],
] as const) {
  it(`rejects ${value}`, async () => {
    const run = runWith(() => assert.fail('the gateway was called'), ...command.split(' '));
    await assert.rejects(run, { message });
  });
}
