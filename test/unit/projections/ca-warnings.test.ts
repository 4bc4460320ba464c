/** Early warnings to operators about expiring CRLs and CAs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { issuingDecider } from '#domain/pki/certificates/issuing.ts';
import type { ActiveCa } from '#projections/authorities.ts';
import { listCaWarnings } from '#projections/authorities.ts';

const DAY_MS = 86_400_000;
const NOW = 1_000 * DAY_MS;

function warningsFor(
  ...cas: (Partial<ActiveCa> & {
    daysLeft?: number;
    crlDaysLeft?: number;
    isSubordinate?: true;
    isIssuing?: true;
  })[]
): string[] {
  const activeCas = cas.map(
    ({ daysLeft = 5000, crlDaysLeft = 6, isSubordinate, isIssuing: _, ...state }, index): ActiveCa => {
      const facts = {
        authorityId: `a${index}`,
        keyId: 'k',
        der: '',
        sha256: '',
        subject: `CN=${index}`,
        crlUrl: '',
        notAfter: NOW + daysLeft * DAY_MS,
        ...(isSubordinate && { purpose: 'people' as const }),
      };
      const crl = { number: 1, thisUpdate: NOW, nextUpdate: NOW + crlDaysLeft * DAY_MS, der: '' };
      return { status: 'active', facts, revoked: null, crl, crlIsDue: false, ...state };
    },
  );
  const issuing = {
    ...issuingDecider.initialState,
    people: `a${cas.findIndex(({ isIssuing }) => isIssuing)}`,
  };
  return listCaWarnings({ listActive: () => activeCas, issuing }, NOW).map(
    (warning) => `${warning.name} ${warning.code}`,
  );
}

describe("warnings about the gateway's own CAs", () => {
  it('do not appear while CRLs are renewed and nothing expires', () => {
    assert.deepEqual(warningsFor({}, { isSubordinate: true }), []);
  });
  it('appear two days before a CRL that was not renewed expires', () => {
    assert.deepEqual(warningsFor({ crlDaysLeft: 1 }), ['CN=0 authority-list-ending']);
  });
  it('appear a month ahead if the key is kept offline, and when its CRL lacks a revocation', () => {
    const offline = { isKeyOffline: true } as const;
    assert.deepEqual(warningsFor({ ...offline, crlDaysLeft: 31 }), []);
    assert.deepEqual(warningsFor({ ...offline, crlDaysLeft: 29 }), ['CN=0 authority-list-ending']);
    assert.deepEqual(warningsFor({ ...offline, crlDaysLeft: 200, crlIsDue: true }), [
      'CN=0 authority-list-incomplete',
    ]);
  });
  it('appear a year before the issuing CA expires, but not for its predecessors', () => {
    const subordinate = { isSubordinate: true } as const;
    assert.deepEqual(warningsFor({ ...subordinate, daysLeft: 300 }, subordinate), []);
    assert.deepEqual(warningsFor(subordinate, { ...subordinate, daysLeft: 300 }), ['CN=1 authority-ending']);
    assert.deepEqual(warningsFor({ ...subordinate, daysLeft: 300, isIssuing: true }, subordinate), [
      'CN=0 authority-ending',
    ]);
  });
});
