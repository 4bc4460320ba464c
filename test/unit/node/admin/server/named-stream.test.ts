/** Showing an auditor whom a key's events concern. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { streamDisplayName } from '#node/admin/features/audit/log/audit-service.ts';
import type { ReadModels } from '#projections/read-models.ts';

it("an event about a partner's OpenPGP key names the partner", () => {
  const known = { facts: { addresses: ['bob@partner.example'], userIds: [] } };
  const models = { partnerKeys: { get: (id: string) => (id === 'ab12' ? known : null) } };
  assert.equal(
    streamDisplayName(models as unknown as ReadModels, partnerKeyStream('ab12')),
    'bob@partner.example',
  );
});
