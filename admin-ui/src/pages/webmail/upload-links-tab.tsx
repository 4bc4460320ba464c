/** Lists, creates and revokes upload links. */

import { Button, Group, Stack, TextInput } from '@mantine/core';
import { IconUpload } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { UploadLinkRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddButton } from '#ui/components/buttons.tsx';
import { NumberField } from '#ui/components/fields.tsx';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { EmptyState } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { BodyText, StatusBadge } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { useContactSettings } from './use-webmail.ts';

export function UploadLinksTab() {
  const { t } = useTranslation();
  const can = useCan();
  const settings = useContactSettings().data?.settings;
  const [creating, setCreating] = useState(false);
  const rowButtons = (row: UploadLinkRow): RowButtonSpec[] => [
    {
      label: t('contact.revoke'),
      ariaLabel: t('contact.revokeFor', { address: row.issuedTo }),
      shown: row.state === 'active' && can('contact.revokeLink'),
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          title={t('contact.revoke')}
          explanation={t('contact.revokeText', { address: row.issuedTo })}
          needsReason={false}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.contact.revokeLink.mutate({ id: row.id, reason })}
          success={t('contact.revoked')}
          invalidates={WEBMAIL_QUERIES}
        />
      ),
    },
  ];
  return (
    <>
      {settings?.uploadLinks && can('contact.createLink') && (
        <Group>
          <AddButton onClick={() => setCreating(true)}>{t('contact.create')}</AddButton>
        </Group>
      )}
      <PagedTable
        name={t('contact.links')}
        placeholder={t('contact.search')}
        pageQuery={(request) => trpc.contact.links.queryOptions(request)}
        columns={linkColumns(t)}
        rowKey={(row) => row.id}
        rowButtons={rowButtons}
        empty={
          <EmptyState icon={<IconUpload />} title={t('contact.none.title')}>
            {settings?.uploadLinks
              ? t('contact.uploadCommandHelp', { command: `{${settings.uploadCommand}}` })
              : t('contact.none.off')}
          </EmptyState>
        }
      />
      {creating && settings && <CreateDialog days={settings.uploadDays} onClose={() => setCreating(false)} />}
    </>
  );
}

const linkColumns = (t: TFunction): Column<UploadLinkRow>[] => [
  { label: t('contact.issuedTo'), value: (row) => row.issuedTo, order: 'issuedTo' },
  { label: t('contact.owner'), value: (row) => row.owner, order: 'owner' },
  {
    label: t('list.state'),
    value: (row) => t(`contact.state.${row.state}`),
    render: ({ state }) => (
      <StatusBadge tone={state === 'active' ? 'good' : 'none'}>{t(`contact.state.${state}`)}</StatusBadge>
    ),
  },
  { label: t('contact.expires'), value: (row) => row.expiresAtMs, isTime: true, order: 'expiresAtMs' },
];

function CreateDialog({ days, onClose }: { days: number; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ issuedTo: '', owner: '', days });
  return (
    <FormDialog
      title={t('contact.create')}
      form={form}
      onClose={onClose}
      onSubmit={() => api.contact.createLink.mutate({ ...form.values, reason: '' })}
      invalidates={WEBMAIL_QUERIES}
      renderResult={({ url }, close) => (
        <Stack>
          <BodyText>{t('contact.shownOnce', { address: form.values.issuedTo })}</BodyText>
          <RevealedSecret secret={url} />
          <Group justify="flex-end">
            <Button onClick={close}>{t('close')}</Button>
          </Group>
        </Stack>
      )}
    >
      <TextInput label={t('contact.issuedTo')} {...form.field('issuedTo')} required data-autofocus />
      <TextInput label={t('contact.owner')} {...form.field('owner')} required />
      <NumberField
        label={t('contact.uploadDays')}
        {...INPUTS.contact.createLink.days}
        {...form.field('days')}
      />
    </FormDialog>
  );
}
