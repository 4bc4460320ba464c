/** What the management may do about DKIM keys and the checks of mail from outside; errors as in `admin-request.ts`. */
import type { DkimKeys } from '#domain/mail/dkim/dkim-keys.ts';
import type { PublishedKey } from '#domain/mail/dkim/dkim-record.ts';
import type { MailChecks } from '#domain/mail/dkim/mail-checks.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

/** A TXT record to publish. */
export interface DkimRecord {
  /** Whole, without a dot at its end. */
  readonly name: string;
  readonly text: string;
  /** The same as a line of a zone file. */
  readonly zoneLine: string;
}

export interface DkimKeysRow extends Pick<DkimKeys, 'name' | 'status'> {
  readonly sinceMs: number;
  readonly records: readonly DkimRecord[];
  /** Of former keys: until then their records have to stay, since mails are under way; null: as long as they sign. */
  readonly recordsUntilMs: number | null;
}

export interface DkimState {
  readonly domains: readonly { readonly domain: string; readonly keys: readonly DkimKeysRow[] }[];
  readonly checks: MailChecks;
  /** Names of those for mail from outside. */
  readonly listeners: readonly string[];
  /** Under which the own mail server finds the results (authserv-id, RFC 8601). */
  readonly resultsName: string;
}

export interface FoundRecord {
  readonly name: string;
  /** `unknown`: DNS does not answer. */
  readonly found: PublishedKey | 'unknown';
}

export interface DkimService {
  state(): Promise<DkimState>;
  /** New keys, which do not sign yet. Gives what is to be published. */
  make(request: { domain: string }, by: Actor): Promise<DkimKeysRow>;
  /** Asks DNS for the records of these keys. */
  look(request: { domain: string; name: string }): Promise<readonly FoundRecord[]>;
  /** From now on they sign, if DNS has their records. `unchecked`: where the gateway sees another DNS than the Internet does. */
  use(request: { domain: string; name: string; unchecked?: boolean | undefined }, by: Actor): Promise<void>;
  stop(request: { domain: string }, by: Actor): Promise<void>;
  /** Gives what is to be published instead. */
  revoke(request: { domain: string; name: string }, by: Actor): Promise<DkimKeysRow>;
  chooseChecks(request: MailChecks, by: Actor): Promise<void>;
}
