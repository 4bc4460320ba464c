/** The settings in the admin API: the responding gateway's entries, changes to them, and how the gateways compare. */

import type { ChangedEntry, LastChange } from '#domain/admin/setup/settings-record.ts';
import type { ManagingRole } from '#node/platform/config/editable.ts';

export interface SettingsEntry {
  /** The dotted name, such as `web.port`. */
  readonly name: string;
  /** The value as YAML; empty if there is none. */
  readonly value: string;
  /** The same value as JSON. If the setting is a size or duration, it is a number in the unit of the name. */
  readonly json: string;
  /** False if the value is the default. */
  readonly isWritten: boolean;
  /** The role that may change it. Null if it can be changed only by editing the file on the host. */
  readonly keeper: ManagingRole | null;
  /** Where the value comes from: `file`, `gateway:NAME`, `site:NAME`, `cluster` or `default`, in order of precedence. */
  readonly source: string;
  /** Whether it can be set for the cluster, a site or a gateway. */
  readonly isShareable: boolean;
  /** Whether a change takes effect without a restart. */
  readonly isLive: boolean;
  /** Where a change goes if it names no scope. */
  readonly defaultScope: string;
  /** Its values in the event log, including those for other sites and gateways. */
  readonly shared: readonly { readonly scope: string; readonly value: string }[];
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
  /** Pass it with a change that is based on these entries. */
  readonly version: string;
  /** The most recent change made on this gateway. */
  readonly last: LastChange;
  /** Whether a change is being applied, with or without a restart. */
  readonly isRestarting: boolean;
  /** The processes that the gateway is waiting for, because they are still starting. */
  readonly starting: readonly string[];
  /** Whether this gateway belongs to a cluster, which can share settings. */
  readonly isMember: boolean;
}

export interface RequestedEntry {
  readonly name: string;
  /** The value as YAML or JSON; null restores the default. */
  readonly value: string | null;
  /** `file`, `cluster`, `site:NAME` or `gateway:NAME`. If absent, the entry's `defaultScope`. */
  readonly scope?: string | undefined;
}

export interface ScopedChange extends ChangedEntry {
  /** `cluster`, `site:NAME` or `gateway:NAME`; absent for a change to `sealgate.yaml`. */
  readonly scope?: string;
}

/** A gateway on which a shared value has no effect. */
export interface OverriddenSetting {
  readonly gateway: string;
  readonly name: string;
  /** `file`, or the narrower scope that takes precedence. */
  readonly by: string;
}

export interface SettingsPreview {
  readonly difference: readonly ScopedChange[];
  readonly overridden: readonly OverriddenSetting[];
  /** The version of the settings that the difference is based on. */
  readonly version: string;
}

export interface SettingsOutcome {
  /**
   * `restarting`: the admin server restarts last, so poll `state` for the result. `written`: saved but not fully
   * applied, and `problem` says what to do. `in-force`: applied. `put-back`: rolled back.
   */
  readonly kind: 'unchanged' | 'in-force' | 'restarting' | 'written' | 'put-back';
  readonly problem: string;
  /** Present for shared settings. The gateways apply them one at a time: poll `compare` for the result. */
  readonly overridden?: readonly OverriddenSetting[];
}

/** `waiting`: for its turn to restart. `failed`: it keeps its previous settings. */
export type ApplyState = 'applied' | 'waiting' | 'restarting' | 'failed' | 'restart-needed';

export interface GatewaySettings {
  readonly name: string;
  readonly site: string;
  /** Whether it runs with the current shared settings. `no-response` includes gateways of older versions. */
  readonly state: ApplyState | 'down' | 'no-response';
  readonly problem: string;
}

export interface GatewayDifference {
  readonly name: string;
  /** The names of the gateways, grouped by equal value. */
  readonly groups: readonly (readonly string[])[];
  /** For a password or file: the gateways that lack it, which may be all. */
  readonly missingOn?: readonly string[];
}

export interface SettingsComparison {
  /** The responding gateway first. */
  readonly gateways: readonly GatewaySettings[];
  /** Differences that no override for a site or gateway explains. */
  readonly differences: readonly GatewayDifference[];
}

export type ShareTarget = 'cluster' | 'site' | 'gateway';

/** `would-change`: the gateway would behave differently without the entry in its file. */
export type KeepReason = 'password' | 'own-address' | 'would-change';

export interface ShareRow {
  readonly name: string;
  /** As YAML. */
  readonly value: string;
  /** `dropped`: the cluster already has this value. With `differs` and `kept`, the entry stays in the file. */
  readonly action: 'shared' | 'dropped' | 'differs' | 'kept';
  readonly scope: string | null;
  /** For `kept`: the reason. */
  readonly because: KeepReason | null;
  /** For `differs`: the value that would apply without the file's. */
  readonly clusterValue?: string;
}

export interface SharePlan {
  readonly file: string;
  /** If false, the file keeps its entries, and they go on overriding the shared ones. */
  readonly isWritable: boolean;
  readonly rows: readonly ShareRow[];
}

export interface ShareResult extends SharePlan {
  /** The result of removing the entries from the file. */
  readonly outcome: SettingsOutcome;
}
