/**
 * What other processes may ask of the `validate` process: whether certificates are revoked, and who issued them.
 *
 * Shape:  certificates in DER. The caller has built the path and verified its signatures; nothing else is believed.
 * Errors: a status that cannot be had is `unknown`, with the reason in words. ISSUER_UNAVAILABLE, and `unavailable` from the
 *         client when the process is away.
 */
import type { Revocation } from '#node/formats/crypto/x509/revocation.ts';

/** The error code of `issuersOf` while the server with the issuer's certificate cannot be asked. */
export const ISSUER_UNAVAILABLE = 'issuer-unavailable';

export type CertificateStatus =
  /** `untilMs`: when to ask again. */
  | { readonly kind: 'good'; readonly untilMs: number }
  | Revocation
  | {
      readonly kind: 'unknown';
      /** English, for operators. */
      readonly why: string;
      /** The certificate names nobody who could say it, and no list that speaks about it is known. */
      readonly noSource: boolean;
      /** So it is with every certificate of this issuer that names nobody. */
      readonly forAllOfIssuer?: true;
    };

export interface PathQuery {
  /** Leaf first, anchor last. */
  readonly path: readonly Uint8Array[];
  /** What else is known: one of them may have signed a list. */
  readonly others: readonly Uint8Array[];
  /** How long the caller waits for servers; then the answer is by what is known. */
  readonly timeoutMs: number;
}

export interface ValidatePort {
  /** Of each certificate but the anchor, leaf first. */
  statusOf(request: PathQuery): Promise<readonly CertificateStatus[]>;
  /** From where the certificate says that its issuer's is; not verified, and perhaps none. */
  issuersOf(request: { readonly certificate: Uint8Array }): Promise<readonly Uint8Array[]>;
}
