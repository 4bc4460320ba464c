/** `sealgate config share`: moves this gateway's settings from `sealgate.yaml` into the event log. */

import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import {
  canWriteSettings,
  loadSettingsText,
  type SettingsDraft,
  settingsFilePath,
} from '#node/platform/config/edit-settings.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import { recordSharedSettings, type SettingsApplier } from './apply-settings.ts';
import type { ClusterSettings } from './cluster-settings.ts';
import { isApplied } from './follow-shared.ts';
import { withSettingsErrors } from './guarded-draft.ts';
import { isMember, notMemberError } from './plan-change.ts';
import { planShare } from './plan-share.ts';
import type { SettingsOutcome, SharePlan, ShareResult, ShareTarget } from './settings-types.ts';

export interface PreparedShare {
  readonly plan: SharePlan;
  readonly draft: SettingsDraft;
  /** The shared values to record, and the revision that they are based on. */
  readonly values: readonly SharedValue[];
  readonly revision: number;
}

type ShareDeps = ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> };

export function createSettingsSharing(
  deps: ShareDeps,
  applier: SettingsApplier,
  { follower }: ClusterSettings,
) {
  const { settings, cluster } = deps;

  async function prepareShare(differing: ShareTarget | undefined): Promise<PreparedShare> {
    if (settings.tryOut) throw new AdminRefusal('not-allowed', 'settings.demoCannotShare');
    const [shared, { members }] = await Promise.all([follower.current(), cluster.view()]).catch(throwRefusal);
    if (!isApplied(readSharedFile(settings.data), shared))
      throw new AdminRefusal('conflict', 'settings.sharedNotApplied');
    const isFirstToShare = !shared.isDefault || members.filter(({ role }) => role !== 'witness').length === 1;
    const shareDraft = withSettingsErrors(() => planShare(settings, shared, { differing, isFirstToShare }));
    const plan = {
      file: settingsFilePath(settings),
      isWritable: canWriteSettings(settings),
      rows: shareDraft.rows,
    };
    return { ...shareDraft, plan, revision: shared.revision };
  }

  /** Within `runExclusive`, once the values are in the event log. */
  async function rewriteFile({ plan, draft }: PreparedShare): Promise<SettingsOutcome> {
    if (!plan.isWritable || draft.after === draft.before) return { kind: 'unchanged', problem: '' };
    return applier.writeFile(draft).catch((error: Error) => {
      const messageKey =
        loadSettingsText(settings) === draft.after
          ? 'settings.sharedNotReloaded'
          : 'settings.sharedNotRewritten';
      throw new AdminRefusal(error instanceof AdminRefusal ? error.code : 'not-allowed', messageKey, {
        file: draft.file,
        cause: error,
      });
    });
  }

  /** `onShared` runs once the values are in the event log, before the file is rewritten. */
  async function share(
    differing: ShareTarget | undefined,
    actor: Actor,
    onShared: () => Promise<void> = async () => {},
  ): Promise<ShareResult> {
    if (!isMember(settings)) throw notMemberError();
    const prepared = await prepareShare(differing);
    const { plan, values, revision } = prepared;
    const outcome = await applier.runExclusive(async () => {
      const shared = await recordSharedSettings(deps, { values, revision, setAsDefault: true }, actor);
      // The file still overrides these values, so no process needs a restart yet.
      follower.save({ revision: shared.revision, values: shared.values });
      await onShared();
      return rewriteFile(prepared);
    });
    return { ...plan, outcome };
  }

  return { prepareShare, rewriteFile, share };
}

export type SettingsSharing = ReturnType<typeof createSettingsSharing>;
