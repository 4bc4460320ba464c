/** The default keys of the built-in CAs. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';

it('gives CAs for email the RSA 4096 keys that the Baseline Requirements demand', () => {
  const { rootKey, issuingKey } = toCaSettings(settingsSchema.parse({}));
  for (const key of [rootKey, issuingKey]) assert.deepEqual(key, { type: 'rsa', bits: 4096 });
});
