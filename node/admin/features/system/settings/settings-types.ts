/** `sealgate.yaml` of the gateway that is asked: what it says, and changes that this gateway takes up. */
import type { ChangedEntry, LastChange } from '#domain/admin/setup/settings-record.ts';

/** Who changes an entry, beside the administrator. */
export type Keeper = 'network' | 'system';

export interface SettingsEntry {
  /** `web.port` */
  readonly name: string;
  /** YAML; empty: none. */
  readonly value: string;
  /** False: it is the default. */
  readonly isWritten: boolean;
  /** Null: only in the file, on the machine. */
  readonly keeper: Keeper | null;
}

export interface SettingsState {
  readonly node: string;
  readonly file: string;
  readonly isWritable: boolean;
  /** Why the file cannot be read now; there are no entries then. */
  readonly problem: string | null;
  readonly entries: readonly SettingsEntry[];
  /** Entries that the file has otherwise than the running gateway. */
  readonly pending: readonly string[];
  readonly last: LastChange;
  /** Processes are being restarted with a change. */
  readonly isRestarting: boolean;
}

export interface WantedEntry {
  readonly name: string;
  /** YAML, so JSON too; null: the default again. */
  readonly value: string | null;
}

export interface SettingsPreview {
  readonly difference: readonly ChangedEntry[];
  /** Of the file that it is a difference to. */
  readonly version: string;
}

export interface SettingsOutcome {
  /**
   * `restarting`: the page's own process is the last to restart; `state` tells the end. `written`: each process is a
   * service of its own, and `problem` says what to do.
   */
  readonly kind: 'unchanged' | 'in-force' | 'restarting' | 'written' | 'put-back';
  readonly problem: string;
}
