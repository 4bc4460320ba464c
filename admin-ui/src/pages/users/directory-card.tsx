/**
 * The imported user and group lists that rules can refer to, and the number of seats. A seat is a user who signs or decrypts with
 * the gateway.
 */

import { Group, NumberInput } from '@mantine/core';
import { IconFileImport, IconTrash } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { directoryListsQuery } from '../../api/queries.ts';
import type { ImportedList } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { IconButton, SecondaryButton, SubtleButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { RelativeTime } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { RowList } from '../../components/lists.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText, Caption, Hint, RowTitle } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';
import { ImportListDialog } from './directories/import-list-dialog.tsx';
import { GroupCycles } from './directories/import-preview.tsx';

export function DirectoryCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [importing, setImporting] = useState(false);
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery(directoryListsQuery);
  return (
    <Card title={t('directory.title')}>
      <Hint>{t('directory.lead')}</Hint>
      <QueryResult query={query}>
        {({ lists, circles: cycles }) => (
          <>
            <RowList
              name={t('directory.title')}
              rows={lists}
              columns={[{ label: t('list.name'), value: (row) => row.name }]}
              renderRow={(list) => (
                <ImportedListItem
                  key={list.name}
                  list={list}
                  onRemove={can('directory.remove') ? () => setRemoving(list.name) : null}
                />
              )}
            />
            {cycles.length > 0 && <GroupCycles circles={cycles} />}
          </>
        )}
      </QueryResult>
      {can('directory.import') && (
        <Group>
          <SecondaryButton
            leftSection={<IconFileImport size={16} aria-hidden />}
            onClick={() => setImporting(true)}
          >
            {t('directory.import')}
          </SecondaryButton>
        </Group>
      )}
      {can('directory.seats') && <SeatsSummary />}
      {importing && <ImportListDialog onClose={() => setImporting(false)} />}
      <ReasonDialog
        opened={removing !== null}
        title={t('directory.removeTitle')}
        explanation={t('directory.removeText', { list: removing ?? '' })}
        action={t('directory.remove')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.directory.remove.mutate({ list: removing ?? '', reason })}
        invalidates={[['directory']]}
      />
    </Card>
  );
}

function ImportedListItem({ list, onRemove }: { list: ImportedList; onRemove: (() => void) | null }) {
  const { t } = useTranslation();
  return (
    <Group justify="space-between" gap="sm" wrap="nowrap">
      <div style={{ minWidth: 0 }}>
        <RowTitle truncate>{list.name}</RowTitle>
        <Caption>
          {t(`directory.size.${list.kind}`, { count: list.size })} · <RelativeTime atMs={list.atMs} />
        </Caption>
      </div>
      {onRemove && (
        <IconButton
          icon={IconTrash}
          label={t('directory.removeOf', { list: list.name })}
          onClick={onRemove}
        />
      )}
    </Group>
  );
}

/** The number of seats in use, and the threshold for a warning. */
function SeatsSummary() {
  const { t } = useTranslation();
  const can = useCan();
  const [opened, setOpened] = useState(false);
  const form = useForm({ limit: '' as number | string });
  const { limit } = form.values;
  const { data } = useQuery({ queryKey: ['people', 'seats'], queryFn: () => api.directory.seats.query() });
  if (!data) return null;
  return (
    <Group justify="space-between" gap="sm">
      <BodyText>
        {data.limit === null
          ? t('seats.taken', { count: data.taken })
          : t('seats.ofLimit', { taken: data.taken, limit: data.limit })}
      </BodyText>
      {can('directory.limitSeats') && (
        <SubtleButton
          onClick={() => {
            form.setValues({ limit: data.limit ?? '' });
            setOpened(true);
          }}
        >
          {t('seats.change')}
        </SubtleButton>
      )}
      <ReasonDialog
        opened={opened}
        title={t('seats.title')}
        explanation={t('seats.text')}
        action={t('seats.save')}
        onClose={() => setOpened(false)}
        onConfirm={(reason) =>
          api.directory.limitSeats.mutate({ limit: limit === '' ? null : Number(limit), reason })
        }
        invalidates={[['people', 'seats']]}
      >
        <NumberInput
          label={t('seats.limit')}
          description={t('seats.limitHelp')}
          {...form.field('limit')}
          min={1}
        />
      </ReasonDialog>
    </Group>
  );
}
