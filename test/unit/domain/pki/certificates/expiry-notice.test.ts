/** Expiry notices, which mention each item once. */
import { it } from 'node:test';
import { expiryNoticeDecider } from '#domain/pki/certificates/expiry-notice.ts';
import { specification } from '#test/unit/domain/specification.ts';

const { given } = specification(expiryNoticeDecider);
const first = { thing: 'receive.tlsCertificate', endsAt: 90 };
const next = { thing: 'receive.tlsCertificate', endsAt: 180 };

it('a notice is recorded with its new items, and not at all if there are none', () => {
  const notified = { type: 'EndingsTold', things: [first], at: 1 } as const;
  given()
    .when({ type: 'RecordExpiryNotices', things: [first], at: 1 })
    .records(notified);
  given(notified)
    .when({ type: 'RecordExpiryNotices', things: [first], at: 2 })
    .recordsNothing();
  given(notified)
    .when({ type: 'RecordExpiryNotices', things: [first, next], at: 2 })
    .records({ type: 'EndingsTold', things: [next], at: 2 });
  given().when({ type: 'RecordExpiryNotices', things: [], at: 1 }).recordsNothing();
});
