import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { formatSenderTime } from '#domain/partners/pdf/date-format.ts';

const zone = process.env.TZ;
after(() => {
  if (zone === undefined) delete process.env.TZ;
  else process.env.TZ = zone;
});

describe('the formatted date of a message', () => {
  it("does not depend on the gateway's time zone, even if the date has none", () => {
    for (const here of ['UTC', 'Pacific/Auckland', 'America/Los_Angeles']) {
      process.env.TZ = here;
      for (const field of [
        'Tue, 29 Feb 2028 23:30:00 +1300',
        'Tue, 29 Feb 2028 23:30:00',
        'Tue Feb 29 23:30:00 2028',
        '2028-02-29T23:30:00',
        'Tue, 29 Feb 2028 23:30:00 GMT (UTC)',
      ])
        assert.equal(formatSenderTime(field, 'en'), '29 February 2028 at 23:30', `${here}: ${field}`);
      assert.match(formatSenderTime('29-Feb-2028', 'en') ?? '', /^29 February 2028/);
    }
  });
});
