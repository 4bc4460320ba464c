/** Verifying a partner domain's statement of its keys. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { it } from 'node:test';
import { toSmimeDomainKey } from '#node/pki/discovery/verify-statement.ts';
import { makeCertificate, root } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

it('rejects a domain certificate whose key can only sign, even without a key usage', () => {
  const issuer = root();
  assert.equal(toSmimeDomainKey(makeCertificate({ issuer }).certificate.der).technology, 'smime');
  const { certificate } = makeCertificate({ issuer, key: generateKeyPairSync('ed25519').privateKey });
  assert.throws(() => toSmimeDomainKey(certificate.der), /not suitable for encryption/);
});
