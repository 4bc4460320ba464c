/** Certificate signing requests (PKCS#10, RFC 2986) for external CAs: subject, public key and requested extensions. */
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  bitString,
  type Der,
  type DerNode,
  encodeDer,
  implicit,
  integer,
  oid,
  printableString,
  sequence,
  set,
  setOf,
  utf8String,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { SignatureScheme, Signer } from '../key-operations/port.ts';
import { writeSignatureAlgorithm } from './signature-algorithm.ts';

export interface CertificateRequest {
  readonly subject: Der;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
  /** As `extension()` writes them; RFC 2985 §5.4.2. */
  readonly extensions: readonly DerNode[];
  /** RFC 2985 §5.4.1. */
  readonly challengePassword?: string | undefined;
}

/** Returns DER. */
export async function writeCertificateRequest(
  { subject, publicKey, extensions, challengePassword }: CertificateRequest,
  scheme: SignatureScheme,
  sign: Signer,
): Promise<Uint8Array> {
  const attributes = [sequence(oid(OID.extensionRequest), set(sequence(...extensions)))];
  if (challengePassword !== undefined) {
    const encodeString = /^[A-Za-z0-9 '()+,./:=?-]*$/.test(challengePassword) ? printableString : utf8String;
    attributes.push(sequence(oid(OID.challengePassword), set(encodeString(challengePassword))));
  }
  const content = encodeDer(sequence(integer(0), subject, publicKey, implicit(0, setOf(attributes))));
  const signature = await sign(scheme, content);
  return encodeDer(sequence(content, writeSignatureAlgorithm(scheme), bitString(signature)));
}

/** The subject and SubjectPublicKeyInfo (DER) of one of our own requests. */
export function readRequestIdentity(der: Uint8Array): { subject: Uint8Array; publicKey: Uint8Array } {
  const fields = readBer(der).children().sequence();
  fields.number();
  return { subject: fields.next().raw, publicKey: fields.next().raw };
}

export function csrToPem(der: Uint8Array): string {
  const base64 = Buffer.from(der).toString('base64');
  const lines = base64.match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE REQUEST-----\n${lines.join('\n')}\n-----END CERTIFICATE REQUEST-----\n`;
}
