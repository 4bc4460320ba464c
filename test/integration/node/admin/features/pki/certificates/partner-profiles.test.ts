/** AES-GCM goes only to recipients who have announced it, unless an operator chooses it after a warning. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  PROFILE_NAMES,
  type ProfileName,
  partnerDecider,
  partnerStream,
} from '#domain/pki/partners/partner.ts';
import { checkProfile, chooseProfile } from '#node/admin/features/pki/certificates/partner-profiles.ts';
import { perform } from '#node/admin/server/api/service-deps.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';

it('reports the AES-GCM cipher of a profile that the recipient has not announced', async (t) => {
  const gateway = await realParts();
  t.after(() => gateway.stop());
  async function announce(address: string, ...oids: string[]): Promise<void> {
    const capabilities = oids.map((oid) => ({ oid, parameters: null }));
    const command = {
      type: 'LearnCapabilities',
      address,
      capabilities,
      certificate: 'ab',
      signedAt: 1,
    } as const;
    await perform(gateway.parts, partnerDecider, partnerStream(address), command, gateway.asActor('cli'));
  }
  async function listWarnings(address: string): Promise<Partial<Record<ProfileName, string>>> {
    const warnings: Partial<Record<ProfileName, string>> = {};
    for (const profile of PROFILE_NAMES) {
      const { unannouncedCipher } = await checkProfile(gateway.parts, { address, profile });
      if (unannouncedCipher) warnings[profile] = unannouncedCipher;
    }
    return warnings;
  }
  await announce('cbc@partner.example', OID.aes256Cbc, OID.aes128Cbc);
  await announce('gcm@partner.example', OID.aes256Gcm, OID.aes128Gcm);

  const gcmWarnings = { strong: 'AES-256-GCM', 'energy-market': 'AES-128-GCM' };
  for (const target of ['cbc@partner.example', 'new@partner.example', 'partner.example'])
    assert.deepEqual(await listWarnings(target), gcmWarnings, target);
  assert.deepEqual(await listWarnings('GCM@partner.example'), {});

  await chooseProfile(
    gateway.parts,
    { address: 'partner.example', profile: 'strong' },
    gateway.asActor('cli'),
  );
  assert.deepEqual(await listWarnings('cbc@partner.example'), { ...gcmWarnings, automatic: 'AES-256-GCM' });
  assert.deepEqual(await listWarnings('partner.example'), gcmWarnings);
});
