/** The expert view of one setting: its value as YAML. */

import { Textarea } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import { ActionButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { timeZoneOptions } from '#ui/components/time-zone.ts';
import { useAction } from '#ui/components/use-action.ts';
import { type Form, useForm } from '#ui/components/use-form.ts';
import { useSettingsComparison } from './cluster-settings.tsx';
import { SettingDescription } from './setting-description.tsx';
import { settingLabel } from './setting-texts.ts';
import { getDimension, withUnits } from './setting-value.ts';
import { SettingsDifference } from './settings-difference.tsx';
import { useScopeName } from './use-scope-name.ts';
import { type SettingsEntry, useTrackSettingsChange } from './use-settings.ts';

const ADMIN_URL_SETTINGS = ['web.address', 'web.port', 'web.tls'];

interface EntryDialogProps {
  readonly entry: SettingsEntry;
  readonly hasScopes: boolean;
  onClose(): void;
}

/** The value to edit in a scope: the scope's own, or else the one that it would override. */
function getScopedValue({ name, source, value, shared }: SettingsEntry, scope: string): string {
  const sharedValue = (target: string): string | undefined =>
    shared.find((item) => item.scope === target)?.value;
  return withUnits(name, scope === source ? value : (sharedValue(scope) ?? sharedValue('cluster') ?? value));
}

/** The scopes in which the setting can be stored. */
function useScopes(entry: SettingsEntry, hasScopes: boolean): ReadonlySet<string> {
  const gateways = useSettingsComparison({ enabled: hasScopes }).data?.gateways ?? [];
  return new Set([
    'cluster',
    ...gateways.filter(({ site }) => site !== '').map(({ site }) => `site:${site}`),
    ...gateways.map(({ name }) => `gateway:${name}`),
    ...entry.shared.map(({ scope }) => scope),
    'file',
  ]);
}

/** Changes one setting, after previewing the difference and asking for a reason. */
export function EntryDialog({ entry, hasScopes, onClose }: EntryDialogProps) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  const scopeName = useScopeName();
  const scopes = useScopes(entry, hasScopes);
  const form: Form<{ text: string; scope: string }> = useForm(
    { text: getScopedValue(entry, entry.defaultScope), scope: entry.defaultScope },
    () => preview.reset(),
  );
  const { text, scope } = form.values;
  const entries = [{ name: entry.name, value: text.trim() === '' ? null : text, scope }];
  const selectScope = (nextScope: string): void => {
    // Keep what the operator has already typed.
    if (text === getScopedValue(entry, scope)) form.field('text').onChange(getScopedValue(entry, nextScope));
    form.field('scope').onChange(nextScope);
  };
  const preview = useAction(() => api.settings.preview.mutate({ entries }));
  const problem = preview.isError && errorText(preview.error, t);
  const difference = preview.data?.difference;

  async function save(reason: string): Promise<void> {
    const request = { entries, version: preview.data?.version, reason };
    const isNetwork = entry.keeper === 'network';
    const outcome = await (isNetwork
      ? api.settings.changeNetwork.mutate(request)
      : api.settings.changeSystem.mutate(request));
    onClose();
    await trackChange(outcome);
  }

  return (
    <ReasonDialog
      size="lg"
      needsReason={false}
      title={settingLabel(t, entry.name)}
      action={t(entry.isLive ? 'settings.applyLive' : 'settings.apply')}
      blocked={!difference?.length}
      onClose={onClose}
      onConfirm={save}
    >
      <SettingDescription name={entry.name} />
      {hasScopes && (
        <SelectField
          label={t('settings.appliesTo')}
          data={[...scopes].map((value) => ({ value, label: scopeName(value) }))}
          value={scope}
          onChange={selectScope}
        />
      )}
      <ValueField name={entry.name} hasScopes={hasScopes} {...form.field('text')} error={problem} />
      <ActionButton action={{ ...preview, error: null }}>{t('settings.preview')}</ActionButton>
      {difference?.length === 0 && <Notice tone="calm">{t('settings.same')}</Notice>}
      {difference && <SettingsDifference entries={difference} />}
      {preview.data?.overridden.map(({ gateway, by }) => (
        <Notice key={gateway} tone="warn">
          {t(by === 'file' ? 'settings.overriddenByFile' : 'settings.overridden', {
            gateway,
            scope: scopeName(by),
          })}
        </Notice>
      ))}
      {ADMIN_URL_SETTINGS.includes(entry.name) && <Notice tone="warn">{t('settings.movesPage')}</Notice>}
      <BodyText>
        {t(entry.isLive ? 'settings.live' : 'settings.restarts')}{' '}
        {!entry.isLive && scope !== 'file' && t('settings.oneAtATime')}
      </BodyText>
    </ReasonDialog>
  );
}

interface ValueFieldProps {
  readonly value: string;
  onChange(change: unknown): void;
  readonly name: string;
  readonly hasScopes: boolean;
  readonly error: string | false;
}

function ValueField({ name, hasScopes, ...field }: ValueFieldProps) {
  const { t } = useTranslation();
  if (name === 'timeZone') {
    const zones = [{ value: '', label: t('settings.scope.default') }, ...timeZoneOptions(field.value)];
    return <SelectField label={t('settings.value')} data={zones} {...field} />;
  }
  const dimension = getDimension(name);
  const help = [
    t(hasScopes ? 'settings.scopedValueHelp' : 'settings.valueHelp'),
    dimension && t(`settings.unitHelp.${dimension}`),
  ];
  return (
    <Textarea
      label={t('settings.value')}
      description={help.filter(Boolean).join(' ')}
      {...field}
      styles={{ input: { fontFamily: 'var(--mantine-font-family-monospace)' } }}
      spellCheck={false}
      autosize
      maxRows={16}
      data-autofocus
    />
  );
}
