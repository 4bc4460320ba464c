/**
 * The private key of an authority that is kept in a safe: erased here for good, and back in memory for an hour when
 * something has to be signed with it.
 */
import { createPrivateKey } from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { VaultPort } from '#node/storage/ledger/port.ts';
import type { OpenedKeys } from './opened-keys.ts';
import { keyFromPkcs12 } from './pkcs12-files.ts';

export function authorityKeys(
  keys: OpenedKeys,
  vault: Pick<VaultPort, 'delete'>,
): Pick<KeysPort, 'lendKey' | 'eraseAuthorityKeys'> {
  return {
    async lendKey({ keyId, p12, password, forMs }) {
      const wanted = await keys.publicKeyOf(keyId);
      for (let index = 0, count = 1; index < count; index++) {
        const { pkcs8, publicKey, keyCount } = keyFromPkcs12(p12, password, index);
        count = keyCount;
        const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
        pkcs8.fill(0);
        if (Buffer.compare(publicKey, wanted) === 0) return keys.lend(keyId, key, forMs);
      }
      throw new KeysError('malformed', 'the file holds another key');
    },
    async eraseAuthorityKeys({ authorityId, keyId }) {
      await vault.delete(`data-key/authority/${authorityId}`);
      keys.forget(keyId);
    },
  };
}
