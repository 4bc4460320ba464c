/** Parses OCSP responses (RFC 6960 §4.2). `validateOcspResponse` validates them. */

import { createHash } from 'node:crypto';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { readAlgorithm } from '#node/formats/crypto/asn1/algorithm-identifier.ts';
import { type BerCursor, type BerElement, readBer } from '#node/formats/crypto/asn1/ber-reader.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { TAG } from '#node/formats/crypto/asn1/tags.ts';
import { extractKeyBits, readCertificate, withX509Errors, type X509Certificate } from './certificate.ts';
import { readName } from './distinguished-name.ts';
import { iterateExtensions } from './extensions.ts';
import { type CertificateId, isSameId, readCertificateId } from './ocsp-request.ts';
import { type Revocation, reasonFromCode } from './revocation.ts';
import { readSignatureAlgorithm, verifySignature } from './signature-algorithm.ts';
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

const SINGLE_RESPONSES_MAX = 100; // Some responders return a batch (RFC 5019 §2.2.1).
const CERTIFICATES_MAX = 10;

export type OcspCertStatus = { readonly kind: 'good' | 'unknown' } | Revocation;

interface SingleResponse {
  readonly id: CertificateId;
  readonly status: OcspCertStatus;
  readonly thisUpdateMs: number;
  /** Null means that newer information is always available. */
  readonly nextUpdateMs: number | null;
}

/** The claimed signer: a name, or the SHA-1 of a key (§4.2.2.3). */
type ResponderId = { readonly name: string } | { readonly key: Uint8Array };

export interface OcspResponse {
  readonly responder: ResponderId;
  readonly responses: readonly SingleResponse[];
  readonly nonce: Uint8Array | null;
  readonly certificates: readonly X509Certificate[];
  readonly hasUnknownCritical: boolean;
  readonly isWeaklySigned: boolean;
  isSignedBy(signer: X509Certificate): boolean;
}

/** Returns the status as a string if the response is unsuccessful. Throws X509Error. */
export function readOcspResponse(der: Uint8Array): OcspResponse | string {
  return withX509Errors('OCSP response', () => {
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
  const includedCertificates = fields.optionalContext(0)?.children().sequence();
  fields.finish();
  const certificates: X509Certificate[] = [];
  while (includedCertificates && !includedCertificates.atEnd) {
    certificates.push(readCertificate(Uint8Array.from(includedCertificates.next(TAG.sequence).raw)));
    if (certificates.length > CERTIFICATES_MAX) throw malformed('too many certificates');
  }
  return {
    ...readData(data.children()),
    certificates,
    isWeaklySigned: algorithm.weak,
    isSignedBy: ({ publicKey }) =>
      publicKey !== null && verifySignature(algorithm, publicKey, data.raw, signature),
  };
}

function readData(
  fields: BerCursor,
): Pick<OcspResponse, 'responder' | 'responses' | 'nonce' | 'hasUnknownCritical'> {
  if ((fields.optionalContext(0)?.children().number() ?? 0) !== 0) throw malformed('another version');
  const responder = readResponder(fields.next());
  fields.next(TAG.generalizedTime);
  const list = fields.sequence();
  const responses: SingleResponse[] = [];
  let hasUnknownCritical = false;
  while (!list.atEnd) {
    const { singleResponse, hasCritical } = readSingleResponse(list.sequence());
    responses.push(singleResponse);
    hasUnknownCritical ||= hasCritical;
    if (responses.length > SINGLE_RESPONSES_MAX) throw malformed('too many answers');
  }
  let nonce: Uint8Array | null = null;
  const extensions = fields.optionalContext(1)?.children().sequence();
  for (const { type, critical, value } of extensions ? iterateExtensions(extensions) : []) {
    if (type === OID.ocspNonce) nonce = readBer(value, TAG.octetString).octets();
    else hasUnknownCritical ||= critical;
  }
  return { responder, responses, nonce, hasUnknownCritical };
}

function readResponder(element: BerElement): ResponderId {
  if (element.isContext(1)) return { name: readName(element.children().next(TAG.sequence)).key };
  if (element.isContext(2)) return { key: element.children().octets() };
  throw malformed('a responder without name and key');
}

/** CRL entry extensions may appear here too (§4.4.5). */
function readSingleResponse(fields: BerCursor): { singleResponse: SingleResponse; hasCritical: boolean } {
  const id = readCertificateId(fields);
  let status = readStatus(fields.next());
  const thisUpdateMs = fields.next(TAG.generalizedTime).time();
  const nextUpdateMs = fields.optionalContext(0)?.children().next(TAG.generalizedTime).time() ?? null;
  const extensions = fields.optionalContext(1)?.children().sequence();
  fields.finish();
  let hasCritical = false;
  for (const { type, critical, value } of extensions ? iterateExtensions(extensions) : []) {
    if (type === OID.invalidityDate && status.kind === 'revoked') {
      status = { ...status, invalidFromMs: readBer(value).time() };
    } else hasCritical ||= critical;
  }
  return { singleResponse: { id, status, thisUpdateMs, nextUpdateMs }, hasCritical };
}

function readStatus(element: BerElement): OcspCertStatus {
  if (element.isContext(0)) return { kind: 'good' };
  if (element.isContext(2)) return { kind: 'unknown' };
  if (!element.isContext(1)) throw malformed('a status');
  const fields = element.children();
  const atMs = fields.next(TAG.generalizedTime).time();
  const reason = fields.optionalContext(0)?.children().next(TAG.enumerated).number();
  return { kind: 'revoked', atMs, reason: reasonFromCode(reason ?? 0) };
}

// Validation of a response for one certificate (RFC 6960 §3.2, §4.2.2).
//
// Only the issuing CA or a responder that it certified directly may respond. The caller must check such a delegate for
// revocation, unless its certificate has id-pkix-ocsp-nocheck.

const CLOCK_SKEW_MS = 5 * MINUTE_MS;
/** A response without nextUpdate is valid only momentarily (§2.4); allow for clocks and caches. */
const DEFAULT_LIFETIME_MS = HOUR_MS;

interface StatusFields {
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | null;
  /** The delegated signer if it needs a revocation check; otherwise null. */
  readonly delegate: X509Certificate | null;
}

export type OcspVerdict =
  | ({ readonly kind: 'good' } & StatusFields)
  | (Revocation & StatusFields)
  /** `problem` completes a sentence that starts with "the response". */
  | { readonly kind: 'none'; readonly problem: string };

export interface OcspQuery {
  readonly id: CertificateId;
  readonly issuer: X509Certificate;
  readonly nonce: Uint8Array | null;
  readonly atMs: number;
}

export function validateOcspResponse(
  response: OcspResponse,
  { id, issuer, nonce, atMs }: OcspQuery,
): OcspVerdict {
  const unusable = (problem: string): OcspVerdict => ({ kind: 'none', problem });
  // Many responders sign in advance and leave the nonce out (RFC 5019 §2.2.1).
  if (nonce && response.nonce && Buffer.compare(response.nonce, nonce) !== 0)
    return unusable('does not match the request');
  const singleResponse = response.responses.find((candidate) => isSameId(candidate.id, id));
  if (!singleResponse) return unusable('does not cover the certificate');
  if (response.hasUnknownCritical) return unusable('has an unknown extension');
  if (response.isWeaklySigned) return unusable('is signed with a weak algorithm');
  const signer = findSigner(response, issuer, atMs);
  if (!signer) return unusable('is not signed by the CA or an authorised responder');
  const { status, thisUpdateMs, nextUpdateMs } = singleResponse;
  if (thisUpdateMs > atMs + CLOCK_SKEW_MS) return unusable('is dated in the future');
  if ((nextUpdateMs ?? thisUpdateMs + DEFAULT_LIFETIME_MS) + CLOCK_SKEW_MS < atMs)
    return unusable('is outdated');
  if (status.kind === 'unknown') return unusable('says that the certificate is unknown');
  const isIssuer = signer.publicKeySha256 === issuer.publicKeySha256;
  const delegate = isIssuer || signer.extensions.ocspNoCheck ? null : signer;
  return { ...status, thisUpdateMs, nextUpdateMs, delegate } as OcspVerdict;
}

/** §4.2.2.2: the issuing CA, or a responder that it certified for OCSP signing. */
function findSigner(response: OcspResponse, issuer: X509Certificate, atMs: number): X509Certificate | null {
  const delegates = response.certificates.filter((candidate) =>
    isAuthorizedResponder(candidate, issuer, atMs),
  );
  const candidates = [issuer, ...delegates].filter((candidate) => matchesResponderId(response, candidate));
  return candidates.find((candidate) => response.isSignedBy(candidate)) ?? null;
}

function isAuthorizedResponder(delegate: X509Certificate, issuer: X509Certificate, atMs: number): boolean {
  const { extendedKeyUsage, keyUsage, unknownCritical } = delegate.extensions;
  return (
    extendedKeyUsage?.includes(OID.ocspSigning) === true &&
    (keyUsage === null || keyUsage.has('digitalSignature') || keyUsage.has('nonRepudiation')) &&
    unknownCritical.length === 0 &&
    delegate.notBeforeMs <= atMs + CLOCK_SKEW_MS &&
    atMs <= delegate.notAfterMs + CLOCK_SKEW_MS &&
    !delegate.signatureAlgorithm.weak &&
    delegate.issuer.key === issuer.subject.key &&
    delegate.isSignedBy(issuer)
  );
}

function matchesResponderId({ responder }: OcspResponse, signer: X509Certificate): boolean {
  if ('name' in responder) return responder.name === signer.subject.key;
  return Buffer.compare(createHash('sha1').update(extractKeyBits(signer.spki)).digest(), responder.key) === 0;
}
