/** Importing an OpenPGP key while the parser cannot be loaded. */
import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { it } from 'node:test';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { KeyCache } from '#node/pki/keys/process/key-cache.ts';
import type { VaultKeys } from '#node/pki/keys/process/vault-keys.ts';

it('an OpenPGP key is not reported as malformed while its parser cannot be loaded', async () => {
  const keys = new KeyCache({ readStream: async () => [] }, {} as VaultKeys);
  const eventRef = { stream: keyStream('new'), version: 1, kind: 'KeyImported' };
  const seal = (): Promise<unknown> =>
    keys.seal('openpgp', new Uint8Array(8), 'person/a@example.org', eventRef);
  const hooks = registerHooks({
    resolve: (name, context, next) => next(name.replace('openpgp-keys', 'replaced'), context),
  });
  await assert.rejects(seal(), { code: 'unavailable' });
  hooks.deregister();
  await assert.rejects(seal(), { code: 'malformed' });
});
