/** The chain that is sent with one of the gateway's certificates. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { factsOfCertificate } from '#node/formats/crypto/x509/certificate-facts.ts';
import { knownIssuerChain } from '#node/pki/keyring/issuer-chain.ts';
import { ReadModels } from '#projections/read-models.ts';
import { make } from '../../../../support/node/formats/crypto/x509/made-certificate.ts';
import { certificateArrives, recorded } from '../../../../support/projections/history.ts';

it('includes the issuer that signed it, not another with the same name', () => {
  const root = make({ name: 'Root', ca: true });
  const imposter = make({ name: 'Issuing', ca: true });
  const issuing = make({ name: 'Issuing', ca: true, issuer: root });
  const leaf = make({ name: 'Anna', mail: ['anna@example.org'], issuer: issuing });
  const models = new ReadModels();
  const authorities = [imposter, issuing, root].map(({ certificate }) =>
    certificateArrives(certificate.sha256, {
      ...factsOfCertificate(certificate, null),
      der: toBase64Url(certificate.der),
    }),
  );
  for (const event of recorded(...authorities)) models.apply(event);
  const above = knownIssuerChain(models, leaf.certificate).map(({ sha256 }) => sha256);
  assert.deepEqual(above, [issuing.certificate.sha256, root.certificate.sha256]);
});
