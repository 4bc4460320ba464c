/** A public root store: its state and settings, and its roots. */

import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import type { PublicRootStore, RootPurpose } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { BodyText, LongText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { UpdateDialog } from './root-updates.tsx';
import { RootsTable } from './roots-table.tsx';

export function PublicRootsCard({ purpose, store }: { purpose: RootPurpose; store: PublicRootStore }) {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'update' | 'settings' | null>(null);
  const { enabled, origin, url, additions, roots } = store;
  const hasSettings = purpose === 'smime';
  const close = (): void => setDialog(null);
  const switchTopic = enabled ? 'publicRoots.disable' : 'publicRoots.enable';
  const SwitchButton = enabled ? SecondaryButton : Button;
  return (
    <Surface title={t('publicRoots.title')} flush>
      <Stack gap="xs" px="md" pb="md">
        <BodyText>
          {hasSettings ? t(enabled ? 'publicRoots.on' : 'publicRoots.off') : t('publicRoots.tls')}
        </BodyText>
        <LongText>{t('publicRoots.origin', { name: origin.name, day: formatDate(origin.asOfMs) })}</LongText>
        {enabled && hasSettings && (
          <BodyText>
            {t(url === null ? 'publicRoots.noDownloads' : 'publicRoots.downloads')}{' '}
            {t(`publicRoots.additions.${additions}`)}.
          </BodyText>
        )}
        {can('publicRoots.configure') && (
          <Group gap="xs">
            {enabled && (
              <SecondaryButton onClick={() => setDialog('update')}>
                {t('publicRoots.update.open')}
              </SecondaryButton>
            )}
            {enabled && hasSettings && (
              <SecondaryButton onClick={() => setDialog('settings')}>
                {t('publicRoots.settings.open')}
              </SecondaryButton>
            )}
            {hasSettings && (
              <ReasonButton
                key={switchTopic}
                button={<SwitchButton>{t(`${switchTopic}.action`)}</SwitchButton>}
                {...dialogTexts(t, switchTopic)}
                dangerous={enabled}
                onConfirm={(reason) => api.publicRoots.configure.mutate({ enabled: !enabled, reason })}
                invalidates={CERTIFICATE_QUERIES}
              />
            )}
          </Group>
        )}
      </Stack>
      <RootsTable roots={roots} canDecide={enabled && can('publicRoots.decide')} />
      {dialog === 'update' && <UpdateDialog purpose={purpose} canDownload={url !== null} onClose={close} />}
      {dialog === 'settings' && <SettingsDialog store={store} onClose={close} />}
    </Surface>
  );
}

function SettingsDialog({ store, onClose }: { store: PublicRootStore; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ additions: store.additions, url: store.url ?? '' });
  const { additions, url } = form.values;
  return (
    <ReasonDialog
      {...dialogTexts(t, 'publicRoots.settings')}
      onClose={onClose}
      onConfirm={(reason) => api.publicRoots.configure.mutate({ additions, url: url.trim() || null, reason })}
      invalidates={CERTIFICATE_QUERIES}
    >
      <RadioGroupField
        label={t('publicRoots.settings.additions')}
        {...form.field('additions')}
        choices={{
          automatic: t('publicRoots.additions.automatic'),
          approved: t('publicRoots.additions.approved'),
        }}
      />
      <TextInput
        type="url"
        label={t('publicRoots.settings.url')}
        description={t('publicRoots.settings.urlHelp')}
        {...form.field('url')}
      />
      {url !== store.defaultUrl && (
        <Group>
          <SecondaryButton onClick={() => form.field('url').onChange(store.defaultUrl)}>
            {t('publicRoots.settings.useCcadb')}
          </SecondaryButton>
        </Group>
      )}
    </ReasonDialog>
  );
}
