/** The user directory in the admin API: imported lists, user lookups and seats. */

import type { ListKind } from '#domain/users/user-list.ts';
import type { ServerRequest } from './read-server.ts';
import type { LineProblem } from './table-layout.ts';

export interface ImportedListRow {
  readonly name: string;
  readonly kind: ListKind;
  /** Number of users or group members. */
  readonly size: number;
  /** The time of the last import that changed something. */
  readonly atMs: number;
  readonly by: string;
}

/** A count, with the first few items as a sample. */
export interface Sampled<T> {
  readonly count: number;
  readonly first: readonly T[];
}

export const PREVIEW_ROWS = 20; // Enough for a preview.

export const sample = <T>(items: readonly T[]): Sampled<T> => ({
  count: items.length,
  first: items.slice(0, PREVIEW_ROWS),
});

/** What an import would change, or has changed. */
export interface ImportPreview {
  readonly list: string;
  readonly kind: ListKind;
  /** The size of the whole list before the import; `size` is the size after it. */
  readonly sizeBefore: number;
  readonly size: number;
  readonly added: Sampled<string>;
  /** `what` describes the change, such as `department: HR → Sales`. */
  readonly changed: Sampled<{ readonly name: string; readonly what: string }>;
  /** Entries that are removed. */
  readonly gone: Sampled<string>;
  /** Entries that are removed, or lose a group or attribute without a replacement. */
  readonly losing: Sampled<string>;
  /**
   * Whether an operator must confirm: more than 10% of entries lose something, or a published rule (possibly one that
   * encrypts) would no longer match anyone.
   */
  readonly mustConfirm: boolean;
  readonly attributes: readonly string[];
  /** The headers of ignored columns. */
  readonly leftOut: readonly string[];
  readonly encoding: string;
  /** Non-ASCII text from the file, for checking the assumed encoding. Null if the encoding is known or there is no such text. */
  readonly sample: string | null;
  readonly problems: Sampled<LineProblem>;
  /** Number of rows without an email address. */
  readonly withoutAddress: number;
  /** Conditions of published rules that match someone now but nobody after the import. */
  readonly idleRules: readonly string[];
  /** Cycles of nested groups. */
  readonly circles: readonly (readonly string[])[];
}

/** The bind user needs write access to `userCertificate`. */
export interface CertificatesRequest
  extends Pick<ServerRequest, 'server' | 'startTls' | 'authority' | 'user' | 'base' | 'filter'> {
  /** Also write to `userSMIMECertificate`, which Outlook checks first. */
  readonly alsoSmime: boolean;
}

/** The users whose entries would be or were changed. */
export interface CertificatesPreview {
  readonly added: Sampled<string>;
  /** Entries from which our expired or revoked certificates are removed. */
  readonly removed: Sampled<string>;
  /** Users who have a certificate but no directory entry. */
  readonly absent: Sampled<string>;
  /** Users for whom Outlook prefers another certificate in `userSMIMECertificate`. */
  readonly hidden: Sampled<string>;
  /** Changes that the server rejected, with the reason. */
  readonly refused: Sampled<string>;
}
