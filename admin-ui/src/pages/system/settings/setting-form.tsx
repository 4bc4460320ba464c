/** Reads and saves settings for a form, and says where their values are stored. */

import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { SETTINGS_QUERIES } from '#ui/api/queries.ts';
import { invalidate } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ButtonLink } from '#ui/components/links.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { type ConfigRecord, getValueAtPath, withValue } from '#ui/components/record.ts';
import { Hint } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { settingLabel } from './setting-texts.ts';
import { useScopeName } from './use-scope-name.ts';
import { type SettingsEntry, type SettingsState, useTrackSettingsChange } from './use-settings.ts';

const findEntry = ({ entries }: SettingsState, name: string): SettingsEntry | undefined =>
  entries.find((entry) => entry.name === name);

export const settingValue = <Value,>(state: SettingsState, name: string): Value | undefined =>
  JSON.parse(findEntry(state, name)?.json || 'null') ?? undefined;

/** The values of these settings, as the record that a form edits. */
export const settingsRecord = (state: SettingsState, names: readonly string[]): ConfigRecord =>
  names.reduce((record, name) => withValue(record, name, settingValue(state, name)), {});

/** The values to save. The record omits a switch that was turned off, so it is saved as an explicit `false`. */
export function editedValues(
  state: SettingsState,
  edited: ConfigRecord,
  names: readonly string[],
): Record<string, unknown> {
  const getFallback = (name: string) => (settingValue(state, name) === true ? false : undefined);
  return Object.fromEntries(names.map((name) => [name, getValueAtPath(edited, name) ?? getFallback(name)]));
}

/** A form shows this gateway's effective value, so it saves to the scope that defines that value. */
function effectiveScope(state: SettingsState, name: string): string {
  const { source = 'default', defaultScope = 'file' } = findEntry(state, name) ?? {};
  return source === 'default' ? defaultScope : source;
}

const isReadOnly = (state: SettingsState, name: string): boolean =>
  !state.isWritable && effectiveScope(state, name) === 'file';

export function useSettingsForm(state: SettingsState) {
  const { t } = useTranslation();
  const can = useCan();
  const trackChange = useTrackSettingsChange();
  const scopeName = useScopeName();
  return {
    canEdit: (name: string): boolean => can('settings.changeNetwork') && !isReadOnly(state, name),
    /** An undefined value restores the default. */
    async save(values: Readonly<Record<string, unknown>>, reason: string): Promise<void> {
      const entries = Object.entries(values).map(([name, value]) => ({
        name,
        value: JSON.stringify(value) ?? null,
        scope: effectiveScope(state, name),
      }));
      if (entries.length === 0) return;
      const outcome = await api.settings.changeNetwork
        .mutate({ entries, version: state.version, reason })
        .catch((error: unknown) => {
          void invalidate(...SETTINGS_QUERIES);
          throw error;
        });
      if (outcome.kind === 'put-back') throw new TextError('record.rolledBack', { cause: outcome.problem });
      for (const { gateway, by } of outcome.overridden ?? [])
        toast(
          t(by === 'file' ? 'settings.overriddenByFile' : 'settings.overridden', {
            gateway,
            scope: scopeName(by),
          }),
          'warn',
        );
      if (outcome.kind === 'written') toast(t('record.needsRestart', { detail: outcome.problem }), 'warn');
      else if (outcome.kind !== 'restarting') toast(t('record.saved'));
      await trackChange(outcome);
    },
  };
}

interface NoteProps {
  readonly state: SettingsState;
  readonly names: readonly string[];
}

/** Lists the settings that the form cannot change, or can change only on this gateway. */
export function SourceNotice({ state, names }: NoteProps) {
  const { t } = useTranslation();
  const joinLabels = (matching: readonly string[]): string =>
    matching.map((name) => settingLabel(t, name)).join(', ');
  const readOnly = names.filter((name) => isReadOnly(state, name));
  const local = names.filter(
    (name) => state.isMember && !readOnly.includes(name) && findEntry(state, name)?.source === 'file',
  );
  return (
    <>
      {readOnly.length > 0 && (
        <Notice tone="calm">{t('record.fixed', { names: joinLabels(readOnly), file: state.file })}</Notice>
      )}
      {local.length > 0 && (
        <Notice tone="warn">{t('record.local', { names: joinLabels(local), node: state.node })}</Notice>
      )}
    </>
  );
}

/** Explains the effect of saving, inside a dialog. */
export function SaveNote({ state, names }: NoteProps) {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  const scopes = [...new Set(names.map((name) => scopeName(effectiveScope(state, name))))].join(', ');
  return (
    <Hint>
      {state.isMember && `${t('settings.appliesTo')}: ${scopes}. `}
      {t(names.every((name) => findEntry(state, name)?.isLive) ? 'record.live' : 'record.restarts')}
    </Hint>
  );
}

/** Opens a setting in the expert view. */
export function YamlLink({ name }: { name: string }) {
  const { t } = useTranslation();
  return (
    <ButtonLink variant="subtle" size="xs" to="/system/settings" search={{ open: name }}>
      {t('record.yaml')}
    </ButtonLink>
  );
}
