/** `sealgate config share`, and the shared settings with which a new cluster begins. */

import type { SharedValue } from '#domain/admin/setup/shared-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { isShareable } from '#node/platform/config/declared-settings.ts';
import {
  canWriteSettings,
  loadSettingsText,
  type SettingsDraft,
  settingsFilePath,
} from '#node/platform/config/edit-settings.ts';
import { readSharedFile } from '#node/platform/config/shared-file.ts';
import { retryFor } from '#node/platform/ipc/retry.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import { recordSharedSettings, type SettingsApplier } from './apply-settings.ts';
import { type ClusterSettings, SHARING_FORMAT } from './cluster-settings.ts';
import { isApplied } from './follow-shared.ts';
import { withSettingsErrors } from './guarded-draft.ts';
import { isMember, notMemberError } from './plan-change.ts';
import { planShare } from './plan-share.ts';
import type { SettingsOutcome, SharePlan, ShareResult, ShareTarget } from './settings-types.ts';

/** Both are off by default, so that an upgraded cluster behaves as before. */
const NEW_CLUSTER_VALUES: readonly SharedValue[] = [
  { scope: 'cluster', name: 'cluster.takeoverAfterMs', value: '2m' },
  { scope: 'cluster', name: 'cluster.offlineLimitMs', value: '72h' },
];

const REOPEN_TIMEOUT_MS = 60_000; // The ledger of a new cluster first copies the head of its log into etcd.
const RETRYABLE_CODES: readonly unknown[] = ['unavailable', 'not-writable'];

type ShareDeps = ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> };

export function createSettingsSharing(
  deps: ShareDeps,
  applier: SettingsApplier,
  { follower }: ClusterSettings,
) {
  const { settings, cluster } = deps;

  async function prepareShare(differing: ShareTarget | undefined) {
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

  const rewriteFile = (draft: SettingsDraft): Promise<SettingsOutcome> =>
    applier.writeFile(draft).catch((error: Error) => {
      const messageKey =
        loadSettingsText(settings) === draft.after
          ? 'settings.sharedNotReloaded'
          : 'settings.sharedNotRewritten';
      throw new AdminRefusal(error instanceof AdminRefusal ? error.code : 'not-allowed', messageKey, {
        file: draft.file,
        cause: error,
      });
    });

  /** `onShared` runs once the values are in the event log, before the file is rewritten. */
  async function share(
    differing: ShareTarget | undefined,
    actor: Actor,
    onShared: () => Promise<void> = async () => {},
  ): Promise<ShareResult> {
    const { plan, draft, values, revision } = await prepareShare(differing);
    const outcome = await applier.runExclusive(async () => {
      const shared = await recordSharedSettings(deps, { values, revision, setAsDefault: true }, actor);
      // The file still overrides these values, so no process needs a restart yet.
      follower.save({ revision: shared.revision, values: shared.values });
      await onShared();
      const isEdited = plan.isWritable && draft.after !== draft.before;
      return isEdited ? rewriteFile(draft) : ({ kind: 'unchanged', problem: '' } as const);
    });
    return { ...plan, outcome };
  }

  /** Records the values of a new cluster for the entries that have none. */
  async function recordDefaults(actor: Actor): Promise<void> {
    const { values: existing, revision } = await follower.current();
    const values = NEW_CLUSTER_VALUES.filter(
      ({ scope, name }) =>
        isShareable(name) && !existing.some((value) => value.scope === scope && value.name === name),
    );
    const stepActor = { ...actor, ...metaForStep(actor, 'defaults') };
    await recordSharedSettings(deps, { values, revision, setAsDefault: false }, stepActor);
  }

  /** Rejects until the ledger has reopened as a member that can make changes. */
  async function requireWritableMember(): Promise<void> {
    const { mode, quorum, reason } = await cluster.view().catch(throwRefusal);
    if (mode === 'single' || !quorum)
      throw new AdminRefusal('not-writable', reason ? quotedText(reason) : 'cluster.etcdNotStarted');
  }

  return {
    sharePlan: async ({ differing }: { differing?: ShareTarget | undefined }): Promise<SharePlan> =>
      (await prepareShare(differing)).plan,
    async share({ differing }: { differing?: ShareTarget | undefined }, actor: Actor): Promise<ShareResult> {
      if (!isMember(settings)) throw notMemberError();
      return share(differing, actor);
    },
    /** Follows `cluster init`. Returns null if the settings stay in the file. */
    async initCluster(
      { keepSettings }: { keepSettings: boolean },
      actor: Actor,
    ): Promise<ShareResult | null> {
      if (maxReadableFormat() < SHARING_FORMAT) return null;
      const stepActor = { ...actor, ...metaForStep(actor, 'settings') };
      const shouldShare = !keepSettings && !settings.tryOut;
      let isShared = false;
      let hasDefaults = false;
      try {
        await retryFor(requireWritableMember, REOPEN_TIMEOUT_MS, ({ code }) =>
          RETRYABLE_CODES.includes(code),
        );
        if (!shouldShare) {
          await recordDefaults(stepActor);
          return null;
        }
        return await share(undefined, stepActor, async () => {
          isShared = true;
          await recordDefaults(stepActor);
          hasDefaults = true;
        });
      } catch (error) {
        if (!(error instanceof AdminRefusal)) throw error;
        if (hasDefaults) throw new AdminRefusal(error.code, 'cluster.created', { cause: error });

        const commands = [
          ...(shouldShare ? ['config share'] : []),
          ...NEW_CLUSTER_VALUES.map(({ name, value }) => `config set ${name} ${value} --cluster`),
        ];
        const params = { cause: error, commands: commands.join('; ') };
        if (isShared)
          throw new AdminRefusal(error.code, 'cluster.createdFileOverrides', {
            ...params,
            file: settingsFilePath(settings),
          });
        throw new AdminRefusal(
          error.code,
          shouldShare ? 'cluster.createdNotShared' : 'cluster.createdWithoutDefaults',
          params,
        );
      }
    },
  };
}
