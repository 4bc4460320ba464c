/** A token cannot be chosen for keys that it could not use. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingCapability } from '#node/admin/features/pki/hsm-keys/hsm-keys-service.ts';

const lacks = [{ use: 'rsa-decrypt', mechanism: 'CKM_RSA_X_509 (decrypt)' }] as const;
const all = { authorities: true, signing: true, decryption: true, dkim: true };

describe('a token that cannot decrypt with RSA', () => {
  it('is rejected for decryption keys while any domain has RSA keys', () => {
    const said = missingCapability(lacks, all, { authorities: ['rsa'], people: ['ec', 'rsa'] });
    assert.match(said?.message ?? '', /lacks CKM_RSA_X_509 .* decryption .* certificate profile/);
  });

  it('is accepted for signing keys, and for elliptic curve decryption keys', () => {
    assert.equal(
      missingCapability(lacks, { ...all, decryption: false }, { authorities: ['rsa'], people: ['rsa'] }),
      null,
    );
    assert.equal(missingCapability(lacks, all, { authorities: ['rsa'], people: ['ec'] }), null);
  });
});
