/** A public root store: its state and settings, and its roots. */

import { Button, Group, Stack, TextInput } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES } from '#ui/api/queries.ts';
import type { PublicRootStore, RootPurpose } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dateColumn, ExpiryBadge, expiresSoon } from '#ui/components/columns.tsx';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonButton, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { BodyText, Caption, LongText, StatusBadge } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { shortName } from '../certificate-text.ts';
import { BulkTrustButton, TrustButton } from '../trust-button.tsx';
import { UpdateDialog } from './root-updates.tsx';

type Root = PublicRootStore['roots'][number];

const STATE_TONES = {
  trusted: 'good',
  pending: 'warn',
  untrusted: 'warn',
  distrusted: 'bad',
  revoked: 'bad',
  expired: 'none',
  off: 'none',
} as const;

/** A trusted CA that is about to expire shows the time left instead. */
export function trustColumn(t: TFunction): Column<{ state: keyof typeof STATE_TONES; notAfterMs: number }> {
  return {
    label: t('list.state'),
    value: ({ state }) => t(`trustedCas.state.${state}`),
    filter: true,
    render: ({ state, notAfterMs }) =>
      state === 'trusted' && expiresSoon(notAfterMs) ? (
        <ExpiryBadge atMs={notAfterMs} />
      ) : (
        <StatusBadge tone={STATE_TONES[state]}>{t(`trustedCas.state.${state}`)}</StatusBadge>
      ),
  };
}

const DECISIONS = ['trusted', 'distrusted'] as const;
const canChangeTrust = ({ state }: Root, trust: (typeof DECISIONS)[number]): boolean =>
  state !== trust && ['pending', 'trusted', 'distrusted'].includes(state);

/** Roots that need a decision come first, then the exceptions. */
const STATE_ORDER: readonly Root['state'][] = ['pending', 'distrusted', 'trusted', 'off', 'expired'];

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

function RootsTable({ roots, canDecide }: { roots: readonly Root[]; canDecide: boolean }) {
  const { t } = useTranslation();
  const procedure = api.publicRoots.decide;
  const rows = roots.toSorted(
    (a, b) =>
      STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state) ||
      shortName(a.subject).localeCompare(shortName(b.subject)),
  );
  return (
    <DataTable<Root>
      bare
      name={t('publicRoots.title')}
      rows={rows}
      columns={rootColumns(t)}
      rowKey={(row) => row.id}
      rowActions={(row) =>
        DECISIONS.map(
          (trust) =>
            canDecide &&
            canChangeTrust(row, trust) && (
              <TrustButton
                key={trust}
                id={row.id}
                name={row.subject}
                trust={trust}
                procedure={procedure}
                note={t(`publicRoots.decision.${trust}`)}
              />
            ),
        )
      }
      bulkActions={
        canDecide &&
        ((selected, onDone) =>
          DECISIONS.map((trust) => (
            <BulkTrustButton
              key={trust}
              items={selected
                .filter((row) => canChangeTrust(row, trust))
                .map(({ id, subject }) => ({ id, name: subject }))}
              trust={trust}
              procedure={procedure}
              note={t(`publicRoots.decision.${trust}`)}
              onDone={onDone}
            />
          )))
      }
    />
  );
}

const rootColumns = (t: TFunction): Column<Root>[] => [
  {
    label: t('list.name'),
    value: (row) => shortName(row.subject),
    render: ({ subject, distrustAfterMs }) => (
      <>
        {shortName(subject)}
        {distrustAfterMs !== null && (
          <Caption>{t('publicRoots.distrustAfter', { day: formatDate(distrustAfterMs) })}</Caption>
        )}
      </>
    ),
  },
  { label: t('certificate.subject'), value: (row) => row.subject, fit: 'truncate' },
  dateColumn(t('certificate.until'), (row) => row.notAfterMs),
  trustColumn(t),
  { label: t('list.id'), value: (row) => row.id, hidden: true },
];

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
