/** The gateway's mail domains and users, whose mail it signs and decrypts. */

import { Box, Button, FileInput, Group, TextInput } from '@mantine/core';
import { IconKey, IconUserMinus, IconUserPlus, IconUsers } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { UserRow } from '../../api/types.ts';
import { HistoryLink } from '../../auth/history-link.tsx';
import { useCan } from '../../auth/use-session.ts';
import { IconButton, SecondaryButton } from '../../components/buttons.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { RadioGroupField } from '../../components/fields.tsx';
import { fileAsBase64 } from '../../components/files.ts';
import { FormDialog, ReasonDialog } from '../../components/form-dialog.tsx';
import { StackForm } from '../../components/forms.tsx';
import { EmptyList, PageHeader } from '../../components/layout.tsx';
import { ListCard, PagedList } from '../../components/lists.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { BodyText, Caption, RowTitle, StatusBadge } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';
import { DelegatesCard } from './delegates-card.tsx';
import { DirectoriesCard } from './directories/directories-card.tsx';
import { DirectoryCard } from './directory-card.tsx';
import { DomainsCard } from './domains-card.tsx';
import { ErasureCard } from './erasure-card.tsx';
import { UserCard } from './user-card.tsx';

export function UsersPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [enrolling, setEnrolling] = useState(false);
  const [importingList, setImportingList] = useState(false);
  return (
    <>
      <PageHeader
        title={t('people.title')}
        lead={t('people.lead')}
        actions={
          can('people.enroll') && (
            <>
              <SecondaryButton onClick={() => setImportingList(true)}>{t('people.fromList')}</SecondaryButton>
              <Button leftSection={<IconUserPlus size={16} aria-hidden />} onClick={() => setEnrolling(true)}>
                {t('people.enroll')}
              </Button>
            </>
          )
        }
      />
      <DomainsCard />
      {can('deputies.list') && <DelegatesCard />}
      {can('directories.list') && <DirectoriesCard />}
      {can('people.list') && <UserList />}
      {can('directory.lists') && <DirectoryCard />}
      {can('directory.person') && <UserCard />}
      {can('erasure.list') && <ErasureCard />}
      <EnrollListDialog opened={importingList} onClose={() => setImportingList(false)} />
      <EnrollDialog opened={enrolling} onClose={() => setEnrolling(false)} />
    </>
  );
}

function UserList() {
  const { t } = useTranslation();
  const can = useCan();
  const [removing, setRemoving] = useState<string | null>(null);
  const [keysFor, setKeysFor] = useState<string | null>(null);
  return (
    <>
      <PagedList
        title={t('people.list')}
        placeholder={t('people.placeholder')}
        queryKey={['people']}
        fetchPage={(request) => api.people.list.query(request)}
        columns={[
          { label: t('list.address'), value: (row) => row.address, order: 'address' },
          { label: t('list.name'), value: (row) => row.name, order: 'name' },
          { label: t('technology.smime'), value: (row) => row.smime },
          { label: t('technology.openpgp'), value: (row) => row.openpgp },
          { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
        ]}
        renderRow={(row) => (
          <UserItem
            key={row.address}
            row={row}
            onKeys={can('certificates.createKeys') ? () => setKeysFor(row.address) : null}
            onWithdraw={can('people.withdraw') ? () => setRemoving(row.address) : null}
          />
        )}
        empty={<EmptyList icon={IconUsers} topic="people.none" />}
      />
      {keysFor && <CreateKeysDialog address={keysFor} onClose={() => setKeysFor(null)} />}
      <ReasonDialog
        opened={removing !== null}
        title={t('people.withdrawTitle')}
        explanation={t('people.withdrawText', { address: removing ?? '' })}
        action={t('people.withdraw')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.people.withdraw.mutate({ address: removing ?? '', reason })}
        success={t('people.withdrawn', { address: removing })}
        invalidates={[['people']]}
      />
    </>
  );
}

interface UserItemProps {
  readonly row: UserRow;
  readonly onKeys: (() => void) | null;
  readonly onWithdraw: (() => void) | null;
}

function UserItem({ row, onKeys, onWithdraw }: UserItemProps) {
  const { t } = useTranslation();
  return (
    <Group className="sg-row" justify="space-between" gap="sm">
      <div style={{ minWidth: 0, flex: '1 1 180px' }}>
        <RowTitle truncate>{row.address}</RowTitle>
        <Caption truncate>
          {row.name !== '' && `${row.name} · `}
          {row.smime + row.openpgp === 0
            ? t('people.noKeys')
            : t('people.keys', { smime: row.smime, openpgp: row.openpgp })}
        </Caption>
      </div>
      <Group gap="xs" wrap="nowrap">
        <StatusBadge tone={row.enrolled ? 'good' : 'none'}>
          {t(row.enrolled ? 'people.enrolled' : 'people.notEnrolled')}
        </StatusBadge>
        <HistoryLink of="person" id={row.address} />
        {onKeys && row.enrolled && (
          <IconButton
            icon={IconKey}
            label={t('people.createKeys.title', { address: row.address })}
            title={t('domainKeys.renew.action')}
            onClick={onKeys}
          />
        )}
        {onWithdraw && row.enrolled && (
          <IconButton
            icon={IconUserMinus}
            label={t('people.withdrawOf', { address: row.address })}
            onClick={onWithdraw}
          />
        )}
      </Group>
    </Group>
  );
}

/** Creates a user's keys now instead of on first use, so that they can be given to partners. */
function CreateKeysDialog({ address, onClose }: { address: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ technology: 'smime' as 'smime' | 'openpgp' });
  const { technology } = form.values;
  return (
    <ReasonDialog
      title={t('people.createKeys.title', { address })}
      explanation={t('people.createKeys.text')}
      action={t('domainKeys.renew.action')}
      needsReason={false}
      onClose={onClose}
      onConfirm={(reason) => api.certificates.createKeys.mutate({ address, technology, reason })}
      success={t('people.createKeys.done', { address })}
      invalidates={[['people'], ['certificates']]}
    >
      <RadioGroupField<typeof technology>
        label={t('list.what')}
        {...form.field('technology')}
        choices={{ smime: t('technology.smime'), openpgp: t('technology.openpgp') }}
      />
    </ReasonDialog>
  );
}

/** Gives a user a seat. Their mail is then signed, and their keys are created on first use. */
function EnrollDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ address: '', name: '' });
  const { address, name } = form.values;
  return (
    <FormDialog
      opened={opened}
      title={t('people.enroll')}
      explanation={t('people.enrollText')}
      form={form}
      onClose={onClose}
      onSubmit={() => api.people.enroll.mutate({ address: address.trim(), name: name.trim() })}
      success={t('people.added', { address: address.trim() })}
      invalidates={[['people']]}
    >
      <TextInput
        type="email"
        label={t('people.address')}
        {...form.field('address')}
        required
        data-autofocus
      />
      <TextInput label={t('people.name')} {...form.field('name')} />
    </FormDialog>
  );
}

/** Gives a seat to everyone in a CSV or LDIF file, and lists rejected entries with the reason. */
function EnrollListDialog({ opened, onClose }: { opened: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ file: null as File | null });
  const { file } = form.values;
  const enroll = useAction(
    async (list: File) => api.people.enrollList.mutate({ base64: await fileAsBase64(list) }),
    { invalidates: [['people']] },
  );
  const close = (): void => {
    form.setValues({ file: null });
    enroll.reset();
    onClose();
  };
  const submit = form.onSubmit(() => {
    if (file) enroll.mutate(file);
  });
  const refused = enroll.data?.filter(({ outcome }) => outcome === 'refused') ?? [];
  const count = (expectedOutcome: string): number =>
    enroll.data?.filter(({ outcome }) => outcome === expectedOutcome).length ?? 0;
  return (
    <Dialog opened={opened} onClose={close} title={t('people.fromList')}>
      <StackForm onSubmit={submit}>
        <BodyText>{t('people.listText')}</BodyText>
        <FileInput label={t('people.listFile')} {...form.field('file')} required />
        <ErrorNotice error={enroll.error} />
        {enroll.data && (
          <Notice tone={refused.length > 0 ? 'warn' : 'good'}>
            {t('people.listDone', {
              enrolled: count('enrolled'),
              known: count('already-known'),
              refused: refused.length,
            })}
          </Notice>
        )}
        <Group justify="flex-end">
          <SecondaryButton onClick={close}>{t('close')}</SecondaryButton>
          <Button type="submit" loading={enroll.isPending} disabled={file === null}>
            {t('people.fromList')}
          </Button>
        </Group>
      </StackForm>
      {refused.length > 0 && (
        <Box mt="md">
          <ListCard
            name={t('importOutcome.refused')}
            rows={refused}
            columns={[
              { label: t('list.address'), value: (row) => row.address },
              { label: t('list.details'), value: (row) => row.note },
            ]}
            renderRow={(row) => (
              <BodyText key={refused.indexOf(row)} className="sg-row sg-long">
                {row.address}: {row.note}
              </BodyText>
            )}
          />
        </Box>
      )}
    </Dialog>
  );
}
