/** Attributing keys that external users uploaded to an organisation. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { checkUnattributedUpload, isForeignUpload } from '#projections/upload-trust.ts';
import { UploadedKeysProjection } from '#projections/uploaded-keys.ts';

const stream = partnerKeyStream('ab');

/** The models after a key was uploaded under release 0.3.0, when the address had accounts for these senders. */
function afterOldUpload(...senders: string[]) {
  const uploadedKeys = new UploadedKeysProjection({
    listAccounts: () => senders.map((sender) => ({ sender })),
  } as never);
  uploadedKeys.apply({
    stream,
    kind: 'PartnerKeyTrusted',
    actor: 'partner/mia@client.example',
    reason: 'uploaded in webmail',
  } as RecordedEvent);
  return {
    certificates: { listByAddress: () => [] },
    partnerKeys: { listByAddress: () => [{ fingerprint: 'ab' }] },
    uploadedKeys,
    organisations: { mayHaveIsolated: () => true, areIsolated: (a: string, b: string) => a !== b },
    users: { findOrganisation: (address: string) => address.split(/[@.]/)[1] },
  };
}

const attributedOrganisations = (...senders: string[]) =>
  ['town', 'clinic'].filter((name) => !isForeignUpload(afterOldUpload(...senders), stream, name));

it('attributes an earlier upload to an organisation only if no other had an account', () => {
  assert.deepEqual(attributedOrganisations('clerk@town.example'), ['town']);
  assert.deepEqual(attributedOrganisations('clerk@town.example', 'ward@clinic.example'), []);
});

it('reports an unattributed upload as a known key only to the organisations that had an account', () => {
  const models = afterOldUpload('clerk@town.example', 'ward@clinic.example');
  const { methods, isKeyKnown } = checkUnattributedUpload(models, 'mia@client.example', 'clinic');
  assert.deepEqual(methods, ['openpgp']);
  assert.equal(isKeyKnown, true);
  assert.equal(checkUnattributedUpload(models, 'mia@client.example', 'school'), undefined);
});

it('reads the account from the reason that 1.0.0 recorded', () => {
  const uploadedKeys = new UploadedKeysProjection({ listAccounts: () => [] } as never);
  uploadedKeys.apply({
    stream,
    kind: 'PartnerKeyTrusted',
    actor: 'partner/mia@client.example',
    reason: 'uploaded in webmail, in the account for town.example',
  } as RecordedEvent);
  assert.deepEqual(uploadedKeys.listUploads(stream), [['town.example']]);
});
