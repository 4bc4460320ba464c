/**
 * The interface of the `validate` process: revocation status and issuer lookup.
 *
 * Shape: certificates are DER. The caller has built the path and verified its signatures; nothing else is trusted.
 * Errors: a status that cannot be determined is `unknown`, with a reason. Calls can reject with ISSUER_UNAVAILABLE, and
 * the client with `unavailable` while the process is down.
 */

import type { Revocation } from '#node/formats/crypto/x509/revocation.ts';
import type { Methods } from '#node/platform/ipc/port.ts';

/** The error code of `fetchIssuerCertificates` while the server that hosts the issuer's certificate is unreachable. */
export const ISSUER_UNAVAILABLE = 'issuer-unavailable';

export type CertificateStatus =
  /** `untilMs` is when to check again. */
  | { readonly kind: 'good'; readonly untilMs: number }
  | Revocation
  | {
      readonly kind: 'unknown';
      /** English, for operators. */
      readonly why: string;
      /** The certificate names no CRL or responder, and no known CRL covers it. */
      readonly noSource: boolean;
      /** The same result applies to every certificate of this issuer that names no CRL or responder. */
      readonly isIssuerWide?: true;
    };

export interface PathQuery {
  /** Leaf first, anchor last. */
  readonly path: readonly Uint8Array[];
  /** Other known certificates, one of which may have signed a CRL. */
  readonly otherCertificates: readonly Uint8Array[];
  /** How long to wait for servers before answering from the cache. */
  readonly timeoutMs: number;
}

export interface ValidatePort {
  /** The status of each certificate except the anchor, leaf first. */
  getPathStatuses(request: PathQuery): Promise<readonly CertificateStatus[]>;
  /** Fetches candidate issuers from the certificate's caIssuers URLs. They are not verified, and there may be none. */
  fetchIssuerCertificates(request: { readonly certificate: Uint8Array }): Promise<readonly Uint8Array[]>;
}

export const VALIDATE_METHODS: Methods<ValidatePort> = {
  getPathStatuses: true,
  fetchIssuerCertificates: true,
};

export interface ValidateStreams {
  /** Emits one item immediately, and another whenever earlier results may be stale. */
  changes(): null;
}
