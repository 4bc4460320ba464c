/** The cost of a page of the certificate list depends on its rows, not on the total number of certificates. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { listCertificates } from '#node/admin/features/pki/certificates/certificate-list.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { ReadModels } from '#projections/read-models.ts';
import { root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { certificateImported, recordEvents } from '#test/support/projections/history.ts';

const CERTIFICATE_COUNT = 500;
const getId = (n: number): string => n.toString(16).padStart(64, '0');

function depsWithCertificates(certificates: number): ServiceDeps {
  const der = toBase64Url(userCertificate(root()).certificate.der);
  const models = new ReadModels();
  const arrivals = Array.from({ length: certificates }, (_, n) =>
    certificateImported(getId(n), { der, subject: `CN=Person ${n}`, addresses: [`p${n}@partner.example`] }),
  );
  for (const event of recordEvents(...arrivals)) models.apply(event);
  return { models } as unknown as ServiceDeps; // No other field is read.
}

describe('the certificate list', () => {
  const deps = depsWithCertificates(CERTIFICATE_COUNT);
  const validatedIds: string[] = [];
  const validator = {
    canEncrypt: async (known: { facts: { sha256: string } }) => {
      validatedIds.push(known.facts.sha256);
      return true;
    },
  };
  const list = (change: object) => {
    validatedIds.length = 0;
    const request = { search: '', kind: null, technology: null, page: 0, pageRows: 10, ...change };
    return listCertificates(deps, request, {
      validator: validator as never,
      nowMs: 1000,
      isTrustedCa: () => assert.fail(),
      isPinned: () => false,
      isListedInDirectory: () => assert.fail(),
      undecidedIds: new Set(),
    });
  };

  it('takes a search term literally', async () => {
    assert.equal((await list({ search: 'p7@partner.' })).total, 1);
    for (const search of ['p.@partner', '(.*', '[']) assert.equal((await list({ search })).total, 0, search);
  });

  it('validates only the rows on the page', async () => {
    const { rows, total } = await list({ page: 2 });
    assert.equal(total, CERTIFICATE_COUNT);
    // The newest come first, and pages count from 0, so 20 rows precede this page.
    const expected = Array.from({ length: 10 }, (_, n) => getId(CERTIFICATE_COUNT - 21 - n));
    assert.deepEqual(
      rows.map((row) => row.fingerprint),
      expected,
    );
    assert.deepEqual(validatedIds.toSorted(), expected.toSorted());
  });

  it('searches all certificates, and validates the matches', async () => {
    const { rows, total } = await list({ search: 'P123@Partner' });
    assert.equal(total, 1);
    assert.deepEqual(rows[0]?.addresses, ['p123@partner.example']);
    assert.deepEqual(validatedIds, [getId(123)]);
  });

  it('shows a certificate that its CA has revoked as revoked', async () => {
    const revoked = { canEncrypt: async () => false, isRevoked: async () => true };
    const request = { search: 'p1@', kind: null, technology: null, page: 0, pageRows: 1 };
    const rows = {
      nowMs: 1000,
      isTrustedCa: () => assert.fail(),
      isPinned: () => false,
      isListedInDirectory: () => assert.fail(),
      undecidedIds: new Set<string>(),
    };
    const [row] = (await listCertificates(deps, request, { validator: revoked as never, ...rows })).rows;
    assert.equal(row?.revoked, true);
    assert.equal(row?.usable, false);
  });

  it('validates none if the kind or technology filter excludes them all', async () => {
    assert.equal((await list({ kind: 'own' })).total, 0);
    assert.equal((await list({ technology: 'openpgp' })).total, 0);
    assert.deepEqual(validatedIds, []);
  });
});
