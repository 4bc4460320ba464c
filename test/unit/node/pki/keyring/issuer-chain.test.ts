/** The chain that is sent with one of the gateway's certificates. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { toCertificateDetails } from '#node/formats/crypto/x509/certificate-facts.ts';
import { getKnownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { ReadModels } from '#projections/read-models.ts';
import { makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

it('includes the issuer that signed it, not another with the same name', () => {
  const root = makeCertificate({ name: 'Root', ca: true });
  const imposter = makeCertificate({ name: 'Issuing', ca: true });
  const issuing = makeCertificate({ name: 'Issuing', ca: true, issuer: root });
  const leaf = makeCertificate({ name: 'Anna', mail: ['anna@example.org'], issuer: issuing });
  const models = new ReadModels();
  const authorities = [imposter, issuing, root].map(({ certificate }) =>
    certificateImported(certificate.sha256, {
      ...toCertificateDetails(certificate, null),
      der: toBase64Url(certificate.der),
    }),
  );
  for (const event of recordEvents(...authorities)) models.apply(event);
  const chain = getKnownIssuerChain(models, leaf.certificate).map(({ sha256 }) => sha256);
  assert.deepEqual(chain, [issuing.certificate.sha256, root.certificate.sha256]);
});
