/**
 * Answers of OCSP responders (RFC 6960 §4.2), read and not judged: whose word counts is in `ocsp-verdict.ts`.
 */
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, type BerElement, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { readCertificate, reading, type X509Certificate } from './certificate.ts';
import { reasonOf } from './crl.ts';
import { readName } from './distinguished-name.ts';
import { extensionsIn } from './extensions.ts';
import { type CertificateId, readCertificateId } from './ocsp-certificate-id.ts';
import type { Revocation } from './revocation.ts';
import { readSignatureAlgorithm, type SignatureAlgorithm, verifySignature } from './signature-algorithm.ts';
import { malformed } from './x509-error.ts';

/** By number (§4.2.1). */
const STATUS: readonly (string | undefined)[] = [
  'successful',
  'malformed request',
  'internal error',
  'try later',
  undefined,
  'signature required',
  'unauthorized',
];

const ANSWERS_MAX = 100; // Some responders give a batch (RFC 5019 §2.2.1); only one of them is about our certificate.
const CERTIFICATES_MAX = 10;

export type OcspCertStatus = { readonly kind: 'good' | 'unknown' } | Revocation;

interface OcspAnswer {
  readonly id: CertificateId;
  readonly status: OcspCertStatus;
  readonly thisUpdateMs: number;
  /** Null: newer information is there at any time. */
  readonly nextUpdateMs: number | null;
}

/** Who says to have signed: a name, or the SHA-1 of a key (§4.2.2.3). */
type ResponderId = { readonly name: string } | { readonly key: Uint8Array };

export interface OcspResponse {
  readonly responder: ResponderId;
  readonly answers: readonly OcspAnswer[];
  readonly nonce: Uint8Array | null;
  readonly certificates: readonly X509Certificate[];
  readonly hasUnknownCritical: boolean;
  readonly isWeaklySigned: boolean;
  isSignedBy(signer: X509Certificate): boolean;
}

/** The text is the responder's refusal. Throws X509Error. */
export function readOcspResponse(der: Uint8Array): OcspResponse | string {
  return reading('OCSP response', () => {
    const outer = readBer(der, TAG.sequence).children();
    const status = outer.next(TAG.enumerated).number();
    if (status !== 0) return STATUS[status] ?? `status ${status}`;
    const bytes = outer.optionalContext(0)?.children().sequence();
    if (bytes?.oid() !== OID.ocspBasic) throw malformed('a response of another type');
    return readBasic(readBer(bytes.octets(), TAG.sequence).children());
  });
}

function readBasic(fields: BerCursor): OcspResponse {
  const data = fields.next(TAG.sequence);
  const algorithm = readSignatureAlgorithm(readAlgorithm(fields));
  const signature = fields.bits().bytes;
  const sent = fields.optionalContext(0)?.children().sequence();
  fields.finish();
  const certificates: X509Certificate[] = [];
  while (sent && !sent.atEnd) {
    certificates.push(readCertificate(Uint8Array.from(sent.next(TAG.sequence).raw)));
    if (certificates.length > CERTIFICATES_MAX) throw malformed('too many certificates');
  }
  return { ...readData(data.children()), certificates, ...signatureOf(algorithm, data.raw, signature) };
}

function signatureOf(
  algorithm: SignatureAlgorithm,
  data: Uint8Array,
  signature: Uint8Array,
): Pick<OcspResponse, 'isWeaklySigned' | 'isSignedBy'> {
  return {
    isWeaklySigned: algorithm.weak,
    isSignedBy: ({ publicKey }) =>
      publicKey !== null && verifySignature(algorithm, publicKey, data, signature),
  };
}

function readData(
  fields: BerCursor,
): Pick<OcspResponse, 'responder' | 'answers' | 'nonce' | 'hasUnknownCritical'> {
  if ((fields.optionalContext(0)?.children().number() ?? 0) !== 0) throw malformed('another version');
  const responder = readResponder(fields.next());
  fields.next(TAG.generalizedTime);
  const list = fields.sequence();
  const answers: OcspAnswer[] = [];
  let hasUnknownCritical = false;
  while (!list.atEnd) {
    const { answer, hasCritical } = readAnswer(list.sequence());
    answers.push(answer);
    hasUnknownCritical ||= hasCritical;
    if (answers.length > ANSWERS_MAX) throw malformed('too many answers');
  }
  let nonce: Uint8Array | null = null;
  const extensions = fields.optionalContext(1)?.children().sequence();
  for (const { type, critical, value } of extensions ? extensionsIn(extensions) : []) {
    if (type === OID.ocspNonce) nonce = readBer(value, TAG.octetString).octets();
    else hasUnknownCritical ||= critical;
  }
  return { responder, answers, nonce, hasUnknownCritical };
}

function readResponder(from: BerElement): ResponderId {
  if (from.isContext(1)) return { name: readName(from.children().next(TAG.sequence)).key };
  if (from.isContext(2)) return { key: from.children().octets() };
  throw malformed('a responder without name and key');
}

/** Extensions of entries in revocation lists may stand here, too (§4.4.5). */
function readAnswer(fields: BerCursor): { answer: OcspAnswer; hasCritical: boolean } {
  const id = readCertificateId(fields);
  let status = readStatus(fields.next());
  const thisUpdateMs = fields.next(TAG.generalizedTime).time();
  const nextUpdateMs = fields.optionalContext(0)?.children().next(TAG.generalizedTime).time() ?? null;
  const extensions = fields.optionalContext(1)?.children().sequence();
  fields.finish();
  let hasCritical = false;
  for (const { type, critical, value } of extensions ? extensionsIn(extensions) : []) {
    if (type === OID.invalidityDate && status.kind === 'revoked') {
      status = { ...status, invalidFromMs: readBer(value).time() };
    } else hasCritical ||= critical;
  }
  return { answer: { id, status, thisUpdateMs, nextUpdateMs }, hasCritical };
}

function readStatus(from: BerElement): OcspCertStatus {
  if (from.isContext(0)) return { kind: 'good' };
  if (from.isContext(2)) return { kind: 'unknown' };
  if (!from.isContext(1)) throw malformed('a status');
  const fields = from.children();
  const atMs = fields.next(TAG.generalizedTime).time();
  const reason = fields.optionalContext(0)?.children().next(TAG.enumerated).number();
  return { kind: 'revoked', atMs, reason: reasonOf(reason ?? 0) };
}
