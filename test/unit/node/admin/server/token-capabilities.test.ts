/** A token cannot be chosen for keys that it could not use. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeMissingCapability } from '#node/admin/features/pki/hsm-keys/storage-choice.ts';

const LACKS_RSA_DECRYPT = [{ use: 'rsa-decrypt', mechanism: 'CKM_RSA_X_509 (decrypt)' }] as const;
const ALL_USES = { authorities: true, signing: true, decryption: true, dkim: true };

describe('a token that cannot decrypt with RSA', () => {
  it('is rejected for decryption keys while any domain has RSA keys', () => {
    const problem = describeMissingCapability(LACKS_RSA_DECRYPT, ALL_USES, {
      cas: ['rsa'],
      users: ['ec', 'rsa'],
    });
    assert.match(problem?.message ?? '', /lacks CKM_RSA_X_509 .* decryption .* certificate profile/);
  });

  it('is accepted for signing keys, and for elliptic curve decryption keys', () => {
    assert.equal(
      describeMissingCapability(
        LACKS_RSA_DECRYPT,
        { ...ALL_USES, decryption: false },
        { cas: ['rsa'], users: ['rsa'] },
      ),
      null,
    );
    assert.equal(
      describeMissingCapability(LACKS_RSA_DECRYPT, ALL_USES, { cas: ['rsa'], users: ['ec'] }),
      null,
    );
  });
});
