/** The settings of the rules' `tls` method: excluded domains, and how long it waits for an unreachable server. */
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatDuration } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { type ConfigRecord, changedFields, type Field, valueAt, withValue } from '#ui/components/record.ts';
import { RecordDialog } from '#ui/components/record-dialog.tsx';
import { BodyText, Hint } from '#ui/components/text.tsx';
import {
  SaveNote,
  SourceNotice,
  settingValue,
  useSettingsForm,
} from '#ui/pages/system/settings/setting-form.tsx';
import type { SettingsState } from '#ui/pages/system/settings/settings-change.tsx';

const EXCLUDED = 'send.tlsExcludedDomains';
const FALLBACK = 'send.tlsFallbackAfterMs';
const NAMES = [EXCLUDED, FALLBACK];
const FIELDS: readonly Field[] = [
  { path: EXCLUDED, kind: 'lines', syntax: 'domain', isWide: true },
  { path: FALLBACK, kind: 'number', unit: 'minutes', max: 7200, isWide: true },
];
const EXAMPLES = 4;

export function TlsMethod({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  const [opened, setOpened] = useState<ConfigRecord | null>(null);
  const excluded = settingValue<string[]>(state, EXCLUDED) ?? [];
  const examples = [...excluded.slice(0, EXAMPLES), ...(excluded.length > EXAMPLES ? ['…'] : [])].join(', ');
  const editable = FIELDS.filter(({ path }) => form.canEdit(path));
  const title = t('tlsMethod.title');
  const open = (): void =>
    setOpened(NAMES.reduce((record, name) => withValue(record, name, settingValue(state, name)), {}));
  const edit = editable.length > 0 && (
    <SecondaryButton size="xs" aria-label={`${t('record.edit')}: ${title}`} onClick={open}>
      {t('record.edit')}
    </SecondaryButton>
  );
  return (
    <>
      <SourceNotice state={state} names={NAMES} />
      <Surface title={title} aside={edit}>
        <Hint>{t('tlsMethod.lead')}</Hint>
        <BodyText mt="sm">
          {excluded.length === 0
            ? t('tlsMethod.noneExcluded')
            : t('tlsMethod.excluded', { number: excluded.length, examples })}
        </BodyText>
        <BodyText mt="xs">
          {t('tlsMethod.fallback', {
            time: formatDuration((settingValue<number>(state, FALLBACK) ?? 0) * 1000),
          })}
        </BodyText>
      </Surface>
      {opened && (
        <RecordDialog
          topic="tlsMethod"
          title={title}
          fields={editable}
          record={opened}
          onSave={(edited, reason, texts) => {
            const paths = changedFields(editable, opened, texts).map(({ path }) => path);
            return form.save(Object.fromEntries(paths.map((path) => [path, valueAt(edited, path)])), reason);
          }}
          onClose={() => setOpened(null)}
        >
          {() => <SaveNote state={state} names={NAMES} />}
        </RecordDialog>
      )}
    </>
  );
}
