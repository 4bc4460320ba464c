/** Early warnings to operators about expiring CRLs and CAs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { issuingDecider } from '#domain/pki/certificates/issuing.ts';
import type { ActiveCa } from '#projections/authorities.ts';
import { listCaWarnings } from '#projections/authorities.ts';

const DAY = 86_400_000;
const NOW = 1_000 * DAY;

function codes(
  ...all: (Partial<ActiveCa> & { ends?: number; list?: number; below?: true; issues?: true })[]
): string[] {
  const authorities = all.map(({ ends = 5000, list = 6, below, issues: _, ...state }, index): ActiveCa => {
    const facts = {
      authorityId: `a${index}`,
      keyId: 'k',
      der: '',
      sha256: '',
      subject: `CN=${index}`,
      crlUrl: '',
      notAfter: NOW + ends * DAY,
      ...(below && { purpose: 'people' as const }),
    };
    const crl = { number: 1, thisUpdate: NOW, nextUpdate: NOW + list * DAY, der: '' };
    return { status: 'active', facts, revoked: null, crl, crlIsDue: false, ...state };
  });
  const issuing = { ...issuingDecider.initialState, people: `a${all.findIndex(({ issues }) => issues)}` };
  return listCaWarnings({ listActive: () => authorities, issuing }, NOW).map((c) => `${c.name} ${c.code}`);
}

describe("warnings about the gateway's own CAs", () => {
  it('do not appear while CRLs are renewed and nothing expires', () => {
    assert.deepEqual(codes({}, { below: true }), []);
  });
  it('appear two days before a CRL that was not renewed expires', () => {
    assert.deepEqual(codes({ list: 1 }), ['CN=0 authority-list-ending']);
  });
  it('appear a month ahead if the key is kept offline, and when its CRL lacks a revocation', () => {
    const offline = { isKeyOffline: true } as const;
    assert.deepEqual(codes({ ...offline, list: 31 }), []);
    assert.deepEqual(codes({ ...offline, list: 29 }), ['CN=0 authority-list-ending']);
    assert.deepEqual(codes({ ...offline, list: 200, crlIsDue: true }), ['CN=0 authority-list-incomplete']);
  });
  it('appear a year before the issuing CA expires, but not for its predecessors', () => {
    const below = { below: true } as const;
    assert.deepEqual(codes({ ...below, ends: 300 }, below), []);
    assert.deepEqual(codes(below, { ...below, ends: 300 }), ['CN=1 authority-ending']);
    assert.deepEqual(codes({ ...below, ends: 300, issues: true }, below), ['CN=0 authority-ending']);
  });
});
