import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { it } from 'node:test';
import { certificateKey } from '#node/pki/discovery/verify-statement.ts';
import { make, root } from '../../../../support/node/formats/crypto/x509/made-certificate.ts';

it('rejects a domain certificate whose key can only sign, even without a key usage', () => {
  const issuer = root();
  assert.equal(certificateKey(make({ issuer }).certificate.der).technology, 'smime');
  const { certificate } = make({ issuer, key: generateKeyPairSync('ed25519').privateKey });
  assert.throws(() => certificateKey(certificate.der), /not suitable for encryption/);
});
