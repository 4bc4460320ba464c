/**
 * What an OCSP response says about one certificate, and whether that counts (RFC 6960 §3.2, §4.2.2).
 *
 * Only the CA that issued the certificate may answer, or whom it has certified for that itself. Whether such a delegate is
 * revoked is for the caller to find out, unless his certificate says that nobody need look.
 */
import { createHash } from 'node:crypto';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import type { X509Certificate } from './certificate.ts';
import { type CertificateId, isSameId, keyBitsOf } from './ocsp-certificate-id.ts';
import type { OcspResponse } from './ocsp-response.ts';
import type { Revocation } from './revocation.ts';

const CLOCK_SKEW_MS = 5 * 60_000;
const WITHOUT_END_MS = 3_600_000; // An answer that names no end is one of the moment (§2.4); clocks and caches take some time.

interface Said {
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | null;
  /** Who signed, when that was not the CA itself and may be revoked; else null. */
  readonly delegate: X509Certificate | null;
}

export type OcspVerdict =
  | ({ readonly kind: 'good' } & Said)
  | (Revocation & Said)
  /** `why`: of the response, as the end of a sentence. */
  | { readonly kind: 'none'; readonly why: string };

export interface AskedFor {
  readonly id: CertificateId;
  readonly issuer: X509Certificate;
  readonly nonce: Uint8Array | null;
  readonly atMs: number;
}

export function ocspVerdict(response: OcspResponse, { id, issuer, nonce, atMs }: AskedFor): OcspVerdict {
  const none = (why: string): OcspVerdict => ({ kind: 'none', why });
  // Many responders sign in advance and leave the nonce out (RFC 5019 §2.2.1).
  if (nonce && response.nonce && Buffer.compare(response.nonce, nonce) !== 0)
    return none('answers another question');
  const answer = response.answers.find((one) => isSameId(one.id, id));
  if (!answer) return none('does not speak about the certificate');
  if (response.hasUnknownCritical) return none('has an extension that is not known here');
  if (response.isWeaklySigned) return none('is signed with a weak algorithm');
  const signer = signerOf(response, issuer, atMs);
  if (!signer) return none('is not signed by the authority or one that it has certified for this');
  const { status, thisUpdateMs, nextUpdateMs } = answer;
  if (thisUpdateMs > atMs + CLOCK_SKEW_MS) return none('is of the future');
  if ((nextUpdateMs ?? thisUpdateMs + WITHOUT_END_MS) + CLOCK_SKEW_MS < atMs) return none('is outdated');
  if (status.kind === 'unknown') return none('says that the certificate is unknown');
  const isAuthority = signer.publicKeySha256 === issuer.publicKeySha256;
  const delegate = isAuthority || signer.extensions.ocspNoCheck ? null : signer;
  return { ...status, thisUpdateMs, nextUpdateMs, delegate } as OcspVerdict;
}

/** §4.2.2.2: the CA that issued the certificate, or the holder of one that it issued for signing answers. */
function signerOf(response: OcspResponse, issuer: X509Certificate, atMs: number): X509Certificate | null {
  const delegates = response.certificates.filter((one) => mayAnswerFor(one, issuer, atMs));
  const named = [issuer, ...delegates].filter((one) => isNamed(response, one));
  return named.find((one) => response.isSignedBy(one)) ?? null;
}

function mayAnswerFor(delegate: X509Certificate, issuer: X509Certificate, atMs: number): boolean {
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

function isNamed({ responder }: OcspResponse, signer: X509Certificate): boolean {
  if ('name' in responder) return responder.name === signer.subject.key;
  return Buffer.compare(createHash('sha1').update(keyBitsOf(signer)).digest(), responder.key) === 0;
}
