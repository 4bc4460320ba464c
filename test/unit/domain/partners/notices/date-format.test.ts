/** Formatting the date of a message for notices. */
import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { formatDateField, formatZonedTime, parseDateFieldMs } from '#domain/partners/notices/date-format.ts';

const zone = process.env.TZ;
after(() => {
  if (zone === undefined) delete process.env.TZ;
  else process.env.TZ = zone;
});

describe('the formatted date of a message', () => {
  it("does not depend on the gateway's time zone, even if the date has none", () => {
    for (const gatewayZone of ['UTC', 'Pacific/Auckland', 'America/Los_Angeles']) {
      process.env.TZ = gatewayZone;
      for (const field of [
        'Tue, 29 Feb 2028 23:30:00 +1300',
        'Tue, 29 Feb 2028 23:30:00',
        'Tue Feb 29 23:30:00 2028',
        '2028-02-29T23:30:00',
        'Tue, 29 Feb 2028 23:30:00 GMT (UTC)',
      ])
        assert.match(formatDateField(field, 'en'), /^29 February 2028 at 23:30 /, `${gatewayZone}: ${field}`);
      assert.match(formatDateField('29-Feb-2028', 'en'), /^29 February 2028/);
    }
  });

  it("is converted to the gateway's time zone for notices, which name it", () => {
    const atMs = parseDateFieldMs('Sat, 26 Dec 2026 16:22:28 +0000')!;
    assert.equal(formatZonedTime(atMs, 'en', 'Europe/Berlin'), '26 December 2026 at 17:22 CET');
    assert.equal(formatZonedTime(atMs, 'de', 'Europe/Berlin'), '26. Dezember 2026 um 17:22 MEZ');
  });

  it('is unknown if the field holds no date', () => {
    assert.equal(parseDateFieldMs('yesterday'), null);
  });
});
