/** Proves that a token holds the private key for a public key, by using it on random data. */
import {
  constants,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import { verifySignature } from '#node/formats/crypto/x509/signature-algorithm.ts';
import type { HsmOperation } from '#node/pki/keys/forwarding-port.ts';

export type KeyOperation = Exclude<HsmOperation, { do: 'generate' | 'receive' }>;
type Perform = (operation: KeyOperation) => Promise<Uint8Array>;

interface TestedKey {
  readonly keyId: string;
  readonly publicKey: KeyObject;
}

/** By key type. Decryption keys may also sign if their type supports it. */
const TEST_SCHEMES: Readonly<Record<string, SignatureScheme>> = {
  rsa: { scheme: 'rsa-pkcs1', hash: 'sha256' },
  ec: { scheme: 'ecdsa', hash: 'sha256' },
  ed25519: { scheme: 'ed25519' },
};
const CHALLENGE_BYTES = 32;

/** Signs a challenge that cannot be mistaken for a message or certificate. An X25519 key decrypts instead. */
export async function holdsKey(key: TestedKey, perform: Perform): Promise<boolean> {
  const { keyId, publicKey } = key;
  const scheme = TEST_SCHEMES[publicKey.asymmetricKeyType ?? ''];
  if (!scheme) return decryptsWithKey(key, perform);
  const tbs = Buffer.concat([Buffer.from('Sealgate looks for a key\0'), randomBytes(CHALLENGE_BYTES)]);
  return verifySignature({ scheme }, publicKey, tbs, await perform({ do: 'sign', keyId, scheme, tbs }));
}

export async function decryptsWithKey({ keyId, publicKey }: TestedKey, perform: Perform): Promise<boolean> {
  if (publicKey.asymmetricKeyType === 'rsa') {
    const secret = randomBytes(CHALLENGE_BYTES);
    const ciphertext = publicEncrypt({ key: publicKey, padding: constants.RSA_PKCS1_PADDING }, secret);
    const transport = { scheme: 'rsa-pkcs1' } as const;
    return secret.equals(
      await perform({ do: 'unwrapRsa', keyId, transport, ciphertext, lengthBytes: secret.length }),
    );
  }
  const namedCurve = publicKey.asymmetricKeyDetails?.namedCurve;
  const peer = namedCurve ? generateKeyPairSync('ec', { namedCurve }) : generateKeyPairSync('x25519');
  const peerPublicKey = peer.publicKey.export({ type: 'spki', format: 'der' });
  const expected = diffieHellman({ privateKey: peer.privateKey, publicKey });
  return expected.equals(await perform({ do: 'deriveSharedSecret', keyId, peerPublicKey }));
}
