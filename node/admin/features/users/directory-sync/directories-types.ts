/** Synchronised directories in the admin API: configuration, test, preview and sync. */
import type { DirectoryCondition, DirectorySettings, HaltReason } from '#domain/users/directories.ts';
import type {
  CertificatesPreview,
  ImportPreview,
  Sampled,
} from '#node/admin/features/users/directory/directory-types.ts';

export interface DirectoryRow {
  /** The bind password and the secret are omitted. */
  readonly settings: DirectorySettings;
  /** False until an operator has previewed and applied the first sync (`sync` with `confirmed`). */
  readonly isStarted: boolean;
  /** `well` (healthy); `silent` (unreachable), with time and cause; or `halted` until an operator reviews the changes. */
  readonly condition: DirectoryCondition;
  /** Whether it has been unreachable for longer than the configured limit. */
  readonly isStale: boolean;
  /** Number of seats that this directory manages. */
  readonly seats: number;
  /** When this gateway last read it since starting. In a cluster, only one gateway reads it. */
  readonly readAtMs: number | null;
}

/** The result of testing a server. Each value has its own remedy. */
export type ServerFinding =
  | 'well' // The test succeeded.
  | 'no-such-name' // The host name does not resolve.
  | 'not-allowed' // A private address that is not in `fetch.allowPrivate`.
  | 'no-connection'
  | 'certificate'
  | 'sign-in'
  | 'base' // The base DN is invalid or does not exist.
  | 'nobody' // No user matches the filter.
  | 'secret-expired' // This and the next two occur only with a cloud directory.
  | 'permission'
  | 'throttled'
  | 'other';

export interface ServerTest {
  readonly server: string;
  readonly finding: ServerFinding;
  /** The original error text; empty on success. */
  readonly detail: string;
}

export interface DirectoryTest {
  /** All servers, including those after the first one that responds. */
  readonly servers: readonly ServerTest[];
  /** A sample of users from the first working server. `isDisabled` refers to the account. */
  readonly people: readonly { readonly address: string; readonly isDisabled: boolean }[];
  readonly groups: readonly string[];
  /** Referrals to other servers that are not followed (see `follow`). */
  readonly notAsked: readonly string[];
}

export interface SeatsPreview {
  /** Number of users who have or will get a seat from this directory. */
  readonly size: number;
  /** Users who get a seat. */
  readonly given: Sampled<string>;
  /** Users who have left the directory or their groups, or whose accounts are disabled. */
  readonly retired: Sampled<string>;
  readonly renamed: Sampled<{ readonly from: string; readonly to: string }>;
  /** Users in a seat group whom an operator added or removed manually, which takes precedence. */
  readonly operators: Sampled<string>;
  /** Number of users outside our mail domains. */
  readonly strangers: number;
  /** Seat groups without members, whose names may be misspelt. */
  readonly emptyGroups: readonly string[];
}

/** `other-address`: it contains none of the user's addresses, or its key is known to belong to someone else. */
export type CertificateSkipReason =
  | 'other-address'
  | 'shared-address' // Another entry has the same primary address and one that this entry lacks.
  | 'no-encryption'
  | 'expired'
  | 'distrusted'
  | 'weak-key'
  | 'unreadable';

/** A certificate in a user's entry that is not used. */
export interface SkippedCertificate {
  readonly address: string;
  /** The reason it is skipped. */
  readonly why: CertificateSkipReason;
}

/** Certificates of users' own mail clients. The gateway's certificates are not counted. */
export interface ClientCertificatesPreview {
  /** Number of users who have one after the sync. */
  readonly size: number;
  /** Users whose certificates are new or changed. */
  readonly taken: Sampled<string>;
  /** Users who no longer have one. */
  readonly gone: Sampled<string>;
  /** Certificates that are skipped. */
  readonly passedOver: Sampled<SkippedCertificate>;
}

/** Something in the directory that rules or seats cannot follow. */
export interface SyncWarning {
  /**
   * `dynamic-groups`, `hidden-groups`: the directory does not list their members. `same-name`: several groups have this name and
   * are treated as one. `unknown-mailboxes`: disabled accounts that may be shared mailboxes; their seats stay as they are.
   * `other-domains`: groups with members in a domain that was not read.
   */
  readonly kind: 'dynamic-groups' | 'hidden-groups' | 'other-domains' | 'same-name' | 'unknown-mailboxes';
  readonly names: Sampled<string>;
}

/** What a sync would change, or has changed. */
export interface SyncPreview {
  readonly name: string;
  readonly isStarted: boolean;
  /** The changes to the user list. */
  readonly people: ImportPreview;
  /** Null if there are no groups. */
  readonly groups: ImportPreview | null;
  /** Null if the directory does not manage seats. */
  readonly seats: SeatsPreview | null;
  /** Null if client certificates are not read and none were read before. */
  readonly certificates: ClientCertificatesPreview | null;
  /** The gateway's certificates in the directory; null if publishing is off. */
  readonly published: CertificatesPreview | null;
  /** Referrals to other servers that are not followed. */
  readonly notAsked: readonly string[];
  readonly warnings: readonly SyncWarning[];
  /** If not empty, the sync needs an operator's confirmation. */
  readonly halts: readonly HaltReason[];
}
