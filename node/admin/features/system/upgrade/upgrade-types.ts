/** A new version for all gateways, for the management: what it would do, that it is wanted, and how far it is. */
import type { DrainMode, Upgrade, UpgradeStep } from '#domain/cluster/upgrade.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';

export interface UpgradePlan {
  /** The one that was asked for, else the newest on offer; empty: there is none. */
  readonly version: string;
  /** What all gateways that install by themselves can get, the newest last. */
  readonly offers: readonly string[];
  /** Those that do not run the version, in the order of their turns. */
  readonly turns: readonly {
    readonly name: string;
    /** Its version now; empty: it does not answer. */
    readonly runs: string;
    readonly drain: DrainMode;
    /** Somebody has to install the version on its machine, when its turn has come. */
    readonly byHand: boolean;
    /** It alone votes in its cluster: changes may have to wait while it restarts. */
    readonly pausesChanges: boolean;
  }[];
  /** Their names. They are upgraded by hand, afterwards. */
  readonly witnesses: readonly string[];
  /** Why it cannot begin now, one sentence each. */
  readonly obstacles: readonly string[];
}

export interface UpgradeRow {
  readonly version: string;
  readonly state: Upgrade['state'];
  readonly actor: string;
  readonly reason: string;
  readonly begunAtMs: number;
  /** When its last step began, or when it stopped or ended. */
  readonly changedAtMs: number;
  /** Names, in the order of their turns. */
  readonly gateways: readonly string[];
  /** So many of them are upgraded; `step` is that of the next. */
  readonly done: number;
  readonly step: UpgradeStep;
  /** Somebody has to install the version on the machine of that one. */
  readonly byHand: boolean;
  /** What its step waits for, or why it has stopped there: a sentence, or empty. */
  readonly detail: string;
}

export interface UpgradeStatus {
  /** The version of each gateway, as it has told it last. */
  readonly gateways: readonly { readonly name: string; readonly version: string }[];
  readonly witnesses: readonly string[];
  /** The last one; null: there was none yet. */
  readonly upgrade: UpgradeRow | null;
  /** Gateways that run an older version than a complete upgrade has brought: they have joined since it was begun. */
  readonly leftOut: readonly string[];
}

export interface UpgradeService {
  status(): Promise<UpgradeStatus>;
  /** Asks every gateway, and changes nothing. */
  plan(request: { version?: string | undefined; withoutDrain: boolean }): Promise<UpgradePlan>;
  /** Records that it is wanted; the gateways do the steps. Rejects with the obstacles of its plan. */
  begin(request: { version: string; withoutDrain: boolean; minutes: number }, by: Actor): Promise<void>;
  /** After a fault: the gateway at which it has stopped tries again. */
  goOn(request: { withoutDrain: boolean }, by: Actor): Promise<void>;
  /** What is installed stays, and an installation that runs is finished. A gateway that it has drained accepts mail again. */
  cancel(by: Actor): Promise<void>;
}
