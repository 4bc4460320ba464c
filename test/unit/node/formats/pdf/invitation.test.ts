/** The time of an invitation, for a reader in another time zone. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isTimeZone } from '#domain/policy/conditions/local-time.ts';
import type { TimeDisplay } from '#node/formats/pdf/event-time.ts';
import { summariseInvitation } from '#node/formats/pdf/invitation.ts';
import { WINDOWS_ZONES } from '#node/formats/pdf/windows-zones.ts';

const BERLIN: TimeDisplay = { timeZone: 'Europe/Berlin' };

/** The lines of the row, without weekdays and years. `event` and `before` have their lines separated by `|`. */
function formatEventTime(event: string, display = BERLIN, before = ''): string[] {
  const text = `BEGIN:VCALENDAR|${before}BEGIN:VEVENT|${event}|END:VEVENT|END:VCALENDAR`.replaceAll(
    '|',
    '\r\n',
  );
  const [, value = ''] =
    summariseInvitation(text, 'en', display)?.rows.find(([label]) => label === 'When') ?? [];
  return value
    .replace(/\w+day,? | 2027(?:,| at)?/g, '')
    .replace(/ ?– ?/g, '–')
    .split('\n');
}

const observance = (
  kind: string,
  from: string,
  to: string,
  rule: string,
  start = '16010101T020000',
): string =>
  `BEGIN:${kind}|DTSTART:${start}|TZOFFSETFROM:${from}|TZOFFSETTO:${to}|RRULE:${rule}|END:${kind}|`;
const defineZone = (...observances: string[]): string =>
  `BEGIN:VTIMEZONE|TZID:Custom|${observances.join('')}END:VTIMEZONE|`;

describe('the time of an invitation', () => {
  it('is converted from UTC, also across midnight', () => {
    assert.deepEqual(formatEventTime('DTSTART:20270112T090000Z|DTEND:20270112T093000Z'), [
      '12 January 10:00–10:30 (Europe/Berlin, UTC+01:00)',
    ]);
    assert.deepEqual(formatEventTime('DTSTART:20270712T213000Z|DURATION:PT1H'), [
      '12 July 23:30–13 July 00:30 (Europe/Berlin, UTC+02:00)',
    ]);
  });

  it("is also given in the event's own zone, if that differs", () => {
    assert.deepEqual(formatEventTime('DTSTART;TZID=America/New_York:20270315T200000'), [
      '16 March 01:00 (Europe/Berlin, UTC+01:00)',
      'In the event’s time zone: 15 March 20:00 (America/New_York, UTC-04:00)',
    ]);
    assert.equal(formatEventTime('DTSTART;TZID=Europe/Paris:20270315T200000').length, 1);
    assert.match(
      formatEventTime(
        'DTSTART;TZID=Europe/Berlin:20270112T100000|DTEND;TZID=America/New_York:20270112T130000',
      ).join('\n'),
      /10:00–19:00 .*\n.*10:00 \(Europe\/Berlin.*13:00 \(America\/New_York/,
    );
  });

  it('is converted from a Windows time zone name, or from a zone that the file defines', () => {
    const eastern = defineZone(
      observance('STANDARD', '-0400', '-0500', 'FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10;UNTIL=20061029T060000Z'),
      observance('STANDARD', '-0400', '-0500', 'FREQ=YEARLY;BYDAY=1SU;BYMONTH=11', '20071104T020000'),
      observance('DAYLIGHT', '-0500', '-0400', 'FREQ=YEARLY;INTERVAL=1;BYDAY=2SU;BYMONTH=3'),
    );
    const times = ['0112T0900', '0314T0159', '0314T0230', '0314T0300', '1101T0900', '1107T0130', '1107T0200'];
    for (const time of times) {
      const [expected] = formatEventTime(`DTSTART;TZID=America/New_York:2027${time}00`);
      assert.equal(formatEventTime(`DTSTART;TZID=Custom:2027${time}00`, BERLIN, eastern)[0], expected);
      assert.equal(formatEventTime(`DTSTART;TZID=Eastern Standard Time:2027${time}00`)[0], expected);
    }
    assert.ok([...WINDOWS_ZONES.values()].every(isTimeZone));
  });

  it('names both offsets if the clocks change during the event', () => {
    assert.deepEqual(formatEventTime('DTSTART;TZID=Europe/Berlin:20271031T023000|DURATION:PT1H'), [
      '31 October 02:30 (Europe/Berlin, UTC+02:00)–31 October 02:30 (Europe/Berlin, UTC+01:00)',
    ]);
    assert.match(
      formatEventTime('DTSTART;TZID=Europe/Berlin:20270327T120000|DURATION:P1D').join(),
      /28 March 12:00/,
    );
    assert.match(formatEventTime('DTSTART;TZID=Europe/Berlin:20270328T023000').join(), /03:30/);
  });

  it('stays as written if it is floating, for whole days, or in an unknown zone', () => {
    assert.deepEqual(formatEventTime('DTSTART:20270112T090000'), ['12 January 09:00']);
    assert.deepEqual(formatEventTime('DTSTART;TZID=BST:20270112T090000'), ['12 January 09:00 (BST)']);
    assert.deepEqual(formatEventTime('DTSTART;VALUE=DATE:20270112', { timeZone: 'Pacific/Honolulu' }), [
      '12 January',
    ]);
    const outlook = 'DTSTART;TZID=Asia/Tokyo:20270112T000000|DTEND;TZID=Asia/Tokyo:20270113T000000';
    assert.deepEqual(formatEventTime(`${outlook}|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE`), ['12 January']);
    const endless = defineZone(observance('STANDARD', '+0100', '+0200', 'FREQ=SECONDLY'));
    assert.deepEqual(formatEventTime('DTSTART;TZID=Custom:20270112T090000', BERLIN, endless), [
      '12 January 09:00 (Custom)',
    ]);
  });

  it('is the first of a series, even if an exception precedes it', () => {
    const exception = 'BEGIN:VEVENT|RECURRENCE-ID:20270119T090000Z|DTSTART:20270120T090000Z|END:VEVENT|';
    assert.deepEqual(formatEventTime('DTSTART:20270112T090000Z|RRULE:FREQ=WEEKLY', BERLIN, exception), [
      '12 January 10:00 (Europe/Berlin, UTC+01:00)',
      'This is a recurring event. The first date is shown.',
    ]);
  });

  it("is shown in the zone of the message's Date field, with daylight saving time if that is known", () => {
    const sentAt = (offset: string, timeZone = 'Europe/Berlin'): TimeDisplay => ({
      timeZone,
      dateField: `Tue, 5 Jan 2027 12:00:00 ${offset}`,
    });
    const local = '12 July 10:00 (Europe/Berlin, UTC+02:00)';
    assert.deepEqual(formatEventTime('DTSTART:20270712T080000Z', sentAt('+0100')), [local]);
    assert.deepEqual(formatEventTime('DTSTART;TZID=Europe/Berlin:20270712T100000', sentAt('+0100', 'UTC')), [
      local,
    ]);
    assert.deepEqual(formatEventTime('DTSTART:20270712T080000Z', sentAt('+0000')), [
      '12 July 08:00 (UTC)',
      `In the event’s time zone: ${local}`,
    ]);
  });
});
