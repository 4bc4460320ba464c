/** A message must not be released, and quarantined again, for a method that it cannot use. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import { createMethodFinder } from '#node/mail/protect/quarantine/available-methods.ts';

const findMethods = (reason: string, sms?: string) =>
  createMethodFinder({ webmail: { hasServers: () => true } } as never, async () => ({
    recipients: [{ webmail: { unavailableReason: '' }, sms }],
  }))('bob@partner.example', parseQuarantineReason(reason), { sender: 'alice@example.org', heldAtMs: 0 });

it('offers webmail for a message that waits for an SMS only once an SMS can be sent', async () => {
  assert.deepEqual(await findMethods('phone-number-missing', 'no-number'), []);
  assert.deepEqual(await findMethods('sms-unavailable'), []);
  assert.deepEqual(await findMethods('phone-number-missing', 'possible'), ['webmail']);
  assert.deepEqual(await findMethods('recipient-key-missing'), ['webmail']);
});

it('offers only S/MIME for a recipient with a strict profile', async () => {
  const findMethodsWithKeys = (keys: object) =>
    createMethodFinder({ webmail: { hasServers: () => true } } as never, async () => ({
      recipients: [
        { exactProfile: 'edi-energy', webmail: { unavailableReason: '' }, openPgpKey: {}, ...keys },
      ],
    }))('bob@partner.example', 'recipient-key-missing', { sender: 'alice@example.org', heldAtMs: 0 });
  assert.deepEqual(await findMethodsWithKeys({}), []);
  assert.deepEqual(await findMethodsWithKeys({ certificate: {} }), ['smime']);
});
