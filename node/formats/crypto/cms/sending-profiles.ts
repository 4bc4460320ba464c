/** Predefined capability lists that an operator can choose for a partner, and the display names of capabilities. */
import { type BuiltInProfile, PROFILE_NAMES, type ProfileName } from '#domain/pki/partners/partner.ts';
import {
  type AlgorithmIdentifier,
  algorithm,
  readAlgorithm,
} from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import { type DerNode, encodeDer } from '#node/formats/crypto/asn1/der-writer.ts';
import { findOidName, OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { POST_QUANTUM_OIDS } from './capabilities.ts';
import { transportForCapability } from './choose-algorithms.ts';
import { findExtensionCipher, findExtensionProfile } from './extension-registry.ts';
import { transportIdentifier } from './key-transport.ts';

const toCapabilities = (...nodes: readonly DerNode[]): AlgorithmIdentifier[] =>
  nodes.map((node) => readAlgorithm(new BerCursor(encodeDer(node))));

const rsaProfile = (cipher: string): AlgorithmIdentifier[] =>
  toCapabilities(
    algorithm(cipher, 'absent'),
    transportIdentifier('rsa-oaep-sha256'),
    algorithm(OID.rsaPss, 'absent'),
  );

/** `automatic` adds no capabilities. */
export const PROFILE_CAPABILITIES: Readonly<Record<BuiltInProfile, readonly AlgorithmIdentifier[]>> = {
  automatic: [],
  strong: rsaProfile(OID.aes256Gcm),
  compatible: toCapabilities(algorithm(OID.aes256Cbc, 'absent')),
  // BDEW, "Regelungen zum Übertragungsweg": RSASSA-PSS and RSAES-OAEP with SHA-256; AES-128-GCM, formerly AES-CBC.
  'energy-market': rsaProfile(OID.aes128Gcm),
  'energy-market-cbc': rsaProfile(OID.aes256Cbc),
  // In addition to what the partner announced (domain/pki/partners/partner.ts).
  'post-quantum': toCapabilities(...POST_QUANTUM_OIDS.map((type) => algorithm(type, 'absent'))),
};

/** Returns null for an unknown profile. */
export function findProfileCapabilities(name: ProfileName): readonly AlgorithmIdentifier[] | null {
  const builtIn = PROFILE_NAMES.find((item) => item === name);
  return builtIn ? PROFILE_CAPABILITIES[builtIn] : findExtensionProfile(name);
}

/** Looks up a built-in capability by display name or object identifier. */
export function findKnownCapability(nameOrOid: string): AlgorithmIdentifier | null {
  const ciphers = [...CAPABILITY_NAMES.keys()].flatMap((oid) => toCapabilities(algorithm(oid, 'absent')));
  const oaep = (['rsa-oaep-sha256', 'rsa-oaep-sha384', 'rsa-oaep-sha512'] as const).map(transportIdentifier);
  const known = [...toCapabilities(...oaep), ...ciphers];
  return known.find((item) => [item.oid, formatCapability(item)].includes(nameOrOid)) ?? null;
}

/** `AES-256-GCM`, `RSA-OAEP with SHA-256`, `RC2`, or the object identifier if it has no known name. */
export function formatCapability(capability: AlgorithmIdentifier): string {
  const { oid } = capability;
  if (oid === OID.rsaOaep) {
    const transport = transportForCapability(capability);
    return transport === null ? 'RSA-OAEP' : `RSA-OAEP with SHA-${transport.replace('rsa-oaep-sha', '')}`;
  }
  return CAPABILITY_NAMES.get(oid) ?? findExtensionCipher(oid)?.name ?? findOidName(oid) ?? oid;
}

const CAPABILITY_NAMES = new Map<string, string>([
  [OID.aes256Gcm, 'AES-256-GCM'],
  [OID.aes192Gcm, 'AES-192-GCM'],
  [OID.aes128Gcm, 'AES-128-GCM'],
  [OID.aes256Cbc, 'AES-256-CBC'],
  [OID.aes192Cbc, 'AES-192-CBC'],
  [OID.aes128Cbc, 'AES-128-CBC'],
  [OID.tripleDesCbc, '3DES'],
  [OID.rc2Cbc, 'RC2'],
  [OID.rc4, 'RC4'],
  [OID.desCbc, 'DES'],
  [OID.rsaPss, 'RSA-PSS'],
  [OID.mlKem768, 'ML-KEM-768'],
  [OID.mlKem1024, 'ML-KEM-1024'],
  [OID.mlDsa65, 'ML-DSA-65'],
  [OID.mlDsa87, 'ML-DSA-87'],
  [OID.rsaEncryption, 'RSA'],
]);
