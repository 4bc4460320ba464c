/** The mobile numbers of external users. */

import { Group } from '@mantine/core';
import { IconPencil, IconTrash } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { PhoneNumberRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { Hint } from '#ui/components/text.tsx';
import { AFFECTED_QUERIES, type Entry, ImportDialog, NumberDialog } from './phone-number-dialogs.tsx';

type Task = Entry & { readonly action: 'set' | 'remove' | 'import' };

const phoneNumberColumns = (t: TFunction): Column<PhoneNumberRow>[] => [
  {
    label: t('list.address'),
    value: (row) => row.address,
    render: (row) => <AddressLink address={row.address} />,
    order: 'address',
  },
  { label: t('sms.number'), value: (row) => row.number },
  {
    label: t('sms.numbers.source'),
    value: (row) => t(`sms.numbers.from.${row.source}`, { sender: row.sender }),
  },
  { label: t('list.since'), value: (row) => row.sinceMs, isTime: true, order: 'sinceMs' },
];

/** With `address`, shows only that user's entry, as a section of the external user's page. */
export function PhoneNumbersTable({ address }: { address?: string }) {
  const { t } = useTranslation();
  const canChange = useCan()('sms.setNumber');
  const [task, setTask] = useState<Task | null>(null);
  const close = (): void => setTask(null);
  const renderButton = (action: 'set' | 'import') => (
    <SecondaryButton size="xs" onClick={() => setTask({ action, address: address ?? '', number: '' })}>
      {t(`sms.numbers.${action}.title`)}
    </SecondaryButton>
  );
  const renderMenu = (row: PhoneNumberRow) => (
    <RowMenu
      label={t('webmail.actionsFor', { address: row.address })}
      items={[
        { action: 'set', icon: IconPencil, visible: true },
        { action: 'remove', icon: IconTrash, visible: row.source !== 'directory', dangerous: true },
      ]}
      getLabel={(action) => t(`sms.numbers.${action}.title`)}
      onAction={(action) => setTask({ ...row, action })}
    />
  );
  return (
    <>
      <PagedTable
        title={t(address ? 'sms.number' : 'sms.numbers.title')}
        name={t('sms.numbers.title')}
        aside={
          canChange && (
            <Group gap="xs">
              {renderButton('set')}
              {!address && renderButton('import')}
            </Group>
          )
        }
        placeholder={t('webmail.placeholder')}
        compact
        pageQuery={(request) => trpc.sms.numbers.queryOptions({ ...request, address })}
        columns={phoneNumberColumns(t)}
        rowKey={(row) => row.address}
        {...(canChange && { rowActions: renderMenu })}
        empty={
          <Hint px="md" pb="md">
            {t('sms.numbers.none')}
          </Hint>
        }
      />
      {task?.action === 'set' && <NumberDialog entry={task} onClose={close} />}
      {task?.action === 'import' && <ImportDialog onClose={close} />}
      {task?.action === 'remove' && (
        <ReasonDialog
          {...dialogTexts(t, 'sms.numbers.remove', { address: task.address })}
          dangerous
          onConfirm={(reason) => api.sms.removeNumber.mutate({ address: task.address, reason })}
          onClose={close}
          invalidates={AFFECTED_QUERIES}
        />
      )}
    </>
  );
}
