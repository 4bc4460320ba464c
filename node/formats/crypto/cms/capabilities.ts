/** SMIMECapabilities (RFC 8551 §2.5.2): the algorithms that a sender supports, in order of preference. */
import {
  type AlgorithmIdentifier,
  algorithm,
  readAlgorithm,
} from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import type { BerElement } from '#node/formats/crypto/asn1/ber-reader.ts';
import { encodeDer, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { listExtensionCiphers } from './extension-registry.ts';

/** Real lists have about ten. */
const CAPABILITIES_MAX = 64;

/** RFC 9936 §2.4, RFC 9882 appendix A */
export const POST_QUANTUM_OIDS = [OID.mlKem768, OID.mlKem1024, OID.mlDsa65, OID.mlDsa87];

/** The algorithms that Sealgate accepts by default. Sent with every signature. */
const BUILT_IN = [
  algorithm(OID.aes256Gcm, 'absent'),
  algorithm(OID.aes128Gcm, 'absent'),
  algorithm(OID.aes256Cbc, 'absent'),
  algorithm(OID.aes192Cbc, 'absent'),
  algorithm(OID.aes128Cbc, 'absent'),
  algorithm(OID.rsaOaep, 'absent'),
  algorithm(OID.rsaPss, 'absent'),
  // RFC 5753 §5, RFC 8418 §4: the scheme, and the key wrap as its parameter.
  algorithm(OID.ecdhStdSha256, algorithm(OID.aes256Wrap, 'absent')),
  algorithm(OID.ecdhHkdfSha256, algorithm(OID.aes256Wrap, 'absent')),
  ...POST_QUANTUM_OIDS.map((type) => algorithm(type, 'absent')),
];

/** Includes ciphers added by extensions. */
export function encodeAnnouncedCapabilities(): Buffer {
  return encodeDer(
    sequence(...BUILT_IN, ...listExtensionCiphers().map(({ oid }) => algorithm(oid, 'absent'))),
  );
}

/** Throws Asn1Error. An overlong list is truncated. */
export function readCapabilities(attributeValue: BerElement): AlgorithmIdentifier[] {
  const list = attributeValue.children();
  const capabilities: AlgorithmIdentifier[] = [];
  while (!list.atEnd && capabilities.length < CAPABILITIES_MAX) capabilities.push(readAlgorithm(list));
  return capabilities;
}
