/** Our own certification authorities for the management: what there is, and what is made below the root. */
import type { AuthorityPurpose } from '#domain/pki/certificates/authority.ts';

export interface AuthorityRow {
  readonly authorityId: string;
  /** `smime/<sha256 hex>` of its certificate. */
  readonly certificate: string;
  /** Its common name. */
  readonly name: string;
  /** Common name of who issued it; its own for a root. */
  readonly issuer: string;
  readonly purpose: AuthorityPurpose | 'root';
  /** What it issues now. */
  readonly issues: readonly AuthorityPurpose[];
  readonly notAfterMs: number;
  readonly revoked: boolean;
  /** `away`: its private key lies in a safe. */
  readonly key: 'here' | 'away';
  /** Certificates by it that are good today. */
  readonly inUse: number;
  readonly listUrl: string;
  readonly list: { readonly number: number; readonly nextUpdateMs: number; readonly lines: number } | null;
}

/** It vouched for signed mail, and is neither trusted nor refused. */
export interface UndecidedAuthority {
  /** `smime/<sha256 hex>` of its certificate. */
  readonly id: string;
  readonly name: string;
  /** Its own name for a root. */
  readonly issuer: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Of some who signed with certificates by it, the latest first. */
  readonly addresses: readonly string[];
  readonly mails: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

export interface KeyFileRequest {
  readonly p12: Uint8Array;
  readonly password: string;
}

export interface WaitingRequest {
  readonly authorityId: string;
  /** PKCS#10 in PEM. */
  readonly pem: string;
}
