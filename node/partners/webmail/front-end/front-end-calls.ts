/**
 * What the process for browsers may ask of the webmail server. Accounts and networks are named by digests that it makes, and a password
 * goes to the session that opens: the webmail server itself sees nothing that is readable.
 */
import type { Language } from '#domain/kernel/language.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';

/** Of a session whose password has not been looked at yet. */
export interface SessionHandle {
  readonly kind: 'begun';
  readonly id: string;
  /** Unix socket of its process. */
  readonly socket: string;
  /** Said with each request to it. */
  readonly key: string;
}

export interface FrontEndConfig {
  readonly address: string;
  readonly port: number;
  /** PEM; null: plain HTTP. */
  readonly certificate: { readonly cert: string; readonly key: string } | null;
  readonly behindTls: boolean;
  readonly trustedProxies: readonly string[];
}

export interface FrontEndCalls {
  start(params: Record<never, never>): FrontEndConfig;
  /** Null: no gateway has been here yet. */
  shared(params: Record<never, never>): Pick<SharedSettings, 'looks' | 'nameKey'> | null;
  /** An account that does not exist begins as well, and opens with no password. */
  begin(params: {
    readonly mailbox: string;
    readonly network: string;
  }): Promise<
    | SessionHandle
    | { readonly kind: 'wait'; readonly waitMs: number }
    | { readonly kind: 'busy' }
    | { readonly kind: 'notReady' }
  >;
  /** `browser`: digest of its cookie. Asked each time: another process for browsers may have let it in. Null: it has ended. */
  session(params: { readonly browser: string }): SessionHandle | null;
  /** The password was right, and the browser has a cookie. `before`: the one that it had, whose session ends; or empty. */
  entered(params: { readonly id: string; readonly browser: string; readonly before: string }): void;
  /** The partner has chosen it. */
  language(params: { readonly id: string; readonly language: Language }): void;
}
