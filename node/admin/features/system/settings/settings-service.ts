/** Reads and changes `sealgate.yaml` and the cluster's shared settings for the admin server. */

import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import { settingsDecider, settingsStream } from '#domain/admin/setup/settings-record.ts';
import type { SharedSettings } from '#domain/admin/setup/shared-settings.ts';
import { valueAt } from '#domain/kernel/text/yaml-errors.ts';
import { builtInServerName } from '#domain/partners/webmail/built-in-server.ts';
import { requireOtherCopy } from '#node/admin/features/partners/webmail/only-copy.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { ClusterClient } from '#node/cluster/administration/client.ts';
import { createSupervisorClient } from '#node/host/supervisor/supervisor-client.ts';
import { ENTRY_NAMES, getManagingRole } from '#node/platform/config/declared-settings.ts';
import { canWriteSettings, draftSettings, settingsFilePath } from '#node/platform/config/edit-settings.ts';
import type { ManagingRole } from '#node/platform/config/editable.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { hashVersion, type SettingsApplier } from './apply-settings.ts';
import type { ClusterSettings } from './cluster-settings.ts';
import { findOverrides } from './compare-gateways.ts';
import type { Progress } from './follow-shared.ts';
import { rejectPortClashes } from './guarded-draft.ts';
import { effectiveValue } from './host-parts.ts';
import { createClusterInit } from './init-cluster.ts';
import { type ChangePlan, defaultScope, isMember, planChange, type RequestedChange } from './plan-change.ts';
import { listSettingsEntries, withoutPasswords } from './settings-entries.ts';
import type {
  OverriddenSetting,
  RequestedEntry,
  SettingsOutcome,
  SettingsPreview,
  SettingsState,
  SharePlan,
  ShareResult,
  ShareTarget,
} from './settings-types.ts';
import { createSettingsSharing } from './share-settings.ts';

function parseChange({ name, value, scope }: RequestedEntry): RequestedChange {
  if (!ENTRY_NAMES.includes(name)) throw new AdminRefusal('unknown', 'settings.unknown', { setting: name });
  if (getManagingRole(name) === null)
    throw new AdminRefusal('not-allowed', 'settings.hostOnly', { setting: name });
  if (value?.includes('***@'))
    throw new AdminRefusal('malformed', 'settings.hiddenPassword', { setting: name });
  const yaml = readYaml(value ?? '', { keepUnits: true });
  if ('value' in yaml) return { path: name.split('.'), value: yaml.value ?? undefined, scope };
  const problems = yaml.problems.map(({ line, message }) => `${name}, line ${line}: ${message}`);
  throw new AdminRefusal('malformed', quotedText(problems.join('\n')));
}

function readFileState(
  running: Settings,
  shared: SharedSettings,
): Pick<SettingsState, 'entries' | 'pending' | 'problem' | 'version'> {
  try {
    const { before, settings } = draftSettings(running, []);
    const pending = ENTRY_NAMES.filter(
      (name) => !isDeepStrictEqual(effectiveValue(running, name), effectiveValue(settings, name)),
    );
    const entries = listSettingsEntries(before, shared.values, (name, source) =>
      defaultScope(name, source, shared, running),
    );
    return { entries, pending, problem: null, version: settingsVersion(before, shared.revision) };
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return { entries: [], pending: [], problem: withoutPasswords(error.message), version: '' };
  }
}

/** The newer of this gateway's last change to its file and its last change to the shared settings. */
function chooseLastChange(
  fileChange: SettingsState['last'],
  ownChange: SharedSettings['last'],
  progress: Progress,
): SettingsState['last'] {
  const problem = ownChange?.problem ?? (progress.state === 'failed' ? progress.problem : null);
  // If both were recorded at the same time, show the shared change only if it failed.
  const isSharedChangeNewer =
    ownChange !== null &&
    (fileChange === null ||
      ownChange.atMs > fileChange.atMs ||
      (ownChange.atMs === fileChange.atMs && !!problem));
  return isSharedChangeNewer ? { atMs: ownChange.atMs, entries: ownChange.entries, problem } : fileChange;
}

const settingsVersion = (text: string, revision: number): string =>
  hashVersion(revision === 0 ? text : `${revision}\n${text}`);

const planVersion = ({ draft, revision }: ChangePlan): string => settingsVersion(draft.before, revision);

export function settingsService(
  deps: ServiceDeps & { readonly cluster: Pick<ClusterClient, 'view'> },
  applier: SettingsApplier,
  cluster: ClusterSettings,
) {
  const { settings, ledger } = deps;
  const { follower } = cluster;
  const supervisor = createSupervisorClient(deps.layout);
  const sharing = createSettingsSharing(deps, applier, cluster);

  async function buildPlan(changes: readonly RequestedChange[]): Promise<ChangePlan> {
    const plan = planChange(settings, await follower.current().catch(throwRefusal), changes);
    rejectPortClashes(settings, plan.draft);
    return plan;
  }

  async function loadOverrides({ requested }: ChangePlan): Promise<OverriddenSetting[]> {
    return requested.length === 0
      ? []
      : findOverrides(await cluster.loadReports().catch(throwRefusal), requested);
  }

  return {
    sharePlan: async ({ differing }: { differing?: ShareTarget | undefined }): Promise<SharePlan> =>
      (await sharing.prepareShare(differing)).plan,
    share: ({ differing }: { differing?: ShareTarget | undefined }, actor: Actor): Promise<ShareResult> =>
      sharing.share(differing, actor),
    initCluster: createClusterInit(deps, applier, cluster, sharing),
    async state(): Promise<SettingsState> {
      // Read this first: the records are written before the gateway stops reporting a restart.
      const progress = await follower.progress().catch(throwRefusal);
      const [fileChange, shared] = await Promise.all([
        loadState(ledger, settingsDecider, settingsStream(settings.node)),
        follower.current(),
      ]).catch(throwRefusal);
      const ownChange = shared.last?.gateway === settings.node ? shared.last : null;
      return {
        node: settings.node,
        file: settingsFilePath(settings),
        isWritable: canWriteSettings(settings),
        ...readFileState(settings, shared),
        last: chooseLastChange(fileChange, ownChange, progress),
        isRestarting: progress.state === 'restarting' || (progress.state === 'waiting' && ownChange !== null),
        starting: (await supervisor.progress()).starting.map(({ name }) => name),
        isMember: isMember(settings),
      };
    },
    compare: () => cluster.compare().catch(throwRefusal),
    async preview(entries: readonly RequestedEntry[]): Promise<SettingsPreview> {
      const plan = await buildPlan(entries.map(parseChange));
      return {
        difference: plan.difference,
        overridden: await loadOverrides(plan),
        version: planVersion(plan),
      };
    },
    /** Rejects entries that belong to the other role, and fails if the settings no longer match `version`. */
    async change(
      request: {
        role: ManagingRole;
        entries: readonly RequestedEntry[];
        version?: string | undefined;
        /** Turns built-in webmail off even if no other server has its mailboxes. */
        mayStrandMailboxes?: boolean;
      },
      actor: Actor,
    ): Promise<SettingsOutcome> {
      const { role, entries, version } = request;
      const changes = entries.map(parseChange);
      const forbidden = entries.find(({ name }) => getManagingRole(name) !== role);
      if (forbidden)
        throw new AdminRefusal('not-allowed', 'settings.otherRole', {
          setting: forbidden.name,
          role: getManagingRole(forbidden.name) ?? '',
        });
      const plan = await buildPlan(changes);
      if (version !== undefined && version !== planVersion(plan))
        throw new AdminRefusal('conflict', 'settings.changed');
      if (!request.mayStrandMailboxes) await guardMailboxes(deps, plan);
      const overridden = await loadOverrides(plan);
      const outcome = await applier.apply(plan, actor);
      return plan.requested.length > 0 ? { ...outcome, overridden } : outcome;
    },
  };
}

/**
 * Refuses a change of the settings that would turn off the only webmail servers that hold the mailboxes. Errs on the
 * safe side: a value for a site, or the removal of an override, counts for every gateway that it may affect.
 */
async function guardMailboxes(deps: ServiceDeps, { draft, values }: ChangePlan): Promise<void> {
  const { settings, models } = deps;
  const scopes = values
    .filter(({ name, value }) => name === 'webmail' && valueAt(parse(value), ['builtIn']) !== true)
    .map(({ scope }) => scope);
  if (settings.webmail?.builtIn && !draft.settings.webmail?.builtIn) scopes.push(`gateway:${settings.node}`);
  const coversServer = (scope: string, server: string): boolean =>
    !scope.startsWith('gateway:') || builtInServerName(scope.slice('gateway:'.length)) === server;
  const serversToDisable = models.webmail
    .servers()
    .filter(({ name, isBuiltIn }) => isBuiltIn && scopes.some((scope) => coversServer(scope, name)))
    .map(({ name }) => name);
  if (serversToDisable.length > 0)
    await requireOtherCopy(deps, serversToDisable, 'sealgate webmail disable --force');
}
