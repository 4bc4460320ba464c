/** Directories that the gateway reads by itself, for the admin server: set, tried, looked at, and read now. */
import type { DirectoryCondition, DirectorySettings, HaltReason } from '#domain/users/directories.ts';
import type {
  CertificatesPreview,
  ImportPreview,
  Some,
} from '#node/admin/features/users/directory/directory-types.ts';

export interface DirectoryRow {
  /** The password of its user is left out. */
  readonly settings: DirectorySettings;
  /** False: an operator has to look at what it changes, and let it (`sync` with `confirmed`). */
  readonly isStarted: boolean;
  /** `well`, `silent` since when and why, or `halted` until an operator has looked at it. */
  readonly condition: DirectoryCondition;
  /** Unreachable for longer than the configured limit. */
  readonly isStale: boolean;
  /** People with a seat that the directory answers for. */
  readonly seats: number;
  /** Read last, by this gateway since it was started; of a cluster only one reads. */
  readonly readAtMs: number | null;
}

/** How far a server was reached: each of these has its own next step. */
export type ServerFinding =
  | 'well'
  | 'no-such-name'
  | 'not-allowed' // a private address that `fetch.allowPrivate` does not have
  | 'no-connection'
  | 'certificate'
  | 'sign-in'
  | 'base'
  | 'nobody'
  | 'other';

export interface ServerTest {
  readonly server: string;
  readonly finding: ServerFinding;
  /** In the words of who refused it; empty when all is well. */
  readonly detail: string;
}

export interface DirectoryTest {
  /** All of them, also behind the first one that answers. */
  readonly servers: readonly ServerTest[];
  /** Some of them, of the first server where all is well; `isDisabled`: the account is. */
  readonly people: readonly { readonly address: string; readonly isDisabled: boolean }[];
  readonly groups: readonly string[];
  /** Other servers that it refers to for more people, and that are not asked (`follow`). */
  readonly notAsked: readonly string[];
}

export interface SeatsPreview {
  /** Who has or gets a seat by the directory. */
  readonly size: number;
  readonly given: Some<string>;
  /** They have left, or their groups, or their accounts are disabled. */
  readonly retired: Some<string>;
  readonly renamed: Some<{ readonly from: string; readonly to: string }>;
  /** In a group with seats, but added or removed by an operator, whose word counts. */
  readonly operators: Some<string>;
  /** In none of our mail domains. */
  readonly strangers: number;
  /** Groups with seats that nobody is in: they may be written in another way. */
  readonly emptyGroups: readonly string[];
}

/** `other-address`: it names none of the person's own, or its key is known as somebody else's. */
export type WhyPassedOver =
  | 'other-address'
  | 'shared-address' // another entry has the same main address, and one that this entry lacks
  | 'no-encryption'
  | 'expired'
  | 'distrusted'
  | 'weak-key'
  | 'unreadable';

/** A certificate in the entry of this person that is not used. */
export interface PassedOver {
  readonly address: string;
  readonly why: WhyPassedOver;
}

/** Certificates of people's own mail programs; those of the gateway are in no count. */
export interface ClientCertificatesPreview {
  /** People who have one afterwards. */
  readonly size: number;
  /** Who gets a first one, or others than before. */
  readonly taken: Some<string>;
  /** Who has none any more. */
  readonly gone: Some<string>;
  readonly passedOver: Some<PassedOver>;
}

/** What reading the directory would change now, or has changed. */
export interface SyncPreview {
  readonly name: string;
  readonly isStarted: boolean;
  readonly people: ImportPreview;
  /** Null: there are no groups. */
  readonly groups: ImportPreview | null;
  /** Null: the directory gives no seats. */
  readonly seats: SeatsPreview | null;
  /** Null: none are read, and none were. */
  readonly certificates: ClientCertificatesPreview | null;
  /** Certificates of the gateway in the directory; null: none are written there. */
  readonly published: CertificatesPreview | null;
  /** As in `DirectoryTest`. */
  readonly notAsked: readonly string[];
  /** Not empty: only an operator can let it happen. */
  readonly halts: readonly HaltReason[];
}
