/**
 * What other processes may ask of the `fetch` process: octets from an address that a stranger may have chosen.
 *
 * Shape:  URL → body, undecoded and unverified; the caller checks every signature.
 * Units:  `timeoutMs` for the whole transfer, redirects included; `bytesMax` bytes of body, inclusive.
 * Errors: never rejects for the network's sake. `timeout` and `failed` mean that the server could not be asked, and may be tried
 *         again. `refused` (by the guard: scheme, private address) and `too-large` need an operator.
 */
export interface FetchFailure {
  readonly kind: 'timeout' | 'failed' | 'refused' | 'too-large';
  readonly detail: string;
  /** The host that the request names does not exist. */
  readonly isNoName?: true;
  /**
   * The system's or TLS's own word (`ECONNREFUSED`), or the number that a directory gave (RFC 4511, appendix A). Behind a proxy
   * also `EPROXY`, and `EUNRESOLVED` for a host that may not exist or may be down.
   */
  readonly code?: string;
  /** It happened inside a proxy's tunnel: an untrusted certificate may be the proxy's own. */
  readonly isProxied?: true;
  /** The HTTP status, if that is the failure. */
  readonly status?: number;
  /** From `Retry-After`, unchecked: cap it. */
  readonly retryAtMs?: number;
}

/** `ETag` and `Last-Modified` of a response, for a conditional request (RFC 9110 §13.1). */
interface Validators {
  readonly etag?: string | undefined;
  readonly lastModified?: string | undefined;
}

/**
 * Which redirects are followed. Every hop passes the address guard, and credentials never go to another origin.
 *
 * - `any`: also from HTTPS to HTTP, for content that is signed.
 * - `no-downgrade`, `same-origin`: any other redirect is `failed`.
 * - `moved`, `moved-same-origin`: the same two for a delivery, to which 302 and 303 are the final response.
 * - `none`: every redirect is the final response.
 */
export const REDIRECTS = [
  'any',
  'no-downgrade',
  'same-origin',
  'moved',
  'moved-same-origin',
  'none',
] as const;
export type Redirects = (typeof REDIRECTS)[number];

export type FetchResult =
  | {
      readonly kind: 'ok';
      readonly bytes: Uint8Array;
      readonly mediaType: string;
      /** To send with the next `get` of this URL. */
      readonly validators?: Validators;
      /** Status 304, only for a request with validators: the caller's copy is current, and `bytes` is empty. */
      readonly notModified?: true;
    }
  | FetchFailure;

/** Any status is `ok`. Header names in lower case. */
export type ExchangeResult =
  | {
      readonly kind: 'ok';
      readonly status: number;
      readonly headers: Readonly<Record<string, readonly string[]>>;
      readonly bytes: Uint8Array;
      /** From `Retry-After`, unchecked: cap it. */
      readonly retryAtMs?: number;
    }
  | FetchFailure;

interface Limits {
  /** At most an hour. */
  readonly timeoutMs: number;
  /** How long the server may send nothing. Absent: 30 seconds for HTTP, no limit for LDAP. */
  readonly silenceMs?: number | undefined;
  readonly bytesMax: number;
}

interface UrlRequest extends Limits {
  readonly url: string;
  /** Absent: `any` for `get`, `moved` for `post`, `no-downgrade` for `exchange`. */
  readonly redirects?: Redirects | undefined;
  /** PEM: the CAs that an HTTPS server's certificate must be from, instead of the built-in ones. */
  readonly trust?: string | undefined;
  /** PEM: without `trust`, CAs that count in addition to the built-in ones. */
  readonly alsoTrust?: string | undefined;
}

export interface GetRequest extends UrlRequest {
  /** Of the copy that the caller has; LDAP ignores them. */
  readonly validators?: Validators | undefined;
}

export interface PostRequest extends UrlRequest {
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export interface ExchangeRequest extends UrlRequest {
  readonly method: 'GET' | 'HEAD' | 'POST';
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | undefined;
  /** As for `post`: after 429 or 503, requests to this URL fail at once until `Retry-After`. */
  readonly holdsOff?: boolean | undefined;
  /** PEM: a client certificate and its key. */
  readonly identity?: { readonly certificate: string; readonly key: string } | undefined;
}

export interface DirectoryServer extends Limits {
  /** `ldap://host:port` or `ldaps://host:port`. */
  readonly server: string;
  readonly startTls?: boolean;
  /** PEM; whom the server's certificate must be from, instead of the built-in authorities. */
  readonly trust?: string | undefined;
  /** Absent: anonymous. */
  readonly user?: { readonly dn: string; readonly password: string } | undefined;
}

export interface DirectorySearch extends DirectoryServer {
  readonly base: string;
  readonly scope: 'base' | 'one' | 'sub';
  /** RFC 4515; whoever puts a text into it escapes it. */
  readonly filter: string;
  readonly attributes: readonly string[];
  /** More is left out; of all pages together, refused. */
  readonly entriesMax: number;
  /** Asked for page by page: what a directory gives at once is often some thousand entries. */
  readonly inPages?: boolean;
  /** `host` or `host:port` of other servers that are asked, too, where this one refers to them; they get the same sign-in. */
  readonly follow?: readonly string[];
}

export interface DirectoryEntry {
  readonly dn: string;
  /** By the name of the attribute in lower case, without options as `;binary`. */
  readonly attributes: Readonly<Record<string, readonly Uint8Array[]>>;
}

export type DirectoryResult =
  | {
      readonly kind: 'ok';
      readonly entries: readonly DirectoryEntry[];
      /** Other servers that it refers to for more, and that `follow` does not name. */
      readonly notAsked?: readonly string[];
    }
  | FetchFailure;

/** Values that go and come; all others stay. */
export interface DirectoryChange {
  readonly dn: string;
  readonly values: readonly {
    readonly attribute: string;
    readonly add: readonly Uint8Array[];
    readonly remove: readonly Uint8Array[];
  }[];
}

export interface DirectoryChanges extends DirectoryServer {
  readonly changes: readonly DirectoryChange[];
}

export type DirectoryChangeResult =
  /** `refused`: entries that the server did not let us change, and why; all others are changed. */
  | { readonly kind: 'ok'; readonly refused: readonly { readonly dn: string; readonly detail: string }[] }
  | FetchFailure;

export type DnsResult =
  | {
      readonly kind: 'ok';
      /** The resolver has validated the answer by DNSSEC, also one without records. */
      readonly validated: boolean;
      /** RDATA of the records of the type that was asked for; of a TXT record its text. */
      readonly records: readonly Uint8Array[];
    }
  | FetchFailure;

export type RecordType = 'A' | 'AAAA' | 'MX' | 'TXT' | 'PTR' | 'CNAME';

export type RecordsResult =
  /** As `dns.resolve` of Node gives them for the type. */
  | { readonly kind: 'ok'; readonly records: readonly unknown[] }
  /** There is no such name, or it has no record of this type. */
  | { readonly kind: 'none'; readonly code: 'ENOTFOUND' | 'ENODATA' }
  | FetchFailure;

export type SecureType = 'MX' | 'A' | 'AAAA' | 'TLSA' | 'CNAME' | 'TXT';

export interface SecureAnswer {
  /** As `node:dns` gives them; TLSA and CNAME as they stand in the packet. */
  readonly records: readonly unknown[];
  /** Every record on the way is signed, also the word that there is none. */
  readonly isSecure: boolean;
  /** The name that the records belong to, behind all aliases. */
  readonly owner: string;
}

export type SecureResult = ({ readonly kind: 'ok' } & SecureAnswer) | FetchFailure;

export interface FetchPort {
  /** By http, https, ldap and ldaps (RFC 4516: the first value of the first attribute that the address names). */
  get(request: GetRequest): Promise<FetchResult>;
  /** Delivers a body; any 2xx is `ok`. After 429 or 503, requests to this URL fail at once until `Retry-After`, an hour at most. */
  post(request: PostRequest): Promise<FetchResult>;
  /** For protocols on top of HTTP. */
  exchange(request: ExchangeRequest): Promise<ExchangeResult>;
  searchDirectory(request: DirectorySearch): Promise<DirectoryResult>;
  /** By TLS only. */
  changeDirectory(request: DirectoryChanges): Promise<DirectoryChangeResult>;
  /** `type`: its number (RFC 1035 §3.2.2). Asks the resolver of the settings; where none is set, text alone, the system's. */
  askDns(request: { name: string; type: number; timeoutMs: number }): Promise<DnsResult>;
  /** Whether or not the answer was validated; it may be a minute old, unless a fresh one is wanted. */
  dnsRecords(request: {
    name: string;
    type: RecordType;
    timeoutMs: number;
    fresh?: boolean;
  }): Promise<RecordsResult>;
  /** As `send` looks things up for the way to a mail server; by the system's resolver, where none validates, nothing is secure. */
  secureRecords(request: { name: string; type: SecureType }): Promise<SecureResult>;
}
