import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { isForeignUpload } from '#projections/upload-trust.ts';
import { UploadedKeysProjection } from '#projections/uploaded-keys.ts';

/** The organisations that may use a key uploaded under release 0.3.0, when the address had accounts for these senders. */
function usersOfOldUpload(...senders: string[]): string[] {
  const uploadedKeys = new UploadedKeysProjection({
    accountsOf: () => senders.map((sender) => ({ sender })),
  } as never);
  const stream = 'openpgp/ab';
  uploadedKeys.apply({
    stream,
    kind: 'PartnerKeyTrusted',
    actor: 'partner/mia@client.example',
    reason: 'uploaded in webmail',
  } as RecordedEvent);
  const models = {
    uploadedKeys,
    organisations: { mayHaveIsolated: () => true, areIsolated: (a: string, b: string) => a !== b },
    people: { organisationOf: (address: string) => address.split(/[@.]/)[1] },
  };
  return ['town', 'clinic'].filter((name) => !isForeignUpload(models as never, stream, name));
}

it('attributes an earlier upload to an organisation only if no other had an account', () => {
  assert.deepEqual(usersOfOldUpload('clerk@town.example'), ['town']);
  assert.deepEqual(usersOfOldUpload('clerk@town.example', 'ward@clinic.example'), []);
});
