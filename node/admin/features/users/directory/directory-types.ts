/** The directory of people for the admin server: lists that are imported, what they say of somebody, and seats. */

import type { ListKind } from '#domain/users/people-list.ts';
import type { LineProblem } from './parse-table.ts';
import type { ListFile } from './read-list.ts';
import type { ServerRequest } from './read-server.ts';

export interface ImportedListRow {
  readonly name: string;
  readonly kind: ListKind;
  /** People, or members of groups. */
  readonly size: number;
  /** Of the last import that changed something. */
  readonly atMs: number;
  readonly by: string;
}

export interface ImportRequest extends ListFile {
  /** Empty: `people` or `groups`, as the file is. */
  readonly list: string;
  /** Who is not in the file stays in the list. */
  readonly isPartial: boolean;
}

/** The first of them, for an operator to look at. */
export interface Some<T> {
  readonly count: number;
  readonly first: readonly T[];
}

/** What an import would change, or has changed. */
export interface ImportPreview {
  readonly list: string;
  readonly kind: ListKind;
  /** In the whole list, before and afterwards. */
  readonly sizeBefore: number;
  readonly size: number;
  readonly added: Some<string>;
  /** `what`: `department: HR → Sales`. */
  readonly changed: Some<{ readonly name: string; readonly what: string }>;
  readonly gone: Some<string>;
  /** Who is gone, or loses a group or an attribute and gets none instead. */
  readonly losing: Some<string>;
  /**
   * More than one in ten lose something, or nobody meets a rule in force any more, which may be the one that encrypts: an
   * operator has to say that this is right.
   */
  readonly mustConfirm: boolean;
  readonly attributes: readonly string[];
  readonly leftOut: readonly string[];
  readonly encoding: string;
  /** A text of the file with letters that another encoding would spoil; null: the file tells its encoding, or has none. */
  readonly sample: string | null;
  readonly problems: Some<LineProblem>;
  readonly withoutAddress: number;
  /** What rules in force ask about, and nobody has after the import, though somebody has it now. */
  readonly idleRules: readonly string[];
  /** Groups that are in themselves by way of others. */
  readonly circles: readonly (readonly string[])[];
}

/** By a user who may write `userCertificate`. */
export interface CertificatesRequest
  extends Pick<ServerRequest, 'server' | 'startTls' | 'authority' | 'user' | 'base' | 'filter'> {
  /** Also to `userSMIMECertificate`, which Outlook looks at first. */
  readonly alsoSmime: boolean;
}

/** Whose entries would be changed, or were. */
export interface CertificatesPreview {
  readonly added: Some<string>;
  /** Ours that have ended or are revoked. */
  readonly removed: Some<string>;
  /** People with a certificate, and without an entry. */
  readonly absent: Some<string>;
  /** Another certificate in `userSMIMECertificate` counts for Outlook. */
  readonly hidden: Some<string>;
  /** What the server did not allow, and why. */
  readonly refused: Some<string>;
}
