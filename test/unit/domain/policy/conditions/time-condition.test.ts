/** The condition on a message's arrival time in a given time zone. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { conditionHolds, refusal } from '../facts.ts';

const zone = 'Europe/Berlin';
const days = { holidays: ['2026-12-25', '01-01', '2027-07-01 to 2027-07-31'] };
/** Returns the times at which the condition matches. */
const filterMatching = (time: object, ...times: string[]): string[] =>
  times.filter((timestamp) =>
    conditionHolds({ time: { zone, ...time } }, { days }, { receivedAtMs: Date.parse(timestamp) }),
  );

describe('the arrival time', () => {
  it('is converted to the given zone', () => {
    const friday = '2026-12-18T22:59:00Z';
    const saturday = '2026-12-18T23:00:00Z';
    assert.deepEqual(filterMatching({ weekdays: ['sat', 'sun'] }, friday, saturday), [saturday]);
    assert.deepEqual(filterMatching({ weekdays: ['fri'], zone: 'America/New_York' }, friday, saturday), [
      friday,
      saturday,
    ]);
  });

  it('excludes the end of a range of hours', () => {
    const times = ['06:59', '07:00', '16:59', '17:00'].map((time) => `2026-12-18T${time}:00Z`);
    assert.deepEqual(filterMatching({ hours: '08:00-18:00' }, ...times), times.slice(1, 3));
    assert.equal(filterMatching({ hours: '00:00-24:00' }, ...times).length, 4);
  });

  it('counts the hours after midnight towards the day on which the range began', () => {
    const night = { hours: '22:00-06:00', weekdays: ['fri'] };
    const fridayEvening = '2026-12-18T21:00:00Z';
    const saturdayMorning = '2026-12-19T04:59:00Z';
    const others = ['2026-12-18T04:00:00Z', '2026-12-19T05:00:00Z', '2026-12-19T21:00:00Z'];
    assert.deepEqual(filterMatching(night, fridayEvening, saturdayMorning, ...others), [
      fridayEvening,
      saturdayMorning,
    ]);
    // A holiday's night ends on the next day.
    assert.deepEqual(
      filterMatching(
        { hours: '22:00-06:00', days: 'holidays' },
        '2026-12-26T03:00:00Z',
        '2026-12-25T03:00:00Z',
      ),
      ['2026-12-26T03:00:00Z'],
    );
  });

  it('follows the start and end of daylight saving time', () => {
    const night = { hours: '02:00-03:00' };
    // On 29 March 2026 there is no 02:30; on 25 October there are two.
    assert.deepEqual(filterMatching(night, '2026-03-29T00:59:00Z', '2026-03-29T01:00:00Z'), []);
    const repeatedHour = ['2026-10-25T00:30:00Z', '2026-10-25T01:30:00Z'];
    assert.deepEqual(filterMatching(night, ...repeatedHour, '2026-10-25T02:30:00Z'), repeatedHour);
    const office = { hours: '08:00-18:00' };
    assert.equal(filterMatching(office, '2026-03-27T07:00:00Z', '2026-03-30T06:00:00Z').length, 2);
    // The night before a short day still belongs to the previous day.
    assert.equal(
      filterMatching({ hours: '20:00-05:00', weekdays: ['sat'] }, '2026-03-29T02:59:00Z').length,
      1,
    );
  });

  it('supports date lists and inclusive date ranges', () => {
    const atNoon = (date: string): string => `${date}T12:00:00Z`;
    const holidays = ['2026-12-25', '2027-01-01', '2030-01-01', '2027-07-01', '2027-07-31'].map(atNoon);
    assert.deepEqual(
      filterMatching({ days: 'holidays' }, ...holidays, atNoon('2026-12-24'), atNoon('2027-08-01')),
      holidays,
    );
    const january = ['2027-01-01', '2027-01-31'].map(atNoon);
    const range = { from: '2027-01-01', until: '2027-01-31' };
    assert.deepEqual(filterMatching(range, atNoon('2026-12-31'), ...january, atNoon('2027-02-01')), january);
  });

  it('is rejected with an invalid zone, hours or date list', () => {
    const refusalForTime = (time: object): string => refusal({ time: { zone, ...time } }, { days });
    assert.match(
      refusalForTime({ hours: '08:00-18:00', zone: 'Europe/Berln' }),
      /unknown time zone 'Europe\/Berln'/,
    );
    assert.match(refusal({ time: { hours: '08:00-18:00' } }), /rules\.0\.when\.time\.zone/);
    for (const hours of ['8-18', '08:00-08:00', '24:00-08:00', '08:00-18:60', '18:00'])
      assert.match(refusalForTime({ hours }), /not a valid time range/);
    assert.match(refusalForTime({ days: 'holiday' }), /unknown date list 'holiday'/);
    assert.match(refusalForTime({ until: '2027-02-29' }), /'2027-02-29' is not a valid date/);
    assert.match(refusalForTime({ from: '2027-02-02', until: '2027-02-01' }), /ends before it begins/);
    assert.match(refusalForTime({}), /is missing/);
    const refusalForDay = (day: string): string => refusal({ always: true }, { days: { x: ['12-25', day] } });
    for (const day of ['25.12.', '2026-13-01', '02-30', '2026-12-24 to 12-26', 'today'])
      assert.match(refusalForDay(day), /^days\.x\.1: .*is not a valid date/, day);
    assert.match(refusalForDay('2027-01-02 to 2027-01-01'), /ends before it begins/);
    assert.equal(refusalForDay('02-29'), '');
  });
});
