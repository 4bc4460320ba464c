/** Reads and changes `sealgate.yaml` for the admin server. */
import { isDeepStrictEqual } from 'node:util';
import { settingsDecider, settingsStream } from '#domain/admin/setup/settings-record.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type ServiceDeps, throwRefusal } from '#node/admin/server/api/service-deps.ts';
import type { EntryChange } from '#node/platform/config/changed-yaml.ts';
import { canWriteSettings, draftSettings, settingsFileOf } from '#node/platform/config/edit-settings.ts';
import { valueAt } from '#node/platform/config/load-settings.ts';
import { readYaml } from '#node/platform/config/read-yaml.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { SettingsError } from '#node/platform/config/settings-error.ts';
import { loadState } from '#node/storage/ledger/execute.ts';
import { type SettingsApplier, versionOf } from './apply-settings.ts';
import { guardedDraft } from './guarded-draft.ts';
import {
  differenceOf,
  ENTRY_NAMES,
  entriesOf,
  MANAGING_ROLES,
  withoutPasswords,
} from './settings-entries.ts';
import type {
  ManagingRole,
  RequestedEntry,
  SettingsOutcome,
  SettingsPreview,
  SettingsState,
} from './settings-types.ts';

function changeOf({ name, value }: RequestedEntry): EntryChange {
  if (!ENTRY_NAMES.includes(name))
    throw new AdminRefusal('unknown', `Unknown setting ${name}. Run "sealgate config" to list the settings.`);
  if (!MANAGING_ROLES.has(name))
    throw new AdminRefusal('not-allowed', `${name} can be changed only on the host, in sealgate.yaml.`);
  const yaml = readYaml(value ?? '', { keepsUnits: true });
  if ('value' in yaml) return { path: name.split('.'), value: yaml.value ?? undefined };
  const problems = yaml.problems.map(({ line, message }) => `${name}, line ${line}: ${message}`);
  throw new AdminRefusal('malformed', problems.join('\n'));
}

function readFileState(running: Settings): Pick<SettingsState, 'entries' | 'pending' | 'problem'> {
  try {
    const { before, settings } = draftSettings(running, []);
    const at = (whole: Settings, name: string): unknown => valueAt(whole, name.split('.'));
    const pending = ENTRY_NAMES.filter((name) => !isDeepStrictEqual(at(running, name), at(settings, name)));
    return { entries: entriesOf(before), pending, problem: null };
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    return { entries: [], pending: [], problem: withoutPasswords(error.message) };
  }
}

export function settingsService({ settings, ledger }: ServiceDeps, applier: SettingsApplier) {
  return {
    async state(): Promise<SettingsState> {
      const isRestarting = applier.isBusy(); // Read this first: the record is written before the applier becomes idle.
      const stream = settingsStream(settings.node);
      const last = await loadState(ledger, settingsDecider, stream).catch(throwRefusal);
      return {
        node: settings.node,
        file: settingsFileOf(settings),
        isWritable: canWriteSettings(settings),
        ...readFileState(settings),
        last,
        isRestarting,
      };
    },
    async preview(entries: readonly RequestedEntry[]): Promise<SettingsPreview> {
      const draft = guardedDraft(settings, entries.map(changeOf));
      return { difference: differenceOf(draft), version: versionOf(draft.before) };
    },
    /** Rejects entries that belong to the other role, and fails if the file no longer matches `version`. */
    async change(
      request: { role: ManagingRole; entries: readonly RequestedEntry[]; version?: string | undefined },
      by: Actor,
    ): Promise<SettingsOutcome> {
      const { role, entries, version } = request;
      const changes = entries.map(changeOf);
      const forbidden = entries.find(({ name }) => MANAGING_ROLES.get(name) !== role);
      if (forbidden)
        throw new AdminRefusal(
          'not-allowed',
          `${forbidden.name} is managed by the ${MANAGING_ROLES.get(forbidden.name)} operator.`,
        );
      const draft = guardedDraft(settings, changes);
      if (version !== undefined && version !== versionOf(draft.before))
        throw new AdminRefusal(
          'conflict',
          'Someone else has changed the file in the meantime. Review it again.',
        );
      return applier.apply(draft, by);
    },
  };
}
