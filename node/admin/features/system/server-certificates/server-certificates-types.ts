/** What the admin server asks about the certificates that this machine's own TLS servers show. */

/** By their sections in `sealgate.yaml`. */
export const SERVERS = ['web', 'portal', 'webmail', 'publish', 'receive'] as const;
export type ServerName = (typeof SERVERS)[number];

export interface ShownCertificate {
  readonly names: readonly string[];
  readonly issuer: string;
  readonly notAfterMs: number;
  readonly sha256: string;
  /** Certificates of authorities that are sent along. */
  readonly intermediates: number;
}

export interface AcmeRow {
  readonly directory: string;
  readonly names: readonly string[];
  readonly contact: string | null;
  readonly challengePort: number;
  /** When it is ordered next; not in the future: it is under way. */
  readonly dueAtMs: number;
  readonly isUnderWay: boolean;
  /** Why the last order failed; empty when it did not. */
  readonly problem: string;
}

export interface ServerRow {
  readonly server: ServerName;
  /** `files`: those that `sealgate.yaml` names, which somebody else renews. */
  readonly source: 'none' | 'own-ca' | 'files' | 'uploaded' | 'acme';
  /** Null: there is none, or it cannot be read. */
  readonly certificate: ShownCertificate | null;
  readonly mayUseOwnAuthority: boolean;
  readonly acme: AcmeRow | null;
}

export interface UploadRequest {
  readonly server: ServerName;
  /** Certificate, chain and key in any number of files. Without a key, the one in use stays. */
  readonly files: readonly { readonly base64: string }[];
  readonly password: string;
  /** It is taken although it is for none of the names that the server had. */
  readonly otherName: boolean;
}

export interface AcmeRequest {
  readonly server: ServerName;
  readonly directory: string;
  readonly names: readonly string[];
  readonly contact: string | null;
  /** Where the authority's question to port 80 arrives; no address: at all of this machine. */
  readonly challengePort: number;
  readonly challengeAddress: string | null;
  /** Whom the certificate of the directory's server is from, instead of the built-in authorities. */
  readonly trusted: { readonly base64: string } | null;
  /** External account binding (RFC 8555 §7.3.4). */
  readonly account: { readonly id: string; readonly key: string } | null;
}

/** `restarts`: the admin page is restarted in a moment, and speaks HTTPS from then on where it is the server. */
export interface Installed {
  readonly restarts: boolean;
}
