/** The private key operations of the demo partner. */

import { unwrapRsa } from '#node/formats/crypto/rsa-unwrap.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { toSigningKeyObject } from '#node/pki/keys/process/openpgp-key-object.ts';
import { unlockedPackets } from '#node/pki/keys/process/openpgp-packet.ts';
import { decryptSessionKey } from '#node/pki/keys/process/openpgp-session.ts';
import { computeSignatureValue } from '#node/pki/keys/process/openpgp-signature.ts';
import { computeSharedSecret, decapsulateWith, signWith } from '#node/pki/keys/process/private-operations.ts';
import type { DemoPartner } from './demo-partner.ts';

export type PartnerPort = Pick<
  KeysPort,
  'sign' | 'unwrapRsa' | 'deriveSharedSecret' | 'decapsulate' | 'openPgpSessionKey' | 'openPgpSign'
>;

/**
 * Implements the operations of the `keys` process locally, with the demo partner's private keys, so that the mailbox
 * can reuse the gateway's decryption and signing code. `keyId` is ignored: there is one key of each kind.
 */
export function createPartnerPort({ smime, openPgp }: DemoPartner): PartnerPort {
  const signingKey = { form: 'pkcs8', key: smime.key } as const;
  return {
    sign: async ({ scheme, tbs }) => signWith(signingKey, scheme, tbs),
    unwrapRsa: async ({ transport, ciphertext, lengthBytes }) =>
      unwrapRsa(smime.key, transport, ciphertext, lengthBytes),
    deriveSharedSecret: async ({ peerPublicKey }) => computeSharedSecret(signingKey, peerPublicKey),
    decapsulate: async ({ ciphertext }) => decapsulateWith(signingKey, ciphertext),
    openPgpSessionKey: async ({ pkesk }) => decryptSessionKey(openPgp.key, pkesk),
    async openPgpSign(request) {
      const packet = unlockedPackets(openPgp.key).find(
        (candidate) => candidate.getFingerprint() === request.fingerprint,
      );
      const signer = packet && toSigningKeyObject(packet);
      if (!signer) throw new Error('the partner has no such key');
      return computeSignatureValue(packet.algorithm, signer, request);
    },
  };
}
