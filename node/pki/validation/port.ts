/** The contract of certificate validation, for the mail pipeline and the admin server. */

import type { SignatureProblem, SignerIdentity } from '#domain/mail/verdict.ts';
import type { FailedLookup } from '#domain/policy/facts.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { KnownCertificate } from '#projections/certificates.ts';

/** Is this certificate good for a signature, at that time? */
export interface SignerQuery {
  readonly certificate: Uint8Array;
  /** Other certificates and CRLs that came with the message: material for the path, never anchors. */
  readonly others: readonly Uint8Array[];
  readonly atMs: number;
  /** A time stamp proves that the signature is not later than `atMs`: what was revoked afterwards was good then. */
  readonly isProven?: true;
  /** Absent: a signature on mail. */
  readonly purpose?: 'time-stamp';
}

export interface SignerResult {
  readonly problem: SignatureProblem | null;
  readonly identity: SignerIdentity;
  /** Mail domains for whose people it signs, as the certificate of their gateway, whatever `problem` says; absent: none. */
  readonly gatewayOf?: readonly string[];
  /** The same, except that its revocation status could not be checked. */
  readonly uncheckedGatewayOf?: readonly string[];
}

/** Judges certificates by path, time, usage and revocation; remembers its verdicts for a while. */
export interface CertificateValidator {
  /** Another one whenever earlier verdicts may not count any more. */
  readonly revision: string;
  /** Rejects with `LookupFailed` when its CA cannot be reached, and with `unavailable` when `validate` is down. */
  mayEncrypt(certificate: KnownCertificate): Promise<boolean>;
  /** Whatever its path, where somebody vouches for it. Nobody's silence counts against it. */
  isRevoked(certificate: KnownCertificate): Promise<boolean>;
  /** The path of a certificate that is not known yet, leaf first. `others`: what came along, in DER. */
  pathToEncrypt(certificate: Uint8Array, others: readonly Uint8Array[]): Promise<PathToEncrypt>;
  validateSigner(request: SignerQuery): Promise<SignerResult>;
}

export interface PathToEncrypt {
  /** To a trusted authority, leaf first; null: there is none. */
  readonly path: readonly X509Certificate[] | null;
  /** Why nothing may be encrypted to it now; null: it may. */
  readonly problem: SignatureProblem | null;
  /** A missing CA certificate could not be fetched, so there may be a path later. */
  readonly isIssuerUnavailable?: true;
}

/** A certificate cannot be validated while its CA's servers are unavailable. */
export class LookupFailed extends Error {
  readonly lookup: FailedLookup;
  constructor(failure: FailedLookup['failure'], why: string) {
    super(why);
    this.lookup = { failure, methods: ['smime'], why };
  }
}
