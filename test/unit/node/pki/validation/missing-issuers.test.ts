/** Bounds the cost of untrusted CA certificates, because all messages wait for the thread that searches them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { buildIssuerChain } from '#node/pki/validation/missing-issuers.ts';

it('a hundred CAs with the same name, each signed by the next, are not all tried', () => {
  let signatureChecks = 0;
  const name = { key: 'CN=Same' };
  const chain = Array.from({ length: 100 }, (_, place) => ({
    place,
    sha256: `${place}`,
    subject: name,
    issuer: name,
    extensions: {},
    isSignedBy(issuer: { readonly place: number }) {
      signatureChecks += 1;
      return issuer.place === place + 1;
    },
  })) as unknown as (X509Certificate & { readonly place: number })[];
  const top = buildIssuerChain(chain[0]!, new CertificatePool([...chain].reverse())).at(
    -1,
  ) as (typeof chain)[number];
  assert.ok(signatureChecks > 0 && signatureChecks <= 64, `${signatureChecks} signatures`);
  assert.ok(chain.includes(top));
});
