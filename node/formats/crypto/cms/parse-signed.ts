/** Parses the structure of SignedData (RFC 5652 §5) as a stream, and hashes its embedded content. Verifies nothing. */
import { createHash, type Hash } from 'node:crypto';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { constructedTag, TAG } from '#node/formats/crypto/asn1/tags.ts';
import { BerStream } from './ber-stream.ts';
import { enterContentInfo, readContentTypeOid } from './cms-type.ts';
import { digestByOid } from './digest-algorithm.ts';
import { readAlgorithms, readSignerInfo, type SignerInfo } from './signer-info.ts';

/** The total size of a message's certificates and CRLs. A large company's CRL can be a few megabytes. */
const CERTIFICATE_SET_BYTES_MAX = 16 * 1024 * 1024;
/** A chain has about four, and a sender may include other people's certificates. */
const CERTIFICATES_MAX = 100;
/** Only a single signer is verified; multiple signers are merely listed. */
const SIGNERS_MAX = 32;
const SIGNER_INFO_BYTES_MAX = 256 * 1024; // A time stamp token with its chain fits.
const DIGEST_ALGORITHMS_MAX = 8;
const SMALL_ELEMENT_BYTES_MAX = 4096;

export interface SignedContent {
  readonly cms: Iterable<Uint8Array>;
  /** The exact first part of a multipart/signed. Absent for application/pkcs7-mime. */
  readonly detached?: Iterable<Uint8Array>;
  /** Receives the embedded content as it is read, before the signature has been verified. */
  readonly onContent?: (chunk: Uint8Array) => void;
}

/** Collects the fields as they are read. */
interface Collector {
  contentType: string | null;
  embedded: boolean;
  readonly digests: Map<string, Hash>;
  readonly signerInfos: SignerInfo[];
  readonly certificates: Uint8Array[];
  readonly crls: Uint8Array[];
}

export interface ParsedSignedData extends Readonly<Collector> {
  /** False if the structure is broken. The other fields then have what was read up to that point. */
  readonly complete: boolean;
}

export function parseSignedData(source: SignedContent): ParsedSignedData {
  const collector: Collector = {
    contentType: null,
    embedded: false,
    digests: new Map(),
    signerInfos: [],
    certificates: [],
    crls: [],
  };
  const complete = collect(source, collector);
  return { ...collector, complete };
}

/** Returns false if the structure is broken. */
function collect(source: SignedContent, collector: Collector): boolean {
  const stream = new BerStream(source.cms);
  try {
    if (enterContentInfo(stream) !== OID.signedData) return false;
    stream.enter(constructedTag(0));
    stream.enter(TAG.sequence);
    stream.element(SMALL_ELEMENT_BYTES_MAX); // The version is redundant.
    readContent(stream, source, collector);
    readCertificatesAndSigners(stream, collector);
    for (let depth = 0; depth < 3; depth++) stream.leave(); // SignedData, its explicit tag and the ContentInfo.
    return true;
  } catch (error) {
    if (error instanceof Asn1Error) return false;
    throw error;
  } finally {
    stream.close();
  }
}

/** The digest algorithms, and the EncapsulatedContentInfo (RFC 5652 §5.2), which is hashed with each of them. */
function readContent(stream: BerStream, source: SignedContent, collector: Collector): void {
  for (const { oid } of readAlgorithms(stream.element(SMALL_ELEMENT_BYTES_MAX), DIGEST_ALGORITHMS_MAX)) {
    const digest = digestByOid(oid);
    if (digest !== null && digest.strength !== 'forbidden')
      collector.digests.set(oid, createHash(digest.hash));
  }
  stream.enter(TAG.sequence);
  collector.contentType = readContentTypeOid(stream);
  if (stream.peek !== null) {
    stream.enter(constructedTag(0));
    for (const chunk of stream.octets()) {
      collector.embedded ||= chunk.length > 0;
      if (source.detached === undefined) for (const hash of collector.digests.values()) hash.update(chunk);
      source.onContent?.(chunk);
    }
    stream.leave();
  }
  stream.leave();
}

function readCertificatesAndSigners(stream: BerStream, collector: Collector): void {
  let budget = CERTIFICATE_SET_BYTES_MAX;
  const readSet = (tag: number, target: Uint8Array[]) => {
    if (stream.peek !== tag) return;
    stream.enter(tag);
    while (stream.peek !== null) {
      const isStandardType = stream.peek === TAG.sequence; // Attribute certificates and the like have tags of their own.
      const element = stream.element(budget);
      budget -= element.length;
      if (isStandardType && target.length >= CERTIFICATES_MAX)
        throw new Asn1Error('too-large', 'too many certificates');
      if (isStandardType) target.push(element);
    }
    stream.leave();
  };
  readSet(constructedTag(0), collector.certificates);
  readSet(constructedTag(1), collector.crls);
  stream.enter(TAG.set);
  while (stream.peek !== null) {
    if (collector.signerInfos.length >= SIGNERS_MAX) throw new Asn1Error('too-large', 'too many signers');
    collector.signerInfos.push(readSignerInfo(stream.element(SIGNER_INFO_BYTES_MAX)));
  }
  stream.leave();
}
