/**
 * Tokens that leave the gateway in links and come back from untrusted clients, encrypted with AES-256-GCM under a
 * cluster-wide key. Also signs requests to the messenger.
 *
 * A token's holder can neither read nor modify it, and any gateway can open it. Layout: version (1) | nonce (12) |
 * ciphertext | tag (16), in base64url. The purpose is the additional data.
 *
 * The messenger is the external service that delivers passwords, for example by SMS.
 */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
  sign,
} from 'node:crypto';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type KeysPort, TOKEN_PURPOSES, type TokenPurpose } from '#node/pki/keys/port.ts';
import type { VaultKeys } from './vault-keys.ts';

const VERSION = 1;
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

const tokenKey = (vaultKeys: VaultKeys, purpose: TokenPurpose): Promise<Buffer> =>
  vaultKeys.getOrCreateSecret(`token-key/${purpose}`, () => randomBytes(KEY_BYTES));

const getMessengerSigningKey = (vaultKeys: VaultKeys): Promise<KeyObject> =>
  vaultKeys.getOrCreatePrivateKey('order-key', () => generateKeyPairSync('ed25519'));

/** Creates the keys that do not exist yet. */
export async function createTokenKeys(vaultKeys: VaultKeys): Promise<void> {
  for (const purpose of TOKEN_PURPOSES) (await tokenKey(vaultKeys, purpose)).fill(0);
  await getMessengerSigningKey(vaultKeys);
}

/** Derived from a key that every cluster already has, so that it needs no majority. */
export async function deriveSignInSecret(vaultKeys: VaultKeys, purpose: string): Promise<Uint8Array> {
  const key = await tokenKey(vaultKeys, 'pdf-session');
  const secret = Buffer.from(hkdfSync('sha256', key, '', `sealgate sign-in ${purpose} 1`, KEY_BYTES));
  key.fill(0);
  return secret;
}

export function createTokenOperations(
  vaultKeys: VaultKeys,
): Pick<KeysPort, 'sealToken' | 'openToken' | 'signMessengerRequest'> {
  return {
    async sealToken({ purpose, data }) {
      const key = await tokenKey(vaultKeys, purpose);
      const nonce = randomBytes(NONCE_BYTES);
      const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(purpose));
      const sealed = [cipher.update(data), cipher.final(), cipher.getAuthTag()];
      key.fill(0);
      return Buffer.concat([Buffer.from([VERSION]), nonce, ...sealed]).toString('base64url');
    },
    async openToken({ purpose, token }) {
      const sealed = Buffer.from(token, 'base64url');
      const tagOffset = sealed.length - TAG_BYTES;
      if (sealed[0] !== VERSION || tagOffset < 1 + NONCE_BYTES)
        throw new KeysError('malformed', 'not a token');
      const key = await tokenKey(vaultKeys, purpose);
      try {
        const nonce = sealed.subarray(1, 1 + NONCE_BYTES);
        const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
        decipher.setAAD(Buffer.from(purpose)).setAuthTag(sealed.subarray(tagOffset));
        return Buffer.concat([
          decipher.update(sealed.subarray(1 + NONCE_BYTES, tagOffset)),
          decipher.final(),
        ]);
      } catch {
        throw new KeysError('malformed', 'not a token of this cluster');
      } finally {
        key.fill(0);
      }
    },
    async signMessengerRequest({ data }) {
      const privateKey = await getMessengerSigningKey(vaultKeys);
      const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' });
      return { signature: sign(null, data, privateKey), publicKey: Buffer.from(x, 'base64url') };
    },
  };
}
