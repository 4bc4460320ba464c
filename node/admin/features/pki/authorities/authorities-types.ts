/** Our own certification authorities for the management: what there is, and what is made below the root. */
import type { AuthorityPurpose } from '#domain/pki/certificates/authority.ts';
import type { ExportedFile } from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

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

export interface AuthoritiesService {
  /** The root first. */
  list(): Promise<readonly AuthorityRow[]>;
  /**
   * Makes the next authority below the root; it issues from now on, and the first time one for the other purpose comes
   * along. Gives the ids. `conflict` when another gateway does so at the same time.
   */
  createIssuing(request: { purpose: AuthorityPurpose }, by: Actor): Promise<readonly string[]>;
  /** The root's private key as a PKCS#12 file; it stays here. Two persons may have to agree. */
  saveKey(request: { password: string }, by: Actor): Promise<ExportedFile>;
  /** Destroys the root's private key on all gateways. The file has to hold it. */
  removeKey(request: KeyFileRequest, by: Actor): Promise<void>;
  /** The key is in the memory of this gateway until the time that is given. */
  lendKey(request: KeyFileRequest, by: Actor): Promise<{ readonly untilMs: number }>;
  /** As this gateway has seen them with mail; the latest first. */
  undecided(): Promise<readonly UndecidedAuthority[]>;
  /** `id` may be shortened. What is refused vouches for nobody, whoever stands above it. */
  decide(request: { id: string; trust: 'trusted' | 'distrusted' }, by: Actor): Promise<void>;
  /** A request (PKCS#10, PEM) for a person's certificate by another authority; its answer is imported. */
  requestForPerson(request: { address: string }, by: Actor): Promise<{ readonly pem: string }>;
  /** Requests for authorities below somebody else's root that wait for an answer. */
  requests(): Promise<readonly WaitingRequest[]>;
  requestAuthority(by: Actor): Promise<WaitingRequest>;
  dropRequest(request: { authorityId: string }, by: Actor): Promise<void>;
  /** The certificate that somebody else signed, with those above it: PEM, DER or P7B. */
  installAuthority(request: { bytes: Uint8Array }, by: Actor): Promise<{ readonly authorityId: string }>;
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
