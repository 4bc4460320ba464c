/** Choosing a partner's encryption certificate when an operator trusts one that its CA has revoked. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { findEncryptionCertificate } from '#node/pki/keyring/encryption-keys.ts';
import type { KnownCertificate } from '#projections/certificates.ts';
import { PartnersProjection } from '#projections/partners.ts';
import type { ReadModels } from '#projections/read-models.ts';

const bob = 'bob@partner.example';
const nowMs = Date.now();

function knownCertificate(name: string, trust: KnownCertificate['trust']): KnownCertificate {
  const validity = { notBefore: 0, notAfter: nowMs + 1000 };
  const facts = {
    sha256: name,
    publicKeySha256: name,
    der: toBase64Url(Buffer.from(name)),
    usages: ['encrypt'],
  };
  return {
    status: 'known',
    trust,
    trustSince: 0,
    firstPosition: 1n,
    facts: { ...facts, ...validity },
  } as unknown as KnownCertificate;
}

const modelsWith = (certificates: readonly KnownCertificate[]): ReadModels =>
  ({
    certificates: { listByAddress: () => certificates },
    partnerKeys: { listByAddress: () => [] },
    keyAssignments: { listAddressVariants: (address: string) => [address], listAssignedKeys: () => [] },
    partners: new PartnersProjection(),
    uploadedKeys: { listUploads: () => [] },
  }) as unknown as ReadModels;

it('never encrypts to a revoked certificate, whoever trusts it', async () => {
  const imported = knownCertificate('imported', 'trusted');
  const other = knownCertificate('other', 'by-path');
  const revoked = new Set<string>();
  const validator = {
    isRevoked: async ({ facts }: KnownCertificate) => revoked.has(facts.sha256),
    canEncrypt: async () => true,
  };
  const chooseCertificate = async (): Promise<string | null> => {
    const { found } = await findEncryptionCertificate(modelsWith([imported, other]), bob, validator, nowMs);
    return found && Buffer.from(found).toString();
  };
  assert.equal(await chooseCertificate(), 'imported');
  revoked.add('imported');
  assert.equal(await chooseCertificate(), 'other');
});

it('reports a certificate as revoked by its CA, not as untrusted', async () => {
  const validator = { isRevoked: async () => true, canEncrypt: async () => false };
  const { reason } = await findEncryptionCertificate(
    modelsWith([knownCertificate('one', 'by-path')]),
    bob,
    validator,
    nowMs,
  );
  assert.deepEqual(reason, { code: 'unusable.revoked', params: { id: 'one' } });
});
