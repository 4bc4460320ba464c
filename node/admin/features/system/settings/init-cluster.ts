/**
 * `cluster init`. One append creates the cluster together with its settings (form-cluster.ts). All that follows can be
 * interrupted: the gateway applies the failover settings by itself, and `sealgate.yaml` keeps the values that were
 * shared until a repeated call removes them.
 */

import {
  applySharedValues,
  diffSharedValues,
  type SharedSettings,
} from '#domain/admin/setup/shared-settings.ts';
import { FAILOVER_DEFAULTS } from '#domain/cluster/failover-defaults.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { checkLogFormatFor } from '#node/admin/server/api/downgrade-guard.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { awaitReadModels, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { whileGatewayWorks } from '#node/admin/server/api/while-gateway-works.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import type { FoundingSettings } from '#node/cluster/administration/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import { recordSharedSettings, type SettingsApplier } from './apply-settings.ts';
import { type ClusterSettings, SHARING_FORMAT } from './cluster-settings.ts';
import { loadUnrecordedDefaults } from './failover-settings.ts';
import { isMember } from './plan-change.ts';
import type { ShareResult } from './settings-types.ts';
import type { PreparedShare, SettingsSharing } from './share-settings.ts';

const RETRYABLE_CODES: readonly unknown[] = ['unavailable', 'not-writable'];

/** Asks the ledger to create the cluster. */
type FormCluster = (settings: FoundingSettings) => Promise<void>;

const hasValues = ({ isDefault, values }: SharedSettings, share: PreparedShare): boolean =>
  isDefault && diffSharedValues(values, applySharedValues(values, share.values)).length === 0;

export function createClusterInit(
  deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> },
  applier: SettingsApplier,
  { follower }: ClusterSettings,
  sharing: SettingsSharing,
) {
  const { settings, layout, ledger, cluster } = deps;
  const canRecordSettings = maxReadableFormat() >= SHARING_FORMAT;

  /** Rejects until the ledger has reopened as a member that can make changes. */
  async function requireWritableMember(): Promise<void> {
    const { mode, quorum, reason } = await cluster.view().catch(throwRefusal);
    if (mode === 'single' || !quorum)
      throw new AdminRefusal('not-writable', reason ? quotedText(reason) : 'cluster.etcdNotStarted');
    await awaitReadModels(deps).catch(throwRefusal);
  }

  /** Runs `remainingSteps` once the cluster accepts changes. Its errors say that the cluster exists. */
  async function afterCreation<Result>(remainingSteps: () => Promise<Result>): Promise<Result> {
    try {
      await whileGatewayWorks(layout, requireWritableMember, {
        isTransient: ({ code }) => RETRYABLE_CODES.includes(code),
      });
      return await remainingSteps();
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      throw new AdminRefusal(error.code, 'cluster.created', { cause: error });
    }
  }

  async function create(shouldShare: boolean, formCluster: FormCluster): Promise<ShareResult | null> {
    const share = shouldShare ? await sharing.prepareShare(undefined) : null;
    const founding = { moved: share?.values ?? null, defaults: canRecordSettings ? FAILOVER_DEFAULTS : [] };
    await formCluster(founding).catch((error: Error) => {
      // The ledger has restarted since the commit, or has completed an earlier request.
      if (!isMember(settings)) throw error;
    });
    return afterCreation(async () => {
      // An earlier request may have kept the settings in the file.
      if (share === null || !hasValues(await follower.current().catch(throwRefusal), share)) return null;
      // These replace equal values in the file. The failover settings are left to the follower, which restarts with them.
      follower.save({ revision: share.revision, values: share.draft.shared.after });
      return { ...share.plan, outcome: await sharing.rewriteFile(share) };
    });
  }

  async function recordMissingDefaults(actor: Actor): Promise<void> {
    const [{ revision }, values] = await Promise.all([
      follower.current(),
      loadUnrecordedDefaults(ledger),
    ]).catch(throwRefusal);
    const stepActor = { ...actor, ...metaForStep(actor, 'defaults') };
    if (canRecordSettings)
      await recordSharedSettings(deps, { values, revision, setAsDefault: false }, stepActor);
  }

  /** Does what an interrupted call has left undone, including one of an earlier release, which took separate steps. */
  async function resume(shouldShare: boolean, actor: Actor): Promise<ShareResult | null> {
    const { members } = await cluster.view().catch(throwRefusal);
    if (members.length > 1)
      throw new AdminRefusal('already-known', quotedText(clusterRefusalError('already-formed')));
    return afterCreation(async () => {
      const { isDefault, revision } = await follower.current().catch(throwRefusal);
      const wereSettingsKept = !isDefault && revision > 0;
      if (shouldShare && !wereSettingsKept)
        return sharing.share(undefined, actor, () => recordMissingDefaults(actor));
      await recordMissingDefaults(actor);
      return null;
    });
  }

  /** Returns null if the settings stay in the file. */
  return (
    { keepSettings }: { keepSettings: boolean },
    actor: Actor,
    formCluster: FormCluster,
  ): Promise<ShareResult | null> => {
    const shouldShare = canRecordSettings && !keepSettings && !settings.tryOut;
    if (isMember(settings)) return resume(shouldShare, actor);
    checkLogFormatFor(deps, 'SharedSettingsChanged');
    return applier.runExclusive(() => create(shouldShare, formCluster));
  };
}
