/**
 * The verdict on an incoming mail: what protected it and whether that protection held.
 *
 * It is part of the mail's type from `open` to `settle`, so no stage can lose it.
 */
import type { SessionFacts } from '#domain/formats/smtp/envelope.ts';

export type Technology = 'smime' | 'openpgp';

/** Why a signature is not shown as valid. The text for people is made from these words elsewhere. */
export type SignatureProblem =
  | 'bytes-altered' // digest or signature value does not match
  | 'no-signer' // SignedData without SignerInfo
  | 'several-signers' // more than one
  | 'embedded-and-detached' // content beside a detached signature
  | 'signer-certificate-missing'
  | 'signer-key-unknown' // OpenPGP: no such key here
  | 'not-trusted' // no path to a trust anchor, or the operator has not trusted the key
  | 'issuer-unavailable' // no path, and a missing CA certificate could not be downloaded
  | 'expired'
  | 'future-dated' // OpenPGP: its creation time is later than its arrival
  | 'revoked'
  | 'revocation-unknown'
  | 'wrong-usage' // key usage / EKU does not allow mail signatures
  | 'address-mismatch' // signer's address is not the one From address
  | 'gateway-not-trusted' // by the gateway of the sender's domain, as it says, and nobody here has said that it is
  | 'from-ambiguous' // no From, several, or not parseable
  | 'around-encryption' // over a ciphertext that its signer need not have read, let alone written
  | 'part-only' // only a part of the message is signed
  | 'signed-apart' // each part by itself, by the same signer: they may come from two messages
  | 'weak-algorithm' // e.g. SHA-1: never 'valid'
  | 'forbidden-algorithm' // e.g. MD5
  | 'malformed'
  | 'unsupported';

export interface SignerIdentity {
  /** Distinguished name or OpenPGP user id, for display only; already cleaned of control characters. */
  readonly name: string;
  /** Addresses the certificate or key binds, canonical; the one that the mail names as its sender comes first. */
  readonly addresses: readonly string[];
  /** SHA-256 of the certificate, or the OpenPGP fingerprint; hex, lower case. */
  readonly fingerprint: string;
  readonly issuer: string | null;
  /** Claimed signing time (unauthenticated as a fact, RFC 5652 §11.3), milliseconds since 1970. */
  readonly claimedAtMs: number | null;
  /** The mail domain whose gateway it is, where it signs for everybody there; absent: it signs for its addresses. */
  readonly gatewayOf?: string;
  /** Set when nobody says whether the certificate is revoked: it names no list and no list is known. */
  readonly revocationUnchecked?: true;
  /** When the certificate was revoked, where a time stamp proves that the signature is older. */
  readonly revokedLaterAtMs?: number;
}

/** What the time stamp in a signature says (RFC 3161). `wrong`: it is not over this signature, or cannot be read. */
export type TimeStampReport =
  | { readonly outcome: 'valid'; readonly atMs: number; readonly authority: string }
  | { readonly outcome: 'not-trusted'; readonly authority: string }
  | { readonly outcome: 'wrong' };

/** One layer that was found, outermost first. */
export type LayerReport =
  | {
      readonly kind: 'encrypted';
      readonly technology: Technology;
      /** Display names, e.g. `AES-256-GCM`, `RSA-OAEP`. */
      readonly algorithms: readonly string[];
      /** Subset that is weak by policy, each named to the reader. */
      readonly weak: readonly string[];
      /** False for CBC/CFB without authentication: HTML is then disarmed. */
      readonly authenticated: boolean;
      /** Of an attached message: a valid signature inside proves that the plaintext is unchanged. */
      readonly signedInside?: true;
      readonly outcome: 'opened' | 'no-key' | 'failed';
      readonly reason?: string;
      /** The method that this gateway does not have, by its name. */
      readonly unknownMethod?: string;
      /** False: a part of the message, or a file in it; absent: all of it. */
      readonly whole?: boolean;
    }
  | {
      readonly kind: 'signed';
      readonly technology: Technology;
      readonly algorithms: readonly string[];
      readonly weak: readonly string[];
      /** `gateway`: valid, but by the gateway of the sender's domain, not by the sender. */
      readonly outcome: 'valid' | 'gateway' | 'not-verified';
      readonly problem?: SignatureProblem;
      readonly signer: SignerIdentity | null;
      /** Nothing is wrong but that the signer is the one in Sender, not the one in From (RFC 8550 §3). */
      readonly onBehalf?: true;
      /** The layer covers the whole message, not a part of it. */
      readonly whole: boolean;
      /** Absent: there is none. */
      readonly timeStamp?: TimeStampReport;
      /** The signed content was no MIME entity and had to be converted; the signed object is attached. */
      readonly converted?: true;
    }
  | { readonly kind: 'compressed'; readonly technology: Technology };

/** Something protected that the gateway left as it came, and why. */
export interface LeftClosed {
  readonly what: 'encrypted' | 'signed';
  readonly why:
    | 'beside-html' // opened there, HTML of a stranger could send the text away (EFAIL)
    | 'in-html'
    | 'attached-mail'
    | 'quoted' // text within the message that somebody signed whose key is not known: mostly another's, in an answer
    | 'form'; // not one of the forms that are opened
}

export interface Verdict {
  readonly layers: readonly LayerReport[];
  /** Absent: nothing. */
  readonly left?: readonly LeftClosed[];
  /** `valid`, `gateway`: only when the one judged signature is, and covers the whole message. */
  readonly signature: 'valid' | 'gateway' | 'not-verified' | 'none';
  readonly encryption: 'opened' | 'not-opened' | 'none';
  readonly signer: SignerIdentity | null;
  readonly problem: SignatureProblem | null;
  /** See the layer's. */
  readonly onBehalf?: true;
  /** Of the signature that counts. */
  readonly timeStamp?: TimeStampReport;
  /** By a partner who had signed in there; it came here protected. Absent: in a mail program. */
  readonly writtenIn?: WrittenIn;
}

export const NO_PROTECTION: Verdict = {
  layers: [],
  signature: 'none',
  encryption: 'none',
  signer: null,
  problem: null,
};

/** Of a mail that stays as it came although it was opened: its reader has it closed. */
export const notShown = (layer: LayerReport): LayerReport =>
  layer.kind === 'encrypted' && layer.outcome === 'opened' ? { ...layer, outcome: 'failed' } : layer;

/**
 * What the layers of a mail say together. The signature that counts is one over the whole mail by its sender, whatever
 * others there are; else one by the gateway of his domain; else the one that comes nearest to it.
 */
export function verdictOf(layers: readonly LayerReport[], left: readonly LeftClosed[] = []): Verdict {
  const signed = layers.filter((layer) => layer.kind === 'signed');
  const good = (['valid', 'gateway'] as const).find((outcome) =>
    signed.some((layer) => layer.outcome === outcome && layer.whole),
  );
  const green = good && signed.findLast((layer) => layer.outcome === good && layer.whole);
  // An intact signature around the encryption must not hide a bad one.
  const others = signed.filter((layer) => layer.problem !== 'around-encryption');
  const ofSender = others.findLast((layer) => layer.signer !== null && layer.problem !== 'address-mismatch');
  const result =
    green ?? others.findLast((layer) => layer.onBehalf) ?? ofSender ?? others.at(-1) ?? signed.at(-1);
  const encrypted = layers.filter((layer) => layer.kind === 'encrypted');
  const closed =
    encrypted.some((layer) => layer.outcome !== 'opened') || left.some(({ what }) => what === 'encrypted');
  return {
    layers,
    ...(left.length > 0 ? { left } : {}),
    signature: good ?? (result ? 'not-verified' : 'none'),
    encryption: closed ? 'not-opened' : encrypted.length === 0 ? 'none' : 'opened',
    signer: result?.signer ?? null,
    problem: green ? null : (result?.problem ?? (result ? 'part-only' : null)),
    ...(result?.onBehalf && !green ? { onBehalf: true } : {}),
    ...(result?.timeStamp && { timeStamp: result.timeStamp }),
  };
}

export interface WrittenIn {
  readonly place: 'portal' | 'webmail';
  /** Who had signed in. */
  readonly address: string;
}

/**
 * Whether a partner has written a mail in a browser, signed in: in the portal or in webmail. Such a mail came protected, so nothing of
 * it goes back in clear. Pure.
 * Only these two name a partner in a session; a device names how it has proved itself, too. Null: it came by SMTP.
 */
export function writtenIn({ listener, zone, authenticatedAs, provenBy }: SessionFacts): WrittenIn | null {
  if (zone !== 'outside' || authenticatedAs === null || provenBy !== undefined) return null;
  return listener === 'portal' || listener === 'webmail'
    ? { place: listener, address: authenticatedAs }
    : null;
}
