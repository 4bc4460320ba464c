/** Quarantine reasons as released versions have stored them. The texts are literal, so that rewording one fails here. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseQuarantineReason, type QuarantineCause } from '#domain/policy/planning/quarantine-reason.ts';

const RELEASED: Record<QuarantineCause, readonly string[]> = {
  'lookup-pending': ['lookup-pending'],
  'directory-pending': ['person-unknown', 'person-unknown: the directory does not respond'],
  'recipient-key-missing': [
    'recipient-key-missing',
    'recipient-key-missing, and there is no sender to return it to',
  ],
  'client-key-missing': ['client-key-missing', 'client-key-missing, and there is no sender to return it to'],
  'sms-impossible': ['sms-unavailable', 'phone-number-missing'],
  'invitation-pending': ['PDF for bob@partner.example waits: the recipient was asked to choose a password'],
  'protection-unavailable': ['protection-unavailable'],
  'below-floor': ['below-floor-rule', 'below-floor-unknown'],
  'content-unreadable': ['content-unreadable'],
  'unexplained-rule': ['held by rule'],
  stopped: ['stopped by an administrator'],
  'bounce-pending': ['being returned'],
  'hsm-key-lost': [
    'key 1 was made in an HSM, and no gateway has a token with it',
    'the key is in the HSM of another gateway: no gateway has a token with it',
  ],
  'reader-starved': ['the host has too little processor time or memory for the document reader'],
  other: ['', 'being released', 'stopped-at-acceptance', 'held by rule of the legal department'],
};

for (const [cause, reasons] of Object.entries(RELEASED))
  it(`recognises the cause ${cause}`, () => {
    for (const reason of reasons) assert.equal(parseQuarantineReason(reason), cause, reason);
  });
