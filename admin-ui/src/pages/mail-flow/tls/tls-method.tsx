/** The settings of the rules' `tls` method: excluded domains, and how long it waits for an unreachable server. */

import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { formatDurationMs } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { type ConfigRecord, changedFields } from '#ui/components/record.ts';
import { RecordDialog } from '#ui/components/record-dialog.tsx';
import { BodyText, Hint } from '#ui/components/text.tsx';
import {
  editedValues,
  SaveNote,
  SourceNotice,
  settingsRecord,
  settingValue,
  useSettingsForm,
} from '#ui/pages/system/settings/setting-form.tsx';
import { settingFields } from '#ui/pages/system/settings/setting-texts.ts';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';

const EXCLUDED_DOMAINS_SETTING = 'send.tlsExcludedDomains';
const FALLBACK_DELAY_SETTING = 'send.tlsFallbackAfterMs';
const FIELDS = settingFields('tlsMethod').map((field) => ({ ...field, isWide: true }));
const SETTING_NAMES = FIELDS.map(({ path }) => path);
const EXAMPLES_SHOWN = 4;

export function TlsMethod({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  const [snapshot, setSnapshot] = useState<ConfigRecord | null>(null);
  const excluded = settingValue<string[]>(state, EXCLUDED_DOMAINS_SETTING) ?? [];
  const examples = [
    ...excluded.slice(0, EXAMPLES_SHOWN),
    ...(excluded.length > EXAMPLES_SHOWN ? ['…'] : []),
  ].join(', ');
  const editable = FIELDS.filter(({ path }) => form.canEdit(path));
  const title = t('tlsMethod.title');
  const open = (): void => setSnapshot(settingsRecord(state, SETTING_NAMES));
  const editButton = editable.length > 0 && (
    <SecondaryButton size="xs" aria-label={`${t('record.edit')}: ${title}`} onClick={open}>
      {t('record.edit')}
    </SecondaryButton>
  );
  return (
    <>
      <SourceNotice state={state} names={SETTING_NAMES} />
      <Surface title={title} aside={editButton}>
        <Hint>{t('tlsMethod.lead')}</Hint>
        <BodyText mt="sm">
          {excluded.length === 0
            ? t('tlsMethod.noneExcluded')
            : t('tlsMethod.excluded', { number: excluded.length, examples })}
        </BodyText>
        <BodyText mt="xs">
          {t('tlsMethod.fallback', {
            time: formatDurationMs(settingValue<number>(state, FALLBACK_DELAY_SETTING) ?? 0),
          })}
        </BodyText>
      </Surface>
      {snapshot && (
        <RecordDialog
          topic="tlsMethod"
          title={title}
          fields={editable}
          record={snapshot}
          onSave={(edited, reason, texts) => {
            const paths = changedFields(editable, snapshot, texts).map(({ path }) => path);
            return form.save(editedValues(state, edited, paths), reason);
          }}
          onClose={() => setSnapshot(null)}
        >
          {() => <SaveNote state={state} names={SETTING_NAMES} />}
        </RecordDialog>
      )}
    </>
  );
}
