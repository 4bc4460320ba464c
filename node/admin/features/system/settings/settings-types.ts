/** The responding gateway's `sealgate.yaml` in the admin API: its entries, and changes to them. */
import type { ChangedEntry, LastChange } from '#domain/admin/setup/settings-record.ts';

/** The role that may change an entry, besides the administrator. */
export type ManagingRole = 'network' | 'system';

export interface SettingsEntry {
  /** The dotted name, such as `web.port`. */
  readonly name: string;
  /** The value as YAML; empty if there is none. */
  readonly value: string;
  /** False if the value is the default. */
  readonly isWritten: boolean;
  /** Null if it can be changed only by editing the file on the host. */
  readonly keeper: ManagingRole | null;
}

export interface SettingsState {
  readonly node: string;
  readonly file: string;
  readonly isWritable: boolean;
  /** Why the file cannot be read, in which case there are no entries. */
  readonly problem: string | null;
  readonly entries: readonly SettingsEntry[];
  /** Entries whose value in the file differs from the running gateway's. */
  readonly pending: readonly string[];
  readonly last: LastChange;
  /** Whether processes are restarting to apply a change. */
  readonly isRestarting: boolean;
}

export interface RequestedEntry {
  readonly name: string;
  /** The value as YAML or JSON; null restores the default. */
  readonly value: string | null;
}

export interface SettingsPreview {
  readonly difference: readonly ChangedEntry[];
  /** The version of the file that the difference is based on. */
  readonly version: string;
}

export interface SettingsOutcome {
  /**
   * `restarting`: the admin server restarts last, so poll `state` for the result. `written`: each process is a separate
   * service, and `problem` says what to do.
   */
  readonly kind: 'unchanged' | 'in-force' | 'restarting' | 'written' | 'put-back';
  readonly problem: string;
}
