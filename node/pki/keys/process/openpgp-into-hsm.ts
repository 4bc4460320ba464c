/**
 * Generates and renews OpenPGP keys in an HSM, and imports existing ones. New keys have the same shape and preferences
 * as software keys (openpgp-keys.ts).
 *
 * A part's id in the token is `<keyId>.<number>`, after the record that introduced it.
 */
import { type AnyKeyPacket, enums, type PrivateKey, PublicKeyPacket, UserIDPacket } from 'openpgp';
import type { HsmParts } from '#domain/pki/keys/key-record.ts';
import type { HsmOpenPgpAlgorithm } from '#domain/pki/keys/key-storage-policy.ts';
import { computeFingerprint } from '#node/formats/crypto/openpgp/fingerprint.ts';
import { splitKeyParts } from '#node/formats/crypto/openpgp/key-parts.ts';
import { toPlainUint8Array } from '#node/formats/crypto/openpgp/packet-list.ts';
import { packet, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { keyPacketBody, toPublicKeyObject } from '#node/formats/crypto/openpgp/public-key-object.ts';
import {
  makeSignature,
  selectSigningHash,
  signedKeyOctets,
  signedUserIdOctets,
} from '#node/formats/crypto/openpgp/signature-packet.ts';
import { encodeSeconds, SUBPACKET, subpacket } from '#node/formats/crypto/openpgp/subpackets.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { type KeyAlgorithm, type KeysPort, listHsmKeyUris, type OpenPgpInHsm } from '#node/pki/keys/port.ts';
import { createHsmKeyRef, type HsmKeyRef, type HsmKeys, type HsmOpenPgpRef } from './hsm-keys.ts';
import { decryptsWithKey } from './hsm-proof.ts';
import { listHsmKeyParts, signWithHsmPart } from './openpgp-in-hsm.ts';
import { toAnyKeyObject } from './openpgp-key-object.ts';
import { unlockedPackets } from './openpgp-packet.ts';

const RSA_3072 = { type: 'rsa', bits: 3072 } as const;
const PRIMARY_KEYS: Readonly<Record<HsmOpenPgpAlgorithm, KeyAlgorithm>> = {
  rsa3072: RSA_3072,
  rsa4096: { type: 'rsa', bits: 4096 },
  nistp256: { type: 'ec', curve: 'P-256' },
  nistp384: { type: 'ec', curve: 'P-384' },
  curve25519: { type: 'ed25519' },
};
/** By the primary key's curve. */
const SUBKEYS: Readonly<Record<string, KeyAlgorithm>> = {
  nistP256: PRIMARY_KEYS.nistp256,
  nistP384: PRIMARY_KEYS.nistp384,
  nistP521: { type: 'ec', curve: 'P-521' },
  ed25519Legacy: { type: 'x25519' },
};

const { aes128, aes256 } = enums.symmetric;
const { ocb, gcm } = enums.aead;
const { uncompressed, zlib, zip } = enums.compression;
const { certifyKeys, signData, encryptCommunication, encryptStorage } = enums.keyFlags;
const SEIPD_V1 = 0x01;
const SEIPD_V2 = 0x08; // RFC 9580 §5.2.3.32
const USER_ID_FIELDS = [
  subpacket(SUBPACKET.keyFlags, Buffer.of(certifyKeys | signData)),
  subpacket(SUBPACKET.preferredCiphers, Buffer.of(aes256, aes128)),
  subpacket(SUBPACKET.preferredAead, Buffer.of(aes256, ocb, aes128, ocb, aes256, gcm, aes128, gcm)),
  subpacket(SUBPACKET.preferredHashes, Buffer.of(enums.hash.sha512, enums.hash.sha256)),
  subpacket(SUBPACKET.preferredCompression, Buffer.of(uncompressed, zlib, zip)),
  subpacket(SUBPACKET.features, Buffer.of(SEIPD_V1 | SEIPD_V2)),
  subpacket(SUBPACKET.primaryUserId, Buffer.of(1)),
];

interface PrimaryKey {
  readonly ref: HsmKeyRef;
  readonly packet: AnyKeyPacket;
  readonly body: Uint8Array;
}

type NewPart = HsmKeyRef & Pick<OpenPgpInHsm, 'wrappable'>;

type Result<Method extends 'generateOpenPgpInHsm' | 'extendOpenPgpInHsm'> = ReturnType<KeysPort[Method]>;

export async function generateOpenPgpInHsm(
  hsmKeys: HsmKeys,
  keyId: string,
  request: Parameters<KeysPort['generateOpenPgpInHsm']>[0],
): Result<'generateOpenPgpInHsm'> {
  const userId = encodeUserId(request.userId);
  const id = `${keyId}.0`;
  const ref = await generatePart(hsmKeys, id, PRIMARY_KEYS[request.algorithm], null);
  const body = keyPacketBody(ref.publicKey, 'sign', Date.now());
  const primary = { ref, body, packet: await parsePacket(body) };
  const lifetime = encodeSeconds(request.expiresInSeconds * 1000);
  const fields = [
    ...USER_ID_FIELDS,
    ...(request.expiresInSeconds > 0 ? [subpacket(SUBPACKET.keyExpires, lifetime)] : []),
  ];
  const binding = await createSelfSignature(
    hsmKeys,
    primary,
    enums.signature.certPositive,
    signedUserIdOctets(userId),
    fields,
  );
  const publicKey = Buffer.concat([packet(TAG.publicKey, body), packet(TAG.userId, userId), binding]);
  const fingerprint = computeFingerprint(body);
  const hsmParts = { [fingerprint]: id };
  const { uriByGateway: resident, wrappable } = ref;
  if (request.certifiesOnly) return { publicKey, fingerprint, hsmParts, resident, wrappable };
  const { subkey, ...location } = await addSubkey(hsmKeys, primary, hsmParts, keyId);
  return {
    publicKey: Buffer.concat([publicKey, subkey]),
    fingerprint,
    ...location,
    wrappable: wrappable && location.wrappable,
  };
}

/** Rejects with `no-such-key` if the primary key, which is needed to bind a subkey, is not in the HSM. */
export async function extendOpenPgpInHsm(
  hsmKeys: HsmKeys,
  key: HsmOpenPgpRef,
  newKeyId: string,
): Result<'extendOpenPgpInHsm'> {
  const { body } = splitKeyParts(key.publicKey)[0]!;
  const [found] = await listHsmKeyParts(key);
  if (found?.[0].getFingerprint() !== computeFingerprint(body))
    throw new KeysError('no-such-key', 'the secret of the primary key is kept elsewhere');
  return addSubkey(hsmKeys, { packet: found[0], ref: found[1], body }, key.parts, newKeyId);
}

/** Rejects with `wrong-key-type` if any part cannot be stored in the token. */
export async function importOpenPgpIntoHsm(
  hsmKeys: HsmKeys,
  keyId: string,
  key: PrivateKey,
): ReturnType<KeysPort['copyToHsm']> {
  const parts = unlockedPackets(key).map((part, index) => {
    const keyObject = part.version === 4 && toPublicKeyObject(part) && toAnyKeyObject(part);
    if (!keyObject) throw new KeysError('wrong-key-type', 'this type of key cannot be stored in a token');
    const decrypts = keyObject.asymmetricKeyType === 'rsa' || part.algorithm === enums.publicKey.ecdh;
    return { fingerprint: part.getFingerprint(), id: `${keyId}.${index}`, key: keyObject, decrypts };
  });
  const hsmParts = Object.fromEntries(parts.map(({ fingerprint, id }) => [fingerprint, id]));
  return { ...(await hsmKeys.import(parts)), hsmParts };
}

/** The subkey has no expiry of its own, so it expires and is extended with the primary key. */
async function addSubkey(
  hsmKeys: HsmKeys,
  primary: PrimaryKey,
  parts: HsmParts,
  keyId: string,
): Result<'extendOpenPgpInHsm'> {
  const { curve = '', bits = 0 } = primary.packet.getAlgorithmInfo();
  const usual = SUBKEYS[curve] ?? (bits > RSA_3072.bits ? PRIMARY_KEYS.rsa4096 : RSA_3072);
  const algorithm =
    usual.type === 'x25519' && (await hsmKeys.replicatesOnlyAsRsa(usual.type)) ? RSA_3072 : usual;
  const generate = async (id: string, algorithm: KeyAlgorithm): Promise<NewPart> => {
    const ref = await generatePart(hsmKeys, id, algorithm, Object.keys(primary.ref.uriByGateway));
    if (await decryptsWithKey(ref, (operation) => hsmKeys.perform(ref, operation))) return ref;
    throw new KeysError('wrong-key-type', 'the token does not decrypt with the new subkey');
  };
  const ref = await generate(`${keyId}.1`, algorithm).catch((error: KeysError) => {
    // Many tokens that sign with Ed25519 lack X25519, and some report that like a failure of their own.
    const isUnsupported = algorithm.type === 'x25519' || error.code === 'wrong-key-type';
    if (!isUnsupported || algorithm.type === 'rsa') throw error;
    return generate(`${keyId}.2`, RSA_3072);
  });
  const body = keyPacketBody(ref.publicKey, 'encrypt', signingTime(primary));
  const flags = subpacket(SUBPACKET.keyFlags, Buffer.of(encryptCommunication | encryptStorage));
  const signed = signedKeyOctets(primary.packet.version, body);
  const binding = await createSelfSignature(hsmKeys, primary, enums.signature.subkeyBinding, signed, [flags]);
  return {
    subkey: Buffer.concat([packet(TAG.publicSubkey, body), binding]),
    hsmParts: { ...parts, [computeFingerprint(body)]: ref.part! },
    // A gateway has the key only if it has the other parts too.
    resident: Object.fromEntries(
      Object.entries(ref.uriByGateway).filter(([gateway]) =>
        Object.hasOwn(primary.ref.uriByGateway, gateway),
      ),
    ),
    wrappable: ref.wrappable,
  };
}

async function generatePart(
  hsmKeys: HsmKeys,
  id: string,
  algorithm: KeyAlgorithm,
  gateways: readonly string[] | null,
): Promise<NewPart> {
  const created = await hsmKeys.generate(id, algorithm, gateways);
  const ref = createHsmKeyRef(id, created.publicKey, listHsmKeyUris(created));
  return { ...ref, part: id, wrappable: created.wrappable };
}

/** The primary key may have been created on a clock that is ahead. */
const signingTime = ({ packet }: PrimaryKey): number => Math.max(Date.now(), packet.created.getTime());

async function createSelfSignature(
  hsmKeys: HsmKeys,
  primary: PrimaryKey,
  kind: enums.signature,
  component: Uint8Array,
  fields: readonly Uint8Array[],
): Promise<Buffer> {
  const { ref, packet, body } = primary;
  const keys: Pick<KeysPort, 'openPgpSign'> = {
    openPgpSign: (request) => signWithHsmPart(hsmKeys, ref, request),
  };
  const selfSigner = {
    signer: { keyId: ref.keyId, publicKey: body, keys },
    packet,
    hash: selectSigningHash(packet),
    atMs: signingTime(primary),
  };
  const data = Buffer.concat([signedKeyOctets(packet.version, body), component]);
  return (await makeSignature(selfSigner, kind, data, fields)).packet;
}

async function parsePacket(body: Uint8Array): Promise<PublicKeyPacket> {
  const parsed = new PublicKeyPacket();
  await parsed.read(toPlainUint8Array(body));
  return parsed;
}

function encodeUserId({ name, address }: { name: string; address?: string }): Uint8Array {
  try {
    return UserIDPacket.fromObject({ name, ...(address === undefined ? {} : { email: address }) }).write();
  } catch (error) {
    throw new KeysError('malformed', `no key for this user id: ${(error as Error).message}`);
  }
}
