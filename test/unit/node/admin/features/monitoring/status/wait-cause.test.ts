/** Deferral reasons as released versions write them. The texts are literal, so that rewording one fails here. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseWaitCause } from '#node/admin/features/monitoring/status/wait-cause.ts';

const RELEASED = {
  reader: ['the document reader cannot be started: spawn ENOENT'],
  revocation: ['revocation check failed: timeout'],
  scan: ['the virus scan is pending: timeout'],
  key: [
    'key 1 was made in an HSM, and no gateway has a token with it',
    'key 1 is in an HSM, and no HSM is set up on this gateway',
    'no HSM is set up on this gateway, and there is no other gateway',
    'the HSM cannot be used: the token has no such private key',
  ],
};

for (const [cause, reasons] of Object.entries(RELEASED))
  it(`recognises the cause ${cause}`, () => {
    for (const reason of reasons) assert.equal(parseWaitCause(reason), cause, reason);
  });

it('does not take a failing HSM for a missing key', () => {
  assert.equal(parseWaitCause('the HSM cannot be used: the hsm process is not responding'), undefined);
});
