/** The public root store: its state and settings, and its roots. */
import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { PublicRootStore } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { RadioGroupField } from '../../../components/fields.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { shortName } from '../certificate-text.ts';
import { TrustButton } from '../trust-button.tsx';
import { UpdateDialog } from './root-updates.tsx';

type Root = PublicRootStore['roots'][number];

export const STATE_TONES = {
  trusted: 'good',
  pending: 'warn',
  untrusted: 'warn',
  distrusted: 'bad',
  revoked: 'bad',
  expired: 'none',
  off: 'none',
} as const;

/** Roots that need a decision come first, then the exceptions. */
const ORDER: readonly Root['state'][] = ['pending', 'distrusted', 'trusted', 'off', 'expired'];

export function PublicRootsCard({ store }: { store: PublicRootStore }) {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'update' | 'settings' | null>(null);
  const { enabled, origin, url, additions, roots } = store;
  const close = (): void => setDialog(null);
  const switchTopic = enabled ? 'publicRoots.disable' : 'publicRoots.enable';
  const SwitchButton = enabled ? SecondaryButton : Button;
  const rows = roots.toSorted(
    (a, b) =>
      ORDER.indexOf(a.state) - ORDER.indexOf(b.state) ||
      shortName(a.subject).localeCompare(shortName(b.subject)),
  );
  return (
    <Surface title={t('publicRoots.title')} flush>
      <Stack gap="xs" px="md" pb="md">
        <BodyText>{t(enabled ? 'publicRoots.on' : 'publicRoots.off')}</BodyText>
        <LongText>{t('publicRoots.origin', { name: origin.name, day: formatDate(origin.asOfMs) })}</LongText>
        {enabled && (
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
            {enabled && (
              <SecondaryButton onClick={() => setDialog('settings')}>
                {t('publicRoots.settings.open')}
              </SecondaryButton>
            )}
            <ReasonButton
              key={switchTopic}
              button={<SwitchButton>{t(`${switchTopic}.action`)}</SwitchButton>}
              {...dialogTexts(t, switchTopic)}
              dangerous={enabled}
              onConfirm={(reason) => api.publicRoots.configure.mutate({ enabled: !enabled, reason })}
              invalidates={[['certificates']]}
            />
          </Group>
        )}
      </Stack>
      <RowList
        name={t('publicRoots.title')}
        rows={rows}
        columns={[
          { label: t('list.name'), value: (row) => row.subject },
          { label: t('list.state'), value: (row) => t(`trustedCas.state.${row.state}`), filter: true },
          { label: t('list.until'), value: (row) => row.notAfterMs, isTime: true },
          { label: t('list.id'), value: (row) => row.id },
        ]}
        renderRow={(row) => (
          <RootItem key={row.id} row={row} canDecide={enabled && can('publicRoots.decide')} />
        )}
      />
      {dialog === 'update' && <UpdateDialog canDownload={url !== null} onClose={close} />}
      {dialog === 'settings' && <SettingsDialog store={store} onClose={close} />}
    </Surface>
  );
}

function RootItem({ row, canDecide }: { row: Root; canDecide: boolean }) {
  const { t } = useTranslation();
  const { id, subject, state, notAfterMs, distrustAfterMs } = row;
  const target = { id, name: subject, procedure: api.publicRoots.decide };
  return (
    <section className="sg-row" aria-label={subject}>
      <Group justify="space-between" gap="xs">
        <RowTitle long>{shortName(subject)}</RowTitle>
        <Group gap="xs">
          <StatusBadge tone={STATE_TONES[state]}>{t(`trustedCas.state.${state}`)}</StatusBadge>
          {canDecide && ['pending', 'distrusted'].includes(state) && (
            <TrustButton {...target} trust="trusted" />
          )}
          {canDecide && ['pending', 'trusted'].includes(state) && (
            <TrustButton {...target} trust="distrusted" />
          )}
        </Group>
      </Group>
      <Caption long>
        {subject} · {t('certificates.until', { day: formatDate(notAfterMs) })}
        {distrustAfterMs !== null &&
          ` · ${t('publicRoots.distrustAfter', { day: formatDate(distrustAfterMs) })}`}
      </Caption>
    </section>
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
      invalidates={[['certificates']]}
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
