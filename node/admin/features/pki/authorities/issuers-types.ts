/** Authorities of others that issue our people's certificates by themselves, for the management. */
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { IssuerEnd } from '#node/pki/ca/external-enrolment.ts';

export interface IssuerRow extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'> {
  readonly user: string | null;
  /** With ACME: the mail address that the authority has of the gateway. */
  readonly contact: string | null;
  /** With EST: when the certificate ends that the gateway shows in TLS; null: it shows none. */
  readonly identityUntilMs: number | null;
  /** People with a certificate by it that is good today. */
  readonly issued: number;
  /** People who wait for one. */
  readonly waiting: number;
  /** Whom it refused, and what keeps it from answering; some of them. */
  readonly problems: readonly { readonly address: string; readonly why: string }[];
  /** How many `problems` does not name; absent: none. */
  readonly moreProblems?: number;
}

export interface IssuerChange extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'> {
  /** Null: none. */
  readonly user: string | null;
  /** Absent: the one that this user has at this server already. */
  readonly password?: string | undefined;
  /** With ACME only. Null: none. */
  readonly contact: string | null;
  /** With EST only: certificate and private key (PEM) to show in TLS. Absent: what this server has been shown already. */
  readonly identity?: string | null | undefined;
}

export type IssuerOutcome = Exclude<IssuerEnd, { kind: 'not-possible' }>;

export interface IssuersService {
  list(): Promise<readonly IssuerRow[]>;
  set(request: IssuerChange, by: Actor): Promise<void>;
  remove(request: { domain: string }, by: Actor): Promise<void>;
  /** Asks for a person's certificate now, and puts it to use. */
  request(request: { address: string }, by: Actor): Promise<IssuerOutcome>;
}
