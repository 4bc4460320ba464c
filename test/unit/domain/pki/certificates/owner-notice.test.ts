/** Notices to owners about their certificates, sent once per stage. */
import { it } from 'node:test';
import { ownerNoticeDecider, ownerNoticesSetting } from '#domain/pki/certificates/owner-notice.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(ownerNoticeDecider);
const monthAhead = { owner: 'ann@example.org', thing: 'smime/a', endsAt: 90, days: 30 };
const weekAhead = { ...monthAhead, days: 7 };

it('a notice is recorded once for each stage', () => {
  const notified = { type: 'OwnersTold', things: [monthAhead], at: 1 } as const;
  given()
    .when({ type: 'RecordOwnerNotices', things: [monthAhead], at: 1 })
    .records(notified);
  given(notified)
    .when({ type: 'RecordOwnerNotices', things: [monthAhead], at: 2 })
    .recordsNothing();
  given(notified)
    .when({ type: 'RecordOwnerNotices', things: [weekAhead], at: 2 })
    .records({ type: 'OwnersTold', things: [weekAhead], at: 2 });
});

it('no notice is recorded while notices are disabled', () => {
  const off = { type: 'OwnerNoticesChosen', wanted: false, at: 1 } as const;
  const setting = specification(ownerNoticesSetting);
  setting.given().when({ value: true, at: 1 }).recordsNothing();
  setting.given().when({ value: false, at: 1 }).records(off);
  setting
    .given(off, { type: 'OwnersTold', things: [monthAhead], at: 2 })
    .when({ value: false, at: 3 })
    .recordsNothing();
  given(off)
    .when({ type: 'RecordOwnerNotices', things: [monthAhead], at: 2 })
    .recordsNothing();
});
