/** The certificate projection. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CertificatesProjection } from '#projections/certificates.ts';
import { createMemoryTextStore } from '#projections/text-store.ts';
import { certificateImported, recordEvents, type TestEvent } from '#test/support/projections/history.ts';

function projectionAfter(...testEvents: TestEvent[]): CertificatesProjection {
  const rows = new CertificatesProjection(createMemoryTextStore());
  for (const event of recordEvents(...testEvents)) rows.apply(event);
  return rows;
}

const getIds = (rows: Iterable<{ facts: { sha256: string } }>): string[] =>
  [...rows].map((row) => row.facts.sha256);

describe('the certificates', () => {
  it('are found by fingerprint and by address, ignoring case', () => {
    const rows = projectionAfter(
      certificateImported('aa', { addresses: ['Bob@Partner.example', 'b@partner.example'] }),
    );
    assert.equal(rows.get('aa')?.trust, 'by-path');
    assert.deepEqual(getIds(rows.listByAddress('bob@PARTNER.example')), ['aa']);
    assert.deepEqual(getIds(rows.listByAddress('b@partner.example')), ['aa']);
    assert.deepEqual(rows.listByAddress('carol@partner.example'), []);
    assert.equal(rows.get('bb'), null);
  });

  it('keep their order of arrival per address, even after changes of trust', () => {
    const rows = projectionAfter(
      certificateImported('bb'),
      certificateImported('aa'),
      { certificate: 'bb', event: { type: 'CertificateTrusted', at: 20 } },
      { certificate: 'aa', event: { type: 'CertificateDistrusted', at: 30 } },
    );
    assert.deepEqual(getIds(rows.listByAddress('bob@partner.example')), ['bb', 'aa']);
    assert.deepEqual(
      rows
        .listByAddress('bob@partner.example')
        .map(({ trust, trustSince, firstPosition }) => ({ trust, trustSince, firstPosition })),
      [
        { trust: 'trusted', trustSince: 20, firstPosition: 1n },
        { trust: 'distrusted', trustSince: 30, firstPosition: 2n },
      ],
    );
  });

  it('stay when they are revoked, and are marked as such', () => {
    const rows = projectionAfter(certificateImported('aa'), {
      certificate: 'aa',
      event: { type: 'CertificateRevoked', reason: 'keyCompromise', at: 40 },
    });
    assert.equal(rows.get('aa')?.status, 'revoked');
    assert.deepEqual(rows.get('aa')?.revocation, { reason: 'keyCompromise', at: 40 });
    assert.deepEqual(getIds(rows.listByAddress('bob@partner.example')), ['aa']);
  });

  it('record who imported them, not who changed them', () => {
    const rows = projectionAfter(
      { ...certificateImported('aa'), actor: 'node/one' },
      { certificate: 'aa', event: { type: 'CertificateTrusted', at: 20 }, actor: 'operator/otto' },
    );
    assert.equal(rows.get('aa')?.importedBy, 'node/one');
  });

  it('are listed separately for path building if they are CAs', () => {
    const rows = projectionAfter(
      certificateImported('ca', { usages: ['ca'], addresses: [] }),
      certificateImported('leaf'),
    );
    assert.deepEqual(getIds(rows.listCas()), ['ca']);
    assert.deepEqual(getIds(rows.all()), ['ca', 'leaf']);
  });

  it('reuse the cached list of CAs until a CA changes', () => {
    const history = recordEvents(
      certificateImported('ca', { usages: ['ca'], addresses: [] }),
      certificateImported('leaf'),
      { certificate: 'ca', event: { type: 'CertificateDistrusted', at: 30 } },
    );
    const rows = new CertificatesProjection(createMemoryTextStore());
    const casAfterEach = history.map((event) => {
      rows.apply(event);
      return rows.listCas();
    });
    assert.equal(casAfterEach[1], casAfterEach[0]);
    assert.deepEqual(
      casAfterEach.map(([ca]) => ca?.trust),
      ['by-path', 'by-path', 'distrusted'],
    );
  });

  it('list all addresses for which a public key is recorded', () => {
    const rows = projectionAfter(
      certificateImported('aa', { publicKeySha256: 'one key' }),
      certificateImported('bb', { publicKeySha256: 'one key', addresses: ['eve@partner.example'] }),
      certificateImported('cc', { addresses: ['carol@partner.example'] }),
    );
    assert.deepEqual(rows.listAddressesByKey('one key'), ['bob@partner.example', 'eve@partner.example']);
  });

  it('report an address as conflicting if it has certificates with different keys', () => {
    const renewed = certificateImported('a2', { publicKeySha256: 'key of aa' });
    assert.deepEqual([...projectionAfter(certificateImported('aa'), renewed).listConflictingAddresses()], []);
    const other = certificateImported('bb', { addresses: ['BOB@partner.example', 'b@partner.example'] });
    const rows = projectionAfter(
      certificateImported('aa'),
      renewed,
      other,
      certificateImported('cc', { addresses: [] }),
    );
    assert.deepEqual([...rows.listConflictingAddresses()], ['bob@partner.example']);
  });
});
