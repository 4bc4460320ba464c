/** The reasons in the events of a certificate request as released versions have recorded them. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hasFailed, isUnusable } from '#domain/pki/certificates/external-request.ts';

it('tells an unusable certificate from a rejected request', () => {
  assert.equal(isUnusable({ why: 'the CA issued an unusable certificate: it has expired' }), true);
  assert.equal(isUnusable({ why: 'the domain is not validated' }), false);
});

it('tells a failed attempt from a CA that needs more time', () => {
  assert.equal(hasFailed({ why: 'connection refused' }), true);
  assert.equal(hasFailed({ why: 'pending for more than a day: the CA gives no reason' }), false);
  assert.equal(hasFailed({ why: '' }), false);
});
