/** While the clock is in doubt, a signature gets a verdict only if it is the same at every time that the present can be. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { createLookupHandlers, type LookupPorts } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import { createCertificateValidator } from '#node/pki/validation/certificate-validator.ts';
import type { SignerResult } from '#node/pki/validation/port.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  type CertificateShape,
  DAY,
  root,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { distributionPoints } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';
import { recordEvents } from '#test/support/projections/history.ts';

const now = Date.now();
const validity = { notBefore: now - 900 * DAY, notAfter: now + 900 * DAY };
const rootCa = root(validity);
const models = new ReadModels();
const { sha256, der } = rootCa.certificate;
const anchor = { sha256, der: toBase64Url(der), subject: '', notAfter: validity.notAfter, at: now };
for (const event of recordEvents({ anchor: sha256, event: { type: 'TrustAnchorAdded', ...anchor } }))
  models.apply(event);

const nowMs = (): number => now;
const lookups = createLookupHandlers({
  models,
  nowMs,
  validator: createCertificateValidator(models, localValidation(nowMs, new Map()), nowMs),
  clock: { uncertainty: () => ({ earlierMs: 0, laterMs: 2 * HOUR_MS }), slackMs: () => 2 * HOUR_MS },
} as unknown as LookupPorts);

async function readProblem(shape: CertificateShape): Promise<SignerResult['problem']> {
  const { certificate } = userCertificate(rootCa, { ...validity, ...shape });
  const query = { certificate: certificate.der, extraCertificates: [], atMs: now + 2 * HOUR_MS };
  return (await lookups.signer(query)).problem;
}

it('gives a verdict at once if it does not depend on the clock', async () => {
  assert.equal(await readProblem({}), null);
  assert.equal(await readProblem({ notAfter: now - DAY }), 'expired');
});

it('defers the message if the certificate begins or expires in the disputed time, or no CRL is current', async () => {
  const unreachable = { more: [distributionPoints({ at: 'http://ca.example/crl' })] };
  for (const shape of [{ notBefore: now + HOUR_MS }, { notAfter: now + HOUR_MS }, unreachable])
    await assert.rejects(readProblem(shape), { code: 'unavailable', message: /clock is in doubt/ });
});
