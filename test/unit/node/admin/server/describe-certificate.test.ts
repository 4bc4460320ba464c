/** How a certificate that claims to be a CA but may be a personal one is described to an operator. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { previewCertificate } from '#node/admin/features/pki/certificates/import-certificate.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  type CertificateShape,
  makeCertificate,
  NOW,
  root,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const deps = { models: new ReadModels() } as unknown as ServiceDeps;
const preview = (shape: CertificateShape) =>
  previewCertificate(deps, makeCertificate(shape).certificate, NOW);
const addresses = ['bob@partner.example'];

it('treats a self-signed certificate whose key may not sign certificates as a personal one', () => {
  const { what, note } = preview({
    ca: true,
    usage: ['digitalSignature', 'keyEncipherment'],
    mail: addresses,
  });
  assert.deepEqual({ what, note }, { what: 'certificate', note: '' });
});

it('warns that mail is not encrypted to a CA certificate that names an email address', () => {
  const { what, note } = preview({ ca: true, mail: addresses }); // As `openssl req -x509` generates it.
  assert.equal(what, 'authority');
  assert.match(note, /not used for encryption/);
  assert.match(previewCertificate(deps, root().certificate, NOW).note, /until you trust it/);
});
