/** The storage format of events. Events from a newer version are rejected rather than misread. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decodeEvent, EventFormatError, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import { type MailDomainEvent, mailDomainDecider } from '#domain/users/mail-domain.ts';

const removed: MailDomainEvent = { type: 'MailDomainRemoved', at: 7 };

describe('a stored event', () => {
  it('carries kind, schema version and canonical payload', () => {
    const stored = encodeEvent(mailDomainDecider, removed);
    assert.equal(stored.kind, 'MailDomainRemoved');
    assert.equal(stored.schema, 1);
    assert.equal(Buffer.from(stored.payload).toString(), '{"at":7}');
  });
  it('folds into state', () => {
    const state = foldStream(mailDomainDecider, [encodeEvent(mailDomainDecider, removed)]);
    assert.deepEqual(state, { status: 'removed' });
  });
  it('is rejected if its kind is unknown or its schema is newer', () => {
    const stored = encodeEvent(mailDomainDecider, removed);
    assert.throws(() => decodeEvent(mailDomainDecider, { ...stored, kind: 'toString' }), EventFormatError);
    assert.throws(() => decodeEvent(mailDomainDecider, { ...stored, schema: 2 }), { code: 'unknown-event' });
  });
});
