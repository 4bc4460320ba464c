/** What expires when, and which expiries need an operator. */
import assert from 'node:assert/strict';
import { X509Certificate as NodeCertificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  type ExpiryRow,
  isAutoRenewed,
  isRoutineCrlExpiry,
  listExpiries,
  summarizeExpiring,
} from '#node/pki/ca/expiries.ts';
import { certificatePath } from '#node/pki/tls/certificate-folder.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { ReadModels } from '#projections/read-models.ts';
import { makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { certificateImported, recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const DAY_MS = 86_400_000;
const NOW = 1000 * DAY_MS;
const expiringIn = (days: number) => ({ notAfter: NOW + days * DAY_MS });

function expiriesAfter(...testEvents: TestEvent[]) {
  const models = new ReadModels();
  for (const event of recordEvents(...testEvents)) models.apply(event);
  const root = '/no-such-data-folder';
  return listExpiries(
    { models, settings: settingsSchema.parse({ data: root }), layout: dataLayout(root) },
    NOW,
    Number.POSITIVE_INFINITY,
  );
}

describe('the list of upcoming expiries', () => {
  it('treats a CRL as routine until its renewal is overdue', () => {
    assert.equal(isRoutineCrlExpiry({ what: 'own-list', endsAtMs: NOW + 5 * DAY_MS }, NOW), true);
    assert.equal(isRoutineCrlExpiry({ what: 'own-list', endsAtMs: NOW + DAY_MS }, NOW), false);
    assert.equal(isRoutineCrlExpiry({ what: 'server-file', endsAtMs: NOW + 20 * DAY_MS }, NOW), false);
  });

  it('distinguishes what the gateway renews automatically from what needs an operator', () => {
    const isRenewed = (what: ExpiryRow['what'], days: number, more = {}, byAcme = false): boolean =>
      isAutoRenewed({ what, id: null, name: '', endsAtMs: NOW + days * DAY_MS, ...more }, NOW, byAcme);
    const ordered = { beginsAtMs: NOW - 60 * DAY_MS };
    assert.equal(isRenewed('own-list', 5), true);
    assert.equal(isRenewed('own-list', 1), false);
    assert.equal(isRenewed('own-certificate', 40), true);
    assert.equal(isRenewed('own-certificate', 9), false);
    assert.equal(isRenewed('own-openpgp', 40), true);
    assert.equal(isRenewed('own-openpgp', 40, { isImported: true }), false);
    assert.equal(isRenewed('own-imported-certificate', 40, ordered), true);
    assert.equal(isRenewed('own-imported-certificate', 40), false);
    assert.equal(isRenewed('server-file', 40, ordered, true), true);
    assert.equal(isRenewed('server-file', 40, ordered), false);
    assert.equal(isRenewed('server-file', 3, ordered, true), false);
    assert.equal(isRenewed('partner-certificate', 80), false);
  });

  it('warns about a short-lived TLS certificate only once its renewal is overdue', () => {
    const hasWarning = (lifetimeDays: number, daysLeft: number): boolean => {
      const endsAtMs = NOW + daysLeft * DAY_MS;
      const row = { what: 'server-file', id: null, name: 'web', endsAtMs } as const;
      return summarizeExpiring([{ ...row, beginsAtMs: endsAtMs - lifetimeDays * DAY_MS }], NOW) !== null;
    };
    assert.equal(hasWarning(6, 6), false);
    assert.equal(hasWarning(6, 1.9), false);
    assert.equal(hasWarning(6, 0.9), true);
    assert.equal(hasWarning(398, 15), false);
    assert.equal(hasWarning(398, 13), true);
  });

  it('warns about an imported OpenPGP key, but not about a revoked or generated one', (t) => {
    const models = new ReadModels();
    const keys: Record<string, object> = {
      generated: { status: 'active', facts: { imported: false } },
      revoked: { status: 'revoked', facts: { imported: true } },
      imported: { status: 'active', facts: { imported: true } },
    };
    t.mock.method(models.users, 'listEnrolledUsers', () =>
      Object.keys(keys).map((keyId) => ({ address: keyId, openPgp: { keyId, ...expiringIn(13) } })),
    );
    t.mock.method(models.ownKeys, 'get', (keyId: string) => keys[keyId]);
    const root = '/no-such-data-folder';
    const rows = listExpiries(
      { models, settings: settingsSchema.parse({ data: root }), layout: dataLayout(root) },
      NOW,
      0,
    );
    assert.deepEqual(summarizeExpiring(rows, NOW), {
      count: 1,
      name: 'imported',
      endsAtMs: NOW + 13 * DAY_MS,
    });
    assert.equal(summarizeExpiring(rows, NOW - 2 * DAY_MS), null);
  });

  it('omits a revoked CA and its CRL', (t) => {
    const models = new ReadModels();
    const buildCa = (sha256: string) => ({
      facts: { sha256, subject: sha256, ...expiringIn(50) },
      crl: { nextUpdate: NOW + DAY_MS },
    });
    t.mock.method(models.cas, 'listActive', () => ['revoked', 'known'].map(buildCa));
    t.mock.method(models.certificates, 'get', (status: string) => ({ status }));
    const root = '/no-such-data-folder';
    const rows = listExpiries(
      { models, settings: settingsSchema.parse({ data: root }), layout: dataLayout(root) },
      NOW,
      0,
    );
    assert.deepEqual(
      rows.map(({ what, name }) => `${what} ${name}`),
      ['own-list known', 'own-authority known'],
    );
  });

  it('omits a certificate that has a successor or expired long ago', () => {
    const rows = expiriesAfter(
      certificateImported('aa', expiringIn(5)),
      certificateImported('bb', expiringIn(400)),
      certificateImported('cc', { ...expiringIn(9), addresses: ['carol@partner.example'] }),
      certificateImported('dd', { ...expiringIn(-90), addresses: ['dora@partner.example'] }),
    );
    assert.deepEqual(
      rows.map(({ id, name }) => ({ id, name })),
      [
        { id: 'smime/cc', name: 'carol@partner.example' },
        { id: 'smime/bb', name: 'bob@partner.example' },
      ],
    );
  });

  it("warns about a trusted CA, but not about a partner's certificate", () => {
    const anchor = { type: 'TrustAnchorAdded', sha256: 'ca', der: 'MAA', subject: 'CN=CA', at: 1 } as const;
    const rows = expiriesAfter(certificateImported('aa', expiringIn(2)), {
      anchor: 'ca',
      event: { ...anchor, ...expiringIn(20) },
    });
    assert.deepEqual(
      rows.map(({ what }) => what),
      ['partner-certificate', 'trust-anchor'],
    );
    assert.deepEqual(summarizeExpiring(rows, NOW), { count: 1, name: 'CN=CA', endsAtMs: NOW + 20 * DAY_MS });
    assert.equal(summarizeExpiring(rows, NOW - 30 * DAY_MS), null);
  });

  it('includes the TLS certificates that this gateway generates for itself', (t) => {
    const root = mkdtempSync(join(tmpdir(), 'sealgate-expiries-'));
    t.after(() => rmSync(root, { recursive: true, force: true }));
    const layout = dataLayout(root);
    const { certificate } = makeCertificate({ notAfter: NOW + 5 * DAY_MS });
    for (const folder of [layout.webTls, layout.publishTls]) {
      mkdirSync(folder, { recursive: true });
      writeFileSync(certificatePath(folder), new NodeCertificate(certificate.der).toString());
    }
    const settings = settingsSchema.parse({ data: root, web: { tls: 'own-ca' }, publish: { tls: 'own-ca' } });
    const rows = listExpiries({ models: new ReadModels(), settings, layout }, NOW, 0);
    assert.deepEqual(
      rows.map(({ what, name }) => ({ what, name })),
      [
        { what: 'own-server', name: 'HTTPS' },
        { what: 'own-server', name: 'publish.tls' },
      ],
    );
  });
});
