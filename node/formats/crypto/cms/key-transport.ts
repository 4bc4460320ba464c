/**
 * RSA key transport in CMS: PKCS#1 v1.5 (RFC 3370 §4.2.1) and OAEP (RFC 3560) with their parameters.
 */
import {
  type AlgorithmIdentifier,
  algorithm,
  readAlgorithm,
} from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { BerCursor, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { type DerNode, explicit, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import type { HashName, KeyTransport } from '../key-operations/port.ts';
import { digestByName, digestByOid } from './digest-algorithm.ts';

/** For sending. OAEP uses the same hash for label and mask, as all real clients do. */
export type SendTransport = 'rsa-pkcs1' | `rsa-oaep-${Exclude<HashName, 'sha224'>}`;

export function oaepHashName(transport: SendTransport): HashName | null {
  return transport === 'rsa-pkcs1' ? null : (transport.slice('rsa-oaep-'.length) as HashName);
}

/** RFC 4055 §4.1: SHA-1 is the default and left out. */
export function transportIdentifier(transport: SendTransport): DerNode {
  const hash = oaepHashName(transport);
  if (hash === null) return algorithm(OID.rsaEncryption, 'null');
  if (hash === 'sha1') return algorithm(OID.rsaOaep, sequence());
  const digest = algorithm(digestByName(hash).oid, 'null');
  return algorithm(OID.rsaOaep, sequence(explicit(0, digest), explicit(1, algorithm(OID.mgf1, digest))));
}

/** Null when unknown. Throws Asn1Error. */
export function readTransport({ oid, parameters }: AlgorithmIdentifier): KeyTransport | null {
  if (oid === OID.rsaEncryption) return { scheme: 'rsa-pkcs1' };
  if (oid !== OID.rsaOaep) return null;
  const fields =
    parameters === null ? new BerCursor(new Uint8Array(0)) : readBer(parameters, TAG.sequence).children();
  const hash = readHash(fields.optionalContext(0)?.children());
  const mgfHash = readMaskHash(fields.optionalContext(1)?.children());
  const label = readLabel(fields.optionalContext(2)?.children());
  fields.finish();
  if (hash === null || mgfHash === null || label === null) return null;
  return { scheme: 'rsa-oaep', hash, mgfHash, label };
}

export function formatTransport(transport: KeyTransport): string {
  return transport.scheme === 'rsa-pkcs1'
    ? 'RSA'
    : `RSA-OAEP with ${digestByName(transport.hash).displayName}`;
}

function readHash(cursor: BerCursor | undefined): HashName | null {
  if (cursor === undefined) return 'sha1';
  // An unknown digest is rejected like MD5.
  const hash = digestByOid(readAlgorithm(cursor).oid)?.hash ?? 'md5';
  return hash === 'md5' ? null : hash;
}

function readMaskHash(cursor: BerCursor | undefined): HashName | null {
  if (cursor === undefined) return 'sha1';
  const { oid, parameters } = readAlgorithm(cursor);
  return oid === OID.mgf1 && parameters !== null ? readHash(new BerCursor(parameters)) : null;
}

function readLabel(cursor: BerCursor | undefined): Uint8Array | null {
  if (cursor === undefined) return new Uint8Array(0);
  const { oid, parameters } = readAlgorithm(cursor);
  return oid === OID.pSpecified && parameters !== null ? readBer(parameters, TAG.octetString).octets() : null;
}
