/** TLS on the way out, for the management: what a domain demands, and how the connections of the last days went. */

/**
 * `proven`: encrypted, and only to the right server. `named`: to a server with a valid certificate, whose name DNS gives
 * without a signature. `encrypted`: to whoever answers. `offered`: encrypted where the server offers it.
 */
export type WaySafety = 'proven' | 'named' | 'encrypted' | 'offered' | 'clear' | 'closed';

export interface HostWay {
  readonly host: string;
  readonly safety: WaySafety;
  /** By what; empty: by nothing of the domain's. */
  readonly by: 'dane' | 'mta-sts' | '';
  /** TLSA records, as zone files write them. */
  readonly tlsa: readonly string[];
  /** Why nothing can go there now; empty: it can. */
  readonly problem: string;
}

export interface WayCheck {
  readonly domain: string;
  /** The worst of what mail may meet. */
  readonly safety: WaySafety;
  /** Why there is no server to go to; empty: there is one. */
  readonly problem: string;
  /** The mailer table sends it there, whatever the domain says; null: DNS decides. */
  readonly route: { readonly host: string; readonly port: number; readonly level: string } | null;
  readonly hosts: readonly HostWay[];
  readonly mtaSts: { readonly mode: string; readonly mx: readonly string[]; readonly days: number } | null;
  /** DNSSEC protects the way from the domain to its servers; null: no resolver validates here, so that DANE is off. */
  readonly isSigned: boolean | null;
  /** Where the domain wants reports on TLS. */
  readonly reports: readonly string[];
}

/** Of one domain, over the days asked for. */
export interface WayResults {
  readonly domain: string;
  readonly succeeded: number;
  readonly failed: number;
  /** What protected it: `tlsa`, `sts`; none: nothing did. */
  readonly policies: readonly string[];
  readonly faults: readonly {
    readonly type: string;
    readonly host: string;
    readonly code: string;
    readonly sessions: number;
  }[];
}

export interface WayStatistics {
  readonly days: readonly string[];
  readonly succeeded: number;
  readonly failed: number;
  /** Domains with failures first, then those with most connections. */
  readonly domains: readonly WayResults[];
  /** There are more domains than these. */
  readonly isCut: boolean;
  /** Reports go out to those who ask for them. */
  readonly reports: boolean;
}

/** What others say of TLS with the servers of one of our domains. */
export interface ReportedWay extends Omit<WayResults, 'policies'> {
  /** Who has reported. */
  readonly by: readonly string[];
  /** Some of the reports had no signature that was checked. */
  readonly isUnproven: boolean;
}
