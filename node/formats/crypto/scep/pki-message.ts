/** The client's side of SCEP messages (RFC 8894 §3): signed and encrypted requests, and the CertRep that answers them. */

import { createHash, randomBytes } from 'node:crypto';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { readOrNull } from '#node/formats/crypto/asn1/asn1-error.ts';
import { readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  bitString,
  type Der,
  encodeDer,
  explicit,
  integer,
  octetString,
  oid,
  printableString,
  sequence,
  set,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { createEnvelope } from '#node/formats/crypto/cms/envelope.ts';
import { matchesIdentifier } from '#node/formats/crypto/cms/issuer-and-serial.ts';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { readAttributeValues } from '#node/formats/crypto/cms/signer-info.ts';
import type { Signer } from '#node/formats/crypto/key-operations/port.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { extension, usageBits } from '#node/formats/crypto/x509/certificate-content.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';

/** §3.2.1 */
export const SCEP_OID = {
  messageType: '2.16.840.1.113733.1.9.2',
  pkiStatus: '2.16.840.1.113733.1.9.3',
  failInfo: '2.16.840.1.113733.1.9.4',
  senderNonce: '2.16.840.1.113733.1.9.5',
  recipientNonce: '2.16.840.1.113733.1.9.6',
  transactionId: '2.16.840.1.113733.1.9.7',
  failInfoText: '1.3.6.1.5.5.7.24.1',
} as const;

const MESSAGE_TYPES = { CertRep: '3', RenewalReq: '17', PKCSReq: '19', CertPoll: '20' } as const;
const PKI_STATUSES = { success: '0', failure: '2', pending: '3' } as const;
const NONCE_BYTES = 16;

/** §2.9: every server must support SHA-256 and AES-128-CBC. */
export const SCEP_SCHEME = { scheme: 'rsa-pkcs1', hash: 'sha256' } as const;

export interface Transaction {
  readonly id: string;
  readonly nonce: Uint8Array;
}

/** The ID depends only on the key, so that the CA recognises a repeated request (§3.2.1.1). The nonce is new. */
export const createTransaction = (publicKey: Uint8Array): Transaction => ({
  id: createHash('sha256').update(publicKey).digest('hex'),
  nonce: randomBytes(NONCE_BYTES),
});

/** §2.3. The serial number depends only on the key, because a CA may encrypt its response for an earlier copy. */
export async function createSelfSignedCertificate(
  { subject, publicKey }: { readonly subject: Der; readonly publicKey: Uint8Array },
  atMs: number,
  sign: Signer,
): Promise<X509Certificate> {
  const algorithm = writeSignatureAlgorithm(SCEP_SCHEME);
  const serial = Buffer.concat([
    Buffer.of(1),
    createHash('sha256').update(publicKey).digest().subarray(0, 15),
  ]);
  const validity = sequence(time(atMs - DAY_MS), time(atMs + 30 * DAY_MS));
  const usage = extension(OID.keyUsage, usageBits('digitalSignature', 'keyEncipherment'), 'critical');
  const fields = [integer(serial), algorithm, subject, validity, subject, publicKey];
  const tbs = encodeDer(sequence(explicit(0, integer(2)), ...fields, explicit(3, sequence(usage))));
  return readCertificate(encodeDer(sequence(tbs, algorithm, bitString(await sign(SCEP_SCHEME, tbs)))));
}

export interface PkiRequest {
  readonly type: Exclude<keyof typeof MESSAGE_TYPES, 'CertRep'>;
  /** A CSR, or for CertPoll an IssuerAndSubject. */
  readonly content: Uint8Array;
  readonly transaction: Transaction;
  /** The certificate of the CA or its RA. */
  readonly recipient: X509Certificate;
  /** The client's certificate, to which the response is encrypted. */
  readonly certificate: X509Certificate;
  readonly sign: Signer;
  readonly atMs: number;
}

/** Throws RecipientKeyError if the recipient's key cannot encrypt. */
export async function writePkiMessage(request: PkiRequest): Promise<Buffer> {
  const { type, content, transaction, recipient, certificate, sign, atMs } = request;
  const envelope = createEnvelope(toOctets(content), {
    recipients: [{ certificate: recipient, transport: 'rsa-pkcs1', identifierType: 'issuer-and-serial' }],
    algorithm: 'aes-128-cbc',
  });
  const attributes = [
    sequence(oid(SCEP_OID.messageType), set(printableString(MESSAGE_TYPES[type]))),
    sequence(oid(SCEP_OID.transactionId), set(printableString(transaction.id))),
    sequence(oid(SCEP_OID.senderNonce), set(octetString(transaction.nonce))),
  ];
  const signer = { certificate, scheme: SCEP_SCHEME, sign, signingTimeMs: atMs, attributes };
  return toBuffer(
    await signOpaque(envelope, { ...signer, otherCertificates: [], encryptionCertificate: null }),
  );
}

export type CertRep =
  /** EnvelopedData that contains the certificate. */
  | { readonly status: 'success'; readonly envelope: Uint8Array }
  | { readonly status: 'pending' }
  /** `text` is untrusted, and often empty. */
  | { readonly status: 'failure'; readonly failInfo: string; readonly text: string }
  | { readonly status: 'invalid'; readonly reason: string };

/** Verifies that one of `signers` signed this response to this transaction. Never throws. */
export function readCertRep(
  der: Uint8Array,
  transaction: Transaction,
  signers: readonly X509Certificate[],
): CertRep {
  const invalid = (reason: string): CertRep => ({ status: 'invalid', reason });
  const chunks: Uint8Array[] = [];
  const source = {
    cms: [der],
    findCertificate: (signerId: Parameters<typeof matchesIdentifier>[1]) =>
      signers.find((candidate) => matchesIdentifier(candidate, signerId))?.der ?? null,
  };
  let report = readSigned({ ...source, onContent: (chunk) => void chunks.push(Buffer.from(chunk)) });
  // §3.3.2: only a successful response has content.
  if (report.complete && !report.embedded) report = readSigned({ ...source, detached: [] });
  const [signer] = report.signers;
  if (!signer) return invalid('is not a SCEP message');
  if (!signers.some(({ sha256 }) => sha256 === signer.certificate?.sha256))
    return invalid('is not signed by the CA or its RA');
  // Many servers sign with SHA-1 whatever the client used. The issued certificate has a signature of its own.
  if ((report.problem !== null && report.problem !== 'weak-algorithm') || !signer.signedAttributes)
    return invalid(`has an invalid signature (${report.problem})`);
  const values = readAttributeValues(readBer(signer.signedAttributes));
  const text = (type: string): string => readOrNull(() => values.get(type)?.text()) ?? '';
  const nonce = readOrNull(() => values.get(SCEP_OID.recipientNonce)?.octets());
  const isForTransaction =
    text(SCEP_OID.messageType) === MESSAGE_TYPES.CertRep && text(SCEP_OID.transactionId) === transaction.id;
  if (!isForTransaction || !nonce || Buffer.compare(nonce, transaction.nonce) !== 0)
    return invalid('belongs to another request');
  switch (text(SCEP_OID.pkiStatus)) {
    case PKI_STATUSES.success:
      return { status: 'success', envelope: Buffer.concat(chunks) };
    case PKI_STATUSES.failure:
      return { status: 'failure', failInfo: text(SCEP_OID.failInfo), text: text(SCEP_OID.failInfoText) };
    case PKI_STATUSES.pending:
      return { status: 'pending' };
    default:
      return invalid('has an unknown status');
  }
}
