/** For an issuer without revocation information, the check runs once per issuer rather than once per certificate. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CertificateStatus } from '#node/pki/revocation/port.ts';
import { createNoStatusCache } from '#node/pki/validation/no-status-cache.ts';
import {
  DAY,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { distributionPoints } from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { localValidation } from '#test/support/node/pki/revocation/local-validation.ts';

const startMs = Date.now();
const validity = { notBefore: startMs - 900 * DAY, notAfter: startMs + 900 * DAY };
const issuer = root({ name: 'Company', ...validity });
const partner = (name: string, more: object = {}): TestCertificate =>
  userCertificate(issuer, { mail: [`${name}@partner.example`], ...validity, ...more });

it('an issuer that publishes no CRL is checked once a minute', async () => {
  let nowMs = startMs;
  let requestCount = 0;
  const validate = localValidation(() => nowMs);
  const issuers = createNoStatusCache(() => nowMs);
  const readStatus = async ({ certificate }: TestCertificate): Promise<CertificateStatus | undefined> => {
    const path = [certificate, issuer.certificate];
    const statuses = await issuers.getStatuses(path, () => {
      requestCount += 1;
      return validate.getPathStatuses({
        path: path.map(({ der }) => der),
        otherCertificates: [],
        timeoutMs: 0,
      });
    });
    return statuses[0];
  };
  const first = await readStatus(partner('bob'));
  assert.ok(first?.kind === 'unknown' && first.noSource);
  assert.deepEqual(await readStatus(partner('eve')), first);
  assert.equal(requestCount, 1);
  await readStatus(partner('dan', { more: [distributionPoints({ at: 'http://partner.example/a.crl' })] }));
  assert.equal(requestCount, 2, 'a certificate with a CRL distribution point is checked');
  nowMs += 61_000;
  await readStatus(partner('eve'));
  assert.equal(requestCount, 3);
  issuers.clear();
  await readStatus(partner('eve'));
  assert.equal(requestCount, 4);
});
