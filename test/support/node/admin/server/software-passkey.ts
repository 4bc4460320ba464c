/** A passkey without a browser, which can also send what a browser never would. */
import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';

const sha256 = (of: string | Buffer): Buffer => createHash('sha256').update(of).digest();

/** Returns the function that answers a challenge. `page` is the origin of the admin UI. */
export function softwarePasskey(page: string) {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const id = randomBytes(16).toString('base64url');
  return (type: string, challenge: string, { isVerified = true, origin = page } = {}) => {
    const client = Buffer.from(JSON.stringify({ type: `webauthn.${type}`, challenge, origin }));
    const data = Buffer.concat([
      sha256(new URL(page).hostname),
      Buffer.from([isVerified ? 5 : 1, 0, 0, 0, 0]),
    ]);
    const signature = sign('sha256', Buffer.concat([data, sha256(client)]), privateKey);
    const parts = { client, data, signature, publicKey: publicKey.export({ format: 'der', type: 'spki' }) };
    const texts = Object.entries(parts).map(([name, bytes]) => [name, bytes.toString('base64url')]);
    return { challenge, told: JSON.stringify({ id, ...Object.fromEntries(texts) }) };
  };
}
