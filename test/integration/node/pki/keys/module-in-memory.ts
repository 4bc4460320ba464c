/** An in-memory HSM, as the `keys` process sees it, that can be made unavailable. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { unwrapRsa } from '#node/formats/crypto/rsa-unwrap.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import type { HsmKeysDeps } from '#node/pki/keys/process/hsm-keys.ts';
import { generatePkcs8Key } from '#node/pki/keys/process/pkcs8-keys.ts';
import { computeSharedSecret, signWith } from '#node/pki/keys/process/private-operations.ts';

export type Module = NonNullable<HsmKeysDeps['hsm']> & { isDelayed: boolean; operations: number };

const idIn = (uri: string): string => /;?id=([^;]+)/.exec(uri)?.[1] ?? '';

export function moduleInMemory(serial: string): Module {
  const keys = new Map<string, KeyObject>();
  const keyAt = (uri: string): { form: 'pkcs8'; key: KeyObject } => {
    if (module.isDelayed) throw new HsmError('unavailable', 'no token');
    module.operations += 1;
    const key = keys.get(idIn(uri));
    if (!key) throw new HsmError('no-such-key', 'no such key');
    return { form: 'pkcs8', key };
  };
  const module: Module = {
    isDelayed: false,
    operations: 0,
    async wrappingKey() {
      if (module.isDelayed) throw new HsmError('unavailable', 'no token');
      return Buffer.from(serial);
    },
    async generate({ id, algorithm }) {
      if (module.isDelayed) throw new HsmError('unavailable', 'no token');
      const { pkcs8, publicKey } = await generatePkcs8Key(algorithm);
      const uri = `pkcs11:serial=${serial};id=${id}`;
      keys.set(id, createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' }));
      return { publicKey, uri };
    },
    async importKey({ id, pkcs8 }) {
      if (module.isDelayed) throw new HsmError('unavailable', 'no token');
      keys.set(id, createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' }));
      return `pkcs11:serial=${serial};id=${id}`;
    },
    remove: async ({ uri }) => void keys.delete(idIn(uri)),
    async findKey({ id }) {
      if (module.isDelayed) throw new HsmError('unavailable', 'no token');
      return keys.has(id) ? `pkcs11:serial=${serial};id=${id}` : null;
    },
    sign: async ({ uri, scheme, tbs }) => signWith(keyAt(uri), scheme, tbs),
    unwrapRsa: async ({ uri, transport, ciphertext, lengthBytes }) =>
      unwrapRsa(keyAt(uri).key, transport, ciphertext, lengthBytes),
    deriveSharedSecret: async ({ uri, peerPublicKey }) => computeSharedSecret(keyAt(uri), peerPublicKey),
  };
  return module;
}
