/** Changes one entry: the new value, its difference to the present one, and why. */
import { Textarea } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ActionButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { type Form, useForm } from '../../../components/use-form.ts';
import { SettingsDifference } from './settings-difference.tsx';
import { type SettingsEntry, useFollowChange } from './use-settings.ts';

const MOVES_THE_PAGE = ['web.address', 'web.port', 'web.tls'];

export function EntryDialog({ entry, onClose }: { entry: SettingsEntry; onClose(): void }) {
  const { t } = useTranslation();
  const follow = useFollowChange();
  const form: Form<{ text: string }> = useForm({ text: entry.value }, () => preview.reset());
  const { text } = form.values;
  const entries = [{ name: entry.name, value: text.trim() === '' ? null : text }];
  const preview = useAction(() => api.settings.preview.mutate({ entries }));
  const difference = preview.data?.difference;

  async function change(reason: string): Promise<void> {
    const request = { entries, version: preview.data?.version, reason };
    const isNetwork = entry.keeper === 'network';
    await follow(
      await (isNetwork
        ? api.settings.changeNetwork.mutate(request)
        : api.settings.changeSystem.mutate(request)),
    );
  }

  return (
    <ReasonDialog
      title={entry.name}
      explanation={t(`settings.does.${entry.name.replaceAll('.', '_')}`)}
      action={t('settings.apply')}
      blocked={!difference?.length}
      onClose={onClose}
      onConfirm={change}
    >
      <Textarea
        label={t('settings.value')}
        description={t('settings.valueHelp')}
        {...form.field('text')}
        styles={{ input: { fontFamily: 'var(--mantine-font-family-monospace)' } }}
        spellCheck={false}
        autosize
        maxRows={16}
        data-autofocus
      />
      <ActionButton action={preview}>{t('settings.preview')}</ActionButton>
      {difference?.length === 0 && <Notice tone="calm">{t('settings.same')}</Notice>}
      {difference && <SettingsDifference entries={difference} />}
      {MOVES_THE_PAGE.includes(entry.name) && <Notice tone="warn">{t('settings.movesPage')}</Notice>}
      <BodyText>{t('settings.restarts')}</BodyText>
    </ReasonDialog>
  );
}
