/** Values that the command line rejects before it calls the gateway. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runWith } from '#test/support/node/admin/cli/run-with.ts';

const DELEGATE = 'delegates add a@example.org b@example.org --reason test --until';

for (const [command, message] of [
  ['policy schedule 2027-02-31T06:00 --reason test', /must be a date or time/],
  ['trace --since 2026-11-31', /^--since /],
  ['policy explain --sender a@example.org --at 2027-02-29T06:00Z', /^--at must look like/],
  [`${DELEGATE} 2027-02-30`, /^--until: there is no such time$/],
  [`${DELEGATE} 2027-02-30T06:00Z`, /^--until: there is no such time$/],
  ['trace --state lost', /^--state must be one of processing, quarantined, on-hold, bounced/],
] as const) {
  it(command, async () => {
    const run = runWith(() => assert.fail('the gateway was called'), ...command.split(' '));
    await assert.rejects(run, { message });
  });
}
