/**
 * Signs and decrypts with an OpenPGP key in an HSM.
 *
 * The token knows nothing of OpenPGP: the primary key and each subkey (the key's parts) are ordinary private keys there.
 */
import { diffieHellman, generateKeyPairSync, type KeyObject, publicDecrypt, verify } from 'node:crypto';
import type { AnyKeyPacket } from 'openpgp';
import type { OpenPgpSessionKey } from '#node/formats/crypto/key-operations/port.ts';
import { parseKeyCached } from '#node/formats/crypto/openpgp/key-cache.ts';
import { encodeMpi } from '#node/formats/crypto/openpgp/packets.ts';
import { toPublicKeyObject } from '#node/formats/crypto/openpgp/public-key-object.ts';
import { unwrapEcdh } from '#node/formats/crypto/openpgp/session-key-packet.ts';
import { DIGEST_INFO } from '#node/formats/crypto/rsa-padding.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import type { HsmKeyTestResult } from '#node/pki/keys/port.ts';
import { type HsmKeyRef, type HsmKeys, type HsmOpenPgpRef, wrongKeyError } from './hsm-keys.ts';
import { findSessionKey, type Pkesk, parseSessionKey, payloadLengths } from './openpgp-session.ts';
import { encodeMpiPair, type SigningInput, signingDigest } from './openpgp-signature.ts';

/** In the order of the public key. */
export async function listHsmKeyParts({
  keyId,
  publicKey,
  uriByGateway,
  parts,
}: HsmOpenPgpRef): Promise<Map<AnyKeyPacket, HsmKeyRef>> {
  const found = new Map<AnyKeyPacket, HsmKeyRef>();
  for (const { keyPacket } of (await parseKeyCached(publicKey)).getKeys()) {
    const part = parts[keyPacket.getFingerprint()];
    const keyObject = part === undefined ? null : toPublicKeyObject(keyPacket);
    if (part && keyObject)
      found.set(keyPacket, { form: 'hsm', keyId, publicKey: keyObject, uriByGateway, part });
  }
  return found;
}

/** A token has the key only if it has every part. The key's URI is that of its last part. */
export async function testOpenPgpInHsm(hsmKeys: HsmKeys, key: HsmOpenPgpRef): Promise<HsmKeyTestResult> {
  let result: HsmKeyTestResult = { kind: 'missing' };
  for (const part of (await listHsmKeyParts(key)).values()) {
    result = await hsmKeys.test(part);
    if (result.kind !== 'verified') break;
  }
  return result;
}

/** See `KeysPort.openPgpSign`. */
export async function signInHsm(
  hsmKeys: HsmKeys,
  key: HsmOpenPgpRef,
  request: SigningInput & { fingerprint: string },
): Promise<Buffer> {
  const [, part] =
    [...(await listHsmKeyParts(key))].find(([packet]) => packet.getFingerprint() === request.fingerprint) ??
    [];
  if (!part) throw new KeysError('no-such-key', 'the key has no signing key with this fingerprint');
  return signWithHsmPart(hsmKeys, part, request);
}

/** Only the digest goes to the token, which may be that of another gateway. */
export async function signWithHsmPart(
  hsmKeys: HsmKeys,
  part: HsmKeyRef,
  request: SigningInput,
): Promise<Buffer> {
  const { keyId, publicKey } = part;
  const { hash } = request;
  if (hash === 'sha1') throw new KeysError('wrong-key-type', 'signing with SHA-1 is not allowed');
  const tbs = signingDigest(hash, request);
  const signDigest = (scheme: 'rsa-pkcs1' | 'ecdsa'): Promise<Uint8Array> =>
    hsmKeys.perform(part, { do: 'sign', keyId, scheme: { scheme, hash }, tbs, prehashed: true });
  switch (publicKey.asymmetricKeyType) {
    case 'rsa': {
      const signature = await signDigest('rsa-pkcs1');
      if (!verifiesDigestInfo(publicKey, signature, Buffer.concat([DIGEST_INFO[hash], tbs])))
        throw wrongKeyError(keyId);
      return encodeMpi(signature);
    }
    case 'ec': {
      if (request.prehashed) throw new KeysError('wrong-key-type', 'ECDSA signs the data, not its digest');
      const signature = await signDigest('ecdsa');
      if (!verify(hash, request.input, publicKey, signature)) throw wrongKeyError(keyId);
      return ecdsaToMpis(signature);
    }
    default:
      return encodeMpiPair(
        await hsmKeys.perform(part, { do: 'sign', keyId, scheme: { scheme: 'ed25519' }, tbs }),
      );
  }
}

function verifiesDigestInfo(publicKey: KeyObject, signature: Uint8Array, digestInfo: Buffer): boolean {
  try {
    return publicDecrypt(publicKey, signature).equals(digestInfo);
  } catch {
    return false;
  }
}

/** Converts r and s of a verified Ecdsa-Sig-Value. Only the SEQUENCE can have a two-byte length (0x81), with P-521. */
function ecdsaToMpis(der: Uint8Array): Buffer {
  const rStart = der[1] === 0x81 ? 5 : 4;
  const rEnd = rStart + (der[rStart - 1] as number);
  return Buffer.concat([encodeMpi(der.subarray(rStart, rEnd)), encodeMpi(der.subarray(rEnd + 2))]);
}

/** See `KeysPort.openPgpSessionKey`. An unavailable HSM is an error, never a wrong key. */
export async function decryptSessionKeyInHsm(
  hsmKeys: HsmKeys,
  key: HsmOpenPgpRef,
  pkesk: Uint8Array,
): Promise<OpenPgpSessionKey | null> {
  const parts = await listHsmKeyParts(key);
  return findSessionKey([...parts.keys()], pkesk, (packet, keyPacket) => {
    const part = parts.get(keyPacket)!;
    return part.publicKey.asymmetricKeyType === 'rsa'
      ? decryptRsaSessionKey(hsmKeys, part, packet)
      : decryptEcdhSessionKey(hsmKeys, part, keyPacket, packet);
  });
}

/** The token returns random bytes unless the payload has the requested length, so each length is tried. */
async function decryptRsaSessionKey(
  hsmKeys: HsmKeys,
  part: HsmKeyRef,
  packet: Pkesk,
): Promise<OpenPgpSessionKey | null> {
  const { c: ciphertext } = packet.encrypted;
  if (!ciphertext) return null;
  const request = {
    do: 'unwrapRsa',
    keyId: part.keyId,
    transport: { scheme: 'rsa-pkcs1' },
    ciphertext,
  } as const;
  for (const lengthBytes of payloadLengths(packet)) {
    const sessionKey = parseSessionKey(await hsmKeys.perform(part, { ...request, lengthBytes }), packet);
    if (sessionKey) return sessionKey;
  }
  return null;
}

async function decryptEcdhSessionKey(
  hsmKeys: HsmKeys,
  part: HsmKeyRef,
  key: AnyKeyPacket,
  packet: Pkesk,
): Promise<OpenPgpSessionKey | null> {
  const { V: point, C: wrapped } = packet.encrypted;
  const peer = point && toPublicKeyObject(key, point);
  if (!peer || !wrapped || hasLowOrder(peer)) return null;
  const peerPublicKey = peer.export({ type: 'spki', format: 'der' });
  const shared = await hsmKeys.perform(part, { do: 'deriveSharedSecret', keyId: part.keyId, peerPublicKey });
  const payload = unwrapEcdh(key, shared, wrapped.data);
  return payload && parseSessionKey(payload, packet);
}

/** A token reports such a point (RFC 7748 §6.1) like a failure of its own, and the message would wait for ever. */
function hasLowOrder(publicKey: KeyObject): boolean {
  if (publicKey.asymmetricKeyType !== 'x25519') return false;
  try {
    diffieHellman({ privateKey: generateKeyPairSync('x25519').privateKey, publicKey });
    return false;
  } catch {
    return true;
  }
}
