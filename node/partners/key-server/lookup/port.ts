/**
 * The queries available to the `publish` process: the public keys for one exact address or key ID. Nothing here lists
 * users or changes anything.
 *
 * Served by `web`, which already has the read models and is not in the mail path. A null result does not reveal whether
 * the user is unknown or merely unpublished.
 */

import type { Language } from '#domain/kernel/language.ts';
import type { Branding } from '#node/partners/page-kit/branding.ts';

/** An OpenPGP key as strangers get it. */
export interface PublishedKey {
  /** Hex, lower case: primary key first, then the subkeys. */
  readonly fingerprints: readonly string[];
  /** Only those with an address that is published with this key. */
  readonly userIds: readonly string[];
  /** RFC 9580 §9.1 */
  readonly algorithm: number;
  /** Null where the algorithm has one size only. */
  readonly bits: number | null;
  readonly createdAtMs: number;
  /** Null = never. */
  readonly expiresAtMs: number | null;
  readonly revoked: boolean;
  /** Binary transferable public key, with the user ids above and no others. */
  readonly publicKey: Uint8Array;
}

export interface PublishedCertificate {
  readonly der: Uint8Array;
  /** Its issuers without the root, DER. */
  readonly chain: readonly Uint8Array[];
}

export interface PublishedPerson {
  readonly address: string;
  /** Empty = none. */
  readonly name: string;
  /** The one to encrypt to first, then the one that the person signs with, where that is another one. */
  readonly certificates: readonly PublishedCertificate[];
  readonly openPgp: PublishedKey | null;
}

/** A file that stands at an address in certificates (RFC 5280 §4.2.1.13, §4.2.2.1). */
export interface Publication {
  /** Of its URLs. */
  readonly paths: readonly string[];
  readonly mediaType: string;
  readonly bytes: Uint8Array;
  /** 0 = it never changes. */
  readonly modifiedMs: number;
  /** End of its use. */
  readonly untilMs: number;
}

export interface PublishedAuthority {
  readonly name: string;
  /** Self-signed, and neither revoked nor ended: who trusts it trusts all certificates of ours. */
  readonly isAnchor: boolean;
  readonly certificate: Publication;
  /** Null: there is no revocation list yet. */
  readonly list: Publication | null;
}

export interface PublishedAuthorities {
  /** Another one after each change. */
  readonly revision: number;
  readonly authorities: readonly PublishedAuthority[];
}

export interface PublicKeysPort {
  /** `address`: as somebody wrote it; what the strict parser refuses has no keys. */
  ofAddress(request: { address: string }): Promise<PublishedPerson | null>;
  /** By the name in a Web Key Directory (draft-koch-openpgp-webkey-service §3.1). */
  ofWebKeyName(request: { domain: string; name: string }): Promise<PublishedPerson | null>;
  /** By a whole fingerprint or key id (16 digits) of the key or of one of its subkeys, hex, lower case. Revoked keys, too. */
  ofKey(request: { id: string }): Promise<PublishedKey | null>;
  /** Whether people of this mail domain are published. */
  isPublished(request: { domain: string }): Promise<boolean>;
  /** Of pages at this host name: the look of the published mail domain that it belongs to; null = of none. */
  branding(request: { host: string; language: Language }): Promise<Branding | null>;
  /** Our own authorities with their lists; null when they are those of the revision `known`. */
  authorities(request: { known: number | null }): Promise<PublishedAuthorities | null>;
}
