/** The try-out's mailbox: what left the gateway, as it left; and the two buttons that make something happen. */
import { Grid, Group, Stack } from '@mantine/core';
import { IconInbox } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { MailboxRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { RowButton, runs } from '../../components/buttons.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { StatusBadge } from '../../components/mark.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { PageHeader } from '../../components/page-head.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { RowList } from '../../components/row-list.tsx';
import { Surface } from '../../components/surface.tsx';
import { Caption, RowTitle } from '../../components/text.tsx';
import { RowTime } from '../../components/time.tsx';
import { useAction } from '../../components/use-action.ts';
import { useInsidePort } from '../../components/use-inside-port.ts';
import { MessageView } from './mail-view.tsx';
import { PROTECTION_TONES } from './protection-tones.ts';
import { SampleCard } from './sample-card.tsx';

const REFRESH_MS = 1_500; // One presses a button and watches.

export function MailboxPage() {
  const { t } = useTranslation();
  const can = useCan();
  const port = useInsidePort();
  const [chosen, setChosen] = useState<string | null>(null);
  const query = useQuery({
    queryKey: ['mailbox'],
    queryFn: () => api.mailbox.list.query(),
    refetchInterval: REFRESH_MS,
  });
  const clear = useAction(() => api.mailbox.clear.mutate(), { onSuccess: () => query.refetch() });
  const shown = query.data ?? [];
  const id = shown.find((row) => row.id === chosen)?.id ?? shown[0]?.id ?? null;
  const clearButton = can('mailbox.clear') && <RowButton {...runs(clear)}>{t('mailbox.clear')}</RowButton>;
  return (
    <>
      <PageHeader title={t('mailbox.title')} lead={t('mailbox.lead')} />
      {can('mailbox.sendSample') && <SampleCard />}
      <ErrorNotice error={clear.error} />
      <QueryResult query={query}>
        {(rows) =>
          rows.length === 0 ? (
            <Surface>
              <EmptyState icon={<IconInbox />} title={t('mailbox.none.title')}>
                {t('mailbox.none.text', { port })}
              </EmptyState>
            </Surface>
          ) : (
            <Grid gap="lg">
              <Grid.Col span={{ base: 12, md: 5 }}>
                <Surface title={t('mailbox.list')} aside={clearButton} flush>
                  <RowList
                    name={t('mailbox.title')}
                    rows={rows}
                    columns={[
                      { label: t('list.time'), value: (row) => row.arrivedAtMs, isTime: true },
                      { label: t('list.sender'), value: (row) => row.sender },
                      { label: t('list.recipient'), value: (row) => row.recipients.join(' ') },
                      { label: t('list.what'), value: (row) => row.subject },
                    ]}
                    line={(row) => (
                      <MailboxItem
                        key={row.id}
                        row={row}
                        chosen={row.id === id}
                        onChoose={() => setChosen(row.id)}
                      />
                    )}
                  />
                </Surface>
              </Grid.Col>
              <Grid.Col span={{ base: 12, md: 7 }}>{id !== null && <MessageView id={id} />}</Grid.Col>
            </Grid>
          )
        }
      </QueryResult>
    </>
  );
}

function MailboxItem({ row, chosen, onChoose }: { row: MailboxRow; chosen: boolean; onChoose(): void }) {
  const { t } = useTranslation();
  return (
    <button
      type="button"
      className="sg-row-button"
      data-chosen={chosen}
      aria-pressed={chosen}
      onClick={onChoose}
    >
      <Stack gap={2}>
        <Group justify="space-between" wrap="nowrap" gap="sm">
          <RowTitle truncate>{row.subject === '' ? t('mailbox.noSubject') : row.subject}</RowTitle>
          <RowTime atMs={row.arrivedAtMs} />
        </Group>
        <Caption truncate>
          {row.sender} → {row.recipients.join(', ')}
        </Caption>
        <StatusBadge tone={PROTECTION_TONES[row.protection]}>{t(`leftAs.${row.protection}`)}</StatusBadge>
      </Stack>
    </button>
  );
}
